#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "broker/replication/partition.h"

namespace millrace::replication {

// The partitions of a broker at one moment, sorted by topic and partition. Copies share the list.
class PartitionList {
 public:
  using Partitions = std::vector<std::shared_ptr<Partition>>;

  explicit PartitionList(std::shared_ptr<const Partitions> partitions) : partitions_(std::move(partitions)) {}
  auto begin() const { return partitions_->begin(); }
  auto end() const { return partitions_->end(); }
  size_t size() const { return partitions_->size(); }

 private:
  friend class PartitionScan;
  std::shared_ptr<const Partitions> partitions_;
};

// Lets periodic work leave out the partitions in which nothing has happened. An idle partition costs it one read of
// PartitionVersion::changes. Used by one thread at a time.
class PartitionScan {
 public:
  // Calls `visit` for each partition that has changed since its last visit began, or for which that visit returned
  // true. If partitions have come or gone since the last call, it visits all of them and returns true.
  template <class Visit>
  bool visit(const PartitionList& list, Visit visit) {
    const bool is_new = list_.lock() != list.partitions_;
    if (is_new) {
      list_ = list.partitions_;
      seen_.assign(list.size(), kUnseen);
    }
    auto seen = seen_.begin();
    for (const std::shared_ptr<Partition>& partition : list) {
      if (const uint64_t changes = partition->changes(); changes != *seen) *seen = visit(partition) ? kUnseen : changes;
      ++seen;
    }
    return is_new;
  }

  // Whether a partition has changed, come or gone since the last call.
  bool has_changes(const PartitionList& list) {
    bool has_changed = false;
    const bool is_new = visit(list, [&](const std::shared_ptr<Partition>&) { return !(has_changed = true); });
    return is_new || has_changed;
  }

 private:
  static constexpr uint64_t kUnseen = UINT64_MAX;

  std::weak_ptr<const PartitionList::Partitions> list_;
  std::vector<uint64_t> seen_;  // in the order of the list
};

}  // namespace millrace::replication
