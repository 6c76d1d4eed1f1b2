#include "broker/replication/manager/partition_table.h"

#include <algorithm>
#include <atomic>
#include <tuple>
#include <utility>

#include "broker/storage/producers/producer_state.h"

namespace millrace::replication {

namespace {

size_t stripe_of_this_thread() {
  static std::atomic<size_t> next{0};
  thread_local const size_t stripe = next.fetch_add(1, std::memory_order_relaxed) % PartitionTable::kStripes;
  return stripe;
}

}  // namespace

class PartitionTable::ReadLock {
 public:
  explicit ReadLock(const PartitionTable& table) NO_THREAD_SAFETY_ANALYSIS
      : mutex_(table.stripes_[stripe_of_this_thread()].mutex) {
    mutex_.lock();
  }
  ~ReadLock() NO_THREAD_SAFETY_ANALYSIS { mutex_.unlock(); }
  ReadLock(const ReadLock&) = delete;
  ReadLock& operator=(const ReadLock&) = delete;

 private:
  Mutex& mutex_;
};

class PartitionTable::WriteLock {
 public:
  explicit WriteLock(PartitionTable& table) NO_THREAD_SAFETY_ANALYSIS : table_(table) {
    for (Stripe& stripe : table_.stripes_) stripe.mutex.lock();
  }
  ~WriteLock() NO_THREAD_SAFETY_ANALYSIS {
    for (Stripe& stripe : table_.stripes_) stripe.mutex.unlock();
  }
  WriteLock(const WriteLock&) = delete;
  WriteLock& operator=(const WriteLock&) = delete;

 private:
  PartitionTable& table_;
};

const std::shared_ptr<Partition>* PartitionTable::at(const Topic& topic, PartitionIndex index) {
  if (index.value() < 0 || static_cast<size_t>(index.value()) >= topic.partitions.size()) return nullptr;
  return &topic.partitions[static_cast<size_t>(index.value())];
}

std::shared_ptr<Partition> PartitionTable::find(std::string_view topic, PartitionIndex index) const {
  ReadLock lock(*this);
  const auto found = by_name_.find(topic);
  if (found == by_name_.end()) return nullptr;
  const std::shared_ptr<Partition>* partition = at(*found->second, index);
  return partition == nullptr ? nullptr : *partition;
}

std::shared_ptr<Partition> PartitionTable::find(const Uuid& topic_id, PartitionIndex index) const {
  ReadLock lock(*this);
  const auto found = by_id_.find(topic_id);
  if (found == by_id_.end()) return nullptr;
  const std::shared_ptr<Partition>* partition = at(*found->second, index);
  return partition == nullptr ? nullptr : *partition;
}

PartitionList PartitionTable::all() const {
  ReadLock lock(*this);
  const MutexLock list_lock(list_mutex_);
  if (list_ != nullptr) return PartitionList(list_);
  std::vector<const Topic*> topics;
  topics.reserve(by_id_.size());
  for (const auto& [id, topic] : by_id_) topics.push_back(topic.get());
  std::ranges::sort(topics, {}, [](const Topic* topic) { return std::tie(topic->name, topic->id); });
  PartitionList::Partitions partitions;
  partitions.reserve(size_);
  for (const Topic* topic : topics) {
    for (const auto& partition : topic->partitions) {
      if (partition != nullptr) partitions.push_back(partition);
    }
  }
  list_ = std::make_shared<const PartitionList::Partitions>(std::move(partitions));
  return PartitionList(list_);
}

size_t PartitionTable::size() const {
  ReadLock lock(*this);
  return size_;
}

void PartitionTable::insert(std::shared_ptr<Partition> partition) {
  decltype(list_) outdated;  // released after the locks
  WriteLock lock(*this);
  outdated.swap(list_);
  std::unique_ptr<Topic>& topic = by_id_[partition->topic_id()];
  if (topic == nullptr) {
    topic = std::make_unique<Topic>();
    topic->name = partition->id().topic;
    topic->id = partition->topic_id();
    // A new topic replaces a deleted one of the same name. The key refers to the new topic's own string.
    by_name_.erase(topic->name);
    by_name_.emplace(topic->name, topic.get());
  }
  const auto index = static_cast<size_t>(partition->id().partition.value());
  if (index >= topic->partitions.size()) topic->partitions.resize(index + 1);
  if (topic->partitions[index] == nullptr) ++size_;
  topic->partitions[index] = std::move(partition);
}

void PartitionTable::erase(const Partition& partition) {
  std::shared_ptr<Partition> last_reference;  // released after the locks, because it may close files
  decltype(list_) outdated;
  WriteLock lock(*this);
  const auto found = by_id_.find(partition.topic_id());
  if (found == by_id_.end()) return;
  Topic& topic = *found->second;
  const auto index = static_cast<size_t>(partition.id().partition.value());
  if (index >= topic.partitions.size() || topic.partitions[index].get() != &partition) return;
  last_reference = std::move(topic.partitions[index]);
  outdated.swap(list_);
  --size_;
  if (std::any_of(topic.partitions.begin(), topic.partitions.end(), [](const auto& p) { return p != nullptr; })) return;
  if (const auto named = by_name_.find(topic.name); named != by_name_.end() && named->second == &topic) {
    by_name_.erase(named);
  }
  by_id_.erase(found);
}

}  // namespace millrace::replication
