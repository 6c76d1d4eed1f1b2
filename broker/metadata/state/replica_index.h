#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/metadata/commands/admin_types.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/records/records.h"

namespace millrace::metadata {

// An index of the topics in which each broker has replicas, and of the partitions that wait for a leader or for the end
// of a move. It follows the image record by record, so that a decision about one broker reads only that broker's
// topics. It indexes topics, not partitions: that takes a tenth of the memory, and a topic's partitions are quick to
// scan. Has one owner at a time.
class ReplicaIndex {
 public:
  using Partition = std::pair<Uuid, PartitionIndex>;

  ReplicaIndex() = default;
  explicit ReplicaIndex(const ClusterImage& image);

  // Call before the record is applied to the image.
  void apply(const ClusterImage& before, const MetadataRecord& record);

  ReplicaCounts counts(BrokerId id) const;
  const std::map<Uuid, int32_t>& topics(BrokerId id) const;  // with the number of the broker's replicas in each
  const std::set<Partition>& leaderless() const { return leaderless_; }
  const std::set<Partition>& seeking() const { return seeking_; }  // PartitionImage::seeks_longest_log()
  const std::set<Partition>& lagging() const { return lagging_; }  // partitions with a replica that is not in sync
  int32_t partitions() const { return partitions_; }               // number of partitions of all topics
  const std::set<Partition>& moving() const { return moving_; }    // partitions with a reassignment in progress
  uint64_t moves_ended() const { return moves_ended_; }
  // Counts the changes of brokers, stop permits, configurations and partitions after which a partition might get a
  // leader, or a reassignment complete, without a change of an in-sync set.
  uint64_t causes() const { return causes_; }

 private:
  struct OfBroker {
    ReplicaCounts counts;
    std::map<Uuid, int32_t> topics;
  };
  void add(const Uuid& topic, PartitionIndex index, const PartitionImage& state);
  void remove(const Uuid& topic, PartitionIndex index, const PartitionImage& state);

  std::map<BrokerId, OfBroker> brokers_;
  std::set<Partition> leaderless_;
  std::set<Partition> seeking_;
  std::set<Partition> lagging_;
  int32_t partitions_ = 0;
  std::set<Partition> moving_;
  uint64_t moves_ended_ = 0;
  uint64_t causes_ = 1;
};

}  // namespace millrace::metadata
