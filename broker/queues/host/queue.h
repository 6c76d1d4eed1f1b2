#pragma once

#include <atomic>
#include <memory>

#include "broker/base/once_each.h"
#include "broker/queues/host/dead_letter_sender.h"
#include "broker/queues/host/partition_source.h"
#include "broker/queues/host/state_store.h"

namespace millrace::queues {

// What all queues of a broker share.
struct QueueContext {
  QueueContext(const server::Services& all, io::EventLoop& background, server::PeerChannel& channel)
      : services(all), loop(background), route(all, background, channel), dead_letters(all, channel) {}

  const server::Services& services;
  io::EventLoop& loop;
  CoordinatorRoute route;
  DeadLetterSender dead_letters;
  std::atomic<int64_t> waiting{0};  // records in all queues
  std::atomic<int64_t> waiting_max{0};
  std::atomic<int64_t> cached_bytes{0};
  DurationHistogram state_writes;
  OnceEach logged;
};

// Counts the writes of a queue. A result may be sent once its write is committed; 0: it needs none.
using WriteNumber = uint64_t;

// Members can neither acknowledge nor renew while they wait for a write, so locks stand still after this time.
inline constexpr std::chrono::milliseconds kSlowWriteAfter{500};

// Runs a SharePartition during one term of its leader: loads it, stores its changes and sends its dead letters. After
// any failure it closes, and the next fetch makes a new one. Thread-safe.
//
// Calls that change it do not start the write. Call flush() afterwards, so that one write covers a request's
// acknowledgements and its new records.
//
// 1. start() waits for the coordinator to make this object the owner, which fences all earlier owners. If no position
//    is stored, it then applies share.auto.offset.reset. Until both have ended, acquire() reports is_loading.
// 2. acquire() and acknowledge() change the state in memory, and return the number of a write that has not begun yet.
// 3. flush() begins that write. If another one is under way, it begins when that one is committed.
// 4. The caller waits for is_committed(), which proves that the changes are stored and that this object still owned
//    the share partition after it had made them. Only then may it confirm acknowledgements, or call deliver() and send
//    the records. Otherwise it calls cancel().
// 5. Once the failure of a record is committed, its dead letter is sent, in one batch at a time. The record is finished
//    when the dead-letter topic has acknowledged that batch, so a failover can repeat a dead letter but not lose one.
class Queue : public std::enable_shared_from_this<Queue> {
 public:
  struct Fetched {
    ShareError error{};
    Acquired acquired{};
    WriteNumber write = 0;
    bool is_loading = false;     // its state, or records from the bucket
    bool awaits_member = false;  // the member's own acknowledgements may be what lets it go on
  };
  struct Acknowledged {
    ShareError error{};
    WriteNumber write = 0;
  };

  // `context` outlives the queue.
  Queue(QueueContext& context, coordinator::SharePartitionId id, std::shared_ptr<replication::Partition> partition,
        std::shared_ptr<const ShareConfig> config, std::shared_ptr<ShareCounters> counters);

  void start(const Queue* predecessor) EXCLUDES(mutex_);  // which is closed; may be null
  void close(ShareError why) EXCLUDES(mutex_);            // `why` is for waiting fetches
  bool is_closed() const { return is_closed_; }
  // Where `latest` began, for a successor. Nothing once a position is stored or refused, or after a time without use.
  std::optional<Offset> unstored_latest() const EXCLUDES(mutex_);
  // Applies the configuration. Closes if the leader has changed. After a change of the Scheduling, it delivers nothing
  // more, and closes once its locks have ended.
  void refresh(const std::shared_ptr<const ShareConfig>& config) EXCLUDES(mutex_);
  void verify() EXCLUDES(mutex_);  // closes soon if the group has been reset or deleted
  void tick() EXCLUDES(mutex_);    // about every second

  Fetched acquire(std::string_view member, FetchBudget& budget) EXCLUDES(mutex_);
  bool deliver(LockId id, Duration grace) EXCLUDES(mutex_);
  void cancel(LockId id) EXCLUDES(mutex_);
  Acknowledged acknowledge(std::string_view member, std::span<const Acknowledgement> all) EXCLUDES(mutex_);
  void release(std::string_view member, bool is_clean_close) EXCLUDES(mutex_);
  // Stops the time of the member's locks. False: it has none. Otherwise, call resume_member() later.
  bool pause_member(std::string_view member) EXCLUDES(mutex_);
  void resume_member(std::string_view member) EXCLUDES(mutex_);
  void flush() EXCLUDES(mutex_);

  bool needs_own_fetch() const { return needs_own_fetch_; }  // see Acquired
  bool is_committed(WriteNumber write) const { return write <= committed_; }
  // Grows when a fetch may find more, unless the log is the cause.
  uint64_t version() const { return version_; }
  // For the purgatory, which only compares the addresses. Both are also woken when the queue closes.
  const void* commit_key() const { return &committed_; }
  const void* version_key() const { return &version_; }

  // Both references are valid as long as the queue exists, even after it has closed.
  replication::Partition& partition() const { return source_.partition(); }
  const ShareCounters& counters() const { return *counters_; }
  uint64_t unfetched_bytes() EXCLUDES(mutex_);  // an upper estimate
  void add_to(ShareGauges& gauges) const EXCLUDES(mutex_);

 private:
  // What had happened when a write began.
  struct Progress {
    size_t dead = 0;       // the number of dead records since the load
    LockId last_lock = 0;  // of the newest acquisition
  };

  Now now() const;
  void set_latest(std::optional<Offset> latest) EXCLUDES(mutex_);
  void on_loaded(coordinator::GroupErrc error, StoredState stored, Offset latest);
  void open(const StoredState& stored) EXCLUDES(mutex_);
  std::shared_ptr<const ShareConfig> config() const EXCLUDES(mutex_);
  void configure(const std::shared_ptr<const ShareConfig>& config) REQUIRES(mutex_);
  void count_waiting() REQUIRES(mutex_);
  void end_write(coordinator::GroupErrc error, Progress written) EXCLUDES(mutex_);
  void fail(coordinator::GroupErrc error);
  bool waits_for_coordinator() EXCLUDES(mutex_);
  bool adopt_epoch() REQUIRES(mutex_);
  void warn(std::string_view message, const std::string& reason);

  // queue_dead_letters.cc
  void on_records_loaded() EXCLUDES(mutex_);
  void start_dead_letters() EXCLUDES(mutex_);
  void send_dead_letters(const std::vector<DeadRecord>& records, bool may_copy);
  void end_dead_letters(const Result<size_t>& count) EXCLUDES(mutex_);

  QueueContext& context_;
  PartitionSource source_;
  StateStore store_;
  const std::shared_ptr<ShareCounters> counters_;
  std::atomic<bool> is_closed_{false}, is_verifying_{false}, needs_own_fetch_{false};
  std::atomic<WriteNumber> committed_{0};
  std::atomic<uint64_t> version_{0};

  mutable Mutex mutex_;  // the locks of the partition and of the bucket's cache are taken under it
  std::shared_ptr<const ShareConfig> newest_config_ GUARDED_BY(mutex_);
  std::shared_ptr<const ShareConfig> config_ GUARDED_BY(mutex_);  // the same, but with the Scheduling of the start
  bool needs_reload_ GUARDED_BY(mutex_) = false;                  // set while the two differ
  std::optional<SharePartition> share_ GUARDED_BY(mutex_);        // unset while it loads, and once it is closed
  ShareError closed_with_ GUARDED_BY(mutex_);
  std::optional<Offset> latest_ GUARDED_BY(mutex_);
  WriteNumber started_ GUARDED_BY(mutex_) = 0;
  LockId last_lock_ GUARDED_BY(mutex_) = 0, last_lock_committed_ GUARDED_BY(mutex_) = 0;
  bool needs_write_ GUARDED_BY(mutex_) = false;  // even without changes
  bool needs_wake_ GUARDED_BY(mutex_) = false;
  int64_t counted_waiting_ GUARDED_BY(mutex_) = 0;  // its share of QueueContext::waiting
  // These count dead records since the load: those whose failure is committed, and those that have their letter.
  size_t dead_committed_ GUARDED_BY(mutex_) = 0, dead_finished_ GUARDED_BY(mutex_) = 0;
  bool dead_letters_await_records_ GUARDED_BY(mutex_) = false;
  bool is_sending_dead_letters_ GUARDED_BY(mutex_) = false;
  TimePoint retry_dead_letters_at_ GUARDED_BY(mutex_){}, used_at_ GUARDED_BY(mutex_), verified_at_ GUARDED_BY(mutex_);
};

inline constexpr ShareError kNotLeader{protocol::ErrorCode::not_leader_or_follower};

}  // namespace millrace::queues
