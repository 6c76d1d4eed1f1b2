#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "broker/app/node/broker_parts.h"
#include "broker/app/node/node.h"
#include "broker/app/node/platform.h"
#include "broker/base/mutex.h"
#include "broker/metadata/image/image_store.h"

namespace millrace::app {

// Creates the components of one broker, connects them and stops them. It waits for nothing and reaches the outside only
// through its Platform, so the broker's process and the simulation run the same wiring.
//
// The owner calls the steps of the start and of the stop in the order of their declaration, on one thread. The stop is
// also needed after a start that has failed.
class Broker final : public control::BrokerLifecycleEvents {
  control::ClusterClock clock_;  // The parts use it until they are destroyed.

 public:
  using Done = std::function<void()>;  // called once, on any thread

  // `config` outlives the broker. Clients must not be accepted before events.on_serving.
  Broker(const NodeConfig& config, Platform platform, NodeEvents events);
  ~Broker() override;

  Status open_storage();
  // Binds the listeners. `protect` may add security to the server's options.
  Status open_server(std::vector<io::EventLoop*> reactors,
                     const std::function<void(server::ServerOptions&)>& protect = {});
  // `on_other_log` reports a broker whose metadata log has another origin than this broker's.
  Status open_quorum(Loops loops, Transports transports, std::function<void(BrokerId)> on_other_log = {});
  // Registers with the controller. The rest of the start follows in the background.
  void join(uint16_t rpc_port, std::function<metadata::BrokerLoad()> measure_load);

  // Hands over the leadership of partitions and of the quorum while the broker still serves.
  void leave(Done done);
  // Ends the start if it is still in progress. Partitions that were being opened are open afterwards.
  void end_start(Done done);
  // Answers waiting requests at once. Each connection sends its pending replies before it closes.
  void stop_serving(Done done);
  void stop_quorum(Done done);
  // Closes all logs and marks the stop as clean. Call it after the loops have stopped.
  Status close();
  // Destroys the components that tasks of the loops refer to. Call it after the loops have stopped.
  void destroy();

  // Ends the broker's attempts to join the cluster, and tells the owner. Any thread.
  void on_refused(const Error& why) override;

  // The following functions may be called on any thread.
  const NodeConfig& config() const { return config_; }
  const metadata::BrokerConfigView& config_view() const { return view_; }
  const server::ServerConfig& server_config() const { return server_config_; }
  const control::ClusterClock& clock() const { return clock_; }
  const Uuid& incarnation() const { return incarnation_; }
  Duration session() const;          // broker.session.timeout.ms
  uint64_t evictable_bytes() const;  // of uploaded segments that the broker gives up when its disk fills
  // The replicas and coordinators exist, and may be used on any thread.
  bool is_serving() const { return is_serving_.load(std::memory_order_acquire); }
  bool is_stopping() const { return is_stopping_; }
  bool was_registered() const { return was_registered_; }
  bool is_refused() const { return is_refused_; }
  bool is_fenced() const { return is_fenced_; }
  bool is_isolated() const { return is_isolated_; }
  bool has_hung_disk() const { return has_hung_disk_; }
  bool has_unreported_loss() const { return !was_unfenced_ && replicas.partitions->has_lost_records(); }
  Timestamp isolated_since_ms() const { return isolated_since_ms_; }
  std::string waits_for() const EXCLUDES(mutex_);  // why the broker does not serve yet

  // The replicas follow the images, which begins shortly before is_serving(). Call it on the apply loop.
  bool applies_images() const { return stage_ == Stage::serves; }

  // In the order of their creation.
  metadata::ImageStore images;
  StoragePart disk;
  ClientsPart clients;
  QuorumPart quorum;
  MembershipPart membership;
  ReplicasPart replicas;
  CoordinatorsPart coordinators;

 private:
  Result<raft::NodeOptions> raft_options(std::function<void(BrokerId)> on_other_log);
  metadata::RegisterBroker registration(uint16_t rpc_port) const;
  void wait_for(std::string what) EXCLUDES(mutex_);
  void on_registered(int64_t epoch) override;
  void on_not_registered(const Error& why) override;
  void on_state(bool fenced, bool isolated) override;
  void on_image(const metadata::ImagePointer& now);
  void apply_to_components(const metadata::ImagePointer& now);
  void begin_to_serve();
  void open_partitions(const metadata::ImagePointer& image, metadata::GoneReplicas gone);
  void open_tiered_storage();
  void open_backups();
  void open_coordinators();
  void open_lost_markers();
  void open_mirrors();
  void open_schemas();
  void start_serving();
  void measure_partitions();
  void watch_disk();
  void note_isolation();

  const NodeConfig& config_;
  const Platform platform_;  // with clock_ in place of the machine's
  const NodeEvents events_;
  const metadata::BrokerConfigView view_;
  const server::ServerConfig server_config_;
  const Uuid incarnation_;
  Loops loops_;
  Transports transports_;

  enum class Stage : uint8_t { waits, opens, serves };
  Stage stage_ = Stage::waits;  // used on the apply loop
  bool has_state_ = false;      // on_state() was called; used on the control loop
  bool has_served_ = false;     // events_.on_serving was called; used on the control loop
  std::atomic<bool> is_serving_{false}, is_stopping_{false}, was_registered_{false}, is_refused_{false};
  std::atomic<bool> is_fenced_{true}, is_isolated_{true}, was_unfenced_{false}, has_hung_disk_{false};
  // Checks that find a hang count as failed writes for a controller of an older release.
  std::atomic<uint64_t> disk_hangs_{0};
  std::atomic<Timestamp> isolated_since_ms_;
  mutable Mutex mutex_;
  std::string waits_for_ GUARDED_BY(mutex_) = "starts";
};

}  // namespace millrace::app
