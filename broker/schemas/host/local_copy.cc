#include "broker/schemas/host/local_copy.h"

#include "broker/protocol/record_batch.h"

namespace millrace::schemas {
namespace {

constexpr Duration kFollowEvery = std::chrono::seconds(1);
constexpr Duration kWarnAfter = std::chrono::seconds(15);
constexpr Duration kKeepParsedFor = std::chrono::minutes(5);
constexpr int64_t kReportedRecordsMax = 20;
constexpr size_t kSketchesAtOnce = 500;

}  // namespace

Completion<Status> LocalCopy::catch_up(TimePoint deadline) {
  Completion<Status> caught_up;
  const uint64_t ticket = ++arrivals_;
  const io::TimerId timer =
      context_.loop->run_after(std::max(deadline - context_.now(), Duration::zero()), [this, ticket] {
        const char* const delay = is_loaded_ ? "the leader of _schemas does not respond" : "it is loading _schemas";
        waiters_.extract(ticket).mapped().done(Error{Errc::timed_out, problem_.empty() ? delay : problem_});
      });
  waiters_[ticket] = {round_ + 1, timer, caught_up.callback(*context_.loop)};
  if (wake_) std::exchange(wake_, nullptr)({});
  return caught_up;
}

Task<Done> LocalCopy::follow() {
  current_at_ = context_.now();
  for (TimePoint swept_at = current_at_;;) {
    ++round_;
    Task<Result<Chunk>> reading = read_(position_);
    const Result<Chunk> chunk = co_await reading;
    Status outcome = chunk ? take(*chunk) : chunk.error();
    if (outcome && !chunk->is_last) {
      problem_.clear();
      co_await context_.sleep(Duration::zero());
      continue;
    }
    if (outcome && !chunk->is_current)
      outcome = Error{Errc::not_leader, "the leader of _schemas cannot reach the controller or enough replicas"};
    note(outcome);
    if (context_.now() > swept_at + kKeepParsedFor) {
      swept_at = context_.now();
      parsed().drop_unused();
    }
    // The waiters resume first, because the next chunk might empty the copy.
    co_await context_.sleep(outcome ? Duration::zero() : kRetryPause);
    while (waiters_.empty() && !store().index_sketches(kSketchesAtOnce)) co_await context_.sleep(Duration::zero());
    if (!waiters_.empty()) continue;
    Completion<Done> woken;
    wake_ = woken.callback(*context_.loop);
    const io::TimerId timer =
        context_.loop->run_after(is_loaded_ ? kFollowEvery : kRetryPause, [wake = wake_] { wake({}); });
    co_await woken;
    context_.loop->cancel(timer);
  }
}

void LocalCopy::note(const Status& outcome) {
  is_available.set(outcome ? 1 : 0);
  if (!outcome) {
    problem_ = outcome.error().context.empty() ? outcome.error().to_string() : outcome.error().context;
    if (context_.now() > current_at_ + kWarnAfter && !std::exchange(has_warned_, true))
      kLog.warn("the schema registry is unavailable", {{"why", problem_}});
    return;
  }
  problem_.clear();
  current_at_ = context_.now();
  if (std::exchange(has_warned_, false)) kLog.info("the schema registry is available again");
  for (auto at = waiters_.begin(); at != waiters_.end() && at->second.round <= round_; at = waiters_.erase(at)) {
    context_.loop->cancel(at->second.timer);
    at->second.done(ok());
  }
}

void LocalCopy::report_record(Offset offset, const std::string& problem) {
  bad_records.add(1);
  if (bad_records.value() <= kReportedRecordsMax)
    kLog.warn("a record of _schemas is faulty", {{"offset", offset}, {"problem", problem}});
}

Status LocalCopy::take(const Chunk& chunk) {
  TRY_ASSIGN(const std::vector<protocol::Record> records, protocol::read_batches(Bytes::copy_of(chunk.batches)));
  if (chunk.restarts) {
    auto other = std::make_unique<Contents>();  // The old contents end without the lock.
    position_ = {};
    ++restarts_;
    bad_records.set(0);
    MutexLock lock(mutex_);
    contents_.swap(other);
    is_loaded_ = false;
  }
  for (const protocol::Record& record : records) {
    if (record.offset < position_.next || !record.key) continue;
    const auto value = record.value ? std::optional(record.value->text()) : std::nullopt;
    Result<std::optional<Update>> update =
        decode_record(record.key->text(), value, record.offset.value(), record.timestamp);
    if (!update) {
      report_record(record.offset, "it is skipped, because " + update.error().context);
      update = reserved_id(record.key->text(), value.value_or(""));
    }
    if (!*update) continue;
    for (const protocol::Record::Header& header : record.headers) {
      if (header.name == kOwnerHeader && header.value) (*update)->owner = header.value->text();
    }
    const int32_t id = (*update)->entry.id;
    bool fits = false;
    {
      MutexLock lock(mutex_);
      fits = contents_->store.apply(std::move(**update));
    }
    if (!fits) report_record(record.offset, "ID " + std::to_string(id) + " already belongs to another schema");
  }
  position_ = chunk.after;
  if (is_loaded_ || !chunk.is_last) return ok();
  kLog.info("loaded the schema registry", {{"schemas", store().schema_count()}, {"offset", position_.next}});
  MutexLock lock(mutex_);
  is_loaded_ = true;
  return ok();
}

}  // namespace millrace::schemas
