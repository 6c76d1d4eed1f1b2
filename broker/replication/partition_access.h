#pragma once

#include <string>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/replication/deferred_work.h"
#include "broker/replication/partition.h"

namespace millrace::replication {

// All that a feature, such as tiered storage or backup, can see of a partition and do to it besides the calls of
// clients. The feature's object keeps a PartitionAccess, and guards its own state with the partition's mutex. It must
// not outlive the partition.
//
// A feature may call the log directly. To move the log start, to replace the log or to copy batches into it, it uses
// the operations below, which keep the high watermark and the other replicas in step.
class PartitionAccess {
 public:
  class Lock;

  explicit PartitionAccess(Partition& partition) : partition_(partition) {}

  // For clang's analysis, this is the mutex of any partition. A thread never holds more than one of them.
  Mutex& mutex() const MILLRACE_THREAD_ANNOTATION(lock_returned(&Partition::mutex_)) { return partition_.mutex_; }
  const TopicPartition& id() const { return partition_.id_; }
  const TieredLog& tier() const { return partition_.tier(); }
  Clock& clock() const { return partition_.clock_; }

  bool is_open() const REQUIRES(mutex()) { return partition_.log_ != nullptr; }
  storage::Log& log() const REQUIRES(mutex()) { return *partition_.log_; }  // only while is_open()
  const PartitionConfig& config() const REQUIRES(mutex()) { return *partition_.config_; }
  const metadata::PartitionImage& image() const REQUIRES(mutex()) { return partition_.state_; }
  Offset high_watermark() const REQUIRES(mutex()) { return partition_.high_watermark_; }
  bool is_elected() const REQUIRES(mutex()) { return image().leader == partition_.self_; }
  bool leads() const REQUIRES(mutex()) { return partition_.leads(); }  // it is elected, and serves clients
  bool is_being_restored() const REQUIRES(mutex()) { return partition_.is_being_restored(); }
  PartitionOffsets offsets() const REQUIRES(mutex()) { return partition_.offsets_locked(); }
  uint64_t uncommitted_bytes() const REQUIRES(mutex()) { return partition_.marks_.pending_bytes(); }
  // On the leader: whether all replicas, or all that are in sync, have subscribed with a prefix of its log.
  bool is_followed(bool by_all) const REQUIRES(mutex());
  // Fails as a client's read from the leader in `epoch` would.
  Status check_leading(LeaderEpoch epoch) const REQUIRES(mutex());

  // The operations require an open log.
  void plan_flush(Lock& lock, bool now) REQUIRES(mutex());  // unless `now`, the topic's settings decide when
  // Starts the repair of the log from another replica.
  void note_damage(Lock& lock, Offset at, const Error& cause) REQUIRES(mutex());
  void raise_high_watermark(Offset to) REQUIRES(mutex());
  // Deletes the committed records below `to`. The caller removes the files that are added to `removed`.
  Status advance_log_start(Lock& lock, Offset to, std::vector<std::string>& removed) REQUIRES(mutex());
  // Replaces the log by an empty one, as Log::skip_to() does. The replica must not lead.
  Status skip_to(Offset start, Offset at, const storage::LogHistory& history) REQUIRES(mutex());
  // Appends batches that have their offsets, and leader epochs up to `epoch`. The replica must not lead.
  Status append_copied(Lock& lock, const Bytes& batches, LeaderEpoch epoch) REQUIRES(mutex());
  // The same on the leader of a copy, which replicates them. `is_load`: they count as the traffic of producers.
  Status append_mirrored(Lock& lock, const Bytes& batches, bool is_load) REQUIRES(mutex());
  // Passes what the leader has appended from `first` on to followers and consumers. `cached` is those batches, or
  // empty.
  void publish(Lock& lock, Offset first, size_t bytes, BytesView cached, bool flushes_now) REQUIRES(mutex());
  // Truncates the log of a leader, whose followers then subscribe again.
  Status give_up_records(Lock& lock, Offset from) REQUIRES(mutex());
  // Call it when the feature stops keeping an elected replica from leading.
  void resume_leading(Lock& lock) REQUIRES(mutex());

 private:
  Partition& partition_;
};

// Holds the partition's mutex. After releasing it, does the work that operations have deferred.
class SCOPED_CAPABILITY PartitionAccess::Lock {
 public:
  explicit Lock(const PartitionAccess& access) ACQUIRE(access.mutex());
  ~Lock() RELEASE();
  Lock(const Lock&) = delete;
  Lock& operator=(const Lock&) = delete;

  void wake_requests() { wakes_requests_ = true; }  // the release tells the PartitionListener, too

 private:
  friend class PartitionAccess;
  const PartitionAccess& access_;
  DeferredWork after_;
  bool wakes_requests_ = false;
};

}  // namespace millrace::replication
