#include "tests/sim/broker_run.h"

#include "broker/backup/backups.h"
#include "broker/metadata/config/recovery_config.h"
#include "broker/mirror/host/mirrors.h"
#include "broker/properties/process_config.h"
#include "broker/queues/host/queues.h"
#include "broker/schemas/host/registry.h"
#include "broker/storage/storage_config.h"

namespace millrace::sim {
namespace {

constexpr uint64_t kWakingMaxUs = 3000;

app::NodeConfig config_of(const World& world, const Machine& machine) {
  const uint16_t port = port_of(machine.id, kClientPort);
  const io::Endpoint rpc{"broker", port_of(machine.id, kRpcPort)};
  app::NodeConfig config{.values = machine.values,
                         .id = machine.id,
                         .data_dir = kDataDirectory,
                         .listeners = {{"PLAINTEXT", {"broker", port}}},
                         .advertised = {{.listener = "PLAINTEXT", .host = "broker", .port = port}},
                         .rpc = rpc,
                         .rpc_advertised = rpc,
                         .cluster_id = machine.cluster_id};
  for (const BrokerId voter : machine.voters) config.voters[voter] = {"broker", port_of(voter, kRpcPort)};
  config.values[std::string(storage::kDiskReserveBytes.name)] = "65536";
  config.values[std::string(storage::kJournalBytes.name)] = "32768";
  config.values[std::string(properties::kStopPermitMs.name)] = "20000";
  config.values[std::string(properties::kControlledShutdownMs.name)] = "30000";
  config.values[std::string(metadata::kTrashRetentionMs.name)] = "0";  // Only --backup has a trash.
  if (world.has_registry_and_acls) config.values["millrace.schemas.listener"] = "broker:8081";
  if (!machine.has_bucket) return config;
  for (const auto& [name, value] : world.bucket_config) config.values[name] = value;
  return config;
}

app::Platform platform_of(World& world, const Machine& machine, io::DiskThreads& disk_threads,
                          std::function<void(const metadata::ImagePointer&)> on_image) {
  return {.clock = machine.clock,
          .random = machine.random,
          .fs = machine.fs,
          .network = machine.network,
          .boot_id = machine.boot_id,
          .open_files = {.files = 64, .connections = INT32_MAX},
          .disk_threads = &disk_threads,
          .flusher_threads = 0,
          .log_opening_threads = 1,
          .snapshot_entries = 60,
          .trailing_entries = 40,
          .manifest_page_objects = 3,
          .backup_object_bytes = world.backup_object_bytes,
          .on_image = std::move(on_image)};
}

}  // namespace

BrokerRun::BrokerRun(World& world, const Machine& machine, Events events)
    : world_(world),
      machine_(machine),
      events_(std::move(events)),
      config_(config_of(world, machine)),
      raft_link_(world.links, machine.id),
      controller_link_(world.links, machine.id),
      peer_transport_(world.peers, machine.id),
      broker_(config_, platform_of(world, machine, *this, [this](const auto& image) { on_image(image); }),
              {.on_serving = [this] { on_serving(); }, .on_fatal = events_.on_end, .on_refused = events_.on_end}) {}

BrokerRun::~BrokerRun() { *alive_ = false; }

NodeLoop* BrokerRun::new_loop() {
  return loops_.emplace_back(std::make_unique<NodeLoop>(world_.scheduler, *machine_.clock, machine_.around)).get();
}

void BrokerRun::post(Queue /*queue*/, std::function<void()> task) {
  NodeLoop* const thread = disk_threads_[world_.random.below(disk_threads_.size())];
  const std::chrono::microseconds delay(world_.random.below(world_.random.chance(20) ? 50'000 : 500));
  thread->post([thread, delay, task = std::move(task)] { thread->run_after(delay, task); });
}

bool BrokerRun::may_wait_for_disk(const NodeLoop& loop) const {
  return &loop == flush_loop_ || std::ranges::find(disk_threads_, &loop) != disk_threads_.end();
}

Status BrokerRun::start() {
  TRY(broker_.open_storage());
  if (machine_.has_bucket && !machine_.values.contains(metadata::kRestoreFrom.name))
    world_.bucket_folder = machine_.cluster_id + "/";
  reactor_->inner().pause_until(TimePoint::max());  // until the broker serves
  if (world_.has_registry_and_acls) broker_.clients.services.authorizer = &authorizer_;
  TRY(broker_.open_server({reactor_}));
  std::vector<io::EventLoop*> replication(1 + world_.random.below(3));
  for (io::EventLoop*& loop : replication) loop = new_loop();
  TRY(broker_.open_quorum({.background = new_loop(),
                           .replication = replication,
                           .quorum = quorum_loop_,
                           .quorum_disk = new_loop(),
                           .disk_probe = new_loop(),
                           .apply = apply_loop_,
                           .control = new_loop(),
                           .transactions = transactions_loop_,
                           .load = new_loop(),
                           .mirrors = transactions_loop_,
                           .uploads = uploads_loop_,
                           .downloads = downloads_loop_,
                           .schemas = world_.has_registry_and_acls ? new_loop() : nullptr,
                           .replication_utilization = [this] { return world_.random.below(4) == 0 ? 1.0 : 0.0; }},
                          {.raft = &raft_link_,
                           .replication = &peer_transport_,
                           .controller = &controller_link_,
                           .objects = store_.get()}));
  world_.links.open(machine_.id, {.raft = &quorum()->node(), .controller = &quorum()->host()});
  broker_.join(config_.rpc.port, [] { return metadata::BrokerLoad{}; });
  flush_soon();
  return ok();
}

void BrokerRun::on_image(const metadata::ImagePointer& image) {
  if (world_.has_registry_and_acls) authorizer_.apply(*image);
  if (*alive_) events_.on_image(image);
}

void BrokerRun::on_serving() {
  world_.trace.line("broker " + std::to_string(machine_.id.value()) + " serves");
  is_accepting_ = true;
  reactor_->inner().pause_until({});
}

// Replaces the threads of the flusher.
void BrokerRun::flush_soon() {
  broker_.disk.flusher->run_due();
  flush_loop_->run_after(world_.flush_interval, [this] { flush_soon(); });
}

// The threads of a resumed process wake up in any order.
void BrokerRun::suspend(TimePoint until) {
  for (const auto& loop : loops_) {
    const Duration later = std::chrono::microseconds(until == TimePoint{} ? 0 : world_.random.below(kWakingMaxUs));
    if (loop.get() != reactor_ || is_accepting_) loop->inner().pause_until(until + later);
  }
}

void BrokerRun::hold_metadata(Duration time) { apply_loop_->inner().pause_until(world_.clock.now() + time); }

void BrokerRun::ask(control::ControllerCall call, Duration timeout, control::ControllerDone done) {
  if (quorum() == nullptr) return done(Error{Errc::connection_refused, "the broker starts or stops"});
  status_.ask(std::move(call), timeout, std::move(done));
}

Result<rpc::BrokerSelf> BrokerRun::self() const {
  if (!broker_.quorum.member) return Error{Errc::connection_refused, "the broker starts or stops"};
  return status_.self();
}

std::function<void()> BrokerRun::afterwards(std::function<void()> action) {
  return [&world = world_, alive = alive_, action = std::move(action)] {
    world.later({}, [alive, action] {
      if (*alive) action();
    });
  };
}

void BrokerRun::stop(std::function<void()> done) {
  stopped_ = std::move(done);
  broker_.leave(afterwards([this] { broker_.end_start(afterwards([this] { stop_serving(); })); }));
}

void BrokerRun::stop_serving() {
  broker_.stop_serving(afterwards([this] {
    if (store_) {
      uploads_loop_->inner().stop();
      downloads_loop_->inner().stop();
    }
    is_quorum_stopped_ = true;
    broker_.stop_quorum(afterwards([this] { close(); }));
  }));
  is_accepting_ = true;
  reactor_->inner().pause_until({});
}

void BrokerRun::close() {
  world_.links.close(machine_.id);
  transactions_loop_->inner().run_pending();
  for (const auto& loop : loops_) loop->inner().stop();
  if (const Status closed = broker_.close(); !closed)
    world_.trace.line("closing failed: " + closed.error().to_string());
  destroy();
  std::exchange(stopped_, nullptr)();
}

void BrokerRun::crash() {
  *alive_ = false;
  world_.links.close(machine_.id);
  raft_link_.cut();
  if (broker_.membership.lifecycle) broker_.membership.lifecycle->stop();
  for (const auto& loop : loops_) loop->inner().pause_until({});
  // The broker has crashed, so no client receives an answer. But elsewhere a reply that is dropped is a bug, so this
  // completes all of them in order.
  if (quorum() != nullptr) {
    if (!is_quorum_stopped_) quorum()->node().stop([] {});
    quorum_loop_->inner().run_pending();
    apply_loop_->inner().run_pending();
    quorum()->host().stop();
  }
  if (broker_.clients.server) {
    broker_.clients.purgatory->shut_down();
    if (broker_.coordinators.queues) broker_.coordinators.queues->stop();
    if (broker_.coordinators.backups) broker_.coordinators.backups->stop();
    if (broker_.coordinators.mirrors) broker_.coordinators.mirrors->stop();
    if (broker_.coordinators.schemas) broker_.coordinators.schemas->stop();
    if (broker_.coordinators.transactions) broker_.coordinators.transactions->stop();
    if (broker_.coordinators.groups) broker_.coordinators.groups->stop();
    bool drained = false;
    broker_.clients.server->stop({}, [&drained] { drained = true; });
    reactor_->inner().run_pending();
    ENSURE(drained);
  }
  transactions_loop_->inner().run_pending();
  controller_link_.cut();  // clients of forwarded requests wait until their connection ends
  for (const auto& loop : loops_) loop->inner().stop();
  peer_transport_.set_acceptor(nullptr);
  destroy();
}

void BrokerRun::destroy() {
  broker_.destroy();
  broker_.disk.flusher.reset();
  broker_.disk.probe.reset();
  broker_.disk.dir.reset();  // releases the lock
  for (auto& loop : loops_) world_.former_loops.push_back(std::move(loop));
  loops_.clear();
}

}  // namespace millrace::sim
