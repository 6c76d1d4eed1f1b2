#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/replication/manager/partition_scan.h"
#include "broker/replication/partition.h"

namespace millrace::replication {

// Partitions by (topic, index) and by (topic id, index), for many readers and rare writers. A reader takes one of
// kStripes locks. Up to kStripes threads each have a lock of their own, so readers do not contend or share a cache
// line. A writer takes all locks. Thread-safe.
class PartitionTable {
 public:
  static constexpr size_t kStripes = 16;

  std::shared_ptr<Partition> find(std::string_view topic, PartitionIndex index) const;
  std::shared_ptr<Partition> find(const Uuid& topic_id, PartitionIndex index) const;
  PartitionList all() const;  // the same list until the table changes
  size_t size() const;

  void insert(std::shared_ptr<Partition> partition);  // replaces a partition with the same topic id and index
  void erase(const Partition& partition);

 private:
  struct Topic {
    std::string name;
    Uuid id;
    std::vector<std::shared_ptr<Partition>> partitions;  // by index; null if the broker has no replica
  };
  struct alignas(64) Stripe {
    mutable Mutex mutex;
  };
  class ReadLock;
  class WriteLock;

  static const std::shared_ptr<Partition>* at(const Topic& topic, PartitionIndex index);

  // Readers hold any one stripe, writers all of them, taken in order. The annotations cannot express that.
  std::array<Stripe, kStripes> stripes_;
  std::unordered_map<Uuid, std::unique_ptr<Topic>> by_id_;
  std::unordered_map<std::string_view, Topic*> by_name_;  // keys point into the topics' names
  size_t size_ = 0;
  mutable Mutex list_mutex_;  // Readers take it after their stripe. Writers do not need it.
  mutable std::shared_ptr<const PartitionList::Partitions> list_;  // null after a change
};

}  // namespace millrace::replication
