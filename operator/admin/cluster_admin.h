#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/io/network.h"
#include "broker/metadata/commands/admin_types.h"
#include "broker/rpc/wire/broker_self.h"
#include "broker/tls/stores.h"

namespace millrace::admin {

// The operator's requests to brokers that Kafka's protocol does not have: permits to stop, moves of leaders and
// replicas, and the state of brokers and quorum (broker/rpc/wire/admin.proto). Calls are synchronous and end within the
// deadline that the client was created with. Thread-safe. Changes are idempotent. Errors:
//   connection_refused, timed_out, connection_closed   no broker is reachable, or none reaches the controller; the
//                                                      message has the problem of each address
//   cluster_mismatch, unsupported_version              the broker has another cluster id or version
//   broker_not_registered                              the broker does not exist
//   others                                             the controller rejected the request; the message says why
class ClusterAdmin {
 public:
  virtual ~ClusterAdmin() = default;

  // Without a controller, returns the last state that the first responding broker saw.
  // metadata::ClusterReport::no_controller then has the reason.
  virtual Result<metadata::ClusterReport> describe() = 0;
  // Asks all addresses in parallel, including brokers without a controller. The results are in the order of
  // ClusterAdminOptions::brokers.
  virtual std::vector<Result<rpc::BrokerSelf>> ask_each() = 0;

  // When the holder of a permit asks again, the permit is extended. `ttl` is at most an hour.
  virtual Result<metadata::MayStopReply> may_stop(const metadata::MayStop& question) = 0;
  // Returns whether `holder` had the permit. Error: policy_violation if another holder has it.
  virtual Result<bool> release_permit(BrokerId node, const std::string& holder) = 0;

  // `moves_max` is the number of partitions that move at a time; 0: the default. describe() reports the progress.
  virtual Status decommission(BrokerId node, int32_t moves_max) = 0;
  virtual Result<bool> cancel_decommission(BrokerId node) = 0;  // returns whether the broker was decommissioned
  virtual Result<metadata::MovePlan> plan_rebalance() = 0;
  // Starts the next moves. Repeat the call until metadata::MovePlan::is_done().
  virtual Result<metadata::MovePlan> rebalance(int32_t moves_max) = 0;
  // Brokers of releases without a balancer fail with unsupported_version.
  virtual Result<metadata::BalancePreview> preview_balance(const metadata::PreviewBalance& request) = 0;
  // Errors: policy_violation while the broker has replicas or is a member of the quorum; overloaded if the call must be
  // repeated to continue.
  virtual Status unregister(BrokerId node) = 0;
};

struct ClusterAdminOptions {
  std::vector<io::Endpoint> brokers;                 // millrace.rpc.advertised.listener of at least one broker
  std::string cluster_id;                            // "": the id that the first responding broker reports
  std::chrono::milliseconds timeout{10'000};         // for a call with all its attempts
  std::chrono::milliseconds attempt_timeout{3'000};  // for one broker, before the next one is asked
  std::shared_ptr<const tls::Material> keys{};       // for mutual TLS; null: plain text
};

// Creates clients. The controller holds one connector; tests pass another.
class ClusterAdminConnector {
 public:
  virtual ~ClusterAdminConnector() = default;
  // Does not connect; the first call of the client does. Error: invalid_argument.
  virtual Result<std::unique_ptr<ClusterAdmin>> connect(ClusterAdminOptions options) = 0;
};

}  // namespace millrace::admin
