#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "broker/base/backoff.h"
#include "broker/base/mutex.h"
#include "broker/io/event_loop.h"
#include "broker/machine/host/partition_log_writer.h"
#include "broker/machine/record.h"
#include "broker/machine/shards/timers.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/replication/partition.h"

namespace millrace::machine {

// A coordinator with one state machine for each partition of its topic, whose log is that partition. Called on any
// thread, without a lock.
class HostedCoordinator {
 public:
  // The state of one partition while its log is read.
  class State {
   public:
    virtual ~State() = default;
    virtual void apply(Offset offset, const Record& record) = 0;
  };
  struct Loaded {
    PartitionIndex partition;
    LeaderEpoch epoch;
    std::unique_ptr<State> state;  // has applied all records
    Offset next;                   // the end of the log
    std::shared_ptr<PartitionLogWriter> log;
  };

  virtual ~HostedCoordinator() = default;
  // This broker leads the partition now; requests for it wait.
  virtual void begin_load(PartitionIndex partition) = 0;
  // Whether requests wait during a load. False: another broker may lead the partition by now.
  virtual void let_wait(PartitionIndex partition, bool waits) = 0;
  virtual std::unique_ptr<State> new_state() = 0;
  virtual void finish_load(Loaded loaded) = 0;
  virtual void unload(PartitionIndex partition) = 0;  // the writer is closed
  virtual void stop() = 0;                            // for good
};

// All pointers are borrowed and outlive the host.
struct PartitionHostOptions {
  std::string_view topic;  // a constant
  Clock* clock = nullptr;
  replication::PartitionManager* partitions = nullptr;
  io::EventLoop* loop = nullptr;  // runs the coordinator's timers
  BrokerId self;
  std::function<bool()> knows_leaders;  // see control::LeaderKnowledge; empty: always
};

// Keeps a coordinator in step with the partitions of its topic that this broker leads. Loads a partition when its
// leadership arrives and after a failed append, and unloads it when the leadership leaves. Thread-safe.
class PartitionHost {
 public:
  // Report a failed append of a partition's writer with it. The partition is then loaded again.
  using OnFailed = std::function<void(PartitionIndex, const Error&)>;
  using Make = std::function<std::shared_ptr<HostedCoordinator>(Timers&, OnFailed)>;
  // `make` creates the coordinator, which the host owns.
  PartitionHost(PartitionHostOptions options, const Make& make);
  ~PartitionHost();
  PartitionHost(const PartitionHost&) = delete;
  PartitionHost& operator=(const PartitionHost&) = delete;

  // Called by the thread that publishes images, after PartitionManager::apply(). When it returns, empty partitions are
  // being served. Returns the topic's number of partitions, or nothing after stop().
  std::optional<int32_t> apply(const metadata::ClusterImage& image);
  void progress(const replication::Partition& partition);  // any thread; cheap for partitions of other topics
  // Answers all waiting requests. The host's tasks that still run on the loop then do nothing.
  void stop();

 private:
  struct Led {
    LeaderEpoch epoch;
    std::shared_ptr<replication::Partition> partition;
    std::shared_ptr<PartitionLogWriter> writer;  // set once loaded
    uint64_t load = 0;                           // number of the current load; a later load invalidates it
    uint64_t replaying = 0;                      // number of the load that is reading the log
    bool waits_for_progress = false;             // load again after the partition's next progress
    // Pauses before the partition is loaded again after a failure. They grow, because a load reads the whole log. The
    // cause may pass (a running flush, a full disk) or last until a restart (a failed log).
    Backoff reload_backoff{std::chrono::milliseconds(200), std::chrono::seconds(10)};
    TimePoint failed_at{};
  };
  struct Replayed {
    std::shared_ptr<replication::Partition> partition;
    LeaderEpoch epoch;
    std::unique_ptr<HostedCoordinator::State> state;
    Result<Offset> next = kNoOffset;
  };
  // Shared with tasks on the loop, which may run after stop().
  struct State : std::enable_shared_from_this<State>, Timers {
    PartitionHostOptions options;
    Mutex mutex;  // not held during calls of the coordinator or a partition
    bool stopped GUARDED_BY(mutex) = false;
    uint64_t loads GUARDED_BY(mutex) = 0;
    std::map<PartitionIndex, Led> led GUARDED_BY(mutex);
    std::shared_ptr<HostedCoordinator> coordinator;

    void run_at(TimePoint at, std::function<void()> task) override;
    void lead(PartitionIndex index, LeaderEpoch epoch);
    void let_go(PartitionIndex index, const Error& why);
    void load(PartitionIndex index, uint64_t ticket);
    void replay_on_disk_thread(PartitionIndex index, uint64_t ticket, const std::shared_ptr<Replayed>& read);
    void end_load(PartitionIndex index, uint64_t ticket, Replayed& read);
    void reload_later(PartitionIndex index);
    void reload(PartitionIndex index);
    bool is_current(PartitionIndex index, uint64_t ticket);
  };

  const std::shared_ptr<State> state_;
};

}  // namespace millrace::machine
