#include "broker/queues/host/queue.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/base/logger.h"
#include "broker/io/random.h"
#include "broker/replication/partition.h"
#include "broker/server/purgatory.h"

namespace millrace::queues {

using coordinator::GroupErrc;
using protocol::ErrorCode;

namespace {

const Logger kLog("queues");

constexpr std::chrono::seconds kUnloadAfter{120}, kVerifyAfter{5};
constexpr std::chrono::milliseconds kDownloadPoll{10};
constexpr int64_t kWaitingGuaranteed = 1'000;  // to each queue, whatever the others use

// Share consumers treat most error codes as fatal, so every failure of the log becomes one of these two.
ShareError error_for_client(Errc error) {
  const bool has_moved = error == Errc::not_leader || error == Errc::fenced_leader_epoch ||
                         error == Errc::unknown_leader_epoch || error == Errc::unknown_topic_or_partition;
  return has_moved ? kNotLeader : ShareError{ErrorCode::kafka_storage_error};
}

}  // namespace

Queue::Queue(QueueContext& context, coordinator::SharePartitionId id, std::shared_ptr<replication::Partition> partition,
             std::shared_ptr<const ShareConfig> config, std::shared_ptr<ShareCounters> counters)
    : context_(context),
      source_(std::move(partition), context.services.remote_reader, context.services.disk),
      store_(context.route, std::move(id), [this] { return waits_for_coordinator(); }),
      counters_(std::move(counters)),
      newest_config_(config),
      config_(std::move(config)),
      used_at_(now().monotonic),
      verified_at_(used_at_) {}

Now Queue::now() const { return {context_.services.clock->now(), context_.services.clock->wall_ms()}; }

std::shared_ptr<const ShareConfig> Queue::config() const {
  const MutexLock lock(mutex_);
  return config_;
}

void Queue::warn(std::string_view message, const std::string& reason) {
  const std::string& topic = partition().id().topic;
  if (!context_.logged.is_new(store_.id().group + '/' + topic + '/' + reason)) return;
  kLog.warn(message,
            {{"group", store_.id().group}, {"topic", topic}, {"partition", store_.id().partition}, {"reason", reason}});
}

std::optional<Offset> Queue::unstored_latest() const {
  const MutexLock lock(mutex_);
  if (committed_ != 0 || now().monotonic - used_at_ > kUnloadAfter) return std::nullopt;
  return latest_;
}

void Queue::set_latest(std::optional<Offset> latest) {
  const MutexLock lock(mutex_);
  latest_ = latest;
}

void Queue::on_records_loaded() {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(dead_letters_await_records_, false)) retry_dead_letters_at_ = {};
  }
  ++version_;
  context_.services.purgatory->wake(server::watch_key(version_key()));
  start_dead_letters();
}

void Queue::start(const Queue* predecessor) {
  source_.on_loaded([weak = weak_from_this(), &loop = context_.loop] {
    loop.post([weak] {
      if (const std::shared_ptr<Queue> self = weak.lock()) self->on_records_loaded();
    });
  });
  // A follower knows the leader's epoch too, and would take the state away from it.
  const Result<LogBounds> log = source_.bounds(config()->reads_committed);
  if (!log) return close(kNotLeader);
  // A new group must not skip the records that arrive while its coordinator is slow or down.
  Offset latest = log->readable;
  if (predecessor != nullptr) latest = std::min(latest, predecessor->unstored_latest().value_or(latest));
  set_latest(latest);
  store_.load(source_.epoch(), [self = shared_from_this(), latest](GroupErrc error, StoredState stored) {
    self->on_loaded(error, std::move(stored), latest);
  });
}

void Queue::on_loaded(GroupErrc error, StoredState stored, Offset latest) {
  if (error != GroupErrc::none) return fail(error);
  if (stored.head.end != kNoOffset) {
    set_latest(std::nullopt);
    return open(stored);
  }
  source_.find_start(*config(), latest, *context_.services.clock,
                     [self = shared_from_this()](const Result<Offset>& start) {
                       if (!start) return self->close(error_for_client(start.error().code));
                       self->open({.head = {.end = *start}});
                     });
}

void Queue::open(const StoredState& stored) {
  Status loaded = ok();
  {
    const MutexLock lock(mutex_);
    if (is_closed_) return;
    ENSURE(!share_ && started_ == 0);
    loaded = share_.emplace(source_, config_, *counters_, context_.cached_bytes, context_.services.random->next())
                 .load(stored, now());
    if (!loaded) share_.reset();
    needs_wake_ = true;
  }
  if (loaded) return flush();
  if (loaded.error().code == Errc::malformed)
    warn("cannot load a share partition", "its stored state is unreadable; reset the group's offsets");
  close(error_for_client(loaded.error().code));
}

void Queue::fail(GroupErrc error) {
  switch (error) {
    case GroupErrc::fenced_state_epoch:  // The next fetch loads the state again, or finds the new leader.
      set_latest(std::nullopt);
      return close({});
    case GroupErrc::fenced_leader_epoch:
      return close(kNotLeader);
    case GroupErrc::group_id_not_found:
    case GroupErrc::unknown_topic_or_partition:
      set_latest(std::nullopt);
      return close({ErrorCode::unknown_topic_or_partition, "The share group has not subscribed to this partition."});
    default:
      warn("cannot reach the stored state of a share partition",
           std::string(protocol::name(static_cast<ErrorCode>(error))));
      return close(kNotLeader);
  }
}

// Giving up a write ends all locks. That is harmless without locks, or once their members have long been silent.
bool Queue::waits_for_coordinator() {
  {
    const MutexLock lock(mutex_);
    if (!share_ || !share_->has_holders() || now().monotonic - used_at_ > config_->lock_duration + kUnloadAfter)
      return false;
  }
  warn("cannot reach the stored state of a share partition", "its locks stand still until the coordinator is back");
  return true;
}

void Queue::close(ShareError why) {
  {
    const MutexLock lock(mutex_);
    if (is_closed_.exchange(true)) return;
    closed_with_ = why;
    share_.reset();
    context_.waiting -= counted_waiting_;
  }
  ++version_;
  context_.services.purgatory->wake(server::watch_key(version_key()));
  context_.services.purgatory->wake(server::watch_key(commit_key()));
}

// Another broker may have led in an epoch that this one has missed. If it has loaded the state, the next write fails.
// Otherwise a load would change nothing but the locks, unless the log has lost records.
bool Queue::adopt_epoch() {
  PartitionSource current = source_.in_current_epoch();
  if (!share_ || !share_->continue_in(current)) return false;
  source_.adopt(current.epoch());
  return true;
}

void Queue::refresh(const std::shared_ptr<const ShareConfig>& config) {
  const bool is_same_term = source_.is_leading();
  ShareError why = kNotLeader;
  {
    const MutexLock lock(mutex_);
    if (is_same_term || adopt_epoch()) {
      if (config != newest_config_) configure(config);
      if (!needs_reload_) return;
      if (share_ && (share_->locked() > 0 || share_->has_changes() || !is_committed(started_))) return;
      why = {};
    }
  }
  close(why);
}

void Queue::configure(const std::shared_ptr<const ShareConfig>& config) {
  newest_config_ = config;
  needs_reload_ = config->scheduling != config_->scheduling;
  if (!needs_reload_) {
    config_ = config;
  } else {
    if (share_ && share_->has_holders())
      warn("a share partition delivers nothing until its locks have ended", "its order or delay has changed");
    const auto mixed = std::make_shared<ShareConfig>(*config);
    mixed->scheduling = config_->scheduling;
    config_ = mixed;
  }
  if (share_) share_->configure(config_);
  needs_wake_ = true;
}

void Queue::verify() {
  {
    const MutexLock lock(mutex_);
    if (!share_ || is_verifying_.exchange(true)) return;
    verified_at_ = now().monotonic;
  }
  store_.check([self = shared_from_this()](GroupErrc error) {
    self->is_verifying_ = false;
    if (error == GroupErrc::fenced_state_epoch) self->fail(error);
  });
}

void Queue::tick() {
  const Now time = now();
  bool is_idle = false, is_unverified = false;
  {
    const MutexLock lock(mutex_);
    if (!share_) return;
    const int64_t locked = share_->locked();
    share_->advance(time);
    share_->clear_cache();
    // Other queues may have made room for more waiting records.
    needs_wake_ |= share_->locked() != locked || share_->waiting() >= kWaitingGuaranteed;
    is_idle = time.monotonic - used_at_ > kUnloadAfter && locked == 0 && share_->dead().empty() &&
              !share_->has_changes() && is_committed(started_);
    is_unverified = time.monotonic - verified_at_ > kVerifyAfter;
  }
  if (is_idle) return close({});
  if (is_unverified) verify();
  flush();
  start_dead_letters();
}

Queue::Fetched Queue::acquire(std::string_view member, FetchBudget& budget) {
  const MutexLock lock(mutex_);
  if (!share_) return {.error = closed_with_, .is_loading = !is_closed_};
  if (needs_reload_) return {.awaits_member = share_->is_held_by(member)};
  const Now time = now();
  used_at_ = time.monotonic;
  const int64_t room = std::max(kWaitingGuaranteed, counted_waiting_ + context_.waiting_max - context_.waiting);
  Result<Acquired> acquired = share_->acquire(member, budget, room, time);
  count_waiting();
  needs_own_fetch_ = acquired && acquired->needs_own_fetch;
  if (!acquired) {
    if (acquired.error().code == Errc::would_block)
      return {.acquired = {.retry_at = time.monotonic + kDownloadPoll}, .is_loading = true};
    if (acquired.error().code == Errc::fenced_leader_epoch && adopt_epoch())
      return {.acquired = {.retry_at = time.monotonic}};
    const ShareError error = error_for_client(acquired.error().code);
    if (error.code != kNotLeader.code)
      warn("cannot read the records of a share partition", acquired.error().to_string());
    return {.error = error};
  }
  if (acquired->lock == 0) {
    // The first write has the result of share.auto.offset.reset.
    return {.acquired = std::move(*acquired),
            .write = 1,
            .awaits_member = share_->is_contended() && share_->is_held_by(member)};
  }
  // Only a write that begins now proves that no other leader has had these records accepted.
  needs_write_ = true;
  last_lock_ = acquired->lock;
  return {.acquired = std::move(*acquired), .write = started_ + 1};
}

bool Queue::deliver(LockId id, Duration grace) {
  const MutexLock lock(mutex_);
  // A write that began after the acquisition is committed. The IDs ascend, but wrap around.
  ENSURE(static_cast<int32_t>(last_lock_committed_ - id) >= 0);
  return share_ && share_->deliver(id, now(), grace);
}

void Queue::cancel(LockId id) {
  const MutexLock lock(mutex_);
  if (share_) share_->cancel(id, now());
  needs_wake_ = true;
}

Queue::Acknowledged Queue::acknowledge(std::string_view member, std::span<const Acknowledgement> all) {
  const MutexLock lock(mutex_);
  if (!share_) return {.error = kNotLeader};
  const Now time = now();
  used_at_ = time.monotonic;
  needs_wake_ |= share_->is_contended();
  const ShareError error = share_->acknowledge(member, all, time);
  needs_wake_ |= share_->is_contended();
  if (error) return {.error = error};
  needs_write_ = true;
  return {.write = started_ + 1};
}

void Queue::release(std::string_view member, bool is_clean_close) {
  const MutexLock lock(mutex_);
  if (!share_ || !share_->is_held_by(member)) return;
  share_->release(member, is_clean_close, now());
  needs_wake_ = true;
}

bool Queue::pause_member(std::string_view member) {
  const MutexLock lock(mutex_);
  if (!share_ || !share_->is_held_by(member)) return false;
  share_->pause_member(member, now());
  return true;
}

void Queue::resume_member(std::string_view member) {
  const MutexLock lock(mutex_);
  if (share_) share_->resume_member(member, now());
}

void Queue::count_waiting() {
  context_.waiting += share_->waiting() - counted_waiting_;
  counted_waiting_ = share_->waiting();
  ENSURE(context_.waiting >= counted_waiting_);
}

void Queue::flush() {
  std::optional<StoredState> changes;
  Progress written;
  bool wakes = false;
  {
    const MutexLock lock(mutex_);
    if (!share_) return;
    count_waiting();
    // At the limit of locks, the waiting fetches would find nothing, so a later call wakes them.
    wakes = share_->locked() < config_->locks_max && std::exchange(needs_wake_, false);
    if (is_committed(started_) && (needs_write_ || share_->has_changes())) {
      needs_write_ = false;
      ++started_;
      verified_at_ = context_.services.clock->now();
      share_->pause_locks(verified_at_ + kSlowWriteAfter);
      changes = share_->take_changes();
      written = {.dead = dead_finished_ + share_->dead().size(), .last_lock = last_lock_};
    }
  }
  if (wakes) {
    ++version_;
    context_.services.purgatory->wake(server::watch_key(version_key()));
  }
  if (!changes) return;
  const Clock& clock = *context_.services.clock;
  store_.write(source_.epoch(), std::move(*changes),
               [self = shared_from_this(), written, &clock, begun = clock.now()](GroupErrc error) {
                 self->context_.state_writes.record(clock.now() - begun);
                 self->end_write(error, written);
               });
}

void Queue::end_write(GroupErrc error, Progress written) {
  if (error != GroupErrc::none) return fail(error);
  {
    const MutexLock lock(mutex_);
    if (share_) share_->resume_locks(now());
    ENSURE(committed_ + 1 == started_);  // Only one write is under way.
    ENSURE(written.dead >= dead_committed_);
    committed_ = started_;
    dead_committed_ = written.dead;
    last_lock_committed_ = written.last_lock;
  }
  context_.services.purgatory->wake(server::watch_key(commit_key()));
  flush();
  start_dead_letters();
}

uint64_t Queue::unfetched_bytes() {
  const MutexLock lock(mutex_);
  if (share_ && share_->waiting() > 0) return INT32_MAX;  // These can become due at any time.
  if (!share_) return INT32_MAX;
  const Offset next = share_->next_to_fetch();
  const Result<storage::Backlog> backlog = io::if_cached([&] { return partition().backlog(next); });
  return backlog ? backlog->bytes : INT32_MAX;  // The fetch goes on, and finds the cause.
}

void Queue::add_to(ShareGauges& gauges) const {
  const MutexLock lock(mutex_);
  if (share_) share_->add_to(gauges);
}

}  // namespace millrace::queues
