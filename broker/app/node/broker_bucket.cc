// The part of a broker's start that needs an object store.
#include "broker/app/node/broker.h"
#include "broker/app/node/step_caller.h"
#include "broker/backup/backups.h"
#include "broker/backup/context.h"
#include "broker/protocol/messages/backup_step.h"
#include "broker/tiering/tiered_storage.h"

namespace millrace::app {

void Broker::open_tiered_storage() {
  static constexpr Duration kCommitTimeout = std::chrono::seconds(10);
  tiering::Context context{.store = transports_.objects,
                           .uploads = loops_.uploads,
                           .downloads = loops_.downloads,
                           .clock = platform_.clock,
                           .fs = platform_.fs,
                           .random = platform_.random,
                           .images = &images,
                           .partitions = replicas.partitions.get(),
                           .metrics = &replicas.tiering_metrics,
                           .config = view_,
                           .cluster_id = disk.dir->meta().cluster_id,
                           .incarnation = incarnation_,
                           .broker_epoch = [this] { return membership.lifecycle->epoch(); },
                           .is_controller = [this] { return quorum.member->host().is_active(); },
                           .call_controller =
                               [this](auto call, auto done) {
                                 quorum.controller_client->call(std::move(call), kCommitTimeout, std::move(done));
                               },
                           .on_downloaded = [this] { clients.purgatory->wake(server::kRemoteBlocksArrived); }};
  context.page_objects = platform_.manifest_page_objects.value_or(context.page_objects);
  replicas.tiered_storage = std::make_shared<tiering::TieredStorage>(std::move(context));
  clients.services.remote_reader = &replicas.tiered_storage->reader();
}

void Broker::open_backups() {
  tiering::TieredStorage& tiers = *replicas.tiered_storage;
  coordinators.backup_requests = std::make_unique<server::PeerRequests>(*quorum.peer_route);
  backup::Context context{tiers.context(), &tiers.identity(), &tiers.collector(), &coordinators.backup_metrics};
  context.object_bytes = platform_.backup_object_bytes.value_or(context.object_bytes);
  context.call_broker = step_caller<protocol::BackupStepRequest>(*coordinators.backup_requests);
  context.change_metadata = [this](auto command, auto done) {
    quorum.controller_here->change_recovery(std::move(command), std::move(done));
  };
  context.hold_topics = [this](Duration time) {
    if (const auto controller = quorum.member->host().controller()) controller->hold_topics(time);
  };
  context.commit_gates = [this] { return coordinators.transactions->coordinator().gates(); };
  coordinators.backups = std::make_shared<backup::Backups>(std::move(context));
}

}  // namespace millrace::app
