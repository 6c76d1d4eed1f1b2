// The steps of a broker's stop. Each tolerates components that a failed start has not created.

#include <utility>

#include "broker/app/logger.h"
#include "broker/app/node/broker.h"
#include "broker/backup/backups.h"
#include "broker/mirror/host/mirrors.h"
#include "broker/properties/process_config.h"
#include "broker/queues/host/queues.h"
#include "broker/schemas/host/registry.h"
#include "broker/zones/zone_accounts.h"

namespace millrace::app {
namespace {

constexpr Duration kStopGrace = std::chrono::seconds(5);  // to send replies; waiting requests are answered at once
constexpr std::chrono::seconds kHandOverMax{2};           // for the quorum's leadership

// Returns a function that calls `done` the first time that it or one of its copies is called.
Broker::Done only_once(Broker::Done done) {
  return [done = std::move(done), is_called = std::make_shared<std::atomic<bool>>(false)] {
    if (!is_called->exchange(true)) done();
  };
}

// Calls `done` after each of the loops in turn has run the tasks that it had.
void drain_in_turn(std::vector<io::EventLoop*> loops, Broker::Done done) {
  if (loops.empty()) return done();
  io::EventLoop* const first = loops.front();
  loops.erase(loops.begin());
  first->post([rest = std::move(loops), done = std::move(done)] { drain_in_turn(rest, done); });
}

}  // namespace

void Broker::leave(Done done) {
  if (!is_serving() || images.load()->brokers.size() < 2) return done();
  membership.lifecycle->shut_down(
      {.patience = std::chrono::milliseconds(config_int(config_.values, properties::kStopPermitMs)),
       .hand_over = std::chrono::milliseconds(config_int(config_.values, properties::kControlledShutdownMs))},
      [this, over = only_once(std::move(done))](const std::string& words) {
        if (!words.empty()) {
          kLog.warn("stopping although other brokers have not taken over everything", {{"why", words}});
        }
        loops_.control->post([this, over] { loops_.control->run_after(kHandOverMax, over); });
        quorum.member->node().transfer_leadership(std::nullopt, [over](raft::Outcome) { over(); });
      });
}

void Broker::end_start(Done done) {
  is_stopping_ = true;
  if (!membership.lifecycle) return done();
  loops_.control->post([this] { membership.lifecycle->stop(); });
  // begin_to_serve() may have posted open_partitions(), which posts start_serving().
  drain_in_turn({loops_.control, loops_.apply, loops_.background, loops_.apply}, std::move(done));
}

void Broker::stop_serving(Done done) {
  if (!clients.server) return done();
  clients.purgatory->shut_down();
  if (coordinators.queues) coordinators.queues->stop();
  if (coordinators.zone_accounts) coordinators.zone_accounts->stop();
  if (coordinators.backups) coordinators.backups->stop();
  if (coordinators.mirrors) coordinators.mirrors->stop();
  if (coordinators.schemas) coordinators.schemas->stop();
  if (coordinators.transactions) coordinators.transactions->stop();
  if (coordinators.groups) coordinators.groups->stop();
  clients.server->stop(kStopGrace, std::move(done));
}

void Broker::stop_quorum(Done done) {
  if (transports_.replication != nullptr) transports_.replication->set_acceptor(nullptr);
  if (replicas.replicator) replicas.replicator->stop_accepting();
  if (!quorum.member) return done();
  quorum.member->stop(std::move(done));
}

Status Broker::close() {
  replicas.replicator.reset();
  // Stop the flusher before closing logs: if two flushes of a file overlap, the kernel reports a disk failure to only
  // one.
  if (disk.flusher) disk.flusher->stop();
  if (replicas.partitions) return replicas.partitions->close(membership.lifecycle->epoch(), !has_unreported_loss());
  // If no log was opened, the logs are still clean.
  const bool is_clean = disk.dir && disk.dir->was_clean() && stage_ == Stage::waits;
  return is_clean ? disk.dir->mark_clean(disk.dir->last_epoch()) : ok();
}

void Broker::destroy() {
  replicas.replicator.reset();
  clients.server.reset();
  clients.progress.groups = nullptr;
  clients.progress.transactions = nullptr;
  coordinators.mirrors.reset();
  coordinators.schemas.reset();
  coordinators.backups.reset();
  coordinators.transactions.reset();
  coordinators.group_lag.reset();
  coordinators.groups.reset();
  replicas.tiered_storage.reset();
  coordinators.queues.reset();
  if (disk.flusher) disk.flusher->stop();  // Its last flushes report failures to the partitions' manager.
  replicas.partitions.reset();
  membership.isr_keeper.reset();
  membership.isr_changer.reset();
  membership.lifecycle.reset();
  membership.producer_ids.reset();
  membership.controller.reset();
  quorum.member.reset();  // It may still answer calls of the client.
  quorum.controller_client.reset();
  coordinators.from_peers.reset();
  quorum.forwarded.reset();
}

}  // namespace millrace::app
