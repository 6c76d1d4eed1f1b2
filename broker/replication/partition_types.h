#pragma once

#include <algorithm>
#include <atomic>
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/replication/isr_changes.h"
#include "broker/replication/traffic_meter.h"
#include "broker/storage/log/flusher.h"
#include "broker/storage/log/log.h"

namespace millrace::metadata {
enum class MirrorRole : uint8_t;  // mirrors.h
}

namespace millrace::replication {

class Partition;
class TailBudget;

struct TopicPartition {
  std::string topic;
  PartitionIndex partition;
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};

// Receives the progress of partitions, on the thread that caused it and without the partition's mutex. Implementations
// wake the requests that wait for the partition; they must be cheap when none waits. The partition may already have
// changed again at the time of the call.
class PartitionListener {
 public:
  virtual ~PartitionListener() = default;
  // The log end, the high watermark, the flushed offset, the leadership or the health of the log changed.
  virtual void on_progress(const Partition& partition) = 0;
  // New partitions are available on this broker. Called on the thread of PartitionManager::apply().
  virtual void on_opened() {}
};

// Hears from partitions that lead replicas on other brokers when their in-sync sets need attention; see IsrKeeper.
// Thread-safe. Called without the partition's mutex.
class IsrWatch {
 public:
  virtual ~IsrWatch() = default;
  // A member of the in-sync set is behind: check the partition regularly until none is.
  virtual void watch(std::shared_ptr<Partition> partition) = 0;
  // The set may need a change now.
  virtual void look_soon(std::shared_ptr<Partition> partition) = 0;
};

enum class Acks : int8_t { none = 0, leader = 1, all = -1 };
enum class IsolationLevel : int8_t { read_uncommitted = 0, read_committed = 1 };
// Whether a read requires the leader or accepts any replica. A replica serves records below the high watermark that it
// knows (KIP-392).
enum class ReadFrom : uint8_t { leader, any_replica };
// A replica stops serving clients after this time without a message of its leader. Longer than the election that
// replaces a failed leader.
inline constexpr Duration kReadersLeaveAfter = std::chrono::seconds(15);

struct PartitionOffsets {
  Offset log_start;
  Offset high_watermark;
  Offset last_stable;
  Offset log_end;
  Offset flushed;
  Offset cleaned_to;        // end of the compacted part of the log
  Offset replicated_to{0};  // see Partition::replicated_to(); only from offsets_of_log()
  // What the checkpoint keeps; only from offsets_of_log(). It is 0 until a copy is complete, which tells a restarted
  // broker so; see LogCopy.
  Offset kept_high_watermark{0};
  Offset local_start{0};  // only the bucket has the records from log_start to here
};

// The result of an append, with the conditions of its acknowledgement.
// What a client's connection knows about the batches that an idempotent producer sent before this one.
struct SendOrder {
  std::optional<Errc> earlier_failure;  // an earlier batch failed with this error, and has not come again
  // No earlier batch can be on its way to another leader while the partition has this epoch. The first epoch has had no
  // other leader.
  LeaderEpoch complete_in{0};
};

struct Appended {
  storage::AppendInfo info;
  Offset log_start;
  LeaderEpoch epoch;
  Acks acks = Acks::all;
  bool acknowledged = false;  // no need to wait
};

// Counters by which a waiting fetch decides, without a lock, whether to read again.
struct PartitionVersion {
  uint64_t changes = 0;         // unchanged: another read returns the same
  uint64_t states = 0;          // counts changes of leadership, log start and log health, and removal of the partition
  uint64_t readable_bytes = 0;  // its growth is the number of bytes that came below the high watermark
  uint64_t stable_bytes = 0;    // the same below the last stable offset; an estimate while transactions are open
};

// The progress of a DeleteRecords request.
struct Deletion {
  Offset to;                         // records below it are unreadable on this replica
  Offset everywhere;                 // the same for all replicas that follow or are in sync
  std::vector<std::string> removed;  // files to remove after file.delete.delay.ms
};

// The result of IsrKeeper's check of an in-sync set.
struct IsrLook {
  std::optional<IsrChange> change{};  // the change to propose
  bool look_again = false;            // a change is needed but cannot be proposed yet
  bool shrinks = false;               // the change removes members
  bool expands = false;               // the change adds members
};

// A partition's state for metrics.
struct PartitionSummary {
  bool leads = false;
  bool is_offline = false;
  bool is_damaged = false;           // records on this replica are unreadable
  bool is_under_replicated = false;  // like is_under_min_isr and uncommitted_bytes, only for partitions led here
  bool is_under_min_isr = false;
  uint64_t bytes = 0;              // size of the log
  uint64_t uncommitted_bytes = 0;  // appended but not yet below the high watermark
  int64_t lag_records_max = 0;     // how many records the slowest replica lacks
  Offset log_start{0}, high_watermark{0};
  ClientTraffic traffic;
  uint64_t uploaded_bytes = 0;  // the part of `bytes` that is in the bucket, too
  uint64_t remote_bytes = 0;    // size of the records in the bucket
};

// The leader's view of another replica.
struct ReplicaView {
  BrokerId broker;
  Offset log_end;
  Duration lag{};  // time since it was last level with the leader
};

// The result of IsolationGuard's check of a partition.
struct IsolationLook {
  bool leads = false;
  bool refuses = false;
  uint64_t refused = 0;  // writes refused since the last check
};

struct FetchResult {
  PartitionOffsets offsets;
  storage::ReadInfo read;
  PartitionVersion version;                          // at the time of the read
  bool is_follower = false;                          // the read was served by a follower
  std::vector<storage::AbortedTransaction> aborted;  // for read_committed: those that have records in the read
  bool is_stale = false;  // this follower has no more records, and is not in sync with the leader
};

// The replicas of a topic that are throttled while they are behind.
struct ThrottledReplicas {
  bool all = false;
  std::vector<metadata::ThrottledReplica> some;  // sorted
  bool has(PartitionIndex partition, BrokerId broker) const {
    return all || std::binary_search(some.begin(), some.end(), metadata::ThrottledReplica{partition, broker});
  }
};

// The effective configuration of a partition for its replica on this broker.
struct PartitionConfig {
  storage::LogConfig log;
  int32_t min_insync_replicas = 1;
  std::shared_ptr<const ThrottledReplicas> throttled_leaders{};    // null: none
  std::shared_ptr<const ThrottledReplicas> throttled_followers{};  // null: none
  LeaderEpoch first_epoch{0};                                      // see metadata::kFirstEpoch
  bool is_backed_up = false;
  bool may_use_journal = false;
  bool validates_schemas = false;  // Produce checks the schema IDs of keys or values
  metadata::MirrorRole mirror_role{};
  Uuid copy_id{};                                                  // see metadata::kCopyId
  std::shared_ptr<const std::map<PartitionIndex, Offset>> cuts{};  // of a copy that is being truncated, or null
  Timestamp compacts_from_ms = 0;                                  // compaction waits until then

  Offset cut_of(PartitionIndex partition) const;  // all replicas give up the records from here on; or kNoOffset
  bool is_copy() const;
  bool is_writable() const { return mirror_role == metadata::MirrorRole{}; }
  friend bool operator==(const PartitionConfig&, const PartitionConfig&) = default;
};

// Whether a replica is throttled: as leader, when it sends to followers that are behind, and as follower, while it is
// behind. Set with the partition's configuration; links read it without a lock.
class ReplicaThrottle {
 public:
  void set(const PartitionConfig& config, PartitionIndex partition, BrokerId self) {
    const auto has = [&](const auto& replicas) { return replicas != nullptr && replicas->has(partition, self); };
    as_leader_.store(has(config.throttled_leaders), std::memory_order_relaxed);
    as_follower_.store(has(config.throttled_followers), std::memory_order_relaxed);
  }
  bool as_leader() const { return as_leader_.load(std::memory_order_relaxed); }
  bool as_follower() const { return as_follower_.load(std::memory_order_relaxed); }

 private:
  std::atomic<bool> as_leader_{false};
  std::atomic<bool> as_follower_{false};
};

struct PartitionOptions {
  TopicPartition id;
  Uuid topic_id;
  BrokerId self;
  PartitionConfig config;
  PartitionListener* listener = nullptr;  // may be null; outlives the partition
  storage::Flusher* flusher = nullptr;    // outlives the partition
  Clock* clock = nullptr;
  IsrWatch* isr_watch = nullptr;                 // may be null: in-sync sets never change; outlives the partition
  TailBudget* tail_budget = nullptr;             // may be null: followers read the log; outlives the partition
  std::atomic<bool>* has_seen_damage = nullptr;  // set when corrupt records are found; may be null
  Offset high_watermark{0};                      // last known when the broker stopped
  // The leader epoch in the image when the previous process stopped uncleanly. The log may lack records that were
  // acknowledged in that epoch, so this broker does not lead in it again if there are other replicas.
  LeaderEpoch lost_epoch = kNoLeaderEpoch;
};

}  // namespace millrace::replication
