#include <algorithm>
#include <charconv>
#include <utility>

#include "broker/app/logger.h"
#include "broker/app/node_state.h"
#include "broker/metadata/features.h"
#include "broker/metadata/idle_notices.h"
#include "broker/metadata/metadata_config.h"
#include "broker/metadata/recent_deletions.h"
#include "broker/properties/process_config.h"
#include "broker/replication/replication_config.h"

namespace millrace::app {
namespace {

constexpr std::string_view kMetadataDirectory = "__cluster_metadata-0";
constexpr std::string_view kContactsFile = "quorum-contacts";
constexpr size_t kMessageOverheadMax = size_t{1} << 20;  // of a message between brokers, beyond its largest batch

// Parses millrace.metadata.log.recovery, which has the form ID@NAME.
Result<std::optional<raft::Recovery>> recovery_of(const ConfigValues& values) {
  const std::string text = config_string(values, properties::kMetadataLogRecovery);
  if (text.empty()) return std::optional<raft::Recovery>();
  const size_t at = text.find('@');
  int32_t id = -1;
  const auto [end, error] = std::from_chars(text.data(), text.data() + std::min(at, text.size()), id);
  const Result<Uuid> birth = at == std::string::npos ? Result<Uuid>(Errc::malformed) : Uuid::parse(text.substr(at + 1));
  if (error != std::errc{} || end != text.data() + at || id < 0 || !birth || birth->is_zero()) {
    return Error{Errc::invalid_config, std::string(properties::kMetadataLogRecovery.name) + ": '" + text +
                                           "' is not ID@NAME with a name of 22 characters"};
  }
  raft::Recovery recovery{BrokerId{id}, *birth};
  for (const std::string& each : config_list(values, properties::kMetadataLogLost)) {
    int32_t lost = -1;
    const auto read = std::from_chars(each.data(), each.data() + each.size(), lost);
    if (read.ec != std::errc{} || read.ptr != each.data() + each.size() || lost < 0 || lost == id) {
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

}  // namespace

void Node::State::say(std::string what) {
  MutexLock lock(mutex);
  waits_for = std::move(what);
}

// A copied or emptied data directory makes another broker with a known id. It is admitted once the registered broker is
// fenced. It may then follow the log and ask the controller for that broker's place. Until the controller agrees, it
// neither votes nor has a replica. An admitted broker may be new or have moved, so its address comes from its own
// message.
Status Node::State::admit(const rpc::Identity& caller) const {
  const metadata::ImagePointer image = images.load();
  const metadata::BrokerImage* known = image->find_broker(caller.node);
  if (known == nullptr || known->directory_id == caller.directory_id || known->fenced) {
    contacts->heard(caller.node, caller.incarnation, caller.at);
    return ok();
  }
  return Error{Errc::in_use, "broker " + std::to_string(caller.node.value()) + " is registered with data directory " +
                                 known->directory_id.to_string() + ", not " + caller.directory_id.to_string() +
                                 ": start the broker with the registered directory, or with a node.id of its own"};
}

Status Node::State::open_rpc() {
  identity = {.cluster_id = dir->meta().cluster_id,
              .node = config.id,
              .directory_id = dir->meta().directory_id,
              .incarnation = random.uuid(),
              .at = config.rpc_advertised,
              .home = config_string(config.values, properties::kClusterHome)};
  if (identity.at.port == 0) identity.at.port = config.rpc.port;  // 0: a free port, not advertised
  contacts = control::QuorumContacts::open({.fs = &dir->reserve().files(),
                                            .clock = &clock,
                                            .path = io::join_path(config.data_dir, kContactsFile),
                                            .configured = config.voters});
  // A message between brokers contains a client's batch, or metadata, and a few more fields.
  const size_t content_bytes_max =
      std::max(static_cast<size_t>(server_config.request_bytes_max), control::kPayloadBytesMax);
  const size_t message_bytes_max = std::min<size_t>(content_bytes_max + kMessageOverheadMax, INT32_MAX);
  rpc::ChannelsOptions calls{.self = identity,
                             .address_of = [this](BrokerId broker) { return contacts->address_of(broker); },
                             .life_of =
                                 [this](BrokerId broker) {
                                   const metadata::BrokerImage* known = images.load()->find_broker(broker);
                                   return known == nullptr ? int64_t{-1} : known->epoch;
                                 },
                             .clock = &clock};
  security.protect(calls);
  channels = std::make_unique<rpc::Channels>(std::move(calls));
  // Starts the busiest loop first. Heartbeats of the quorum and of brokers have other loops, so that they do not wait
  // behind record data.
  TRY_ASSIGN(replication_loop, rpc_loops.start("replication", clock));
  TRY_ASSIGN(quorum_loop, rpc_loops.start("quorum", clock));
  TRY_ASSIGN(control_loop, rpc_loops.start("control", clock));
  TRY_ASSIGN(quorum_disk, io::posix::EpollEventLoop::start("quorum-disk"));
  TRY_ASSIGN(quorum_apply, io::posix::EpollEventLoop::start("metadata"));
  raft_transport = std::make_unique<rpc::GrpcRaftTransport>(
      *channels, *quorum_loop, clock,
      [this](rpc::RaftMessage message) {
        raft::Node* node = raft_node.load(std::memory_order_acquire);
        if (node == nullptr) return;  // not created yet: drops the message, as a network may
        std::visit([node](auto& either) { node->deliver(std::move(either)); }, message);
      },
      [this](BrokerId broker, const Status& outcome) { on_reached(broker, outcome); });
  peer_transport = std::make_unique<rpc::GrpcPeerTransport>(*channels, *replication_loop);
  controller_channel = std::make_unique<rpc::GrpcControllerChannel>(*channels);
  TRY_ASSIGN(transactions_loop, io::posix::EpollEventLoop::start("transactions"));
  peer_route = std::make_unique<PeerRoute>(config.id, *transactions_loop, *controller_channel);
  security.write_audit_through(*peer_route);

  raft::NodeOptions node;
  node.core.self = {config.id, dir->meta().directory_id};
  node.core.seed = random.next();
  node.store = {
      .fs = &dir->reserve().files(), .clock = &clock, .directory = io::join_path(config.data_dir, kMetadataDirectory)};
  // The contacts file is written when the first entry of the log is applied, which is before a broker serves.
  TRY_ASSIGN(const bool has_followed, fs.exists(io::join_path(config.data_dir, kContactsFile)));
  node.store.has_taken_part = dir->has_served() || has_followed;
  node.cluster = dir->meta().cluster_id;
  node.may_begin = config_bool(config.values, properties::kMetadataLogCreate);
  TRY_ASSIGN(node.store.recovery, recovery_of(config.values));
  node.on_other_log = [this](BrokerId broker) {
    const raft::Node* const self = raft_node.load(std::memory_order_acquire);
    const std::string why =
        self != nullptr && self->status().is_log_aside()
            ? "it has been set aside for a recovery. If the recovery was called off, remove " +
                  std::string(properties::kMetadataLogRecovery.name) + ", and restart the broker to use the log again"
            : "it comes from an earlier cluster with the same id. Start this broker with an empty data directory, and "
              "keep the old directory for as long as you may need its records";
    on_reached(broker, Error{Errc::cluster_mismatch, "the metadata log in " + config.data_dir +
                                                         " differs from that of broker " +
                                                         std::to_string(broker.value()) + ": " + why});
  };
  for (const auto& [id, at] : config.voters) {
    node.core.contacts.push_back(id);
    if (config.voters.contains(config.id)) node.initial_voters.push_back(id);
  }
  node.clock = &clock;
  node.transport = raft_transport.get();
  node.driver_loop = quorum_loop.get();
  node.disk_loop = quorum_disk.get();
  node.apply_loop = quorum_apply.get();
  images.subscribe([this](const metadata::ImagePointer& before, const metadata::ImagePointer& now) {
    stay_with_voters(*before, *now);
    on_image(now);
    // The controller creates a topic of the same name only after all brokers have reported the deletion.
    if (is_serving && metadata::deletes_topics(*before, *now)) lifecycle->hurry();
  });
  images.subscribe(warns_of_idle_properties(config.id));
  TRY_ASSIGN(quorum, control::MetadataQuorum::open({.node = std::move(node),
                                                    .images = &images,
                                                    .config = view,
                                                    .control_loop = control_loop.get(),
                                                    .new_uuid = [this] { return random.uuid(); },
                                                    .on_fatal = events.on_fatal,
                                                    .features = metadata::own_features(),
                                                    .metrics = &control_metrics,
                                                    .on_applied = [this] { contacts->set_current(); },
                                                    .is_short_of_space = [this] { return dir->reserve().is_low(); }}));
  quorum->host().serve_forwarded = [this](control::ForwardedRequest request, control::ControllerDone done) {
    serve_forwarded(*forwarded, std::move(request), std::move(done));
  };
  quorum->host().serve_broker = [this](control::BrokerRequest request, control::ControllerDone done) {
    peer_route->serve(std::move(request), std::move(done));
  };
  gone_watch = std::make_unique<control::GoneWatch>(control::GoneWatchOptions{
      .network = &network, .loop = quorum_apply.get(), .images = &images, .host = &quorum->host()});
  TRY(open_rpc_server(message_bytes_max));
  raft_node.store(&quorum->node(), std::memory_order_release);
  return ok();
}

Status Node::State::open_rpc_server(size_t message_bytes_max) {
  const rpc::Admission admission = [this](const rpc::Identity& caller) -> Status {
    TRY(check_process(caller));
    return admit(caller);
  };
  controller_service = rpc::make_controller_service(identity, admission, quorum->host());
  // Created before the RPC server, whose requests use it.
  controller_client = std::make_unique<control::ControllerClient>(
      control::ControllerClientOptions{.self = config.id,
                                       .loop = control_loop.get(),
                                       .clock = &clock,
                                       .channel = controller_channel.get(),
                                       .local = &quorum->host(),
                                       .leader = [this] { return quorum->leader(); },
                                       .metrics = &control_metrics});
  controller_here = std::make_unique<control::ControllerProxy>(&quorum->host(), *controller_client);
  server::Services here = services;
  here.controller = controller_here.get();
  here.quorum = quorum.get();
  forwarded = std::make_unique<server::ForwardedRequests>(here, *control_loop);
  admin_service = rpc::make_admin_service(identity, admission, *this);
  TRY_ASSIGN(rpc_server, security.open_rpc(rpc_loops,
                                           {.at = config.rpc,
                                            .self = identity,
                                            .admission = admission,
                                            .unary_loop = control_loop.get(),
                                            .services = {controller_service.get(), admin_service.get()},
                                            .streams = {{rpc::GrpcRaftTransport::kMethod, raft_transport.get()},
                                                        {rpc::GrpcPeerTransport::kMethod, peer_transport.get()}},
                                            .message_bytes_max = message_bytes_max},
                                           network));
  return ok();
}

Duration Node::State::session() const {
  return std::chrono::milliseconds(config_int(config.values, metadata::kBrokerSessionTimeoutMs));
}

// Registers with the controller. on_registered() continues the start.
Status Node::State::join() {
  controller = std::make_unique<control::ControllerProxy>(nullptr, *controller_client);
  producer_ids = std::make_unique<server::ProducerIds>(*controller, config.id);
  services.controller = controller.get();
  services.quorum = &lost_quorum;
  route = std::make_unique<ForwardingRoute>(*controller_client, config.security.authorizer);
  services.route = route.get();
  services.producer_ids = producer_ids.get();
  metadata::RegisterBroker registration{.id = config.id,
                                        .incarnation = identity.incarnation,
                                        .directory_id = identity.directory_id,
                                        .cluster_id = identity.cluster_id,
                                        .listeners = config.advertised,
                                        .rpc = {config.rpc_advertised.host, config.rpc_advertised.port},
                                        .rack = config.rack,
                                        .features = metadata::own_features(),
                                        .empty_directory = !dir->has_served(),
                                        .clean_start = dir->has_everything(),
                                        .previous_epoch = dir->last_epoch()};
  const std::vector<server::ListenerOptions> bound = server->listeners();
  for (size_t i = 0; i < registration.listeners.size(); ++i) {
    if (registration.listeners[i].port == 0) registration.listeners[i].port = bound[i].at.port;
  }
  if (registration.rpc.port == 0) registration.rpc.port = rpc_server->at().port;
  lifecycle = std::make_unique<control::BrokerLifecycle>(
      control::BrokerLifecycleOptions{
          .client = controller_client.get(),
          .loop = control_loop.get(),
          .clock = &clock,
          .registration = std::move(registration),
          // Returns -1 until this broker serves, so that the controller does not count on it.
          .metadata_offset = [this] { return is_serving ? images.load()->applied : Offset{-1}; },
          .session = session(),
          .heartbeat = std::chrono::milliseconds(config_int(config.values, metadata::kBrokerHeartbeatIntervalMs)),
          .metrics = &control_metrics,
          .failed_writes =
              [this] { return storage_metrics.append_failures.value() + storage_metrics.flush_failures.value(); },
          .load =
              [this] {
                metadata::BrokerLoad load = load_meter->load();
                if (!is_serving) return load;
                const replication::UnreadableReplicas unreadable = partitions->unreadable();
                load.unreadable_replicas = unreadable.all;
                load.unreadable_leaders = unreadable.led;
                return load;
              },
          .log_ends = [this] { return is_serving ? partitions->sought_log_ends() : std::vector<metadata::LogEnd>(); }},
      *this);
  isr_changer = std::make_unique<control::IsrChanger>(*controller_client, *control_loop,
                                                      [this] { return std::pair(config.id, lifecycle->epoch()); });
  isr_keeper = std::make_unique<replication::IsrKeeper>(
      replication::IsrKeeperOptions{.loop = replication_loop.get(),
                                    .clock = &clock,
                                    .changes = isr_changer.get(),
                                    .metrics = &replication_metrics,
                                    .limits = replication::LagLimits::from(config.values, session())});
  say("not registered: no controller has answered yet");
  lifecycle->start();
  return ok();
}

void Node::State::on_registered(int64_t epoch) {
  kLog.info("registered", {{"broker", config.id}, {"epoch", epoch}});
  has_place.store(true, std::memory_order_relaxed);
  say("waiting for the metadata of the broker's registration");
  quorum_apply->post([this] { begin_to_serve(); });
}

// Called on the apply loop for every image until one has the registration of this process. With an older image,
// PartitionManager::open() could take this broker's new replicas for strays.
void Node::State::begin_to_serve() {
  const metadata::ImagePointer image = images.load();
  const metadata::BrokerImage* self = image->find_broker(config.id);
  if (is_stopping || serving != Serving::waits || self == nullptr || self->incarnation != identity.incarnation) return;
  serving = Serving::opens;
  // Set before the first link to a leader opens, because a link sends the epoch only once. The reply to the
  // registration may arrive later.
  isr_keeper->set_broker_epoch(self->epoch);
  say("opening the broker's partitions");
  background->post([this, image, gone = quorum->take_gone()] { open_partitions(image, gone); });
}

// Runs on the background loop, because recovering the logs can take long.
void Node::State::open_partitions(const metadata::ImagePointer& image, metadata::GoneReplicas gone) {
  auto opened = replication::PartitionManager::open(
      {.fs = &fs,
       .clock = &clock,
       .background = background.get(),
       .random = &random,
       .dir = dir.get(),
       .flusher = flusher.get(),
       .files = files.get(),
       .metrics = &storage_metrics,
       .config = view,
       .listener = &progress,
       .on_space = [this] { quorum_apply->post([this] { on_image(images.load()); }); },
       .isr_watch = isr_keeper.get(),
       .gone = std::move(gone)},
      image);
  if (!opened) {
    if (events.on_fatal) events.on_fatal(opened.error());
    return;
  }
  partitions = std::move(*opened);
  replicator =
      std::make_unique<replication::Replicator>(replication::ReplicatorOptions{.partitions = partitions.get(),
                                                                               .isr_keeper = isr_keeper.get(),
                                                                               .transport = peer_transport.get(),
                                                                               .loops = {replication_loop.get()},
                                                                               .clock = &clock,
                                                                               .random = &random,
                                                                               .metrics = &replication_metrics,
                                                                               .config = view,
                                                                               .cluster_id = identity.cluster_id,
                                                                               .self = config.id,
                                                                               .incarnation = identity.incarnation,
                                                                               .session = session()});
  open_coordinators();
  quorum_apply->post([this] {
    serving = Serving::serves;
    progress.groups.store(groups.get(), std::memory_order_release);
    progress.transactions.store(transactions.get(), std::memory_order_release);
    on_image(images.load());
    replicator->start();
    partitions->start();
    is_serving.store(true, std::memory_order_release);
    say({});
    control_loop->post([this] {
      if (has_heard) replicator->set_isolated(is_isolated);  // on_state() could not set this before
    });
    lifecycle->hurry();
  });
}

void Node::State::on_image(const metadata::ImagePointer& now) {
  contacts->apply(*now);
  if (serving == Serving::waits) return begin_to_serve();
  if (serving == Serving::opens) return;
  partitions->apply(now);
  isr_keeper->apply(now);
  replicator->apply(now);
  transactions->set_verifies(metadata::effective_broker_config(*now, transactions::kVerifiesPartitions, view) ==
                             "true");
  transactions->apply(now);  // loads quickly; groups may have much to read
  groups->apply(now);
  client_limits.apply(*now, view, *server);
  live_listeners.apply(*now, config, *server);
}

// Opens the listeners to clients when the controller unfences this broker for the first time.
void Node::State::on_state(bool fenced, bool isolated) {
  is_fenced.store(fenced, std::memory_order_relaxed);
  if (is_isolated.exchange(isolated, std::memory_order_relaxed) != isolated) {
    isolated_since_ms.store(isolated ? clock.wall_ms() : kNoTimestamp, std::memory_order_relaxed);
  }
  has_heard = true;
  if (!is_serving) return;
  replicator->set_isolated(isolated);
  if (fenced || isolated) return;
  if (!accepting->open()) return;
  if (events.on_serving) events.on_serving();
}

}  // namespace millrace::app
