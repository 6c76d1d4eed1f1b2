// The verb `local status`.

#include <nlohmann/json.hpp>
#include <ostream>

#include "broker/base/printable.h"
#include "cli/base/state_dir.h"
#include "cli/local/local_workers.h"
#include "cli/local/verbs.h"
#include "cli/output/table.h"
#include "cli/output/views.h"

namespace millrace::cli {

namespace {

// A ready pod always has a running process.
std::string state_of(const BrokerView& broker, bool is_running) {
  if (!is_running) return "stopped";
  if (broker.is_ready) return "ready";
  return broker.pid == 0 ? "down" : "starting";
}

void print(World& world, const ClusterView& cluster, bool is_running) {
  world.out << "Cluster " << cluster.title() << ": "
            << (cluster.is_ready ? "ready" : "not ready (" + cluster.reason + ")")
            << (cluster.bootstrap.empty() ? "" : ", bootstrap " + cluster.bootstrap)
            << (cluster.schema_registry.empty() ? "" : ", schema registry " + cluster.schema_registry) << "\n";
  if (!cluster.is_ready && !cluster.message.empty()) world.out << "  " << printable(cluster.message) << "\n";
  print_scaling(world.out, cluster.scaling, "  ");
  print_recovery(world.out, cluster.recovery, "  ");
  Table brokers({"BROKER", "STATE", "PID", "KAFKA", "RPC", "HTTP", "RESTARTS"});
  for (const BrokerView& one : cluster.brokers) {
    brokers.add({std::to_string(one.id), state_of(one, is_running), one.pid == 0 ? "" : std::to_string(one.pid),
                 one.kafka, one.rpc, one.http, std::to_string(one.restarts)});
  }
  if (!brokers.empty()) brokers.print(world.out, "  ");
  Table topics({"TOPIC", "READY", "PARTITIONS", "REPLICAS", "REASON"});
  for (const TopicView& one : cluster.topics) {
    topics.add({one.topic, yes_no(one.is_ready), one.partitions ? std::to_string(*one.partitions) : "",
                one.replicas ? std::to_string(*one.replicas) : "", one.reason});
  }
  if (!topics.empty()) topics.print(world.out, "  ");
}

}  // namespace

int local_status(World& world, const LocalCommand& line) {
  StateDir dir(world, line.data_dir);
  const Result<bool> exists = dir.exists();
  if (!exists) return fail(world, exists.error().to_string());
  std::vector<ClusterView> clusters;
  kube::Json connects = kube::Json::array();
  bool is_running = false;
  std::string operator_http;  // empty if the operator does not run
  if (*exists) {
    const Result<bool> running = dir.is_running();
    if (!running) return fail(world, running.error().to_string());
    is_running = *running;
    const std::optional<StateDir::Owner> owner = dir.owner();
    if (is_running && owner && owner->http != 0) operator_http = "127.0.0.1:" + std::to_string(owner->http);
    const Result<std::unique_ptr<local::Store>> store = dir.open_store();
    if (!store) return fail(world, store.error().to_string());
    Result<std::vector<ClusterView>> view = view_clusters(**store, "", is_running);
    if (!view) return fail(world, view.error().to_string());
    clusters = std::move(*view);
    Result<kube::Json> groups = connects_status(**store, dir, is_running);
    if (!groups) return fail(world, groups.error().to_string());
    connects = std::move(*groups);
  }
  if (line.output == Output::json) {
    kube::Json status = status_json(clusters);
    status["connects"] = std::move(connects);
    status["operator"] = {{"http", operator_http.empty() ? kube::Json(nullptr) : kube::Json(operator_http)}};
    world.out << status.dump(2, ' ', false, kube::Json::error_handler_t::replace) << std::endl;
    return kDone;
  }
  if (!*exists) {
    world.out << "There is no local cluster in " << dir.path() << "." << std::endl;
    return kDone;
  }
  world.out << (is_running ? "Running" : "Stopped") << " in " << dir.path()
            << (operator_http.empty() ? "" : ", operator at http://" + operator_http + "/readyz and /metrics") << "\n";
  for (const ClusterView& cluster : clusters) print(world, cluster, is_running);
  print_connects_status(world.out, connects);
  world.out << std::flush;
  return kDone;
}

}  // namespace millrace::cli
