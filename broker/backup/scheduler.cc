#include "broker/backup/scheduler.h"

#include "broker/backup/erasure.h"
#include "broker/backup/partition_plan.h"
#include "broker/backup/pruner.h"
#include "broker/backup/round.h"
#include "broker/base/printable.h"
#include "broker/metadata/image/bucket_folder.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/state/recovery_report.h"

namespace millrace::backup {

namespace {

using metadata::BackupState;
using std::chrono::milliseconds;

constexpr int kQuickRetries = 3;  // A problem is reported only after these.
constexpr int64_t kClockSkewMaxMs = 60'000;
constexpr Duration kCheckInterval = std::chrono::milliseconds(500);  // for a new controller or a new interval
constexpr Duration kTopicsHeldMax = std::chrono::seconds(2);
constexpr Duration kTopicsSettle = std::chrono::milliseconds(250);  // for the leaders to open the last new logs

std::string point_key(const Uuid& backup, const Point& point) {
  return tiering::hex_of(backup) + "/" + PointName{point.time, point.inconsistency.empty()}.key();
}

}  // namespace

Task<Done> Scheduler::run() {
  std::optional<TimePoint> began;
  while (true) {
    Duration interval = context_.duration(metadata::kBackupIntervalMs);
    if (failures_ > 0 && failures_ <= kQuickRetries) interval = interval * failures_ / 10;
    const Duration left = began ? *began + interval - context_.clock->now() : Duration::zero();
    const bool is_responsible = context_.is_controller();
    co_await context_.sleep(is_responsible ? std::min(left, kCheckInterval) : kCheckInterval);
    if (!is_responsible) {
      if (last_->time != 0) last_ = std::make_shared<const Point>();
      failures_ = 0;
      idle_.reset();
      pruning_problem_.clear();
    } else if (left <= kCheckInterval) {
      began = context_.clock->now();
      const Status outcome = co_await advance();
      release_topics();
      co_await report(outcome);
    }
  }
}

Task<Status> Scheduler::advance() {
  metadata::ImagePointer image = context_.images->load();
  const BackupState state = recovery_of(*image).backup;
  if (context_.text(metadata::kBackupEnable) != "true") co_return co_await delete_disabled_backup(state);
  if (awaits_restore(*image)) co_return ok();
  const std::string name = context_.backup_name();
  // A cluster with another name may be a copy from volume snapshots, which must not continue its original's backup.
  if (name != state.name) {
    if (image->topics().empty() || version_level(*image) < metadata::kTieringLevel) co_return ok();
    const BackupState begun{
        .id = context_.random->uuid(), .is_of_restored = find_cluster_restore(*image) != nullptr, .name = name};
    CO_TRY(co_await context_.set_backup(state, begun));
    kLog.info("beginning a backup", {{"id", begun.id.to_string()}, {"name", name}});
  }
  const BackupState current = context_.backup();
  CO_TRY(co_await check_bucket(current));
  const bool is_sweep_due = !current.anchors.empty() && current.anchors.front() != swept_to_;
  const milliseconds pause(context_.intervals_ms(is_sweep_due ? metadata::kIdleBackupIntervals : kPackIntervals));
  if (pruning_.running() == 0 && context_.clock->now() - pause >= pruned_at_) pruning_.add(prune(current));
  // A client that keeps creating topics would otherwise spoil every round.
  if (std::exchange(was_disturbed_, false)) {
    holds_topics_ = true;
    context_.hold_topics(kTopicsHeldMax);
    co_await context_.sleep(kTopicsSettle);
  }
  image = context_.images->load();
  if (recovery_of(*image).backup != current) co_return Errc::conflict;
  co_return co_await write_point(image);
}

void Scheduler::release_topics() {
  if (std::exchange(holds_topics_, false)) context_.hold_topics(Duration::zero());
}

// Loads the last point after a change of the controller, and notices an emptied bucket.
Task<Status> Scheduler::check_bucket(const BackupState& state) {
  if (const Result<Uuid> store = context_.identity->verified();
      !store && !store_of(*context_.images->load()).is_zero()) {
    co_return store.error().context.empty() ? Error{Errc::io, "the bucket has not been checked yet"} : store.error();
  }
  if (state.last != 0 && last_->time == state.last && context_.clock->now() < check_at_) co_return ok();
  BackupLabel label{state.id, state.name, context_.cluster_id, state.is_of_restored};
  label.folder = bucket_folder_of(*context_.images->load(), context_.cluster_id);
  if (const metadata::ImagePointer image = context_.images->load();
      const metadata::Restore* restore = find_cluster_restore(*image))
    label.restored_ms = restore->started_ms;
  Status labelled = co_await check_exists(catalog_.bucket, Catalog::key_of(state.id));
  const bool is_new_place = !labelled && is_damage(labelled.error());
  if (is_new_place) labelled = co_await catalog_.add(label);
  if (!labelled) co_return labelled;

  Repository repository(context_, state.id);
  Result<PointPointer> point = Errc::not_found;
  if (state.last != 0) point = co_await repository.read_point(state.last);
  // Uploading everything again is expensive, so the damage must last.
  if (!point && state.last != 0 && (!is_damage(point.error()) || failures_ < kQuickRetries)) co_return point.error();
  if (!point && state.last != 0)
    kLog.error("the last restore point is lost; uploading all records again", {{"why", point.error().context}});
  last_ = point ? *point : std::make_shared<const Point>(Point{.time = state.last});
  probe_key_ = point ? point_key(state.id, *last_) : Catalog::key_of(state.id);
  // A bucket that was emptied just before the last point has that point, but not what it refers to.
  for (const auto& each : last_->partitions) {
    if (is_new_place) invalidated_.insert(each.first);
  }
  check_at_ = context_.clock->now() + milliseconds(context_.intervals_ms(metadata::kIdleBackupIntervals));
  co_return ok();
}

Task<Scheduler::Activity> Scheduler::ask_for_activity(metadata::ImagePointer image) {
  std::vector<Completion<Result<Bytes>>> calls;
  for (const BrokerId broker : image->alive_brokers()) calls.push_back(context_.call(broker, Step::activity, {}));
  std::vector<uint64_t> numbers;
  for (Completion<Result<Bytes>>& pending : calls) {
    const Result<Bytes> body = co_await pending;
    if (const Result<uint64_t> number = body ? decode_value<uint64_t>(body->view()) : body.error())
      numbers.push_back(*number);
  }
  co_return numbers.size() == calls.size() ? Activity(std::move(numbers)) : std::nullopt;
}

Task<Status> Scheduler::write_point(metadata::ImagePointer image) {
  const std::optional<IdleRound> idle = std::exchange(idle_, std::nullopt);
  Activity activity;
  if (idle) activity = co_await ask_for_activity(image);
  const BackupState state = recovery_of(*image).backup;
  if (context_.clock->earliest_ms() == 0) co_return Error{Errc::io, "the brokers have not compared their clocks yet"};
  const Timestamp now_ms = context_.clock->earliest_ms() - clock_error_ms_;
  const Timestamp time = std::max(now_ms, state.claimed + 1);
  const bool is_due = time - last_->time >= context_.intervals_ms(metadata::kIdleBackupIntervals);
  if (idle && activity && activity == idle->activity && image == idle->image && !is_due && invalidated_.empty() &&
      !last_->metadata.empty()) {
    idle_ = idle;
    co_return ok();
  }
  Point point{
      .time = time, .metadata = metadata_for_point(*image), .packs = last_->packs, .partitions = last_->partitions};
  const std::set<PartitionId> invalidated = invalidated_;
  for (const PartitionId& id : invalidated) point.partitions.erase(id);
  if (last_->image) drop_earlier_copies(*last_->image, *image, point.partitions);
  Round round(context_, image, point);
  const bool has_work = co_await round.prepare(probe_key_);
  // The times of points never decrease, so one from the future would do lasting harm.
  if (std::abs(now_ms - round.median_time()) > kClockSkewMaxMs) {
    clock_error_ms_ += now_ms - round.median_time();
    co_return Error{Errc::io, "the clocks of the brokers differ"};
  }
  const bool improves = point.inconsistency.empty() && !last_->inconsistency.empty();
  if (has_work || is_due || improves || point.metadata != last_->metadata) {
    co_await round.cut();
    BackupState claim = state;
    claim.claimed = point.time;
    CO_TRY(co_await context_.set_backup(state, claim));
    const metadata::ImagePointer confirmed = context_.images->load();
    round.confirm(*confirmed);
    release_topics();
    was_disturbed_ = context_.hold_topics && !point.inconsistency.empty() &&
                     !metadata::TopicChanges::between(last_->image ? *last_->image : *image, *confirmed).empty();
    co_await round.upload();
    // Each time is claimed once, so no key of a point is written twice.
    ENSURE(point.time > state.claimed && point.time == claim.claimed);
    CO_TRY_ASSIGN(const Bytes bytes, encode_point(point));
    const std::string key = point_key(state.id, point);
    CO_TRY(co_await catalog_.bucket.put(key, bytes));
    CO_TRY(co_await context_.set_backup(claim, with_point(claim, point)));
    for (const PartitionId& id : invalidated) invalidated_.erase(id);
    probe_key_ = key;
    point.image = image;
    last_ = std::make_shared<const Point>(point);
  }
  if (!point.inconsistency.empty()) co_return Error{Errc::io, point.inconsistency};
  if (!has_work) idle_ = IdleRound{image, activity};
  co_return ok();
}

BackupState Scheduler::with_point(BackupState state, const Point& point) {
  const int64_t retention_ms = context_.setting(metadata::kBackupRetentionMs);
  std::vector<Timestamp>& anchors = state.anchors;
  state.last = point.time;
  if (point.inconsistency.empty()) {
    state.last_consistent = point.time;
    if (anchors.empty() || point.time - anchors.back() >= anchor_distance_ms(context_)) anchors.push_back(point.time);
  }
  // Anchors expire at most twice as fast as they are added, so that neither a wrong clock nor a long stop costs the
  // whole history.
  const TimePoint now = context_.clock->now();
  const milliseconds step_max(retention_ms / kAnchorsPerRetentionMin / 2),
      idle(context_.intervals_ms(metadata::kIdleBackupIntervals));
  expired_at_ = std::max(expired_at_, now - std::max(step_max, idle));
  const size_t before = anchors.size();
  while (anchors.size() > 1 && anchors[1] <= point.time - retention_ms) {
    const milliseconds step = std::min(step_max, milliseconds((anchors[1] - anchors[0]) / 2));
    if (expired_at_ + step > now) break;
    expired_at_ += step;
    anchors.erase(anchors.begin());
  }
  // The points of the whole retention stay.
  ENSURE(anchors.size() == before || (!anchors.empty() && point.time - retention_ms >= anchors.front()));
  return state;
}

// A disabled backup is deleted once its last point has expired.
Task<Status> Scheduler::delete_disabled_backup(BackupState state) {
  pruning_problem_.clear();
  if (state.id.is_zero() || context_.clock->earliest_ms() - state.last < context_.setting(metadata::kBackupRetentionMs))
    co_return ok();
  if (!context_.collector->may_delete()) co_return ok();
  const BackupState emptied{.id = state.id,
                            .claimed = state.claimed,
                            .problem = state.problem,
                            .is_of_restored = state.is_of_restored,
                            .name = state.name},
      none;
  Repository repository(context_, state.id);
  CO_TRY_ASSIGN(const std::vector<PointName> points, co_await repository.list_points());
  const std::string name = context_.text(metadata::kBackupName);
  if ((!name.empty() && name != state.name) || (!points.empty() && points.back().time > state.claimed)) {
    pruning_problem_ =
        "the disabled backup is not deleted, because this may be a copy of the cluster that has written it";
    co_return ok();
  }
  if (state != emptied) {
    CO_TRY(co_await context_.set_backup(state, emptied));
  }
  Pruner pruner(context_, emptied);
  const Status deleted = co_await pruner.delete_all();
  if (!deleted) {
    pruning_problem_ = "cannot delete the disabled backup: " + message_of(deleted.error());
    co_return ok();
  }
  CO_TRY(co_await catalog_.bucket.remove(Catalog::key_of(state.id)));
  co_return co_await context_.set_backup(emptied, none);
}

Task<Done> Scheduler::report(Status outcome) {
  failures_ = outcome ? 0 : failures_ + 1;
  if (!outcome) {
    context_.counted->failures.add();
    kLog.debug("a round has no consistent restore point", {{"why", outcome.error().to_string()}});
  }
  const BackupState state = context_.backup();
  BackupState next = state;
  next.problem =
      printable(outcome ? pruning_problem_ : std::string(metadata::kNoPointProblem) + message_of(outcome.error()));
  if (context_.collector->has_other_writer())
    next.problem = "a copy of this cluster writes its restore points into the same backup";
  if (next.problem.empty() && state.claimed > context_.clock->wall_ms() - clock_error_ms_ + kClockSkewMaxMs) {
    next.problem = "a clock was ahead, so restore points have wrong times and do not expire until " +
                   format_time(state.claimed / kClockSkewMaxMs * kClockSkewMaxMs);
  }
  if (next == state || state.id.is_zero() || (!outcome && failures_ <= kQuickRetries)) co_return {};
  const Status reported = co_await context_.set_backup(state, next);
  if (reported && state.problem.empty()) kLog.warn("the backup has a problem", {{"problem", next.problem}});
  if (reported && next.problem.empty()) kLog.info("the backup works again");
  co_return {};
}

Task<Done> Scheduler::prune(BackupState state) {
  Pruner pruner(context_, state);
  Status outcome = co_await pruner.thin_points();
  if (outcome && !state.anchors.empty() && state.anchors.front() != swept_to_) {
    std::set<PartitionId> incomplete;
    outcome = co_await pruner.sweep(last_, incomplete);
    if (outcome) swept_to_ = state.anchors.front();
    if (!incomplete.empty())
      kLog.error("objects of the backup are missing; uploading their partitions again",
                 {{"partitions", incomplete.size()}});
    invalidated_.merge(incomplete);
  }
  pruning_problem_ = outcome || outcome.error().code == Errc::would_block
                         ? ""
                         : "cannot delete expired objects: " + message_of(outcome.error());
  pruned_at_ = context_.clock->now();
  co_return {};
}

}  // namespace millrace::backup
