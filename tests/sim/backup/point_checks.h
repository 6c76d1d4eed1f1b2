#pragma once

#include <set>

#include "tests/sim/backup/commit_history.h"
#include "tests/sim/backup/point_reader.h"

namespace millrace::sim {

struct SimTopic;

// Compares the restore points in the bucket with what the clients and the replicas have seen.
class PointChecks {
 public:
  PointChecks(Cluster& cluster, const Ledger& ledger);

  void image_changed(const metadata::ClusterImage& now);
  const metadata::BackupState& state() const { return state_; }
  std::vector<Timestamp> retained() const;  // the consistent points that have not expired, the oldest first

  // Call the following functions between two steps.
  void look();
  PointContents read(Timestamp time, const PointReader::Topics& wanted);  // reports a violation if it cannot
  // Returns the key of a pin, or of an object from before `time` that no retained point needs, or "".
  std::string any_garbage(Timestamp time) const;

 private:
  std::string folder() const;
  std::vector<std::string> keys_under(const std::string& prefix) const;  // both are relative to the folder
  void find_new_points();
  void count(const backup::Point& before, const backup::Point& now);
  void check(Timestamp time);
  void check_ends(const backup::Point& point);
  void check_records(const backup::Point& point, const SimTopic& topic, const Place& place, Contents contents);
  void check_transactions(Timestamp time, PointContents& contents);
  void violation(const std::string& check, Timestamp time, const std::string& what);

  Cluster& cluster_;
  const Ledger& ledger_;
  CommitHistory history_;
  PointReader reader_;
  metadata::BackupState state_;
  std::map<Timestamp, backup::PointPointer> points_;  // all that the bucket has ever had
  TimePoint next_rereading_{};
};

}  // namespace millrace::sim
