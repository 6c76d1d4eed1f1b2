#pragma once

#include "broker/backup/catalog.h"

namespace millrace::backup {

// Writes restore points at intervals and has old ones pruned, while this broker is the controller.
class Scheduler {
 public:
  explicit Scheduler(const Context& context) : context_(context), catalog_(context) {}

  Task<Done> run();  // never ends
  // The next point ignores what the backup has of the partition.
  void upload_again(const PartitionId& id) { invalidated_.insert(id); }

 private:
  // Runs once in each interval. It begins a backup if the name is new, prunes if that is due, and writes a point.
  Task<Status> advance();
  // After a success, the bucket has the backup's label, and `last_` has the time of the last committed point.
  Task<Status> check_bucket(const metadata::BackupState& state);
  // Runs a round unless nothing has changed. It commits the time before any upload, and the point after all objects
  // and the point itself are stored. It also fails if the point is inconsistent, but commits that point.
  Task<Status> write_point(metadata::ImagePointer image);
  void release_topics();
  // Returns each broker's answer to Step::activity, or nothing if one has failed.
  using Activity = std::optional<std::vector<uint64_t>>;
  Task<Activity> ask_for_activity(metadata::ImagePointer image);
  // Returns the state to commit for a stored point. This is the only place where anchors are added and expire.
  metadata::BackupState with_point(metadata::BackupState state, const Point& point);
  // Does nothing until the last point has expired. It then commits a state without points, deletes the objects and
  // the label, and commits that there is no backup. The next call continues after a failure.
  Task<Status> delete_disabled_backup(metadata::BackupState state);
  // Commits the current problem, or that there is none.
  Task<Done> report(Status outcome);
  // Runs one pass of the pruner beside the rounds. It deletes objects only if the first anchor has changed.
  Task<Done> prune(metadata::BackupState state);

  const Context& context_;
  Catalog catalog_;
  // The last committed point, or one without records at its time if it is lost.
  PointPointer last_ = std::make_shared<const Point>();
  std::string probe_key_;  // see RoundRequest
  std::set<PartitionId> invalidated_;
  // Set if the last round was consistent and found nothing new. While its inputs stay the same, so would the next.
  struct IdleRound {
    metadata::ImagePointer image;
    Activity activity;  // from before it began
  };
  std::optional<IdleRound> idle_;
  // Whether the last point is inconsistent, and topics have changed since the one before it.
  bool was_disturbed_ = false;
  bool holds_topics_ = false;
  int failures_ = 0;  // in a row
  TimePoint check_at_ = TimePoint::min(), pruned_at_ = TimePoint::min();
  TimePoint expired_at_ = TimePoint::min();
  int64_t clock_error_ms_ = 0;  // by which this broker's clock is ahead of most others
  Timestamp swept_to_ = 0;
  std::string pruning_problem_;
  io::TaskSet pruning_;
};

}  // namespace millrace::backup
