#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/app/client_limits.h"
#include "broker/app/forwarding.h"
#include "broker/app/gate.h"
#include "broker/app/group_host.h"
#include "broker/app/group_lag.h"
#include "broker/app/http_endpoints.h"
#include "broker/app/live_listeners.h"
#include "broker/app/load_meter.h"
#include "broker/app/node.h"
#include "broker/app/node_security.h"
#include "broker/app/open_files.h"
#include "broker/app/peer_route.h"
#include "broker/app/progress_waker.h"
#include "broker/app/transaction_host.h"
#include "broker/control/broker_lifecycle.h"
#include "broker/control/controller_proxy.h"
#include "broker/control/gone_watch.h"
#include "broker/control/isr_changer.h"
#include "broker/control/metadata_quorum.h"
#include "broker/control/quorum_contacts.h"
#include "broker/control/refusals.h"
#include "broker/io/posix/epoll_event_loop.h"
#include "broker/io/posix/epoll_network.h"
#include "broker/io/posix/kernel_random.h"
#include "broker/io/posix/posix_file_system.h"
#include "broker/io/posix/real_clock.h"
#include "broker/metadata/controller_state.h"
#include "broker/metadata/image_store.h"
#include "broker/replication/links/replicator.h"
#include "broker/replication/partition_manager.h"
#include "broker/rpc/admin_service.h"
#include "broker/rpc/controller_channel.h"
#include "broker/rpc/peer_transport.h"
#include "broker/rpc/raft_transport.h"
#include "broker/rpc/rpc_server.h"
#include "broker/server/handlers/fetch_session.h"
#include "broker/server/handlers/producer_ids.h"
#include "broker/server/purgatory.h"
#include "broker/server/server.h"
#include "broker/server/services.h"
#include "broker/storage/file_cache.h"
#include "broker/storage/flusher.h"
#include "broker/storage/log_dir.h"

namespace millrace::app {

// All parts of a running broker, in the order of their creation. node.cc creates the parts that work alone,
// node_join.cc joins the cluster, and node_stop.cc stops everything. node_admin.cc answers operators. node_refusals.cc
// handles refusals between brokers.
struct Node::State final : control::BrokerLifecycleEvents, rpc::AdminBackend {
  State(NodeConfig node_config, NodeEvents node_events);
  ~State() override;

  // node.cc
  Status open_storage();
  Status open_server();
  Status open_http();
  std::string metrics() const;
  std::string not_ready() const;
  std::string readiness_note() const;

  // node_join.cc
  Status open_rpc();
  Status open_rpc_server(size_t message_bytes_max);
  Status join();
  Status admit(const rpc::Identity& caller) const;
  void begin_to_serve();
  void open_partitions(const metadata::ImagePointer& image, metadata::GoneReplicas gone);
  void open_coordinators();
  void on_image(const metadata::ImagePointer& now);
  Duration session() const;    // broker.session.timeout.ms
  void say(std::string what);  // sets the step that the start is waiting for
  void on_registered(int64_t epoch) override;
  void on_not_registered(const Error& why) override { say("not registered: " + why.to_string()); }
  void on_state(bool fenced, bool isolated) override;

  // node_refusals.cc
  Status check_process(const rpc::Identity& caller) const;
  void on_reached(BrokerId broker, const Status& outcome);
  void on_refused(const Error& why) override;
  void stay_with_voters(const metadata::ClusterImage& before, const metadata::ClusterImage& now);

  // node_admin.cc
  rpc::BrokerSelf self() const override;
  metadata::ClusterReport last_seen() const override EXCLUDES(seen_mutex);
  void ask(control::ControllerCall call, Duration timeout, control::ControllerDone done) override;

  // node_stop.cc
  Status stop();
  void leave();
  void end_join();
  void stop_serving();
  void stop_cluster();

  const NodeConfig config;
  const NodeEvents events;
  const OpenFilesShares open_files;
  const server::ServerConfig server_config;
  metadata::BrokerConfigView view;

  io::posix::RealClock clock;
  io::posix::KernelRandom random;
  io::posix::PosixFileSystem fs;
  io::posix::EpollNetwork network;

  std::unique_ptr<storage::LogDir> dir;
  storage::StorageMetrics storage_metrics;
  std::unique_ptr<storage::FileCache> files;
  std::unique_ptr<storage::Flusher> flusher;
  std::unique_ptr<io::posix::EpollEventLoop> background;  // retention, compaction, group loading and timers
  std::unique_ptr<LoadMeter> load_meter;
  std::unique_ptr<server::Purgatory> purgatory;
  ProgressWaker progress;
  metadata::ImageStore images;
  NodeSecurity security{config, fs, clock, images};

  // Connections to other brokers.
  rpc::Identity identity;
  std::unique_ptr<control::QuorumContacts> contacts;
  control::Refusals refusals{clock, std::max<Duration>(3 * session(), std::chrono::seconds(6))};
  std::unique_ptr<rpc::Channels> channels;
  rpc::RpcLoops rpc_loops;
  std::unique_ptr<rpc::QueueEventLoop> replication_loop, quorum_loop, control_loop;
  std::unique_ptr<io::posix::EpollEventLoop> quorum_disk, quorum_apply;
  std::unique_ptr<io::posix::EpollEventLoop> transactions_loop;  // requests that may write to a slow disk
  std::unique_ptr<rpc::GrpcRaftTransport> raft_transport;
  std::unique_ptr<rpc::GrpcPeerTransport> peer_transport;
  std::unique_ptr<rpc::GrpcControllerChannel> controller_channel;
  std::unique_ptr<rpc::UnaryService> controller_service, admin_service;
  std::unique_ptr<rpc::RpcServer> rpc_server;
  std::atomic<raft::Node*> raft_node{nullptr};  // set once messages may arrive and connections may break
  std::unique_ptr<control::MetadataQuorum> quorum;
  std::unique_ptr<control::GoneWatch> gone_watch;
  std::unique_ptr<control::ControllerClient> controller_client;
  // For requests from clients, and for forwarded requests.
  std::unique_ptr<control::ControllerProxy> controller, controller_here;
  control::LostQuorum lost_quorum;
  std::unique_ptr<control::IsrChanger> isr_changer;
  std::unique_ptr<control::BrokerLifecycle> lifecycle;
  control::ControlMetrics control_metrics;
  replication::ReplicationMetrics replication_metrics;
  std::unique_ptr<replication::IsrKeeper> isr_keeper;
  std::unique_ptr<ForwardingRoute> route;
  std::unique_ptr<server::ForwardedRequests> forwarded, from_peers;
  std::unique_ptr<PeerRoute> peer_route;

  // Created once this broker is registered and has the image with its registration.
  std::unique_ptr<replication::PartitionManager> partitions;
  std::unique_ptr<replication::Replicator> replicator;
  coordinator::CoordinatorMetrics coordinator_metrics;
  std::unique_ptr<GroupHost> groups;
  std::unique_ptr<GroupLag> group_lag;
  transactions::TransactionMetrics transaction_metrics;
  std::unique_ptr<TransactionHost> transactions;

  std::unique_ptr<server::FetchSessionCache> sessions;
  std::unique_ptr<server::ProducerIds> producer_ids;
  server::FollowerReadMetrics follower_reads;
  server::Services services;
  std::vector<std::unique_ptr<io::posix::EpollEventLoop>> reactors;
  std::unique_ptr<server::Server> server;
  ClientLimits client_limits;     // used on the apply loop
  LiveListeners live_listeners;   // used on the apply loop
  std::optional<Gate> accepting;  // blocks the loop that accepts connections
  std::unique_ptr<HttpEndpoints> http;

  enum class Serving : uint8_t { waits, opens, serves };
  Serving serving = Serving::waits;      // used on the apply loop
  bool has_heard = false;                // on_state() was called; used on the control loop
  std::atomic<bool> is_stopping{false};  // no new work begins
  std::atomic<bool> is_serving{false};   // partitions and groups are available
  std::atomic<bool> has_place{false};    // the broker was registered
  std::atomic<bool> is_refused{false};   // events.on_refused was called
  std::atomic<bool> is_fenced{true};
  std::atomic<bool> is_isolated{true};
  std::atomic<Timestamp> isolated_since_ms{clock.wall_ms()};
  mutable Mutex mutex;
  std::string waits_for GUARDED_BY(mutex);  // why the broker does not serve yet
  bool stopped = false;

  // The image of the last call of last_seen(), with its index. Without a controller it stays the same.
  mutable Mutex seen_mutex;
  mutable metadata::ImagePointer seen_image GUARDED_BY(seen_mutex);
  mutable std::shared_ptr<const metadata::ControllerState> seen_state GUARDED_BY(seen_mutex);
};

}  // namespace millrace::app
