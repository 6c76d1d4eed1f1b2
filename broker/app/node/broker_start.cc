// The steps of a broker's start that its owner calls.

#include <algorithm>
#include <utility>

#include "broker/app/logger.h"
#include "broker/app/node/broker.h"
#include "broker/base/numbers.h"
#include "broker/handlers/handlers.h"
#include "broker/metadata/config/idle_notices.h"
#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/config/tiering_config.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/move_check.h"
#include "broker/metadata/image/recent_deletions.h"
#include "broker/properties/process_config.h"
#include "broker/properties/properties.h"
#include "broker/replication/replication_config.h"
#include "broker/storage/storage_config.h"
#include "broker/telemetry/client_telemetry.h"

namespace millrace::app {
namespace {

constexpr std::string_view kMetadataDirectory = "__cluster_metadata-0";
constexpr std::string_view kContactsFile = "quorum-contacts";

server::ServerConfig limited_by_open_files(server::ServerConfig config, const OpenFilesShares& shares) {
  config.connections_by_files = shares.connections;
  return config;
}

Platform with_clock(Platform platform, Clock& clock) {
  platform.clock = &clock;
  return platform;
}

// Parses millrace.metadata.log.recovery, which has the form ID@NAME.
Result<std::optional<raft::Recovery>> recovery_of(const ConfigValues& values) {
  const std::string text = config_string(values, properties::kMetadataLogRecovery);
  if (text.empty()) return std::optional<raft::Recovery>();
  const size_t at = text.find('@');
  const int32_t id = parse_number<int32_t>(text.substr(0, at)).value_or(-1);
  const Result<Uuid> birth = at == std::string::npos ? Result<Uuid>(Errc::malformed) : Uuid::parse(text.substr(at + 1));
  if (id < 0 || !birth || birth->is_zero()) {
    return Error{Errc::invalid_config, std::string(properties::kMetadataLogRecovery.name) + ": '" + text +
                                           "' is not ID@NAME with a name of 22 characters"};
  }
  raft::Recovery recovery{BrokerId{id}, *birth};
  for (const std::string& each : config_list(values, properties::kMetadataLogLost)) {
    const int32_t lost = parse_number<int32_t>(each).value_or(-1);
    if (lost < 0 || lost == id) {
      return Error{Errc::invalid_config, std::string(properties::kMetadataLogLost.name) + ": '" + each +
                                             "' is not the id of another broker than " + std::to_string(id)};
    }
    recovery.lost.emplace_back(lost);
  }
  return std::optional(std::move(recovery));
}

metadata::ImageStore::Subscriber warns_of_idle_properties(BrokerId self) {
  return [notices = metadata::IdleNotices(self)](const auto& before, const auto& now) mutable {
    for (const metadata::IdleNotices::Notice& notice : notices.find_new(*before, *now)) {
      kLog.warn("a property is set that has no effect", {{"property", notice.property}, {"why", notice.why}});
    }
  };
}

void warn_of_missing_store(const metadata::ImagePointer& before, const metadata::ImagePointer& now) {
  if (!store_of(*before).is_zero() || store_of(*now).is_zero()) return;
  kLog.error("the cluster has records in a bucket, but this broker has no object store; it cannot upload or serve them",
             {{"property", metadata::kObjectStoreEnableName}});
}

}  // namespace

Broker::Broker(const NodeConfig& config, Platform platform, NodeEvents events)
    : clock_(*platform.clock),
      config_(config),
      platform_(with_clock(std::move(platform), clock_)),
      events_(std::move(events)),
      view_{.keys = properties::all_keys(), .static_values = &config.values, .self = config.id},
      server_config_(limited_by_open_files(server::ServerConfig::from(config.values), platform_.open_files)),
      incarnation_(platform_.random->uuid()),
      isolated_since_ms_(platform_.clock->wall_ms()) {}

Broker::~Broker() = default;

Duration Broker::session() const {
  return std::chrono::milliseconds(config_int(config_.values, metadata::kBrokerSessionTimeoutMs));
}

uint64_t Broker::evictable_bytes() const {
  const uint64_t uploaded = membership.partition_meter.uploaded_bytes();
  if (uploaded == 0) return 0;
  return effective_broker_int(*images.load(), metadata::kTieringDiskPercent, view_) < 100 ? uploaded : 0;
}

Status Broker::open_storage() {
  io::FileSystem& fs = *platform_.fs;
  const auto known = storage::LogDir::read_meta(fs, config_.data_dir);
  const bool is_alone = config_.voters.size() == 1 && config_.voters.begin()->first == config_.id;
  if (!is_alone && config_.cluster_id.empty() && known && !*known) {
    return Error{Errc::invalid_config,
                 "millrace.cluster.id is not set: all brokers of a cluster need the same id of 22 base64 characters"};
  }
  const auto reserve_bytes = static_cast<uint64_t>(config_int(config_.values, storage::kDiskReserveBytes));
  TRY_ASSIGN(disk.dir, storage::LogDir::open(fs, *platform_.random,
                                             {.path = config_.data_dir,
                                              .cluster_id = config_.cluster_id,
                                              .node = config_.id,
                                              .boot_id = platform_.boot_id,
                                              .reserve_bytes = reserve_bytes}));
  disk.probe = std::make_unique<storage::DiskProbe>(fs, *platform_.clock, config_.data_dir);
  disk.files = std::make_unique<storage::FileCache>(fs, platform_.open_files.files);
  disk.flusher = std::make_unique<storage::Flusher>(fs, *platform_.clock, platform_.flusher_threads);
  disk.contacts = control::QuorumContacts::open({.fs = &disk.dir->reserve().files(),
                                                 .clock = platform_.clock,
                                                 .path = io::join_path(config_.data_dir, kContactsFile),
                                                 .configured = config_.voters});
  return ok();
}

Status Broker::open_server(std::vector<io::EventLoop*> reactors,
                           const std::function<void(server::ServerOptions&)>& protect) {
  clients.purgatory = std::make_unique<server::Purgatory>(*platform_.clock);
  clients.progress.purgatory = clients.purgatory.get();
  clients.sessions = std::make_unique<server::FetchSessionCache>(
      server::FetchSessionLimits{.slots = static_cast<size_t>(server_config_.fetch_sessions_max)}, *platform_.clock,
      *platform_.random);
  server::Services& services = clients.services;
  services.handlers = server::handlers::table();
  services.clock = platform_.clock;
  services.random = platform_.random;
  services.config = &server_config_;
  services.purgatory = clients.purgatory.get();
  services.disk = platform_.disk_threads;
  services.images = &images;
  services.failovers = &clients.failovers;
  services.fetch_sessions = clients.sessions.get();
  services.follower_reads = &clients.follower_reads;
  services.broker = &view_;
  clients.telemetry = std::make_shared<telemetry::ClientTelemetry>(*platform_.clock, *platform_.random, images, view_);
  services.telemetry = clients.telemetry.get();
  services.backups = [this] { return is_serving() ? coordinators.backups.get() : nullptr; };
  services.mirrors = [this] { return is_serving() ? coordinators.mirrors.get() : nullptr; };
  server::ServerOptions options{.network = platform_.network,
                                .loops = std::move(reactors),
                                .listeners = config_.listeners,
                                .config = server_config_,
                                .handlers = services.handlers,
                                .services = &services};
  if (protect) protect(options);
  TRY_ASSIGN(clients.server, server::Server::open(std::move(options)));
  services.quotas = clients.server->quotas();
  return ok();
}

Result<raft::NodeOptions> Broker::raft_options(std::function<void(BrokerId)> on_other_log) {
  raft::NodeOptions node;
  node.core.self = {config_.id, disk.dir->meta().directory_id};
  node.core.seed = platform_.random->next();
  node.core.trailing_entries = platform_.trailing_entries;
  node.snapshot_entries = platform_.snapshot_entries;
  node.store = {.fs = &disk.dir->reserve().files(),
                .clock = platform_.clock,
                .directory = io::join_path(config_.data_dir, kMetadataDirectory)};
  // The contacts file is written when the first entry of the log is applied, which is before a broker serves.
  TRY_ASSIGN(const bool has_followed, platform_.fs->exists(io::join_path(config_.data_dir, kContactsFile)));
  node.store.has_taken_part = disk.dir->has_served() || has_followed;
  node.cluster = disk.dir->meta().cluster_id;
  node.may_begin = config_bool(config_.values, properties::kMetadataLogCreate);
  TRY_ASSIGN(node.store.recovery, recovery_of(config_.values));
  node.on_other_log = std::move(on_other_log);
  for (const auto& [id, at] : config_.voters) {
    node.core.contacts.push_back(id);
    if (config_.voters.contains(config_.id)) node.initial_voters.push_back(id);
  }
  node.clock = platform_.clock;
  node.transport = transports_.raft;
  node.driver_loop = loops_.quorum;
  node.disk_loop = loops_.quorum_disk;
  node.apply_loop = loops_.apply;
  return node;
}

Status Broker::open_quorum(Loops loops, Transports transports, std::function<void(BrokerId)> on_other_log) {
  loops_ = loops;
  transports_ = transports;
  quorum.peer_route = std::make_unique<forwarding::PeerRoute>(config_.id, *loops.transactions, *transports.controller);
  TRY_ASSIGN(raft::NodeOptions node, raft_options(std::move(on_other_log)));
  images.subscribe([this](const metadata::ImagePointer& before, const metadata::ImagePointer& now) {
    on_image(now);
    // The controller creates a topic of the same name only after all brokers have reported the deletion.
    if (is_serving() && metadata::deletes_topics(*before, *now)) membership.lifecycle->hurry();
    const bool has_new_controller = now->controller != before->controller && now->controller != kNoBroker;
    if (is_serving() && has_new_controller && membership.partition_meter.repeat_busy()) membership.lifecycle->hurry();
    const metadata::BrokerImage *const was = before->find_broker(config_.id), *const is = now->find_broker(config_.id);
    if (is_serving() && was != nullptr && was->takes_leadership() && is != nullptr && is->fenced) {
      kLog.info("the controller has fenced this broker although it is running; sending a heartbeat at once");
      membership.lifecycle->hurry();
    }
  });
  images.subscribe(warns_of_idle_properties(config_.id));
  if (transports.objects == nullptr) images.subscribe(warn_of_missing_store);
  TRY_ASSIGN(quorum.member,
             control::MetadataQuorum::open({.node = std::move(node),
                                            .images = &images,
                                            .config = view_,
                                            .control_loop = loops.control,
                                            .new_uuid = [this] { return platform_.random->uuid(); },
                                            .on_fatal = events_.on_fatal,
                                            .features = metadata::own_features(),
                                            .metrics = &quorum.metrics,
                                            .on_applied = [this] { disk.contacts->set_current(); },
                                            .is_short_of_space = [this] { return disk.dir->reserve().is_low(); },
                                            .planning_loop = loops.load,
                                            .cluster_clock = &clock_}));
  control::ControllerHost& host = quorum.member->host();
  host.serve_forwarded = [this](control::ForwardedRequest request, control::ControllerDone done) {
    forwarding::serve_forwarded(*quorum.forwarded, std::move(request), std::move(done));
  };
  host.serve_broker = [this](control::BrokerRequest request, control::ControllerDone done) {
    quorum.peer_route->serve(std::move(request), std::move(done));
  };
  quorum.controller_client = std::make_unique<control::ControllerClient>(
      control::ControllerClientOptions{.self = config_.id,
                                       .loop = loops.control,
                                       .clock = platform_.clock,
                                       .channel = transports.controller,
                                       .local = &host,
                                       .leader = [this] { return quorum.member->leader(); },
                                       .metrics = &quorum.metrics});
  quorum.controller_here = std::make_unique<control::ControllerProxy>(&host, *quorum.controller_client);
  server::Services here = clients.services;
  here.controller = quorum.controller_here.get();
  here.quorum = quorum.member.get();
  quorum.forwarded = std::make_unique<server::ForwardedRequests>(here, *loops.control);
  return ok();
}

metadata::RegisterBroker Broker::registration(uint16_t rpc_port) const {
  metadata::RegisterBroker own{.id = config_.id,
                               .incarnation = incarnation_,
                               .directory_id = disk.dir->meta().directory_id,
                               .cluster_id = disk.dir->meta().cluster_id,
                               .listeners = config_.advertised,
                               .rpc = {config_.rpc_advertised.host, config_.rpc_advertised.port},
                               .rack = config_.rack,
                               .features = metadata::own_features(),
                               .empty_directory = !disk.dir->has_served(),
                               .clean_start = disk.dir->has_everything(),
                               .previous_epoch = disk.dir->last_epoch()};
  own.features.emplace(metadata::kConfirmsMoves, metadata::FeatureRange{.min = 0, .max = 0});
  const std::vector<server::ListenerOptions> bound = clients.server->listeners();
  for (size_t i = 0; i < own.listeners.size(); ++i) {
    if (own.listeners[i].port == 0) own.listeners[i].port = bound[i].at.port;
  }
  if (own.rpc.port == 0) own.rpc.port = rpc_port;
  return own;
}

void Broker::join(uint16_t rpc_port, std::function<metadata::BrokerLoad()> measure_load) {
  control::ControllerClient& client = *quorum.controller_client;
  membership.controller = std::make_unique<control::ControllerProxy>(nullptr, client);
  membership.producer_ids = std::make_unique<server::ProducerIds>(*membership.controller, config_.id);
  membership.route = std::make_unique<forwarding::ForwardingRoute>(client, config_.security.authorizer);
  clients.services.controller = membership.controller.get();
  clients.services.quorum = &membership.lost_quorum;
  clients.services.route = membership.route.get();
  clients.services.producer_ids = membership.producer_ids.get();
  auto load = [this, measure = std::move(measure_load)] {
    metadata::BrokerLoad measured = measure();
    if (!is_serving()) return measured;
    const replication::UnreadableReplicas unreadable = replicas.partitions->unreadable();
    measured.unreadable_replicas = unreadable.all;
    measured.unreadable_leaders = unreadable.led;
    measured.has_hung_disk = has_hung_disk();
    measured.log_bytes = membership.partition_meter.log_bytes();
    // Evictable segments count as free space. Otherwise they would keep the operator from ever removing a broker.
    const uint64_t evictable = std::min({evictable_bytes(), measured.log_bytes.value_or(0), measured.disk_used_bytes});
    if (measured.log_bytes) *measured.log_bytes -= evictable;
    measured.disk_used_bytes -= evictable;
    measured.disk_free_bytes += evictable;
    return measured;
  };
  membership.lifecycle = std::make_unique<control::BrokerLifecycle>(
      control::BrokerLifecycleOptions{
          .client = &client,
          .loop = loops_.control,
          .clock = platform_.clock,
          .registration = registration(rpc_port),
          // Returns -1 until this broker serves, so that the controller does not count on it.
          .metadata_offset = [this] { return is_serving() ? images.load()->applied : Offset{-1}; },
          .session = session(),
          .heartbeat = std::chrono::milliseconds(config_int(config_.values, metadata::kBrokerHeartbeatIntervalMs)),
          .metrics = &quorum.metrics,
          .failed_writes =
              [this] {
                return disk.metrics.append_failures.value() + disk.metrics.flush_failures.value() +
                       disk.probe->failures() + disk_hangs_;
              },
          .load = std::move(load),
          .log_ends =
              [this] {
                return is_serving() ? replicas.partitions->sought_log_ends() : std::vector<metadata::LogEnd>();
              },
          .partition_loads = [this] { return membership.partition_meter.take(); },
          .has_lost_records = [this] { return is_serving() && has_unreported_loss(); },
          .cluster_clock = &clock_,
          .has_peers = [this] { return images.load()->brokers.size() > 1; }},
      *this);
  membership.isr_changer = std::make_unique<control::IsrChanger>(
      client, *loops_.control, [this] { return std::pair(config_.id, membership.lifecycle->epoch()); });
  membership.isr_keeper = std::make_unique<replication::IsrKeeper>(replication::IsrKeeperOptions{
      .loop = loops_.replication.front(),
      .clock = platform_.clock,
      .changes = membership.isr_changer.get(),
      .metrics = &replicas.metrics,
      .limits = replication::LagLimits::from(config_.values, session()),
      .is_stalled = [this] { return disk.probe->waiting_time() > storage::DiskProbe::kPause; }});
  wait_for("not registered: no controller has answered yet");
  membership.lifecycle->start();
}

}  // namespace millrace::app
