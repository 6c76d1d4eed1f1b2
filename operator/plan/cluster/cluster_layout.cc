#include "operator/plan/cluster/cluster_layout.h"

#include <algorithm>

#include "operator/desired/quorum.h"

namespace millrace::plan {
namespace {

constexpr int32_t kKeptRacks = 3;  // with fewer, one rack has the majority of the voters

// Brokers without a rack are left out.
RackSizes known_sizes(const KafkaFacts& kafka, int32_t brokers) {
  RackSizes racks;
  for (const metadata::BrokerReport& broker : kafka.brokers) {
    if (broker.id.value() < brokers && !broker.rack.empty()) ++racks[broker.rack];
  }
  return racks;
}

// The most replicas that one rack has of a partition whose replicas are spread as evenly as possible.
int32_t most_in_one_rack(const RackSizes& racks, int32_t replicas) {
  for (int32_t most = 1; most < replicas; ++most) {
    int32_t places = 0;
    for (const auto& [rack, size] : racks) places += std::min(size, most);
    if (places >= replicas) return most;
  }
  return replicas;
}

// The topics of offsets, transactions and schemas lose replicas if they have more than there are `brokers`.
int32_t most_replicas(const ClusterObserved& observed, int32_t brokers) {
  int32_t most = observed.widest ? observed.widest->replicas : 0;
  for (const std::optional<OwnTopicFacts>* const own : {&observed.offsets, &observed.transactions, &observed.schemas}) {
    if (*own) most = std::max(most, std::min((*own)->replicas.value_or(0), brokers));
  }
  return most;
}

}  // namespace

RackSizes rack_sizes(const KafkaFacts& kafka, int32_t brokers) {
  const auto lacks_rack = [&](const auto& broker) { return broker.id.value() < brokers && broker.rack.empty(); };
  return std::ranges::any_of(kafka.brokers, lacks_rack) ? RackSizes() : known_sizes(kafka, brokers);
}

bool fills_every_rack(const KafkaFacts& kafka, const RackSizes& racks) {
  int64_t replicas = 0;
  for (const metadata::BrokerReport& broker : kafka.brokers) replicas += broker.counts.replicas;
  const auto count = static_cast<int64_t>(racks.size());
  return count > 1 && kafka.partitions > 0 && 2 * replicas > (2 * count - 1) * kafka.partitions;
}

int32_t brokers_for(const RackSizes& racks, int32_t each) {
  int32_t brokers = 0;
  for (const auto& [rack, size] : racks) brokers += std::max(size, each);
  return brokers;
}

bool quorum_survives_a_rack(const KafkaFacts& kafka, int32_t brokers) {
  const int32_t voters = desired::voters_of(brokers);
  const RackSizes racks = known_sizes(kafka, voters);
  return std::all_of(racks.begin(), racks.end(), [&](const auto& rack) { return 2 * rack.second < voters; });
}

std::string why_less_safe(const ClusterObserved& observed, int32_t now, int32_t fewer) {
  const RackSizes before = known_sizes(observed.kafka, now), after = known_sizes(observed.kafka, fewer);
  const int32_t widest = most_replicas(observed, fewer);
  for (const auto& [rack, size] : before) {
    // Racks may go while there are more than any partition can use, as when each node is a rack.
    const bool is_needed = static_cast<int32_t>(after.size()) < std::max(kKeptRacks, widest);
    if (is_needed && !after.contains(rack)) return "rack " + rack + " would have no broker left";
  }
  for (int32_t replicas = 2; replicas <= widest; ++replicas) {
    if (most_in_one_rack(after, replicas) > most_in_one_rack(before, replicas)) {
      return "more replicas of a partition would share a rack";
    }
  }
  // Only brokers that have started can vote.
  int32_t started = 0;
  while (started < now && observed.kafka.find(started) != nullptr) ++started;
  if (started > fewer && quorum_survives_a_rack(observed.kafka, started) &&
      !quorum_survives_a_rack(observed.kafka, fewer)) {
    return "one rack would have the majority of the metadata quorum's voters";
  }
  return "";
}

}  // namespace millrace::plan
