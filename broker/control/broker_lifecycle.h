#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "broker/base/backoff.h"
#include "broker/base/clock.h"
#include "broker/control/cluster_clock.h"
#include "broker/control/controller_client.h"
#include "broker/control/leader_knowledge.h"
#include "broker/metadata/commands/broker_commands.h"

namespace millrace::control {

// Pause between two hand-overs because of a failing disk. If all disks fail, leadership would otherwise move round
// without end. The pause doubles with each hand-over, and starts again at the minimum after the maximum has passed
// without one.
inline constexpr std::chrono::seconds kHandOverPauseMin{1};
inline constexpr std::chrono::seconds kHandOverPauseMax{4};

// All pointers are borrowed and outlive the lifecycle.
struct BrokerLifecycleOptions {
  ControllerClient* client = nullptr;
  io::EventLoop* loop = nullptr;  // the client's loop
  Clock* clock = nullptr;
  metadata::RegisterBroker registration;               // the registration to send; starts fenced
  std::function<Offset()> metadata_offset;             // returns the offset of this broker's image
  Duration session{std::chrono::seconds(2)};           // broker.session.timeout.ms
  Duration heartbeat{std::chrono::milliseconds(500)};  // broker.heartbeat.interval.ms
  ControlMetrics* metrics = nullptr;                   // may be null
  // Returns the failed writes of this broker's disk since its start; empty: not counted.
  std::function<uint64_t()> failed_writes;
  std::function<metadata::BrokerLoad()> load;               // empty: not measured
  std::function<std::vector<metadata::LogEnd>()> log_ends;  // for partitions that seek the longest log; may be empty
  std::function<std::vector<metadata::PartitionLoad>()> partition_loads{};  // the next portion; may be empty
  std::function<bool()> has_lost_records{};                                 // see BrokerHeartbeat; may be empty
  ClusterClock* cluster_clock = nullptr;                                    // may be null
  std::function<bool()> has_peers{};                                        // for ClusterClock::review()
};

// Events of a broker's membership, called on the loop.
class BrokerLifecycleEvents {
 public:
  virtual ~BrokerLifecycleEvents() = default;
  virtual void on_registered(int64_t epoch) = 0;
  // The registration has failed and is retried. Called once for each new reason.
  virtual void on_not_registered(const Error&) {}
  // The controller has unfenced or fenced this broker, or the broker has become isolated or reachable again. It is
  // isolated after a session without an answer from the controller, which may have given its leaderships to others.
  virtual void on_state(bool fenced, bool isolated) = 0;
  // The cluster refuses this process for good: it must exit. The error is one sentence.
  virtual void on_refused(const Error& why) = 0;
};

// A broker's membership in its cluster. Registers the broker, sends heartbeats, reports its state, and asks the
// controller to hand over its leaderships before a stop. When writes fail it asks for a hand-over too, because a leader
// that cannot write refuses all producers. Call start() and stop() on any thread; everything else runs on the loop.
class BrokerLifecycle {
 public:
  BrokerLifecycle(BrokerLifecycleOptions options, BrokerLifecycleEvents& events);

  void start();
  // Asks the controller to move leadership away, and then calls `done`. That happens when the hand-over is complete,
  // when no controller has answered for a session, when the controller refuses this broker, or after `hand_over`. The
  // text names the partitions that stop with this broker; it is empty if there are none. Before the hand-over the
  // broker keeps running for up to `patience` while others need it.
  struct StopTimes {
    Duration patience{};
    Duration hand_over{};
  };
  void shut_down(StopTimes times, std::function<void(std::string)> done);
  // Sends the next heartbeat now, because of a change that the controller waits for. Any thread.
  void hurry();
  // After this there are no more calls and no events. Call on the loop.
  void stop();

  int64_t epoch() const { return epoch_.load(std::memory_order_acquire); }  // -1 before the registration; any thread
  // Whether this broker's image is reliable about leaders; any thread. See LeaderKnowledge.
  bool knows_leaders() { return knowledge_.is_sure(options_.clock->now(), options_.metadata_offset()); }
  // Whether the image is known to have all that the controller had decided at `time`. Any thread.
  bool knows_metadata_of(TimePoint time) {
    return knowledge_.sure_until(options_.metadata_offset()) >= time + options_.session;
  }

 private:
  enum class State : uint8_t { registering, running, shutting_down, stopped };

  void register_now();
  void on_registration(const Result<ControllerAnswer>& answer);
  void beat();
  void on_heartbeat(const Result<ControllerAnswer>& answer);
  void next_beat(Duration after);
  void set_clock(const std::optional<TimeRange>& answer, TimePoint now);
  void hand_over_if_writes_fail(TimePoint now);
  void renew(TimePoint contact);
  void update(bool fenced, bool isolated);
  bool stays_for(const std::string& reason);
  void finish_shutdown(const std::string& words);

  const BrokerLifecycleOptions options_;
  BrokerLifecycleEvents& events_;
  std::atomic<int64_t> epoch_{-1};
  LeaderKnowledge knowledge_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // lets late answers check that this object still exists

  State state_ = State::registering;
  bool is_fenced_ = true;
  bool is_isolated_ = true;
  bool beating_ = false;
  bool hurried_ = false;  // hurry() was called while a heartbeat was pending
  io::TimerId timer_ = 0;
  io::TimerId isolation_timer_ = 0;
  std::string not_registered_;  // reason of the last failed registration
  TimePoint sent_{};
  uint64_t failed_writes_ = 0;  // failed writes that already led to a hand-over
  TimePoint next_hand_over_{};  // earliest time of the next hand-over
  Backoff hand_over_backoff_{kHandOverPauseMin, kHandOverPauseMax};
  StopTimes stop_times_;
  TimePoint may_wait_until_{};
  std::string needed_for_;  // as last logged
  TimePoint shutdown_deadline_{};
  std::function<void(std::string)> shutdown_done_;
};

}  // namespace millrace::control
