// Makes the first one, three or five brokers voters of the metadata quorum, as many as the size of the cluster allows.

#include "operator/plan/cluster/cluster_quorum.h"

#include <algorithm>
#include <iterator>

#include "broker/base/strong_id.h"
#include "operator/desired/quorum.h"
#include "operator/plan/cluster/cluster_advice.h"
#include "operator/plan/cluster/cluster_layout.h"
#include "operator/plan/cluster/cluster_live.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

namespace {

// Returns "" if the broker's directory is unknown, so that it matches no member of the quorum.
std::string directory_text(const metadata::BrokerReport& broker) {
  return broker.directory_id.is_zero() ? std::string() : broker.directory_id.to_string();
}

const QuorumMemberFacts* find(const std::vector<QuorumMemberFacts>& members, int32_t id) {
  const auto found = std::ranges::find(members, id, &QuorumMemberFacts::id);
  return found == members.end() ? nullptr : &*found;
}

// Reports why a running broker cannot vote yet. Brokers that do not run are reported elsewhere.
bool may_vote(int32_t id, const ClusterObserved& observed, Plan& plan) {
  const PodFacts* const pod = observed.find_pod(id);
  const metadata::BrokerReport* const broker = observed.kafka.find(id);
  if (pod == nullptr || !pod->is_ready || pod->is_deleting || broker == nullptr || broker->fenced) return false;
  plan.check_again = std::min(plan.check_again, kCheckSoon);
  const QuorumMemberFacts* const member = observed.quorum ? find(observed.quorum->observers, id) : nullptr;
  if (member != nullptr && member->directory == directory_text(*broker) && member->is_caught_up) return true;
  plan.blocked_by.push_back(
      {"Quorum", name_of(BrokerId{id}),
       name_of(BrokerId{id}) + " becomes a voter of the metadata quorum when it has the whole metadata log"});
  return false;
}

void add_voter(int32_t id, const ClusterObserved& observed, Plan& plan) {
  const metadata::BrokerReport& broker = *observed.kafka.find(id);
  plan.steps.push_back(AddVoter{id, directory_text(broker), broker.rpc.host, broker.rpc.port});
  plan.notes.push_back({false, "VoterAdded", name_of(BrokerId{id}) + " is now a voter of the metadata quorum"});
}

void remove_voter(int32_t id, const ClusterObserved& observed, Plan& plan) {
  const QuorumMemberFacts* const member = observed.quorum ? find(observed.quorum->voters, id) : nullptr;
  plan.check_again = std::min(plan.check_again, kCheckSoon);
  if (member == nullptr) return;
  plan.steps.push_back(RemoveVoter{id, member->directory});
  plan.notes.push_back({false, "VoterRemoved", name_of(BrokerId{id}) + " is no longer a voter of the metadata quorum"});
}

// Leaving brokers keep their vote until all replicas have moved, because until then they may still stay.
bool may_lose_vote(int32_t id, int32_t wanted, const ClusterObserved& observed) {
  if (id < wanted) return true;
  return std::ranges::all_of(observed.kafka.brokers, [&](const metadata::BrokerReport& broker) {
    return broker.id.value() < id || (broker.decommission && broker.decommission->partitions_left <= 0);
  });
}

// Whether three voters survive the failure of any rack, and five might not. A new broker gets its rack after it has
// registered.
bool are_three_voters_safer(const KafkaFacts& kafka, Plan& plan) {
  if (rack_sizes(kafka, 3).empty() || !quorum_survives_a_rack(kafka, 3)) return false;
  if (quorum_survives_a_rack(kafka, 5)) return rack_sizes(kafka, 5).empty();
  warn("VotersInOneZone",
       "the metadata quorum keeps three voters, because three of the first five brokers are in one zone, and five "
       "voters would not survive its failure. Move broker 3 or 4 to another zone by replacing its volume",
       plan);
  return true;
}

}  // namespace

NeededFacts needed_facts(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const int32_t now = followed(cluster, observed).replicas;
  std::vector<int32_t> voters = observed.kafka.voters;
  std::sort(voters.begin(), voters.end());
  const int32_t count = desired::voters_of(cluster.replicas);
  const bool as_wanted = static_cast<int32_t>(voters.size()) == count && (count == 0 || voters.back() == count - 1);
  const int32_t advised = cluster.autoscaling ? advise(cluster, observed).replicas : cluster.replicas;
  const bool may_shrink = advised < cluster.replicas;
  const bool needs_forecast = advised != cluster.replicas && cluster.replicas == now && observed.kafka.balancer;
  return {.topics = cluster.replicas < now || may_shrink,
          .quorum = observed.kafka.is_certain() && !voters.empty() && (!as_wanted || cluster.replicas < now),
          .live = observed.kafka.is_certain() && needs_live_config(cluster, observed),
          .offsets = observed.kafka.is_certain() && ready_count(observed.pods) >= now,
          .sizes = observed.kafka.is_certain() && (cluster.replicas < now || may_shrink),
          .forecast = needs_forecast ? std::optional(advised) : std::nullopt};
}

void plan_quorum(int32_t wanted, const ClusterObserved& observed, Plan& plan) {
  const std::vector<int32_t>& voters = observed.kafka.voters;
  if (!observed.kafka.is_certain() || voters.empty()) return;
  const int32_t count = desired::voters_of(wanted);
  std::vector<int32_t> missing;
  for (int32_t id = 0; id < count; ++id) {
    if (std::ranges::count(voters, id) == 0) missing.push_back(id);
  }
  if (voters.size() == 3 && missing == std::vector{3, 4} && are_three_voters_safer(observed.kafka, plan)) return;
  std::vector<int32_t> able;
  std::ranges::copy_if(missing, std::back_inserter(able), [&](int32_t id) { return may_vote(id, observed, plan); });
  // An even number of voters survives no more losses than one voter fewer. The plan passes through it only if the next
  // broker can vote, too.
  const bool ends_odd = voters.size() % 2 == 0 || able.size() > 1 || able.size() == missing.size();
  if (!able.empty() && ends_odd) return add_voter(able.front(), observed, plan);
  if (!missing.empty()) return;
  const int32_t last = *std::ranges::max_element(voters);
  if (last >= count && may_lose_vote(last, wanted, observed)) remove_voter(last, observed, plan);
}

std::optional<Condition> missing_voters(const api::KafkaCluster& now, const ClusterObserved& observed) {
  const std::vector<int32_t>& voters = observed.kept.voters;
  const auto there = std::ranges::count_if(voters, [&](int32_t id) { return id < now.replicas; });
  const size_t needed = voters.size() / 2 + 1;
  if (observed.kafka.is_reachable || voters.empty() || static_cast<size_t>(there) >= needed) return std::nullopt;
  // Asks for all brokers instead of the voters only, because each may have partitions without another replica.
  const std::string brokers = std::to_string(std::max(observed.kept.brokers, *std::ranges::max_element(voters) + 1));
  return stalled("MissingVoters", "the volumes belong to an earlier cluster, whose metadata quorum needs " +
                                      std::to_string(needed) + " of " + std::to_string(voters.size()) +
                                      " voters, but the cluster has only " + std::to_string(there) +
                                      ": set spec.replicas to " + brokers +
                                      ". When the cluster is ready, you can lower it again");
}

}  // namespace millrace::plan
