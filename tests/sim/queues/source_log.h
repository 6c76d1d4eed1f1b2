#pragma once

#include <map>

#include "tests/sim/truth.h"

#include "broker/metadata/image/cluster_image.h"

namespace millrace::sim {

class Cluster;
class Ledger;

// What the simulation knows about a partition that a share group reads, without asking the group.
class SourceLog {
 public:
  // `ledger` is null unless the partition belongs to its topic.
  SourceLog(Cluster& cluster, Place place, const Ledger* ledger)
      : cluster_(cluster), place_(std::move(place)), ledger_(ledger) {}

  void look();  // at the log starts of the replicas
  void image_seen(BrokerId broker, const metadata::ClusterImage& image);
  void given_up(int64_t from);

  const Place& place() const { return place_; }
  bool is_transactional() const { return ledger_ != nullptr; }
  bool is_compacted() const;
  // By offset, without markers. Until the cluster has settled, the newest records may be missing.
  const std::map<int64_t, Stored>& records() const;
  int64_t end() const;  // -1 without a leader
  bool is_uncommitted(const Stored& record) const;
  // By retention, DeleteRecords or compaction, on any replica.
  bool may_be_removed(const Stored& record) const;
  // The latest time that the clock of a leader has shown since the true time `since`.
  Timestamp latest_time(Timestamp since) const;

 private:
  Cluster& cluster_;
  const Place place_;
  const Ledger* const ledger_;
  int64_t removed_below_ = 0;
  std::map<BrokerId, Timestamp> led_until_;  // by each broker's own metadata
};

}  // namespace millrace::sim
