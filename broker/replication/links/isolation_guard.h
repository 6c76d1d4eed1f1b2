#pragma once

#include <memory>

#include "broker/base/clock.h"
#include "broker/io/event_loop.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/replication/replication_metrics.h"

namespace millrace::replication {

// All pointers are borrowed and outlive the guard.
struct IsolationGuardOptions {
  io::EventLoop* loop = nullptr;
  Clock* clock = nullptr;
  PartitionManager* partitions = nullptr;
  ReplicationMetrics* metrics = nullptr;
  Duration session = std::chrono::seconds(2);  // broker.session.timeout.ms
};

// Stops writes to partitions that another broker may lead by now, while no controller answers this broker. A partition
// refuses writes, whatever their acks, if another replica is in sync or eligible and does not follow: it is not
// subscribed, or its stream has been silent for a session. That replica may have been elected, and records written here
// would be lost. A partition continues if all such replicas follow or if there are none, because no election can
// succeed without them; so a cluster that has lost its quorum keeps serving. Reads up to the high watermark always
// continue.
//
// The guard looks at partitions only while the broker is isolated; an append pays nothing. Lives on the loop; destroyed
// on the loop, or when the loop no longer runs.
class IsolationGuard {
 public:
  explicit IsolationGuard(const IsolationGuardOptions& options);
  ~IsolationGuard();

  void set_isolated(bool isolated);                  // any thread
  bool is_isolated() const { return is_isolated_; }  // only on the loop

 private:
  void begin();
  void end();
  void look();
  struct Count {
    int64_t led = 0;
    int64_t refusing = 0;
  };
  Count look_at_all(std::optional<TimePoint> heard_since);

  const IsolationGuardOptions options_;
  // Lets posted tasks check that the guard still exists.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);

  // Used only on the loop. State of the current isolation:
  bool is_isolated_ = false;
  io::TimerId timer_ = 0;
  TimePoint began_{};
  int64_t refusing_max_ = 0;
  uint64_t refused_ = 0;
};

}  // namespace millrace::replication
