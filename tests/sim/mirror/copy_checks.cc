// CopyChecks: the logs.
#include "tests/sim/mirror/copy_checks.h"

#include <algorithm>

#include "tests/sim/cluster.h"

namespace millrace::sim {
namespace {

bool is_compacted(const metadata::TopicImage& topic) {
  const auto policy = topic.config.find("cleanup.policy");
  return policy != topic.config.end() && policy->second == "compact";
}

bool is_same_batch(const std::pair<const int64_t, Bytes>& a, const std::pair<const int64_t, Bytes>& b) {
  return std::equal(a.second.data(), a.second.data() + a.second.size(), b.second.data(),
                    b.second.data() + b.second.size());
}

// Describes the first batch from that offset on in which the logs differ, or returns "".
std::string other_batch(const ReplicaLog& a, const ReplicaLog& b, int64_t from) {
  const auto [in_a, in_b] = std::mismatch(a.batches.lower_bound(from), a.batches.end(), b.batches.lower_bound(from),
                                          b.batches.end(), is_same_batch);
  if (in_a == a.batches.end() && in_b == b.batches.end()) return "";
  return "the batches differ at offset " + std::to_string(std::min(in_a == a.batches.end() ? INT64_MAX : in_a->first,
                                                                   in_b == b.batches.end() ? INT64_MAX : in_b->first));
}

std::shared_ptr<replication::Partition> replica_of(SimNode& node, const metadata::TopicImage& topic, int32_t index) {
  std::shared_ptr<replication::Partition> replica = node.find(topic.name, index);
  return replica != nullptr && replica->topic_id() == topic.id && replica->offsets_of_log() ? replica : nullptr;
}

}  // namespace

CopyChecks::CopyChecks(Cluster& cluster, const GroupTruth& groups, Site& first, Site& second)
    : cluster_(cluster), groups_(groups), first_(first), second_(second) {}

// The first cluster's topics, unless an earlier copy has their name, and those that it has come to copy itself.
std::vector<CopyChecks::Pair> CopyChecks::pairs() {
  std::vector<Pair> all;
  for (const auto& [name, topic] : first_.image().topics()) {
    const metadata::TopicImage* const other = second_.image().find_topic(name);
    if (name.starts_with("__") || (other != nullptr && other->id != topic->id)) continue;
    const bool is_source = first_.is_writable(name);
    if (!is_source && !second_.is_writable(name)) continue;
    for (size_t p = 0; p < topic->partitions.size(); ++p) {
      all.push_back(is_source ? Pair{&first_, &second_, topic.get(), static_cast<int32_t>(p)}
                              : Pair{&second_, &first_, other, static_cast<int32_t>(p)});
    }
  }
  return all;
}

void CopyChecks::look() {
  for (const Pair& pair : pairs()) look_at(pair);
}

void CopyChecks::look_at(const Pair& pair) {
  const bool is_switched = pair.topic->name.starts_with(kSwitchedTopic) ||
                           pair.topic->name.starts_with(kSchemasTopic);  // its records may be given up
  for (SimNode* const node : pair.source->nodes()) {
    const auto replica = replica_of(*node, *pair.topic, pair.partition);
    if (replica == nullptr) continue;
    int64_t& start = starts_[pair.known()];
    start = std::max(start, replica->offsets_of_log()->log_start.value());
    if (!is_switched) originals_[pair.known()].read(*replica);
  }
  for (SimNode* const node : pair.target->nodes()) {
    const auto replica = is_switched ? nullptr : replica_of(*node, *pair.topic, pair.partition);
    if (replica == nullptr) continue;
    int64_t& end = ends_[pair.place()];
    end = std::max(end, replica->offsets_of_log()->log_end.value());
    if (cluster_.world().random.chance(40)) compare_sample(pair, *node, *replica);
  }
}

// A source's record is unknown if all brokers that knew of its commit have crashed since the last look.
void CopyChecks::compare_sample(const Pair& pair, SimNode& node, replication::Partition& replica) {
  World& world = cluster_.world();
  const auto committed = static_cast<uint64_t>(replica.offsets_of_log()->high_watermark.value());
  ReplicaLog sample{.end = static_cast<int64_t>(world.random.below(committed + 1)), .batches = {}};
  sample.read(replica, 1);
  const std::map<int64_t, Bytes>& originals = originals_[pair.known()].batches;
  for (const auto& batch : sample.batches) {
    auto original = originals.upper_bound(batch.first);
    if (original == originals.begin()) continue;
    --original;
    if (protocol::BatchHeader::decode(original->second.data()).last_offset().value() < batch.first) continue;
    world.trace.count("mirror: batches compared during the run");
    if (is_same_batch(*original, batch)) continue;
    Contents whole, part;
    // The source may have compacted the batch after the mirror fetched it, and before the first look at it.
    const auto seen = protocol::BatchHeader::decode(original->second.data());
    const auto is_original = [&](const auto& each) {
      const auto found = whole.records.find(each.first);
      if (found == whole.records.end()) return seen.record_count <= seen.last_offset_delta;
      return found->second == each.second && found->second.epoch == each.second.epoch;
    };
    if (is_compacted(*pair.topic) && whole.add(original->second) && part.add(batch.second) &&
        std::all_of(part.records.begin(), part.records.end(), is_original)) {
      continue;
    }
    world.trace.violation("a copy has its source's batches",
                          node.name() + ", " + to_string(pair.place()) + ", offset " + std::to_string(batch.first));
  }
}

std::string CopyChecks::unfinished(const Pair& pair) {
  const Place place = pair.place();
  const auto leader = replica_of(pair.source->leader_of(place), *pair.topic, pair.partition);
  const auto wanted = leader != nullptr ? leader->offsets() : Errc::not_leader;
  if (!wanted || wanted->last_stable != wanted->log_end) return "the source has no leader, or an open transaction";
  for (Site* const site : {pair.source, pair.target}) {
    const metadata::PartitionImage* const state =
        site->image().find_partition(place.first, PartitionIndex{place.second});
    if (state == nullptr) return "there is no copy";
    if (state->isr.size() != state->replicas.size()) return site->name() + " lacks replicas in sync";
    for (const BrokerId id : state->replicas) {
      const auto replica = replica_of(site->node(id), *pair.topic, pair.partition);
      if (replica == nullptr) return name_of(id) + " has no log";
      const replication::PartitionOffsets at = *replica->offsets_of_log();
      // A new leader of the source may start before its predecessor.
      const bool has_start =
          site == pair.source || (at.log_start >= wanted->log_start && at.log_start.value() <= starts_[pair.known()]);
      if (has_start && at.last_stable == wanted->log_end && at.log_end == wanted->log_end) continue;
      return name_of(id) + " has offsets " + std::to_string(at.log_start.value()) + " to " +
             std::to_string(at.log_end.value()) + ", stable to " + std::to_string(at.last_stable.value()) +
             ", and the source " + std::to_string(wanted->log_start.value()) + " to " +
             std::to_string(wanted->log_end.value());
    }
  }
  return "";
}

std::string CopyChecks::unfinished() {
  for (const Pair& pair : pairs()) {
    if (const std::string words = unfinished(pair); !words.empty())
      return to_string(pair.place()) + ": " + words + "; " + problems_[pair.target];
  }
  if (offsets_.empty()) return "no offset of a group is copied";
  for (const auto& [place, offset] : offsets_) {  // The groups have read and committed all records.
    if (offset != ends_[place.second])
      return "group " + place.first + " is at offset " + std::to_string(offset) + " of " + to_string(place.second);
  }
  return "";
}

void CopyChecks::compare_all() {
  for (const Pair& pair : pairs()) compare(pair);
}

void CopyChecks::compare(const Pair& pair) {
  const Place place = pair.place();
  ReplicaLog original;
  original.read(*pair.source->leader_of(place).find(place.first, place.second));
  // Records that only the bucket has were compared while they were local.
  int64_t from = starts_[pair.known()];
  for (Site* const site : {pair.source, pair.target}) {
    for (SimNode* const node : site->nodes()) {
      if (const auto replica = replica_of(*node, *pair.topic, pair.partition))
        from = std::max(from, replica->offsets_of_log()->local_start.value());
    }
  }
  std::optional<ReplicaLog> previous;
  for (const BrokerId id : pair.target->image().find_partition(place.first, PartitionIndex{place.second})->replicas) {
    ReplicaLog copy;
    copy.read(*pair.target->node(id).find(place.first, place.second));
    // A former leader may have fetched a batch before the source compacted it, and its successor afterwards.
    std::string wrong = previous && !is_compacted(*pair.topic) ? other_batch(*previous, copy, from) : "";
    if (!wrong.empty()) {
      return cluster_.world().trace.violation("the replicas of a copy are equal",
                                              name_of(id) + ", " + to_string(place) + ": " + wrong);
    }
    if (is_compacted(*pair.topic)) {
      Contents expected = original.contents();
      expected.is_compacted = true;
      wrong = difference(std::move(expected), copy.contents());
    } else {
      wrong = other_batch(original, copy, from);
    }
    if (!wrong.empty()) {
      return cluster_.world().trace.violation("a copy has its source's batches",
                                              name_of(id) + ", " + to_string(place) + ": " + wrong);
    }
    cluster_.world().trace.count("mirror: batches compared at the end", copy.batches.size());
    previous = std::move(copy);
  }
}

}  // namespace millrace::sim
