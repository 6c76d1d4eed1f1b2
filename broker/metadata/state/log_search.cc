#include "broker/metadata/state/log_search.h"

#include <algorithm>

#include "broker/metadata/state/partition_changes.h"
#include "broker/metadata/state/upkeep.h"

namespace millrace::metadata {

std::optional<LogSearches::Position> LogSearches::Search::position(BrokerId id, LeaderEpoch leader_epoch) const {
  const auto at = found.find(id);
  if (at == found.end() || at->second.first != leader_epoch) return std::nullopt;
  return at->second.second;
}

void LogSearches::follow(const std::set<Partition>& seeking, TimePoint now) {
  std::erase_if(searches_, [&](const auto& each) { return !seeking.contains(each.first); });
  if (searches_.size() == seeking.size()) return;
  for (const Partition& partition : seeking) searches_.try_emplace(partition, Search{.began = now, .found = {}});
}

void LogSearches::note(BrokerId from, const std::vector<LogEnd>& ends) {
  for (const LogEnd& end : ends) {
    const auto search = searches_.find({end.topic, end.partition});
    if (search == searches_.end()) continue;  // the next heartbeat repeats the report
    search->second.found[from] = {end.leader_epoch, {end.last_epoch, end.end}};
  }
}

void LogSearches::forget(BrokerId id) {
  for (auto& [partition, search] : searches_) search.found.erase(id);
}

const LogSearches::Search* LogSearches::find(const Partition& partition) const {
  const auto found = searches_.find(partition);
  return found == searches_.end() ? nullptr : &found->second;
}

namespace {

// Returns whether a replica that has not reported its log end may do so soon. Its machine may be booting, its broker
// may be verifying logs and only send heartbeats, or the broker was unfenced a moment ago.
bool may_tell(const ControllerState& state, BrokerId id, TimePoint began, TimePoint now) {
  const BrokerImage* broker = state.image().find_broker(id);
  if (broker == nullptr) return false;
  const Liveness::Contact* contact = state.liveness.find(id);
  TimePoint since = broker->fenced ? state.liveness.last_heard(id) : began;
  if (!broker->fenced && contact != nullptr) since = contact->let_in;
  return now - std::max(began, since) < kLogSearchPatience;
}

// Replicas that are being added count only if they have been in sync.
bool is_candidate(const PartitionImage& partition, BrokerId id) {
  return !holds(partition.adding, id) || holds(partition.last_known_elr, id);
}

// Returns the replica to lead; none while others may still report. If an in-sync replica has not reported, others
// replace it only by an unclean election, because it may have records that they never had. There are several such
// replicas only after an accepted loss.
BrokerId longest_of(const ControllerState& state, const Standing& standing, const PartitionRules& rules,
                    const PartitionImage& partition, const LogSearches::Search& search, TimePoint now) {
  if (search.may_go_on(state, standing, partition, now)) return kNoBroker;
  if (std::any_of(partition.replicas.begin(), partition.replicas.end(),
                  [&](BrokerId id) { return standing.is_awaited(id) && is_candidate(partition, id); })) {
    return kNoBroker;
  }
  for (const BrokerId id : partition.isr) {
    if (search.has_told(partition, id, standing)) continue;
    const Liveness::Contact* contact = state.liveness.find(id);
    // A broker that cannot report log ends leads without a report. One that can, but has not, has not opened its log
    // yet.
    const bool cannot_tell = standing.leads(id) && contact != nullptr && !contact->tells_log_ends;
    if (cannot_tell && partition.isr.size() == 1) return id;
    if (!rules.unclean_election) return kNoBroker;
  }
  return search.longest(partition, standing);
}

}  // namespace

bool LogSearches::Search::has_told(const PartitionImage& partition, BrokerId id, const Standing& standing) const {
  return position(id, partition.leader_epoch).has_value() && standing.leads(id);
}

bool LogSearches::Search::may_go_on(const ControllerState& state, const Standing& standing,
                                    const PartitionImage& partition, TimePoint now) const {
  return std::any_of(partition.replicas.begin(), partition.replicas.end(), [&](BrokerId id) {
    return is_candidate(partition, id) && !has_told(partition, id, standing) && may_tell(state, id, began, now);
  });
}

BrokerId LogSearches::Search::longest(const PartitionImage& partition, const Standing& standing) const {
  BrokerId longest = kNoBroker;
  std::optional<Position> most;
  for (const BrokerId id : partition.replicas) {
    const std::optional<Position> told = position(id, partition.leader_epoch);
    if (!told || !standing.leads(id) || !is_candidate(partition, id) || (most && *told <= *most)) continue;
    most = told;
    longest = id;
  }
  return longest;
}

bool elect_longest_logs(PartitionChanges& changes, const ControllerState& state, const DecisionContext& context) {
  for (const auto& [topic_id, index] : state.index.seeking()) {
    if (changes.full()) return false;
    const LogSearches::Search* search = state.searches.find({topic_id, index});
    if (search == nullptr) continue;  // the search begins with this tick
    const TopicImage& topic = *state.image().find_topic(topic_id);
    const PartitionImage& now = topic.partitions[static_cast<size_t>(index.value())];
    const BrokerId longest =
        longest_of(state, changes.standing(), changes.rules(topic), now, *search, context.now.monotonic);
    if (longest != kNoBroker) changes.settle(topic, index, now, {.longest = longest});
  }
  return true;
}

}  // namespace millrace::metadata
