#pragma once

#include <memory>

#include "broker/app/node/client_limits.h"
#include "broker/app/node/live_listeners.h"
#include "broker/backup/backup_metrics.h"
#include "broker/control/broker_lifecycle.h"
#include "broker/control/controller_proxy.h"
#include "broker/control/isr_changer.h"
#include "broker/control/metadata_quorum.h"
#include "broker/control/partition_meter.h"
#include "broker/control/quorum_contacts.h"
#include "broker/forwarding/forwarding.h"
#include "broker/forwarding/peer_route.h"
#include "broker/groups/host/group_host.h"
#include "broker/groups/host/group_lag.h"
#include "broker/handlers/admin/failovers.h"
#include "broker/handlers/records/fetch_session.h"
#include "broker/handlers/records/progress_waker.h"
#include "broker/handlers/transactions/producer_ids.h"
#include "broker/replication/links/replicator.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/server/purgatory.h"
#include "broker/server/server.h"
#include "broker/server/services.h"
#include "broker/storage/disk/disk_probe.h"
#include "broker/storage/disk/file_cache.h"
#include "broker/storage/disk/log_dir.h"
#include "broker/storage/log/flusher.h"
#include "broker/tiering/tiering_metrics.h"
#include "broker/transactions/host/lost_markers.h"
#include "broker/transactions/host/transaction_host.h"

namespace millrace::backup {
class Backups;
}
namespace millrace::mirror {
class Mirrors;
}
namespace millrace::tiering {
class TieredStorage;
}
namespace millrace::zones {
class ZoneAccounts;
}

// The components of a Broker, grouped by the step of the start that creates them.
namespace millrace::app {

// Created by Broker::open_storage().
struct StoragePart {
  std::unique_ptr<storage::LogDir> dir;
  std::unique_ptr<storage::DiskProbe> probe;
  storage::StorageMetrics metrics;
  std::unique_ptr<storage::FileCache> files;
  std::unique_ptr<storage::Flusher> flusher;
  std::unique_ptr<control::QuorumContacts> contacts;
};

// Created by Broker::open_server().
struct ClientsPart {
  std::unique_ptr<server::Purgatory> purgatory;
  server::ProgressWaker progress;
  server::Failovers failovers;
  std::unique_ptr<server::FetchSessionCache> sessions;
  std::shared_ptr<telemetry::ClientTelemetry> telemetry;
  server::FollowerReadMetrics follower_reads;
  server::Services services;
  std::unique_ptr<server::Server> server;
  ClientLimits limits;      // used on the apply loop
  LiveListeners listeners;  // used on the apply loop
};

// Created by Broker::open_quorum().
struct QuorumPart {
  control::ControlMetrics metrics;
  std::unique_ptr<forwarding::PeerRoute> peer_route;
  std::unique_ptr<control::MetadataQuorum> member;
  std::unique_ptr<control::ControllerClient> controller_client;
  // These two execute the requests that other brokers forward to the controller.
  std::unique_ptr<control::ControllerProxy> controller_here;
  std::unique_ptr<server::ForwardedRequests> forwarded;
};

// Created by Broker::join().
struct MembershipPart {
  // These three pass the requests of this broker's clients to the controller.
  std::unique_ptr<control::ControllerProxy> controller;
  control::LostQuorum lost_quorum;
  std::unique_ptr<forwarding::ForwardingRoute> route;
  std::unique_ptr<server::ProducerIds> producer_ids;
  control::PartitionMeter partition_meter;
  std::unique_ptr<control::BrokerLifecycle> lifecycle;
  std::unique_ptr<control::IsrChanger> isr_changer;
  std::unique_ptr<replication::IsrKeeper> isr_keeper;
};

// Created once the broker is registered and has the image with its registration.
struct ReplicasPart {
  replication::ReplicationMetrics metrics;
  std::unique_ptr<replication::PartitionManager> partitions;
  std::unique_ptr<replication::Replicator> replicator;
  tiering::TieringMetrics tiering_metrics;
  std::shared_ptr<tiering::TieredStorage> tiered_storage;  // null without an object store
};

// Created after the replicas, which hold the coordinators' logs.
struct CoordinatorsPart {
  coordinator::CoordinatorMetrics group_metrics;
  std::unique_ptr<coordinator::GroupHost> groups;
  std::unique_ptr<coordinator::GroupLag> group_lag;
  std::shared_ptr<queues::Queues> queues;
  std::shared_ptr<zones::ZoneAccounts> zone_accounts;
  transactions::TransactionMetrics transaction_metrics;
  std::unique_ptr<transactions::TransactionHost> transactions;
  std::unique_ptr<transactions::LostMarkers> lost_markers;
  std::unique_ptr<server::ForwardedRequests> from_peers;
  backup::BackupMetrics backup_metrics;
  std::unique_ptr<server::PeerRequests> backup_requests;
  std::shared_ptr<backup::Backups> backups;  // null without an object store
  std::unique_ptr<server::PeerRequests> mirror_requests;
  std::shared_ptr<mirror::Mirrors> mirrors;
  std::unique_ptr<server::PeerRequests> schema_requests;
  std::shared_ptr<millrace::schemas::Registry> schemas;  // null while it is off
};

}  // namespace millrace::app
