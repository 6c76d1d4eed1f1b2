#include "broker/app/node.h"

#include <thread>

#include "broker/app/app_metrics.h"
#include "broker/app/logger.h"
#include "broker/app/node_state.h"
#include "broker/app/slow_page.h"
#include "broker/io/posix/boot_id.h"
#include "broker/io/posix/process_usage.h"
#include "broker/properties/process_config.h"
#include "broker/properties/properties.h"
#include "broker/server/handlers/handlers.h"
#include "broker/storage/storage_config.h"

namespace millrace::app {

namespace {

server::ServerConfig limited_by_open_files(server::ServerConfig config, const OpenFilesShares& shares) {
  config.connections_by_files = shares.connections;
  return config;
}

}  // namespace

Node::State::State(NodeConfig node_config, NodeEvents node_events)
    : config(std::move(node_config)),
      events(std::move(node_events)),
      open_files(share_open_files(static_cast<uint64_t>(config_int(config.values, storage::kOpenFilesMax)))),
      server_config(limited_by_open_files(server::ServerConfig::from(config.values), open_files)),
      view{.keys = properties::all_keys(), .static_values = &config.values, .self = config.id} {}

Node::State::~State() = default;

Status Node::State::open_storage() {
  const auto known = storage::LogDir::read_meta(fs, config.data_dir);
  const bool is_alone = config.voters.size() == 1 && config.voters.begin()->first == config.id;
  if (!is_alone && config.cluster_id.empty() && known && !*known) {
    return Error{Errc::invalid_config,
                 "millrace.cluster.id is not set: all brokers of a cluster need the same id of 22 base64 characters"};
  }
  TRY_ASSIGN(dir, storage::LogDir::open(
                      fs, random,
                      {.path = config.data_dir,
                       .cluster_id = config.cluster_id,
                       .node = config.id,
                       .boot_id = io::posix::boot_id(),
                       .reserve_bytes = static_cast<uint64_t>(config_int(config.values, storage::kDiskReserveBytes))}));
  files = std::make_unique<storage::FileCache>(fs, open_files.files);
  flusher = std::make_unique<storage::Flusher>(fs, clock);
  TRY_ASSIGN(background, io::posix::EpollEventLoop::start("background"));
  load_meter = std::make_unique<LoadMeter>(LoadMeterOptions{.loop = background.get(),
                                                            .clock = &clock,
                                                            .cpu_seconds = &io::posix::cpu_seconds,
                                                            .cpus = io::posix::usable_cpus(),
                                                            .disk = [this] { return fs.disk_space(dir->path()); }});
  purgatory = std::make_unique<server::Purgatory>(clock);
  progress.purgatory = purgatory.get();
  return ok();
}

// Binds the listeners, but does not answer clients yet.
Status Node::State::open_server() {
  sessions = std::make_unique<server::FetchSessionCache>(
      server::FetchSessionLimits{.slots = static_cast<size_t>(server_config.fetch_sessions_max)}, clock, random);
  services.handlers = server::handlers::table();
  services.clock = &clock;
  services.random = &random;
  services.config = &server_config;
  services.purgatory = purgatory.get();
  services.images = &images;
  services.fetch_sessions = sessions.get();
  services.follower_reads = &follower_reads;
  services.broker = &view;
  const size_t count = server_config.reactors > 0 ? static_cast<size_t>(server_config.reactors)
                                                  : std::max(1u, std::thread::hardware_concurrency());
  std::vector<io::EventLoop*> loops;
  for (size_t i = 0; i < count; ++i) {
    TRY_ASSIGN(auto loop, io::posix::EpollEventLoop::start("reactor-" + std::to_string(i)));
    loops.push_back(loop.get());
    reactors.push_back(std::move(loop));
  }
  accepting.emplace(*reactors.front());
  server::ServerOptions options{.network = &network,
                                .loops = std::move(loops),
                                .listeners = config.listeners,
                                .config = server_config,
                                .handlers = services.handlers,
                                .services = &services};
  security.protect(options);
  TRY_ASSIGN(server, server::Server::open(std::move(options)));
  services.quotas = server->quotas();
  return ok();
}

Status Node::State::open_http() {
  TRY_ASSIGN(http, HttpEndpoints::open({.at = config.http,
                                        .metrics = [this] { return metrics(); },
                                        .not_ready = [this] { return not_ready(); },
                                        .note = [this] { return readiness_note(); },
                                        .version = kBuildVersion,
                                        .slow = [this] { return slow_page(*server, config.id, clock); },
                                        .wrap = security.http_wrapper()}));
  return ok();
}

std::string Node::State::not_ready() const {
  if (!is_serving.load(std::memory_order_acquire)) {
    const std::string refusal = is_refused ? std::string() : refusals.words();
    MutexLock lock(mutex);
    return refusal.empty() ? waits_for : waits_for + "; " + refusal;
  }
  if (is_isolated.load(std::memory_order_relaxed)) {
    const int64_t refusing = replication_metrics.refusing_partitions.value();
    return "no controller is reachable" + (refusing == 0
                                               ? std::string()
                                               : "; " + std::to_string(refusing) +
                                                     " partitions refuse writes until a controller is reachable, "
                                                     "because in-sync replicas do not follow this broker");
  }
  if (is_fenced.load(std::memory_order_relaxed)) return "the controller has not unfenced this broker yet";
  return {};
}

std::string Node::State::readiness_note() const {
  if (!is_serving.load(std::memory_order_acquire)) return {};
  size_t offline = 0, damaged = 0;
  for (const auto& partition : partitions->all()) {
    offline += partition->is_offline();
    damaged += partition->damage().has_value();
  }
  std::string notes;
  const auto add = [&notes](const std::string& note) { notes += (notes.empty() ? "" : "; ") + note; };
  if (offline != 0) add(std::to_string(offline) + " partitions are offline: check the disk, then restart the broker");
  if (const int32_t unopened = partitions->unreadable().unopened; unopened != 0) {
    add("the logs of " + std::to_string(unopened) + " partitions cannot be opened; the broker's log names the cause");
  }
  if (damaged != 0) {
    add(std::to_string(damaged) +
        " partitions have corrupt records, which clients cannot read; the broker's log names the partitions");
  }
  if (!dir->reserve().is_whole()) {
    add("the disk is full: the broker refuses records until " + std::to_string(dir->reserve().needed_bytes()) +
        " bytes are free");
  }
  return notes;
}

std::string Node::State::metrics() const {
  MetricSources sources{.storage = &storage_metrics,
                        .reserve_missing_bytes = dir->reserve().missing_bytes(),
                        .coordinator = &coordinator_metrics,
                        .transactions = &transaction_metrics,
                        .server = &server->metrics(),
                        .quotas = server->quotas().get(),
                        .connection_waits = &server->connection_waits(),
                        .request_times = server->request_times(),
                        .follower_reads = &follower_reads,
                        .handlers = services.handlers,
                        .purgatory = purgatory.get(),
                        .control = &control_metrics,
                        .replication = &replication_metrics,
                        .raft = &quorum->node().metrics(),
                        .quorum = quorum->node().status(),
                        .image = images.load(),
                        .partitions = {},
                        .load = load_meter->load(),
                        .version = kBuildVersion};
  sources.add_security = [this](Page& page) { security.add_metrics(page); };
  sources.is_controller = quorum->host().is_active();
  if (is_serving.load(std::memory_order_acquire)) {
    sources.is_isolated = is_isolated.load(std::memory_order_relaxed);
    sources.tail_bytes = partitions->tail_bytes();
    sources.partitions.offline = partitions->unreadable().unopened;
    sources.stray_bytes = partitions->stray_bytes();
    if (!is_stopping) sources.lags = group_lag->measure();
    if (config_bool(config.values, properties::kStrimziMetrics)) sources.rows.emplace();
    for (const auto& partition : partitions->all()) {
      const replication::PartitionSummary summary = partition->summary();
      sources.partitions.add(summary);
      if (sources.rows) sources.rows->push_back({partition->id(), summary});
    }
  }
  return metrics_page(sources);
}

Node::Node(std::unique_ptr<State> state) : state_(std::move(state)) {}

Node::~Node() {
  const Status stopped = state_->stop();
  if (!stopped) kLog.error("the broker did not stop cleanly", {{"error", stopped.error().to_string()}});
}

Result<std::unique_ptr<Node>> Node::open(NodeConfig config, NodeEvents events) {
  // Construct the node first: if a step fails, its destructor stops what earlier steps started.
  std::unique_ptr<Node> node(new Node(std::make_unique<State>(std::move(config), std::move(events))));
  State& state = *node->state_;
  state.say("starts");
  TRY(state.security.open());
  TRY(state.open_storage());
  TRY(state.open_server());
  TRY(state.open_rpc());
  TRY(state.open_http());
  TRY(state.join());
  return node;
}

std::vector<server::ListenerOptions> Node::listeners() const { return state_->server->listeners(); }

io::Endpoint Node::http() const { return state_->http->at(); }

io::Endpoint Node::rpc() const { return state_->rpc_server->at(); }

Status Node::stop() { return state_->stop(); }

const char* const kBuildVersion = MILLRACE_VERSION;

}  // namespace millrace::app
