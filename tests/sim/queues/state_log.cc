#include "tests/sim/queues/state_log.h"

#include "tests/sim/cluster.h"

#include "broker/protocol/hash.h"

namespace millrace::sim {

StateLog::StateLog(Cluster& cluster, const std::string& group) : cluster_(cluster), place_(metadata::kOffsetsTopic, 0) {
  place_.second = protocol::coordinator_partition(group, cluster.topic(place_.first).partitions);
}

StateLog::Request StateLog::begin(BrokerId broker) const {
  const auto& clock = cluster_.world().clock;
  Request request{broker, clock.now(), clock.wall_ms(), cluster_.truth().histories(place_)};
  if (*request.history == 0) return request;
  for (const auto& node : cluster_.nodes()) {
    const auto replica = node->find(place_.first, place_.second);
    if (replica && replica->leader() == node->id() && !cluster_.leads_now(node->id(), place_)) request.history.reset();
  }
  return request;
}

std::optional<StateLog::Promise> StateLog::promise(const Request& answered) const {
  if (answered.history != cluster_.truth().histories(place_)) return std::nullopt;
  Promise promise{.made = cluster_.world().clock.now()};
  const BrokerId leader = cluster_.state(place_)->leader;
  if (leader == kNoBroker || !cluster_.leads_now(leader, place_)) return promise;
  const auto log = cluster_.node(leader).find(place_.first, place_.second);
  if (const auto at = log->offsets(); at && at->log_end > at->log_start) {
    promise.offset = at->log_end.previous().value();
    promise.epoch = log->epoch_at(at->log_end.previous()).value();
  }
  return promise;
}

bool StateLog::has_lost(const Promise& promise) const {
  return promise.offset < 0 || cluster_.truth().is_given_up(place_, promise.offset, promise.epoch);
}

}  // namespace millrace::sim
