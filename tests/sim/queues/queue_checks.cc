#include "tests/sim/queues/queue_checks.h"

#include <algorithm>

#include "tests/sim/cluster.h"

namespace millrace::sim {
namespace {

// A tombstone has its name in the first header.
std::string name_of(const protocol::Record& record) {
  if (record.value) return std::string(record.value->text());
  return record.key && !record.headers.empty() ? record.headers.front().name : "";
}

std::string time_of(TimePoint time) { return std::to_string(time.time_since_epoch().count() / 1'000'000) + " ms"; }

}  // namespace

void QueueChecks::violation(const std::string& check, int64_t offset, const std::string& what) const {
  Trace& trace = cluster_.world().trace;
  if (!trace.failed_check()) trace.violation(check, describe() + ": offset " + std::to_string(offset) + " " + what);
}

std::string QueueChecks::describe() const {
  return config_.group + " in " + to_string(log_.place()) + " (start " + std::to_string(start_) + ", log end " +
         std::to_string(log_.end()) + ")";
}

void QueueChecks::delivered(const Request& fetch, const Delivery& delivery, const protocol::Record& record) {
  const Stored stored{delivery.offset, name_of(record), delivery.epoch, record.timestamp};
  if (stuck_ == kNextRecord && delivery.count == 1) stuck_ = stored.offset;
  if (stuck_ > kNextRecord && stored.offset > *stuck_ + config_.locks_max + 100) stuck_.reset();
  Fate& fate = fates_[{stored.offset, stored.epoch}];
  if (fate.count == 0) fate.value = stored.value;
  if (fate.value != stored.value) violation("a queue delivers the log's records", stored.offset, "has changed");
  fate.count = std::max(fate.count, delivery.count);
  if (delivery.count < 1 || delivery.count > config_.deliveries_max)
    violation("deliveries are limited", stored.offset, "has count " + std::to_string(delivery.count));
  check_content(stored, record);
  if (cluster_.truth().is_given_up(log_.place(), stored.offset, stored.epoch)) return;
  if (fate.accepted && fate.accepted->made <= fetch.sent)
    violation("an accepted record never comes again", stored.offset, "was accepted at " + time_of(fate.accepted->made));
  check_delay(stored);
  check_backoff(delivery, fate);
  if (!config_.is_ordered || !record.key) return;
  check_order(fetch, stored);
  if (!fate.first_delivered) fate.first_delivered = state_.promise(fetch);
}

void QueueChecks::check_content(const Stored& stored, const protocol::Record& record) {
  if (config_.reads_committed && log_.is_uncommitted(stored))
    violation("a queue of committed data delivers nothing else", stored.offset, "is " + stored.value);
  if (log_.is_transactional()) return;  // verify() compares these.
  cluster_.truth().note(log_.place(), stored, config_.group);
  const Value value = Value::parse(stored.value);
  const bool has_due = !record.headers.empty() && record.headers.back().value;
  if (!record.key || record.key->text() != value.key() || record.value.has_value() == value.deletes() ||
      (has_due ? record.headers.back().value->text() : "") != value.due_header(record.timestamp)) {
    violation("a queue delivers the log's records", stored.offset, "differs from " + stored.value);
  }
}

// A record that has been due stays due, even if a clock is set back or another broker leads.
void QueueChecks::check_delay(const Stored& stored) {
  const bool has_header = config_.obeys_due_header && !log_.is_transactional();
  const Timestamp delay = std::max(config_.delay_ms, has_header ? Value::parse(stored.value).delay_ms() : 0);
  if (delay == 0) return;
  cluster_.world().trace.count("queues: delayed deliveries");
  const Timestamp early = stored.time + delay - log_.latest_time(stored.time);
  if (early > 0) violation("a delayed record is never early", stored.offset, "by " + std::to_string(early) + " ms");
}

void QueueChecks::check_backoff(const Delivery& delivery, const Fate& fate) {
  if (config_.backoff_ms == 0 || !fate.released || delivery.count <= fate.released->count) return;
  for (const auto& node : cluster_.nodes()) {
    if (!node->shown_times().are_true_since(fate.released->sent_ms)) return;
  }
  cluster_.world().trace.count("queues: back-offs checked");
  const Timestamp wanted = std::min(config_.backoff_ms << (fate.released->count - 1), QueueConfig::kBackoffMaxMs);
  const Timestamp waited = cluster_.world().clock.wall_ms() - fate.released->sent_ms;
  if (waited < wanted * 95 / 100)  // Clocks drift.
    violation("a released record backs off", delivery.offset, "came after " + std::to_string(waited) + " ms");
}

void QueueChecks::check_order(const Request& fetch, const Stored& stored) {
  cluster_.world().trace.count("queues: ordered deliveries");
  const Value value = Value::parse(stored.value);
  std::set<RecordId>& known = by_key_[value.key()];
  known.emplace(stored.offset, stored.epoch);
  for (auto later = known.upper_bound({stored.offset, INT32_MAX}); later != known.end(); ++later) {
    const auto& delivered = fates_.at(*later).first_delivered;
    if (delivered && delivered->made <= fetch.sent)
      violation("the records of a key come in order", stored.offset, "follows " + std::to_string(later->first));
  }
  const Value previous{value.producer, value.number - Value::kKeys};
  const Stored* earlier = cluster_.truth().find(log_.place(), previous);
  if (earlier != nullptr && previous.key() == value.key() && earlier->offset < stored.offset &&
      !may_be_finished(*earlier)) {
    violation("the records of a key come in order", stored.offset, "overtakes " + std::to_string(earlier->offset));
  }
}

void QueueChecks::fetch_answered(const Request& fetch) {
  constexpr Timestamp kParkedMaxMs = 1000;
  --open_fetches_;
  for (LostFetch& lost : lost_fetches_) {
    if (lost.broker == fetch.broker && lost.given_up <= fetch.sent)
      lost.until = std::min(lost.until, cluster_.world().clock.wall_ms() + kParkedMaxMs);
  }
}

void QueueChecks::fetch_failed(const Request& fetch, bool may_have_arrived) {
  --open_fetches_;
  if (!may_have_arrived) return;
  const auto& clock = cluster_.world().clock;
  lost_fetches_.push_back(
      {fetch.broker, clock.now(), cluster_.node(fetch.broker).is_running() ? INT64_MAX : clock.wall_ms()});
}

void QueueChecks::acknowledging(const std::vector<Delivery>& deliveries) {
  for (const Delivery& delivery : deliveries) {
    if (delivery.answer == AcknowledgeType::accept) ++fates_.at({delivery.offset, delivery.epoch}).accepts;
    if (delivery.answer == AcknowledgeType::reject) ++fates_.at({delivery.offset, delivery.epoch}).rejects;
  }
}

void QueueChecks::acknowledged(const Request& request, const std::vector<Delivery>& deliveries,
                               protocol::ErrorCode error) {
  const auto promise = error == protocol::ErrorCode::none ? state_.promise(request) : std::nullopt;
  for (const Delivery& delivery : deliveries) {
    if (delivery.answer == AcknowledgeType::gap) continue;
    Fate& fate = fates_.at({delivery.offset, delivery.epoch});
    if (error == protocol::ErrorCode::invalid_record_state) {  // Other errors leave the outcome open.
      if (delivery.answer == AcknowledgeType::accept) --fate.accepts;
      if (delivery.answer == AcknowledgeType::reject) --fate.rejects;
    }
    if (!promise || cluster_.truth().is_given_up(log_.place(), delivery.offset, delivery.epoch)) continue;
    if (delivery.answer == AcknowledgeType::accept && !fate.accepted) fate.accepted = promise;
    if (delivery.answer == AcknowledgeType::release) fate.released = Release{request.sent_ms, delivery.count, *promise};
  }
}

void QueueChecks::letter_read(int64_t offset, const protocol::Record& letter) {
  if (!config_.has_letters) violation("only failed records have dead letters", offset, "has one");
  letters_[offset].insert(name_of(letter));
}

// Retention removes most records before the run ends, so a skipped record has to be noticed now.
void QueueChecks::start_described(int64_t start) {
  start_ = start;
  // The start may refer to a lost log, and the record that replaces a compacted one may still be unknown.
  if (cluster_.truth().histories(log_.place()) > 0 || log_.is_compacted()) return;
  log_.look();
  const auto& records = log_.records();
  for (auto at = records.lower_bound(checked_below_); at != records.end() && at->first < start; ++at) {
    if (!may_be_finished(at->second)) report_loss(at->second);
    checked_below_ = at->first + 1;
  }
}

void QueueChecks::given_up(const Place& place, int64_t from) {
  const bool is_source = place == log_.place();
  if (!is_source && place != state_.place()) return;
  if (is_source) log_.given_up(from);
  for (auto& [id, fate] : fates_) {
    const bool is_gone = is_source && cluster_.truth().is_given_up(place, id.first, id.second);
    const auto is_void = [&](const StateLog::Promise& promise) {
      return is_source ? is_gone : state_.has_lost(promise);
    };
    if (fate.accepted && is_void(*fate.accepted)) {
      fate.accepted.reset();
      cluster_.world().trace.count(is_source ? "queues: accepted records given up" : "queues: acceptances given up");
    }
    if (fate.first_delivered && is_void(*fate.first_delivered)) fate.first_delivered.reset();
    if (fate.released && is_void(fate.released->promise)) fate.released.reset();
  }
}

const QueueChecks::Fate& QueueChecks::fate_of(const Stored& record) const {
  static const Fate kUndelivered;
  for (auto at = fates_.lower_bound({record.offset, INT32_MIN}); at != fates_.end(); ++at) {
    if (at->first.first != record.offset) break;
    if (at->second.value == record.value &&
        !cluster_.truth().is_given_up(log_.place(), record.offset, at->first.second))
      return at->second;
  }
  return kUndelivered;
}

bool QueueChecks::may_have_failed(const Stored& record) const {
  const Fate& fate = fate_of(record);
  const auto unseen = std::count_if(lost_fetches_.begin(), lost_fetches_.end(),
                                    [&](const LostFetch& lost) { return lost.until >= record.time; });
  const int in_transit = has_ended_ ? 0 : open_fetches_;
  return fate.rejects > 0 || fate.count + unseen + in_transit >= config_.deliveries_max;
}

bool QueueChecks::needs_no_delivery(const Stored& record) const {
  return fate_of(record).accepts > 0 || log_.may_be_removed(record) ||
         (config_.reads_committed && log_.is_uncommitted(record));
}

bool QueueChecks::may_be_finished(const Stored& record) const {
  return needs_no_delivery(record) || may_have_failed(record);
}

void QueueChecks::report_loss(const Stored& record) const {
  const Fate& fate = fate_of(record);
  violation("a queue loses no record", record.offset,
            "(" + record.value + ") had " + std::to_string(fate.count) + " deliveries and " +
                std::to_string(fate.rejects) + " rejections");
}

void QueueChecks::verify() {
  has_ended_ = true;
  log_.look();
  const auto& records = log_.records();
  for (const auto& [offset, record] : records) {
    const auto letters = letters_.find(offset);
    if (letters != letters_.end()) verify_letters(record, letters->second);
    if (needs_no_delivery(record)) continue;
    const bool has_letter =
        letters != letters_.end() && letters->second.contains(config_.copies_records ? record.value : "");
    if (config_.has_letters ? !has_letter : !may_have_failed(record)) report_loss(record);
  }
  if (!log_.is_transactional()) return;
  for (const auto& [id, fate] : fates_) {
    const auto found = records.find(id.first);
    if (found == records.end() || found->second.value != fate.value)
      return violation("a queue delivers the log's records", id.first, "is not " + fate.value);
    if (config_.reads_committed && log_.is_uncommitted(found->second))
      violation("a queue of committed data delivers nothing else", id.first, "is " + fate.value);
  }
}

void QueueChecks::verify_letters(const Stored& record, const std::set<std::string>& values) {
  if (cluster_.truth().histories(log_.place()) > 0) return;  // They may belong to a lost record with this offset.
  if (!may_have_failed(record)) violation("only failed records have dead letters", record.offset, "has one");
  for (const std::string& value : values) {
    if (value != (config_.copies_records ? record.value : "") && !(value.empty() && log_.may_be_removed(record)))
      violation("a dead letter has its record", record.offset, "has the letter '" + value + "'");
  }
}

}  // namespace millrace::sim
