#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/io/event_loop.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/replication/isr_changes.h"
#include "broker/replication/leader_state.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/replication/partition_types.h"
#include "broker/replication/replication_metrics.h"

namespace millrace::replication {

// Pause after a change that could not be proposed, was refused, or has an unknown outcome.
inline constexpr Duration kIsrRetry = std::chrono::milliseconds(500);

struct IsrKeeperOptions {
  io::EventLoop* loop = nullptr;  // outlives the keeper, which is destroyed on the loop or when the loop no longer runs
  Clock* clock = nullptr;
  IsrChanges* changes = nullptr;
  ReplicationMetrics* metrics = nullptr;
  LagLimits limits;
  // Whether this broker's own disk may be why followers lag. They then stay in sync, so that they can take over.
  std::function<bool()> is_stalled{};
};

// Maintains the in-sync sets of the partitions that this broker leads: proposes to remove members that lag and to add
// replicas that have caught up. Partitions whose members are all level cost nothing. The keeper checks the others at
// intervals of a quarter of the shorter lag limit, so a member may leave that much later than the limit. Thread-safe.
class IsrKeeper final : public IsrWatch {
 public:
  explicit IsrKeeper(IsrKeeperOptions options);
  ~IsrKeeper() override;

  void watch(std::shared_ptr<Partition> partition) override;
  void look_soon(std::shared_ptr<Partition> partition) override;

  // Takes from the image which brokers the controller would accept into a set.
  void apply(metadata::ImagePointer image);
  // The partitions that this broker leads without a log, until the next call.
  void set_unopened(std::vector<UnopenedLeader> partitions);
  // Call it when a follower, which has therefore opened its log, subscribes to a partition that is not open here. If
  // this broker leads the partition, and the follower has all acknowledged records, another replica becomes the leader.
  void hand_over_to(IsrChange::Member follower, const Subscribe::Entry& subscription);
  // Proposes a change of a partition that is not open here, unless an earlier proposal has no answer yet.
  void propose_once(IsrChange change);
  // The epoch of this broker's registration. The keeper proposes nothing before it is set.
  void set_broker_epoch(int64_t epoch) { broker_epoch_.store(epoch, std::memory_order_relaxed); }
  const std::atomic<int64_t>& broker_epoch() const { return broker_epoch_; }

 private:
  using Place = std::pair<Uuid, PartitionIndex>;
  using Partitions = std::vector<std::shared_ptr<Partition>>;
  // Outlives the keeper in posted tasks and in pending answers.
  struct LoopHandle {
    Mutex mutex;                                      // taken before the loop's own lock
    io::EventLoop* loop GUARDED_BY(mutex) = nullptr;  // null once the keeper is gone
    void post(std::function<void()> task) EXCLUDES(mutex);
    bool is_open() EXCLUDES(mutex);
  };

  void post(void (IsrKeeper::*run)());
  void begin_sweep();
  void sweep();
  void sweep_from(size_t first);
  void look_at_asked();
  void look(const std::shared_ptr<Partition>& partition);
  void look_again(std::shared_ptr<Partition> partition);
  bool is_eligible(BrokerId broker, int64_t broker_epoch) const;

  const IsrKeeperOptions options_;
  std::atomic<int64_t> broker_epoch_{-1};
  const std::shared_ptr<LoopHandle> loop_handle_ = std::make_shared<LoopHandle>();

  mutable Mutex mutex_;  // a leaf lock: no other lock is taken under it
  Partitions new_watched_ GUARDED_BY(mutex_);
  std::deque<std::shared_ptr<Partition>> asked_ GUARDED_BY(mutex_);
  metadata::ImagePointer image_ GUARDED_BY(mutex_);
  std::map<Place, UnopenedLeader> unopened_ GUARDED_BY(mutex_);
  std::set<Place> handing_over_ GUARDED_BY(mutex_);  // their proposals have no answer yet

  // Used only on the loop.
  Partitions watched_;
  Partitions again_;
  io::TimerId sweep_timer_ = 0;
  io::TimerId again_timer_ = 0;
};

}  // namespace millrace::replication
