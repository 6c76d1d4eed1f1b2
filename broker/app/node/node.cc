#include "broker/app/node/node.h"

#include <functional>
#include <optional>

#include "broker/app/logger.h"
#include "broker/app/metrics/app_metrics.h"
#include "broker/app/metrics/http_endpoints.h"
#include "broker/app/metrics/plan_page.h"
#include "broker/app/metrics/slow_page.h"
#include "broker/app/node/await.h"
#include "broker/app/node/broker_status.h"
#include "broker/app/node/gate.h"
#include "broker/app/node/node_mirrors.h"
#include "broker/app/node/node_objects.h"
#include "broker/app/node/node_schemas.h"
#include "broker/app/node/peer_network.h"
#include "broker/app/node/thread_counts.h"
#include "broker/control/load_meter.h"
#include "broker/io/posix/boot_id.h"
#include "broker/io/posix/core_sharing.h"
#include "broker/io/posix/epoll_event_loop.h"
#include "broker/io/posix/epoll_network.h"
#include "broker/io/posix/kernel_random.h"
#include "broker/io/posix/page_cache.h"
#include "broker/io/posix/posix_file_system.h"
#include "broker/io/posix/posix_volume.h"
#include "broker/io/posix/process_usage.h"
#include "broker/io/posix/real_clock.h"
#include "broker/metadata/config/partition_limits_config.h"
#include "broker/metadata/state/recovery_report.h"
#include "broker/mirror/host/mirrors.h"
#include "broker/properties/process_config.h"
#include "broker/queues/host/queues.h"
#include "broker/storage/log/journal.h"
#include "broker/storage/storage_config.h"
#include "broker/tiering/tiered_storage.h"
#include "broker/zones/zone_accounts.h"

namespace millrace::app {

using io::posix::EpollEventLoop;

// Records that were read from the disk may fill this part of the memory.
constexpr uint64_t kReplayShare = 4, kReplayBytesMax = uint64_t{16} << 30;

constexpr int32_t kRegistryConnectionsMax = 2048;

// A Broker with the threads, sockets and security of a Linux process.
struct Node::State {
  State(NodeConfig node_config, NodeEvents events)
      : config(std::move(node_config)), broker(config, platform(), opening_the_gate(std::move(events))) {}

  Platform platform();
  NodeEvents opening_the_gate(NodeEvents events);
  Status open();
  Status open_server();
  void open_load_meter();
  Status open_quorum();
  metadata::BrokerLoad reported_load() const;
  std::string metrics() const;
  Status stop();

  const NodeConfig config;
  const OpenFilesShares open_files =
      share_open_files(static_cast<uint64_t>(config_int(config.values, storage::kOpenFilesMax)));
  const int32_t registry_connections =
      config.schemas ? std::min(open_files.connections / 4, kRegistryConnectionsMax) : 0;
  io::posix::RealClock clock;
  io::posix::KernelRandom random;
  io::posix::ReplayCache replays{
      [] { return std::min(io::posix::usable_memory_bytes() / kReplayShare, kReplayBytesMax); }};
  io::posix::PosixFileSystem fs{replays};
  io::DiskThreadPool disk_threads{std::clamp<size_t>(static_cast<size_t>(2 * io::posix::usable_cpus()), 8, 32)};
  io::posix::EpollNetwork network;
  NodeMirrors logins{config, fs, clock};
  std::unique_ptr<EpollEventLoop> background;
  Broker broker;
  NodeSecurity security{config, fs, clock, broker.images};
  std::unique_ptr<EpollEventLoop> quorum_disk, disk_probe, apply, transactions, load, mirrors, uploads, downloads;
  NodeSchemas registry;
  PeerNetwork peers{broker, security, clock, network};
  BrokerStatus status{
      broker,
      {.refusal = [this] { return peers.refusal(); }, .keys_digest = [this] { return security.keys_digest(); }}};
  std::unique_ptr<control::LoadMeter> load_meter;
  std::unique_ptr<NodeObjects> object_store;  // null without one
  std::vector<std::unique_ptr<EpollEventLoop>> reactors;
  std::optional<Gate> accepting;     // blocks the loop that accepts connections
  mutable TopicTotals topic_totals;  // each scrape updates them
  std::unique_ptr<HttpEndpoints> http;
  bool is_stopped = false;
};

Platform Node::State::platform() {
  return {.clock = &clock,
          .random = &random,
          .fs = &fs,
          .network = &network,
          .boot_id = io::posix::boot_id(),
          .open_files = {open_files.files, open_files.connections - registry_connections},
          .open_volume = io::posix::open_volume,
          .disk_threads = &disk_threads,
          .log_opening_threads = std::clamp<size_t>(static_cast<size_t>(io::posix::usable_cpus()), 2, 32),
          .use_client_settings = std::bind_front(&NodeMirrors::use_settings, &logins),
          .open_schema_import = [this](const mirror::SchemaSource& source) {
            return logins.open_schema_import(*broker.coordinators.schemas, source);
          }};
}

NodeEvents Node::State::opening_the_gate(NodeEvents events) {
  events.on_serving = [this, tell = std::move(events.on_serving)] {
    accepting->open();
    if (tell) tell();
  };
  return events;
}

Status Node::State::open() {
  TRY(security.open());
  TRY(broker.open_storage());
  TRY_ASSIGN(background, EpollEventLoop::start("background"));
  TRY_ASSIGN(load, EpollEventLoop::start("load"));
  TRY(open_server());
  open_load_meter();
  if (config.object_store) {
    TRY_ASSIGN(object_store, NodeObjects::open(config, fs, clock, random, *load));
    TRY_ASSIGN(uploads, EpollEventLoop::start("uploads"));
    TRY_ASSIGN(downloads, EpollEventLoop::start("downloads"));
  }
  TRY(registry.open(broker, network, security.guard_of(config.schemas_security), registry_connections));
  TRY(open_quorum());
  TRY_ASSIGN(
      http,
      HttpEndpoints::open(
          {.at = config.http,
           .metrics = [this] { return metrics(); },
           .not_ready = [this] { return status.not_ready(); },
           .note = [this] { return status.readiness_note(); },
           .version = kBuildVersion,
           .slow = [this] { return slow_page(*broker.clients.server, config.id, clock); },
           .plan = [this](auto brokers) { return plan_page(std::bind_front(&BrokerStatus::ask, &status), brokers); },
           .wrap = security.http_wrapper(),
           .is_disk_hung = [this] { return broker.has_hung_disk(); },
           .hung_metrics = hung_disk_page()}));
  broker.join(peers.at().port, [this] { return reported_load(); });
  return ok();
}

// Binds the listeners, but does not answer clients yet.
Status Node::State::open_server() {
  const auto wanted = broker.server_config().reactors;
  const size_t count = wanted > 0 ? static_cast<size_t>(wanted) : threads_for(io::posix::usable_cpus()).network;
  std::vector<io::EventLoop*> loops;
  for (size_t i = 0; i < count; ++i) {
    TRY_ASSIGN(auto loop, EpollEventLoop::start("reactor-" + std::to_string(i)));
    // In a cluster, a network thread that preempts others for each request makes replication's messages smaller.
    if (broker.config().voters.size() <= 1) loop->post(io::posix::ask_for_short_slices);
    loops.push_back(loop.get());
    reactors.push_back(std::move(loop));
  }
  accepting.emplace(*reactors.front());
  return broker.open_server(std::move(loops), [this](server::ServerOptions& options) { security.protect(options); });
}

void Node::State::open_load_meter() {
  const server::ServerMetrics& clients = broker.clients.server->metrics();
  const replication::ReplicationMetrics& peer_bytes = broker.replicas.metrics;
  load_meter = std::make_unique<control::LoadMeter>(control::LoadMeterOptions{
      .loop = load.get(),
      .clock = &clock,
      .cpu_seconds = &io::posix::cpu_seconds,
      .cpus = io::posix::usable_cpus(),
      .disk = [this] { return fs.disk_space(broker.disk.dir->path()); },
      .throttled_seconds = &io::posix::throttled_seconds,
      .received_bytes = [&] { return clients.received_bytes.value() + peer_bytes.received_bytes.value(); },
      .sent_bytes = [&] { return clients.sent_bytes.value() + peer_bytes.sent_bytes.value(); }});
}

Status Node::State::open_quorum() {
  TRY_ASSIGN(quorum_disk, EpollEventLoop::start("quorum-disk"));
  TRY_ASSIGN(disk_probe, EpollEventLoop::start("disk-probe"));
  TRY_ASSIGN(apply, EpollEventLoop::start("metadata"));
  TRY_ASSIGN(transactions, EpollEventLoop::start("transactions"));
  TRY_ASSIGN(mirrors, EpollEventLoop::start("mirrors"));
  Loops loops{.background = background.get(),
              .quorum_disk = quorum_disk.get(),
              .disk_probe = disk_probe.get(),
              .apply = apply.get(),
              .transactions = transactions.get(),
              .load = load.get(),
              .mirrors = mirrors.get(),
              .uploads = uploads.get(),
              .downloads = downloads.get(),
              .schemas = registry.loop()};
  TRY_ASSIGN(Transports transports, peers.connect(loops));
  if (object_store) transports.objects = &object_store->store();
  TRY(broker.open_quorum(loops, transports, [this](BrokerId peer) { peers.on_other_log(peer); }));
  security.write_audit_through(*broker.quorum.peer_route);
  return peers.listen(status);
}

metadata::BrokerLoad Node::State::reported_load() const {
  metadata::BrokerLoad result = load_meter->load();
  if (object_store) result.object_store_problem = object_store->problem();
  if (result.object_store_problem == "" && broker.is_serving())
    result.object_store_problem = broker.replicas.tiered_storage->problem();
  return result;
}

std::string Node::State::metrics() const {
  server::Server& server = *broker.clients.server;
  control::MetadataQuorum& quorum = *broker.quorum.member;
  MetricSources sources{.storage = &broker.disk.metrics,
                        .reserve_missing_bytes = broker.disk.dir->reserve().missing_bytes(),
                        .coordinator = &broker.coordinators.group_metrics,
                        .transactions = &broker.coordinators.transaction_metrics,
                        .server = &server.metrics(),
                        .quotas = server.quotas().get(),
                        .connection_waits = &server.connection_waits(),
                        .request_times = server.request_times(),
                        .follower_reads = &broker.clients.follower_reads,
                        .handlers = broker.clients.services.handlers,
                        .purgatory = broker.clients.purgatory.get(),
                        .control = &broker.quorum.metrics,
                        .replication = &broker.replicas.metrics,
                        .raft = &quorum.node().metrics(),
                        .quorum = quorum.node().status(),
                        .image = broker.images.load(),
                        .partitions = {},
                        .load = reported_load(),
                        .version = kBuildVersion};
  const metadata::BrokerConfigView& view = broker.config_view();
  sources.partitions_max = effective_broker_int(*sources.image, metadata::kMaxPartitions, view);
  sources.broker_replicas_max = effective_broker_int(*sources.image, metadata::kMaxBrokerReplicas, view);
  sources.clock_error_ms = broker.clock().error_ms();
  sources.telemetry = broker.clients.telemetry.get();
  sources.add_security = [this](Page& page) { security.add_metrics(page); };
  if (object_store) {
    sources.object_store = &object_store->metrics();
    sources.tiering = &broker.replicas.tiering_metrics;
    sources.backup = &broker.coordinators.backup_metrics;
    sources.recovery = recovery_report(*sources.image, *broker.clients.services.broker);
    sources.load.object_store_problem = object_store->problem();  // without the problems of single partitions
  }
  sources.is_controller = quorum.host().is_active();
  if (broker.is_serving()) {
    replication::PartitionManager& partitions = *broker.replicas.partitions;
    sources.is_isolated = broker.is_isolated();
    sources.tail_bytes = partitions.tail_bytes();
    sources.partitions.offline = partitions.unreadable().unopened;
    sources.stray_bytes = partitions.stray_bytes();
    // A broker that could not replay its journal opens no new one.
    const storage::Journal* const journal = broker.disk.flusher->journal();
    sources.has_journal_stopped =
        journal != nullptr ? journal->is_out_of_use() : config_int(config.values, storage::kJournalBytes) != 0;
    if (!broker.is_stopping()) sources.lags = broker.coordinators.group_lag->measure();
    sources.mirrors = broker.coordinators.mirrors->metrics();
    if (broker.coordinators.schemas) sources.registry = broker.coordinators.schemas->metrics();
    sources.shares = broker.coordinators.queues->metrics();
    sources.zones = broker.coordinators.zone_accounts->metrics();
    std::vector<PartitionRow> rows;
    for (const auto& partition : partitions.all()) {
      const replication::PartitionSummary summary = partition->summary();
      sources.partitions.add(summary);
      rows.push_back({partition->id(), summary});
    }
    const auto topics_max = static_cast<size_t>(config_int(config.values, properties::kMetricsTopicsMax));
    sources.topics = topic_totals.update(rows, topics_max);
    if (config_bool(config.values, properties::kStrimziMetrics)) sources.rows = std::move(rows);
  }
  return metrics_page(sources);
}

Status Node::State::stop() {
  if (std::exchange(is_stopped, true)) return ok();
  await([this](Broker::Done done) { broker.leave(std::move(done)); });
  await([this](Broker::Done done) { broker.end_start(std::move(done)); });
  http.reset();
  await([this](Broker::Done done) {
    broker.stop_serving(std::move(done));
    // Only now, because a broker that has never served has no partitions for the requests that wait behind the gate.
    accepting.reset();
  });
  for (const auto& loop : reactors) loop->stop();
  registry.stop();
  logins.stop();
  if (mirrors) {
    run_on(*mirrors, [] {});  // closes the connections to other clusters
    mirrors->stop();
  }
  if (uploads) uploads->stop();
  if (downloads) downloads->stop();
  security.stop();
  await([this](Broker::Done done) { broker.stop_quorum(std::move(done)); });
  peers.disconnect();
  if (transactions) {
    run_on(*transactions, [] {});  // answers requests that have just ended
    transactions->stop();
  }
  peers.stop_loops();
  for (EpollEventLoop* loop : {load.get(), quorum_disk.get(), disk_probe.get(), apply.get(), background.get()}) {
    if (loop != nullptr) loop->stop();
  }
  disk_threads.stop();
  Status closed = broker.close();
  broker.destroy();
  object_store.reset();
  peers.close_port();
  return closed;
}

Node::Node(std::unique_ptr<State> state) : state_(std::move(state)) {}

Node::~Node() {
  const Status stopped = state_->stop();
  if (!stopped) kLog.error("the broker did not stop cleanly", {{"error", stopped.error().to_string()}});
}

Result<std::unique_ptr<Node>> Node::open(NodeConfig config, NodeEvents events) {
  // Construct the node first: if a step fails, its destructor stops what earlier steps started.
  std::unique_ptr<Node> node(new Node(std::make_unique<State>(std::move(config), std::move(events))));
  TRY(node->state_->open());
  return node;
}

std::vector<server::ListenerOptions> Node::listeners() const { return state_->broker.clients.server->listeners(); }

io::Endpoint Node::http() const { return state_->http->at(); }

io::Endpoint Node::rpc() const { return state_->peers.at(); }

Status Node::stop() { return state_->stop(); }

const char* const kBuildVersion = MILLRACE_VERSION;

}  // namespace millrace::app
