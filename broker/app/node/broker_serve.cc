// The part of a broker's start that follows its registration, and its reactions to changes of the cluster.

#include <utility>

#include "broker/app/logger.h"
#include "broker/app/node/broker.h"
#include "broker/app/node/metered_work.h"
#include "broker/backup/backups.h"
#include "broker/handlers/handlers.h"
#include "broker/mirror/host/mirrors.h"
#include "broker/queues/host/queues.h"
#include "broker/schemas/host/registry.h"
#include "broker/storage/storage_config.h"
#include "broker/tiering/tiered_storage.h"
#include "broker/zones/zone_accounts.h"

namespace millrace::app {

std::string Broker::waits_for() const {
  MutexLock lock(mutex_);
  return waits_for_;
}

void Broker::wait_for(std::string what) {
  MutexLock lock(mutex_);
  waits_for_ = std::move(what);
}

void Broker::on_not_registered(const Error& why) { wait_for("not registered: " + why.to_string()); }

void Broker::on_refused(const Error& why) {
  if (is_refused_.exchange(true)) return;
  wait_for("the cluster refuses this broker: " + why.to_string());
  if (events_.on_refused) events_.on_refused(why);
}

void Broker::on_registered(int64_t epoch) {
  kLog.info("registered", {{"broker", config_.id}, {"epoch", epoch}});
  was_registered_ = true;
  wait_for("waiting for the metadata of the broker's registration");
  loops_.apply->post([this] { begin_to_serve(); });
}

// Called on the apply loop for every image until one has the registration of this process. With an older image,
// PartitionManager::open() could take this broker's new replicas for strays.
void Broker::begin_to_serve() {
  const metadata::ImagePointer image = images.load();
  const metadata::BrokerImage* self = image->find_broker(config_.id);
  if (is_stopping_ || stage_ != Stage::waits || self == nullptr || self->incarnation != incarnation_) return;
  stage_ = Stage::opens;
  // Set before the first link to a leader opens, because a link sends the epoch only once. The reply to the
  // registration may arrive later.
  membership.isr_keeper->set_broker_epoch(self->epoch);
  wait_for("opening the broker's partitions");
  loops_.background->post([this, image, gone = quorum.member->take_gone()] { open_partitions(image, gone); });
}

// Runs on the background loop, because recovering the logs can take long.
void Broker::open_partitions(const metadata::ImagePointer& image, metadata::GoneReplicas gone) {
  // A failing disk can make a retry take longer than the interval, so only one may wait.
  const auto retry = [this, is_waiting = std::make_shared<std::atomic<bool>>(false)] {
    if (is_waiting->exchange(true)) return;
    loops_.apply->post([this, is_waiting] {
      *is_waiting = false;
      if (!is_stopping_) on_image(images.load());
    });
  };
  // Stores the doubt first, because opening the logs overwrites the evidence of a power loss.
  transactions::EpochDoubt(*disk.dir, *platform_.clock, disk.dir->has_everything()).look(*image);
  auto opened = replication::PartitionManager::open({.fs = platform_.fs,
                                                     .clock = platform_.clock,
                                                     .background = loops_.background,
                                                     .random = platform_.random,
                                                     .dir = disk.dir.get(),
                                                     .flusher = disk.flusher.get(),
                                                     .files = disk.files.get(),
                                                     .metrics = &disk.metrics,
                                                     .config = view_,
                                                     .listener = &clients.progress,
                                                     .on_space = retry,
                                                     .isr_watch = membership.isr_keeper.get(),
                                                     .gone = std::move(gone),
                                                     .threads = platform_.log_opening_threads,
                                                     .open_volume = platform_.open_volume,
                                                     .disk = platform_.disk_threads},
                                                    image);
  if (!opened) {
    if (events_.on_fatal) events_.on_fatal(opened.error());
    return;
  }
  replicas.partitions = std::move(*opened);
  replicas.replicator = std::make_unique<replication::Replicator>(
      replication::ReplicatorOptions{.partitions = replicas.partitions.get(),
                                     .isr_keeper = membership.isr_keeper.get(),
                                     .transport = transports_.replication,
                                     .loops = loops_.replication,
                                     .clock = platform_.clock,
                                     .random = platform_.random,
                                     .metrics = &replicas.metrics,
                                     .config = view_,
                                     .cluster_id = disk.dir->meta().cluster_id,
                                     .self = config_.id,
                                     .incarnation = incarnation_,
                                     .session = session(),
                                     .utilization = loops_.replication_utilization});
  if (transports_.objects != nullptr) open_tiered_storage();
  if (loops_.schemas != nullptr) open_schemas();
  open_coordinators();
  open_lost_markers();
  if (transports_.objects != nullptr) open_backups();
  open_mirrors();
  loops_.apply->post([this] { start_serving(); });
}

void Broker::open_coordinators() {
  const auto knows_leaders = [this] { return membership.lifecycle->knows_leaders(); };
  coordinators.groups = std::make_unique<coordinator::GroupHost>(
      coordinator::GroupHostOptions{.clock = platform_.clock,
                                    .partitions = replicas.partitions.get(),
                                    .loop = loops_.background,
                                    .config = coordinator::GroupConfig::from(config_.values),
                                    .metrics = &coordinators.group_metrics,
                                    .new_uuid = [this] { return platform_.random->uuid(); },
                                    .self = config_.id,
                                    .knows_leaders = knows_leaders,
                                    .images = &images,
                                    .broker = &view_});
  coordinators.group_lag = std::make_unique<coordinator::GroupLag>(
      coordinator::GroupLagOptions{.clock = platform_.clock,
                                   .groups = &coordinators.groups->coordinator(),
                                   .images = &images,
                                   .route = quorum.peer_route.get()});
  // The next decision may write, which the controller's thread must not wait for.
  const auto take_producer_id = [this](auto taken) {
    membership.producer_ids->take([this, taken = std::move(taken)](const Result<ProducerId>& id) {
      loops_.transactions->post([taken, id] { taken(id); });
    });
  };
  coordinators.transactions = std::make_unique<transactions::TransactionHost>(
      transactions::TransactionHostOptions{.clock = platform_.clock,
                                           .partitions = replicas.partitions.get(),
                                           .loop = loops_.background,
                                           .peers_loop = loops_.transactions,
                                           .route = quorum.peer_route.get(),
                                           .images = &images,
                                           .config = transactions::TransactionConfig::from(config_.values),
                                           .metrics = &coordinators.transaction_metrics,
                                           .take_producer_id = take_producer_id,
                                           .self = config_.id,
                                           .knows_leaders = knows_leaders});
  server::Services& services = clients.services;
  services.knows_leaders = knows_leaders;
  services.knows_metadata_of = [this](TimePoint time) { return membership.lifecycle->knows_metadata_of(time); };
  services.partitions = replicas.partitions.get();
  services.groups = &coordinators.groups->coordinator();
  services.transactions = &coordinators.transactions->coordinator();
  services.transaction_gate = &coordinators.transactions->gate();
  coordinators.queues = std::make_shared<queues::Queues>(services, *loops_.transactions, *quorum.peer_route);
  services.queues = coordinators.queues.get();
  coordinators.zone_accounts =
      std::make_shared<zones::ZoneAccounts>(zones::ZoneAccountsOptions{.clock = platform_.clock,
                                                                       .loop = loops_.load,
                                                                       .images = &images,
                                                                       .broker = &view_,
                                                                       .followers = &replicas.metrics.peers,
                                                                       .route = quorum.peer_route.get()});
  services.zones = &coordinators.zone_accounts->meter();
  server::Services for_peers = services;
  for_peers.handlers = server::handlers::table_for_brokers();
  coordinators.from_peers = std::make_unique<server::ForwardedRequests>(for_peers, *loops_.transactions,
                                                                        server::ForwardedRequests::Origin::brokers);
  quorum.peer_route->open(*coordinators.from_peers);
}

void Broker::start_serving() {
  stage_ = Stage::serves;
  clients.progress.groups.store(coordinators.groups.get(), std::memory_order_release);
  clients.progress.transactions.store(coordinators.transactions.get(), std::memory_order_release);
  on_image(images.load());
  replicas.replicator->start();
  replicas.partitions->start();
  if (replicas.tiered_storage) replicas.tiered_storage->start();
  if (coordinators.backups) coordinators.backups->start();
  if (coordinators.schemas) coordinators.schemas->start();
  coordinators.zone_accounts->start();
  coordinators.lost_markers->start();
  is_serving_.store(true, std::memory_order_release);
  wait_for({});
  loops_.control->post([this] {
    note_isolation();  // on_state() could not do this before
    watch_disk();
  });
  disk.probe->start(*loops_.disk_probe);
  membership.lifecycle->hurry();
  loops_.load->post([this] { measure_partitions(); });
}

void Broker::measure_partitions() {
  if (is_stopping_) return;
  const std::vector<control::PartitionMeter::Replica> all = metered_replicas(*replicas.partitions);
  control::PartitionMeter::Requests requests;
  for (size_t row = 0; row < clients.services.handlers.size(); ++row) {
    add_requests(requests, clients.services.handlers[row].api, clients.server->metrics().apis[row].requests.value());
  }
  membership.partition_meter.measure(clock().now(), all, requests);
  loops_.load->run_after(control::PartitionMeter::pause_after(all.size()), [this] { measure_partitions(); });
}

// With a hung disk, the broker cannot append to its metadata log, and so does not learn of new leaders either.
void Broker::note_isolation() {
  if (has_state_) replicas.replicator->set_isolated(is_isolated_ || has_hung_disk_);
}

// Runs on the control loop, which never waits for the disk. The heartbeats tell the controller of a hang. The broker
// stays unfenced, so it keeps the partitions that only it can lead.
void Broker::watch_disk() {
  if (is_stopping_) return;
  const std::chrono::milliseconds timeout(config_int(config_.values, storage::kDiskTimeoutMs));
  const bool hangs = disk.probe->waiting_time() >= timeout;
  if (hangs) ++disk_hangs_;
  if (has_hung_disk_.exchange(hangs) != hangs) {
    if (hangs) {
      kLog.error("the disk hangs; handing over what other brokers can serve", {{"waited_ms", timeout.count()}});
    } else {
      kLog.info("the disk completes writes again");
    }
    note_isolation();
    membership.lifecycle->hurry();
  }
  if (hangs && quorum.member->leader() == config_.id)
    quorum.member->node().transfer_leadership(std::nullopt, [](raft::Outcome) {});
  loops_.control->run_after(storage::DiskProbe::kPause, [this] { watch_disk(); });
}

void Broker::on_image(const metadata::ImagePointer& now) {
  disk.contacts->apply(*now);
  if (stage_ == Stage::waits) begin_to_serve();
  if (stage_ == Stage::serves) apply_to_components(now);
  if (platform_.on_image) platform_.on_image(now);
}

void Broker::apply_to_components(const metadata::ImagePointer& now) {
  replicas.partitions->apply(now);
  membership.isr_keeper->apply(now);
  replicas.replicator->apply(now);
  const bool verifies = metadata::effective_broker_config(*now, transactions::kVerifiesPartitions, view_) == "true";
  coordinators.transactions->set_verifies(verifies);
  coordinators.transactions->apply(now);  // loads quickly; groups may have much to read
  coordinators.groups->apply(now);
  coordinators.mirrors->apply(*now);
  coordinators.zone_accounts->apply(*now);
  if (coordinators.schemas) coordinators.schemas->note_image();
  clients.limits.apply(*now, view_, *clients.server);
  clients.listeners.apply(*now, config_, *clients.server);
  clients.purgatory->wake(server::watch_key(&clients.failovers));
}

// Lets clients in when the controller unfences this broker for the first time.
void Broker::on_state(bool fenced, bool isolated) {
  is_fenced_ = fenced;
  if (!fenced) was_unfenced_ = true;
  if (is_isolated_.exchange(isolated) != isolated) isolated_since_ms_ = isolated ? clock().wall_ms() : kNoTimestamp;
  has_state_ = true;
  if (!is_serving()) return;
  note_isolation();
  if (fenced || isolated || std::exchange(has_served_, true)) return;
  if (events_.on_serving) events_.on_serving();
}

}  // namespace millrace::app
