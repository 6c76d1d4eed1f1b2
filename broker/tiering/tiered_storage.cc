#include "broker/tiering/tiered_storage.h"

#include <algorithm>

#include "broker/base/printable.h"
#include "broker/tiering/logger.h"

namespace millrace::tiering {
namespace {

using replication::TierState;

constexpr size_t kWorkersMax = 16;
constexpr size_t kSegmentsPerCommitMax = 8;
constexpr int kFailuresToReport = 2;
constexpr int kFailuresToRebuild = 3;  // so that a transient fault causes no rebuild
constexpr int kBackoffDoublingsMax = 4;

const char* verb_of(Step step) {
  if (step == Step::continue_from_bucket) return "cannot lead";
  if (step == Step::rebuild) return "cannot rebuild the manifest of";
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
                  if (const auto led = led_.find(log); led != led_.end()) led->second.doubted_at = at;
                });
              }),
      bucket_(context_, *context_.uploads),
      manifests_(bucket_, static_cast<size_t>(context_.setting(metadata::kTieringCacheBytes)) / 8),
      collector_(context_, bucket_, manifests_),
      uploader_(context_, bucket_, manifests_, collector_) {}

void TieredStorage::start() {
  context_.uploads->post([this] {
    collector_.start();
    sweeper_.add(sweep_partitions());
    check_partitions();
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

void TieredStorage::check_partitions() {
  ++checks_;
  const double share = share_to_evict();
  evictable_bytes_ = 0;
  uint64_t remote_bytes = 0, due_bytes = 0;
  for (const std::shared_ptr<replication::Partition>& partition : context_.partitions->all()) {
    const Result<TierState> state = partition->tier_state();
    if (!state) continue;
    evictable_bytes_ += state->sizes.uploaded;
    std::vector<std::string> removed;
    const Status kept =
        partition->maintain_tier(static_cast<uint64_t>(share * static_cast<double>(state->sizes.uploaded)), removed);
    if (!kept) {
      kLog.debug("could not apply local retention", {{"topic", partition->id().topic},
                                                     {"partition", partition->id().partition},
                                                     {"error", kept.error().to_string()}});
    }
    // The space must be free before the next check. Open files stay readable, and the next start removes what is left.
    for (const std::string& path : removed) static_cast<void>(static_cast<bool>(context_.fs->remove(path)));
    if (state->role == TierState::Role::follows) continue;
    remote_bytes += state->remote.all.bytes;
    due_bytes += state->sizes.due;
    plan(partition, *state);
  }
  std::erase_if(led_, [this](const auto& each) { return each.second.seen_in != checks_ && !each.second.is_busy; });
  context_.metrics->remote_bytes.set(static_cast<int64_t>(remote_bytes));
  context_.metrics->upload_lag_bytes.set(static_cast<int64_t>(due_bytes));
  report();
  while (!due_.empty() && workers_.running() < kWorkersMax) workers_.add(work());
  context_.uploads->run_after(interval_, [this] { check_partitions(); });
}

// Rebuilds alternate with the regular steps, which may work although the bucket has lost records.
Step TieredStorage::step_for(const Led& led, const TierState& state) const {
  if (state.role == TierState::Role::leads && led.damaged_steps >= kFailuresToRebuild && led.failures % 2 == 1)
    return Step::rebuild;
  return next_step(state, context_.clock->wall_ms());
}

void TieredStorage::plan(const std::shared_ptr<replication::Partition>& partition, const TierState& state) {
  const TimePoint now = context_.clock->now();
  const auto [at, is_new] = led_.try_emplace(state.remote.id);
  Led& led = at->second;
  // The first sweep comes at a random time, so that a failover causes no burst of requests.
  if (is_new) led.sweep_at = now + Duration(context_.random->below(static_cast<uint64_t>(sweep_interval_.count())));
  if (is_new || state.sizes.due == 0) led.caught_up_at = now;
  led.seen_in = checks_;
  if (led.is_busy) return;
  led.partition = partition;
  const Step step = step_for(led, state);
  if (now < led.retry_at || (step == Step::none && !led.doubted_at && led.failures == 0)) return;
  led.is_busy = true;
  due_.insert(step == Step::continue_from_bucket ? due_.begin() : due_.end(), &led);
}

void TieredStorage::report() {
  std::string problem;
  Duration lag{};
  const TimePoint now = context_.clock->now();
  for (const auto& [id, led] : led_) {
    lag = std::max(lag, now - led.caught_up_at);
    if (problem.empty()) problem = led.problem;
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

Task<Done> TieredStorage::work() {
  while (!due_.empty()) {
    Led& led = *due_.front();
    due_.pop_front();
    const bool continues = co_await take_step(led);
    led.is_busy = continues;
    if (continues) due_.push_back(&led);
  }
  co_return {};
}

Task<Status> TieredStorage::verify_manifest(RemoteLog log, Offset at) {
  manifests_.forget(log.id);
  const Result<ObjectEntry> listed = co_await manifests_.find(log, at);
  if (!listed && listed.error().code != Errc::offset_out_of_range) co_return listed.error();
  co_return ok();
}

Task<bool> TieredStorage::take_step(Led& led) {
  const Result<TierState> state = led.partition->tier_state();
  if (!state || state->role == TierState::Role::follows || !led_.contains(state->remote.id) ||
      &led_[state->remote.id] != &led)
    co_return false;
  const Step step = step_for(led, *state);
  Uploader::Job job{.partition = *led.partition,
                    .state = *state,
                    .segments_max = led.failures == 0 ? kSegmentsPerCommitMax : 1,
                    .accepts_damage = led.damaged_steps >= kFailuresToRebuild};
  Status outcome = ok();
  if (step != Step::none) {
    outcome = co_await uploader_.run(step, job);
  } else if (led.doubted_at) {
    outcome = co_await verify_manifest(state->remote, *led.doubted_at);
    if (outcome) led.doubted_at.reset();
  }
  if (job.needs_sweep) led.sweep_at = context_.clock->now();
  if (!outcome) {
    note_failure(led, step, outcome.error());
    co_return false;
  }
  if (step == Step::upload) led.caught_up_at = context_.clock->now();
  if (step == Step::none || step == Step::rebuild || !led.doubted_at) {
    led.failures = led.damaged_steps = 0;
    led.problem.clear();
  }
  co_return step != Step::none;
}

void TieredStorage::note_failure(Led& led, Step step, const Error& why) {
  if (why.code == Errc::not_leader) return;
  context_.metrics->upload_failures.add();
  led.retry_at = context_.clock->now() + interval_ * (1 << std::min(led.failures, kBackoffDoublingsMax));
  if (is_damage(why)) ++led.damaged_steps;
  if (++led.failures < kFailuresToReport) return;
  if (led.damaged_steps > kFailuresToRebuild && is_damage(why) && step != Step::rebuild)
    return;  // the rebuild says more
  const replication::TopicPartition& id = led.partition->id();
  led.problem = std::string(verb_of(step)) + " partition " + std::to_string(id.partition.value()) + " of topic " +
                id.topic + ": " + (why.context.empty() ? why.to_string() : why.context);
}

Task<Done> TieredStorage::sweep_partitions() {
  const Duration retry_pause = std::min(sweep_interval_, context_.duration(metadata::kTieringDeleteDelayMs));
  while (true) {
    co_await after(*context_.uploads, interval_);
    RemoteLogId id;
    for (auto at = led_.begin(); at != led_.end(); at = led_.upper_bound(id)) {
      id = at->first;
      Led& led = at->second;
      if (context_.clock->now() < led.sweep_at || led.damaged_steps != 0 || !collector_.can_sweep()) continue;
      const Result<TierState> state = led.partition->tier_state();
      if (!state || step_for(led, *state) == Step::rebuild) continue;
      led.sweep_at = context_.clock->now() + sweep_interval_;
      if (state->remote.sequence == 0) continue;
      const Status swept = co_await collector_.sweep(state->remote);
      if (!swept && led_.contains(id)) led_[id].sweep_at = context_.clock->now() + retry_pause;
    }
  }
}

}  // namespace millrace::tiering
