#include "tests/sim/queues/source_log.h"

#include "tests/sim/cluster.h"
#include "tests/sim/ledger.h"

namespace millrace::sim {

void SourceLog::look() {
  if (is_transactional() || cluster_.topic(place_.first).keeps_all()) return;
  for (const auto& node : cluster_.nodes()) {
    const auto replica = node->find(place_.first, place_.second);
    const auto at = replica ? replica->offsets_of_log() : Errc::not_found;
    if (at) removed_below_ = std::max(removed_below_, at->log_start.value());
  }
}

void SourceLog::image_seen(BrokerId broker, const metadata::ClusterImage& image) {
  const metadata::PartitionImage* state = image.find_partition(place_.first, PartitionIndex{place_.second});
  Timestamp& until = led_until_[broker];
  until = state != nullptr && state->leader == broker ? INT64_MAX : std::min(until, cluster_.world().clock.wall_ms());
}

// Compaction may have removed records in favour of those that are now lost.
void SourceLog::given_up(int64_t from) {
  if (is_compacted()) removed_below_ = std::max(removed_below_, from);
}

bool SourceLog::is_compacted() const { return !is_transactional() && cluster_.topic(place_.first).is_compacted; }

const std::map<int64_t, Stored>& SourceLog::records() const {
  return is_transactional() ? ledger_->log(place_.second).records : cluster_.truth().records(place_);
}

int64_t SourceLog::end() const {
  const metadata::PartitionImage* state = cluster_.state(place_);
  if (state == nullptr || state->leader == kNoBroker) return -1;
  const auto leader = cluster_.node(state->leader).find(place_.first, place_.second);
  const auto at = leader ? leader->offsets_of_log() : Errc::not_found;
  return at ? at->log_end.value() : -1;
}

bool SourceLog::is_uncommitted(const Stored& record) const {
  if (!is_transactional()) return false;
  const Value value = Value::parse(record.value);
  return ledger_->log(place_.second).aborted.contains(record.offset) ||
         ledger_->fates().at({value.producer, value.number}) == Ledger::Fate::aborted;
}

bool SourceLog::may_be_removed(const Stored& record) const {
  if (record.offset < removed_below_) return true;
  if (!is_compacted()) return false;
  const Value value = Value::parse(record.value);
  if (value.deletes() && !cluster_.topic(place_.first).keeps_tombstones) return true;
  return cluster_.truth().newest_offset(place_, value.key()) > record.offset;
}

Timestamp SourceLog::latest_time(Timestamp since) const {
  Timestamp latest = INT64_MIN;
  for (const auto& [broker, until] : led_until_) {
    if (until >= since) latest = std::max(latest, cluster_.node(broker).shown_times().latest_since(since));
  }
  return latest;
}

}  // namespace millrace::sim
