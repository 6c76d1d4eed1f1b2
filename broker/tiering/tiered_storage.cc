#include "broker/tiering/tiered_storage.h"

#include <algorithm>

#include "broker/base/backoff.h"
#include "broker/base/printable.h"
#include "broker/metadata/image/tier_damage.h"
#include "broker/replication/replication_config.h"
#include "broker/tiering/logger.h"

namespace millrace::tiering {
namespace {

using replication::TierState;

constexpr size_t kWorkersMax = 16;
constexpr size_t kSegmentsPerCommitMax = 8;
constexpr int kFailuresToReport = 2;
constexpr int kFailuresToRebuild = 3;  // so that a transient fault causes no rebuild
constexpr int kBackoffIntervalsMax = 16;
constexpr int kDelaysBetweenDamageChecks = 10;

constexpr Duration kStallToReport = std::chrono::minutes(16);  // more than the default of transaction.max.timeout.ms

std::string partition_name(const replication::Partition& partition) {
  return "partition " + std::to_string(partition.id().partition.value()) + " of topic " + partition.id().topic;
}

const char* verb_of(Step step) {
  if (step == Step::continue_from_bucket) return "cannot lead";
  if (step == Step::rebuild) return "cannot rebuild the manifest of";
  if (step == Step::compact) return "cannot compact";
  if (step == Step::expire) return "cannot apply retention to";
  return step == Step::upload ? "cannot upload" : "cannot read the manifest of";
}

}  // namespace

TieredStorage::TieredStorage(Context context)
    : context_(std::move(context)),
      interval_(context_.duration(metadata::kTieringIntervalMs)),
      sweep_interval_(context_.duration(metadata::kTieringSweepIntervalMs)),
      reader_(context_,
              [this](const RemoteLogId& log, Offset at) {
                context_.uploads->post([this, log, at] {
                  if (const auto led = led_.find(log); led != led_.end()) led->second.suspect_offset = at;
                });
              }),
      bucket_(context_, *context_.uploads),
      manifests_(bucket_, static_cast<size_t>(context_.setting(metadata::kTieringCacheBytes)) / 8),
      collector_(context_, bucket_, manifests_),
      identity_(context_, bucket_),
      uploader_(context_, bucket_, manifests_, collector_, identity_),
      retention_at_(context_.clock->now()),
      backlog_at_(retention_at_) {}

void TieredStorage::start() {
  context_.uploads->post([this] {
    collector_.start();
    sweeper_.add(sweep_partitions());
    sweeper_.add(check_partitions());
  });
}

// If the disk is too full, every replica gives up the same share of its uploaded segments.
double TieredStorage::share_to_evict() const {
  if (evictable_bytes_ == 0) return 0;
  const io::DiskSpace disk = context_.partitions->disk_space().value_or({});
  const double allowed = static_cast<double>(disk.used_bytes + disk.usable_bytes) *
                         static_cast<double>(context_.setting(metadata::kTieringDiskPercent)) / 100;
  return std::clamp((static_cast<double>(disk.used_bytes) - allowed) / static_cast<double>(evictable_bytes_), 0.0, 1.0);
}

Task<Done> TieredStorage::maintain(replication::Partition& partition, const TierState& state, double share) {
  std::vector<std::string> removed;
  // Each attempt decides anew, because damage may be found in between.
  const Status kept = co_await context_.when_cached([&] {
    const auto led = led_.find(state.remote.id);
    const bool may_be_last_copy =
        led != led_.end() && (led->second.damaged_steps != 0 || led->second.damaged_to > state.local_start);
    std::optional<uint64_t> bytes;
    if (identity_.allows_eviction() && !may_be_last_copy) {
      bytes = static_cast<uint64_t>(share * static_cast<double>(state.sizes.uploaded));
    }
    return partition.tier().maintain(bytes, removed);
  });
  if (!kept) {
    kLog.debug("could not apply local retention",
               {{"log", partition_name(partition)}, {"error", kept.error().to_string()}});
  }
  // The space must be free before the next check. Open files stay readable, and the next start removes what is left.
  for (const std::string& path : removed) static_cast<void>(static_cast<bool>(context_.fs->remove(path)));
  co_return {};
}

Task<Done> TieredStorage::check_partitions() {
  ++checks_;
  plan_compaction();
  if (context_.clock->now() - retention_at_ >= context_.duration(replication::kRetentionCheckIntervalMs)) {
    retention_at_ = context_.clock->now();
    for (auto& each : led_) each.second.checks_retention = true;
  }
  const double share = share_to_evict();
  ENSURE(share >= 0 && share <= 1);
  evictable_bytes_ = 0;
  uint64_t remote_bytes = 0, due_bytes = 0;
  bool has_tiers = false;
  replication::PartitionList::Partitions tiered;
  scan_.visit(context_.partitions->all(), [&](const std::shared_ptr<replication::Partition>& partition) {
    const bool is_tiered = partition->tier().is_tiered();
    if (is_tiered) tiered.push_back(partition);
    return is_tiered;
  });
  for (const std::shared_ptr<replication::Partition>& partition : tiered) {
    const Result<TierState> state = co_await context_.when_cached([&] { return partition->tier().state(); });
    if (!state) continue;
    has_tiers = true;
    evictable_bytes_ += state->sizes.uploaded;
    co_await maintain(*partition, *state, share);
    if (state->role == TierState::Role::follows) continue;
    remote_bytes += state->remote.all.bytes;
    due_bytes += state->sizes.due;
    plan(partition, *state);
  }
  std::erase_if(led_, [this](const auto& each) { return each.second.seen_in != checks_ && !each.second.is_busy; });
  context_.metrics->remote_bytes.set(static_cast<int64_t>(remote_bytes));
  context_.metrics->upload_lag_bytes.set(static_cast<int64_t>(due_bytes));
  if (has_tiers || !store_of(*context_.images->load()).is_zero()) identity_.refresh();
  note_backlog(due_bytes);
  report();
  while (!due_.empty() && workers_.running() < kWorkersMax) workers_.add(work(due_));
  while (!offline_.empty() && offline_workers_.running() < kWorkersMax) offline_workers_.add(work(offline_));
  while (!moved_.empty() && move_checkers_.running() < kWorkersMax) move_checkers_.add(check_moves());
  context_.uploads->run_after(interval_, [this] { sweeper_.add(check_partitions()); });
  co_return {};
}

// Takes the partition that has waited longest.
void TieredStorage::plan_compaction() {
  if (compaction_ != nullptr) {
    const auto led = led_.find(compaction_->id);
    const Result<TierState> state = led == led_.end() ? Errc::not_leader : led->second.partition->tier().cached_state();
    if (state && compaction_->fits(*state)) return;
    compaction_.reset();
  }
  const Led* first = nullptr;
  for (const auto& [id, led] : led_) {
    if (led.is_dirty && led.compact_at <= context_.clock->now() &&
        (first == nullptr || led.compact_at < first->compact_at))
      first = &led;
  }
  if (first == nullptr || !config_bool(*context_.config.static_values, replication::kCleanerEnable)) return;
  const Result<TierState> state = first->partition->tier().cached_state();
  if (state && state->compaction) compaction_ = std::make_shared<Compaction>(context_, bucket_, manifests_, *state);
}

// A pass survives an outage of the store. After other failures, the next partition gets its turn.
void TieredStorage::end_compaction_step(Led& led, Step step, const Status& outcome) {
  const bool goes_on = step == Step::compact ? (outcome ? compaction_->advance() : outcome.error().code == Errc::io)
                                             : step != Step::rebuild;
  if (goes_on) return;
  if (step == Step::compact && !outcome && is_damage(outcome.error())) led.suspect_offset = compaction_->last_read();
  compaction_.reset();
  led.compact_at = context_.clock->now() + std::max(interval_, context_.duration(replication::kCleanerBackoffMs));
  if (!outcome && is_damage(outcome.error())) led.sweep_at = context_.clock->now();
}

// Rebuilds alternate with the regular steps, which may work although the bucket has lost records.
Step TieredStorage::step_for(const Led& led, const TierState& state) const {
  if (led.epoch == state.leader_epoch && led.damaged_to != metadata::damaged_to(state.remote)) return Step::mark_damage;
  const bool is_damaged = led.damaged_steps >= kFailuresToRebuild && led.failures % 2 == 1;
  const Step regular = next_step(state, context_.clock->earliest_ms(), led.checks_retention);
  // Retention may have to make room for the rebuild.
  const bool rebuilds = is_damaged || (led.needs_rebuild && regular != Step::expire);
  if (rebuilds && state.role == TierState::Role::leads) return Step::rebuild;
  const bool has_turn = regular == Step::none || (regular == Step::upload && led.last_step == Step::upload);
  return has_turn && compaction_ != nullptr && compaction_->id == state.remote.id && compaction_->fits(state)
             ? Step::compact
             : regular;
}

void TieredStorage::plan(const std::shared_ptr<replication::Partition>& partition, const TierState& state) {
  const TimePoint now = context_.clock->now();
  const auto [at, is_new] = led_.try_emplace(state.remote.id);
  Led& led = at->second;
  // The first sweep comes at a random time, so that a failover causes no burst of requests.
  if (is_new) led.sweep_at = now + Duration(context_.random->below(static_cast<uint64_t>(sweep_interval_.count())));
  if (is_new || state.sizes.due == 0) led.caught_up_at = now;
  if (std::exchange(led.epoch, state.leader_epoch) != state.leader_epoch) {
    led.damaged_to = std::max(led.damaged_to, metadata::damaged_to(state.remote));
    if (led.damaged_to > Offset{0}) led.sweep_at = now;
  }
  if (const Result<Uuid> store = identity_.verified(); !store && store.error().code == Errc::cluster_mismatch) {
    if (!state.remote.empty()) note_damage(led, {.to = state.remote.end()});
    led.sweep_at = now;  // The bucket may have lost other objects, too.
  }
  led.seen_in = checks_;
  led.is_dirty = state.role == TierState::Role::leads && may_need_compaction(state, context_.clock->earliest_ms());
  led.waits_for_stable = state.uploadable_to < state.sizes.due_to;
  if (!led.is_busy) led.partition = partition;
  plan_move_check(led, state);
  if (led.is_busy) return;
  const Step step = step_for(led, state);
  if (step == Step::none) led.checks_retention = false;
  const bool marks = step == Step::mark_damage;
  if ((now < led.retry_at && !marks) || (step == Step::none && !led.suspect_offset && led.failures == 0)) return;
  led.is_busy = true;
  (marks || step == Step::continue_from_bucket ? offline_ : due_).push_back(&led);
}

// With the default size of segments, this is the second case of the alert MillraceUploadsLag.
void TieredStorage::note_backlog(uint64_t due_bytes) {
  constexpr uint64_t kSegmentsToReport = 64;
  constexpr Duration kPeriod = std::chrono::minutes(5);
  const uint64_t limit = kSegmentsToReport * static_cast<uint64_t>(context_.setting(metadata::kTieringSegmentBytes));
  if (due_bytes <= limit) is_falling_behind_ = false;
  if (context_.clock->now() - backlog_at_ < kPeriod) return;
  is_falling_behind_ = backlog_bytes_ > limit && due_bytes > backlog_bytes_;
  backlog_bytes_ = due_bytes;
  backlog_at_ = context_.clock->now();
}

void TieredStorage::report() {
  std::string problem;
  Duration lag{};
  const TimePoint now = context_.clock->now();
  for (const auto& [id, led] : led_) {
    lag = std::max(lag, now - led.caught_up_at);
    if (problem.empty()) problem = led.problem.empty() ? led.loss : led.problem;
    if (!problem.empty() || now - led.caught_up_at < kStallToReport) continue;
    problem = "makes no progress in uploading " + partition_name(*led.partition) + ": " +
              (led.waits_for_stable ? "a transaction is open, or too few replicas are in sync"
                                    : "uploads are too slow, or the controller does not commit them");
  }
  if (problem.empty() && is_falling_behind_) problem = "uploads records more slowly than producers write them";
  if (problem.empty() && !collector_.failure().empty()) problem = "cannot delete objects: " + collector_.failure();
  if (const Result<Uuid> store = identity_.verified(); !store && store.error().code == Errc::cluster_mismatch) {
    problem = "neither uploads nor evicts records: " + store.error().context;
  }
  if (collector_.has_other_writer()) {
    problem =
        "deletes no objects, because another running cluster has the same cluster ID and uses the same bucket and "
        "prefix";
  }
  context_.metrics->upload_lag_ms.set(std::chrono::duration_cast<std::chrono::milliseconds>(lag).count());
  context_.metrics->has_other_writer.set(collector_.has_other_writer() ? 1 : 0);
  const MutexLock lock(mutex_);
  if (!problem.empty() && problem_.empty())
    kLog.warn("tiered storage has a problem", {{"problem", "this broker " + problem}});
  if (problem.empty() && !problem_.empty()) kLog.info("tiered storage works again");
  problem_ = std::move(problem);
}

std::string TieredStorage::problem() const {
  const std::string unreadable = reader_.problem();
  const MutexLock lock(mutex_);
  return printable(problem_.empty() && !unreadable.empty() ? "cannot read records: " + unreadable : problem_);
}

Task<Done> TieredStorage::work(std::deque<Led*>& queue) {
  while (!queue.empty()) {
    Led& led = *queue.front();
    queue.pop_front();
    ENSURE(led.is_busy);  // Otherwise a check could erase it, or queue a second step for it.
    const bool continues = co_await take_step(led);
    led.is_busy = continues;
    if (continues) due_.push_back(&led);
  }
  co_return {};
}

// Only a sweep lowers the mark again.
void TieredStorage::note_damage(Led& led, const Damage& damage) {
  led.damaged_to = std::max(led.damaged_to, damage.to);
  led.has_new_damage = true;
  led.needs_rebuild = led.needs_rebuild || damage.needs_rebuild;
  led.sweep_at = std::min(led.sweep_at, context_.clock->now() + kDelaysBetweenDamageChecks *
                                                                    context_.duration(metadata::kTieringDeleteDelayMs));
  if (damage.why.empty()) return;
  led.loss =
      "has found damage in " + partition_name(*led.partition) + ", whose replicas cannot be removed: " + damage.why;
}

Task<Status> TieredStorage::check_suspect_offset(Led& led, const TierState& state) {
  const Offset at = *led.suspect_offset;
  CO_TRY_ASSIGN(const Damage damage, co_await check_object(bucket_, manifests_, state, at, led.damaged_to));
  if (damage.to > Offset{0}) note_damage(led, damage);
  led.suspect_offset.reset();
  co_return ok();
}

Task<bool> TieredStorage::take_step(Led& led) {
  const Result<TierState> state = led.partition->tier().cached_state();
  if (!state || state->role == TierState::Role::follows) co_return false;
  const auto current = led_.find(state->remote.id);
  if (current == led_.end() || &current->second != &led) co_return false;  // the topic has a new tier ID
  const Step step = step_for(led, *state);
  if (step == Step::none || step == Step::upload) led.checks_retention = false;
  Uploader::Job job{.partition = *led.partition,
                    .state = *state,
                    .segments_max = led.failures == 0 ? kSegmentsPerCommitMax : 1,
                    .accepts_damage = led.damaged_steps >= kFailuresToRebuild};
  const std::shared_ptr<Compaction> pass =
      compaction_ != nullptr && compaction_->id == state->remote.id ? compaction_ : nullptr;
  job.compaction = pass.get();
  job.damaged_to = led.damaged_to;
  led.last_step = step;
  Status outcome = ok();
  if (step != Step::none) {
    outcome = co_await uploader_.run(step, job);
  } else if (led.suspect_offset) {
    outcome = co_await check_suspect_offset(led, *state);
  }
  if (step == Step::mark_damage) {
    if (outcome && job.damaged_to == Offset{0}) led.sweep_at = context_.clock->now();  // for the orphans
    co_return false;
  }
  if (pass != nullptr && pass == compaction_) end_compaction_step(led, step, outcome);
  if (step == Step::rebuild && !job.is_paused && (outcome || is_damage(outcome.error()))) led.needs_rebuild = false;
  if (job.needs_sweep || (step == Step::rebuild && outcome)) led.sweep_at = context_.clock->now();
  if (!outcome) {
    note_failure(led, step, outcome.error());
    // A rebuild that finds a gap tells nothing new about the later objects.
    if (is_damage(outcome.error()) && led.damaged_steps >= kFailuresToRebuild && step != Step::rebuild)
      note_damage(led, {.to = state->remote.end()});
    co_return false;
  }
  if (step == Step::expire && !led.loss.empty()) led.sweep_at = context_.clock->now();
  if (step == Step::upload) led.caught_up_at = context_.clock->now();
  if (step == Step::none || step == Step::rebuild || !led.suspect_offset) {
    led.failures = led.damaged_steps = 0;
    led.problem.clear();
  }
  co_return step != Step::none;
}

void TieredStorage::note_failure(Led& led, Step step, const Error& why) {
  if (why.code == Errc::not_leader || why.code == Errc::would_block) return;
  context_.metrics->upload_failures.add();
  led.retry_at = context_.clock->now() + Backoff(interval_, kBackoffIntervalsMax * interval_).after(led.failures);
  if (is_damage(why)) ++led.damaged_steps;
  if (++led.failures < kFailuresToReport) return;
  // The failure of a rebuild names the lost offsets, so it stays.
  if (led.damaged_steps > kFailuresToRebuild && is_damage(why) && step != Step::rebuild) return;
  led.problem = std::string(verb_of(step)) + " " + partition_name(*led.partition) + ": " +
                (why.context.empty() ? why.to_string() : why.context);
}

// If objects are missing, a rebuild uploads them again while the disk still has their records.
void TieredStorage::note_sweep(Led& led, const TierState& swept, const Result<Damage>& outcome) {
  const metadata::RemoteLogPointer now = led.partition->tier().remote_log();
  const bool is_intact = outcome && outcome->to == Offset{0};
  const bool is_same =
      now != nullptr && now->all.base == swept.remote.all.base && now->rewritten == swept.remote.rewritten;
  const bool has_seen_all = !led.has_new_damage && led.epoch == swept.leader_epoch;
  if (!outcome || !(is_intact ? has_seen_all : is_same)) {
    led.sweep_at =
        context_.clock->now() + std::min(sweep_interval_, context_.duration(metadata::kTieringDeleteDelayMs));
    return;
  }
  if (has_seen_all) led.damaged_to = outcome->to;
  if (is_intact) return led.loss.clear();
  context_.metrics->damaged_reads.add();
  note_damage(led, *outcome);
}

Task<Done> TieredStorage::sweep_partitions() {
  while (true) {
    co_await after(*context_.uploads, interval_);
    RemoteLogId id;
    for (auto at = led_.begin(); at != led_.end(); at = led_.upper_bound(id)) {
      id = at->first;
      Led& led = at->second;
      if (context_.clock->now() < led.sweep_at || led.damaged_steps != 0) continue;
      if (led.damaged_to == Offset{0} && !collector_.can_sweep()) continue;  // a repair does not wait for deletions
      const Result<TierState> state = led.partition->tier().cached_state();
      if (!state || !identity_.verified()) continue;
      if (const Step step = step_for(led, *state); step == Step::rebuild || step == Step::mark_damage) continue;
      led.sweep_at = context_.clock->now() + sweep_interval_;
      if (state->remote.sequence == 0) continue;
      led.has_new_damage = false;
      const Result<Damage> found = co_await check_log(bucket_, manifests_, collector_, *state);
      if (led_.contains(id)) note_sweep(led_[id], *state, found);
    }
  }
}

}  // namespace millrace::tiering
