#pragma once

#include <functional>
#include <memory>
#include <span>

#include "broker/base/clock.h"
#include "broker/base/config_table.h"

namespace millrace::io {
class DiskThreads;
class Random;
}  // namespace millrace::io
namespace millrace::replication {
class PartitionManager;
}
namespace millrace::metadata {
class ImageStore;
class Controller;
struct BrokerConfigView;
}  // namespace millrace::metadata
namespace millrace::control {
class QuorumMembership;
}
namespace millrace::coordinator {
class GroupCoordinator;
}
namespace millrace::security {
class Audit;
class Authorizer;
struct DelegationSettings;
}  // namespace millrace::security
namespace millrace::backup {
class Backups;
}
namespace millrace::mirror {
class Mirrors;
}
namespace millrace::queues {
class Queues;
}
namespace millrace::schemas {
class Registry;
}
namespace millrace::telemetry {
class ClientTelemetry;
}
namespace millrace::tiering {
class RemoteReader;
}
namespace millrace::transactions {
class TransactionCoordinator;
}
namespace millrace::zones {
class ClientMeter;
}

namespace millrace::server {

class ControllerRoute;
class Failovers;
class FetchSessionCache;
class TransactionGate;
class ProducerIds;
class Purgatory;
class Quotas;
struct FollowerReadMetrics;
struct Handler;
struct ServerConfig;

// The objects that request handlers use. app/ sets all of them before the first connection and keeps them alive beyond
// every request. A test sets those that its handler needs. All of them may be used on any reactor.
struct Services {
  std::span<const Handler> handlers;  // listed by ApiVersions
  Clock* clock = nullptr;
  io::Random* random = nullptr;
  const ServerConfig* config = nullptr;  // typed configuration of this broker, constant while it runs
  Purgatory* purgatory = nullptr;
  io::DiskThreads* disk = nullptr;  // needed once the page cache lacks something
  replication::PartitionManager* partitions = nullptr;
  tiering::RemoteReader* remote_reader = nullptr;  // null: the broker has no object store
  std::function<backup::Backups*()> backups{};     // returns null without an object store, and while the broker starts
  std::function<mirror::Mirrors*()> mirrors{};     // returns null while the broker starts
  schemas::Registry* schemas = nullptr;            // null: the schema registry is off
  metadata::ImageStore* images = nullptr;
  const Failovers* failovers = nullptr;  // may be null; its watch_key() is woken after each image
  FetchSessionCache* fetch_sessions = nullptr;
  FollowerReadMetrics* follower_reads = nullptr;
  zones::ClientMeter* zones = nullptr;  // may be null
  ProducerIds* producer_ids = nullptr;
  std::shared_ptr<Quotas> quotas{};  // Server::quotas(), for forwarded requests; null: they have no limits
  // With a route, these two execute only calls from ForwardedRequests; other requests use the route.
  metadata::Controller* controller = nullptr;
  control::QuorumMembership* quorum = nullptr;
  ControllerRoute* route = nullptr;  // null: handlers call the controller directly
  // This broker's id, all its configuration keys and its static configuration.
  const metadata::BrokerConfigView* broker = nullptr;
  coordinator::GroupCoordinator* groups = nullptr;
  queues::Queues* queues = nullptr;
  telemetry::ClientTelemetry* telemetry = nullptr;
  transactions::TransactionCoordinator* transactions = nullptr;
  TransactionGate* transaction_gate = nullptr;
  const security::Authorizer* authorizer = nullptr;  // null: every client may do everything
  security::Audit* audit = nullptr;                  // null: there is no audit log
  const security::DelegationSettings* delegation = nullptr;
  std::function<bool()> knows_leaders{};               // see control::LeaderKnowledge; empty: always
  std::function<bool(TimePoint)> knows_metadata_of{};  // see control::BrokerLifecycle; empty: always
};

}  // namespace millrace::server
