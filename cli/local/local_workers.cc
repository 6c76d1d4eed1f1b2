#include "cli/local/local_workers.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>
#include <string>
#include <vector>

#include "broker/base/printable.h"
#include "cli/output/table.h"
#include "cli/output/views.h"
#include "operator/api/kafka_connector.h"
#include "operator/api/manifest.h"
#include "operator/connect/names.h"
#include "operator/controller/observe/observe.h"
#include "operator/local/pod_command.h"

namespace millrace::cli {

namespace {

static_assert(local::kWorkerLabel == kafka_connect::kConnectLabel);

Result<std::vector<kube::Object>> local_worker_pods(kube::Client& kube, const kube::ObjectKey& connect) {
  return kube.list("Pod", connect.name_space, {{std::string(local::kWorkerLabel), connect.name}});
}

kube::Json local_readiness(const kube::Object& object, bool is_running) {
  ConditionView ready = ready_of(object).value_or(ConditionView{.reason = "NotReconciled"});
  if (!is_running) ready = {.reason = "Stopped"};
  return {
      {"name", object.name()}, {"ready", ready.status == "True"}, {"reason", ready.reason}, {"message", ready.message}};
}

kube::Json local_worker(const kube::Object& pod, const StateDir& dir, bool is_running) {
  const plan::PodFacts facts = controller::facts_of_pod(pod);
  const uint16_t port = local::given_ports(pod)[std::string(kafka_connect::kRestPortName)];
  const char* state = facts.local_pid == 0 ? "down" : "starting";
  if (facts.is_ready) state = "ready";
  if (facts.is_deleting) state = "stopping";
  return {{"pod", facts.name},
          {"state", is_running ? state : "stopped"},
          {"pid", is_running && facts.local_pid != 0 ? kube::Json(facts.local_pid) : kube::Json()},
          {"rest", port == 0 ? kube::Json() : kube::Json("127.0.0.1:" + std::to_string(port))},
          {"restarts", facts.restarts},
          {"log", io::join_path(io::join_path(dir.broker_logs(), pod.name_space()), facts.name + ".log")}};
}

std::string status_cell(const kube::Json& row, const char* name) {
  const kube::Json& value = row[name];
  if (value.is_boolean()) return yes_no(value.get<bool>());
  if (value.is_string()) return printable(value.get<std::string>());
  return value.is_null() ? "" : value.dump();
}

void print_status_rows(std::ostream& out, Table table, const kube::Json& rows,
                       std::initializer_list<const char*> names) {
  for (const kube::Json& row : rows) {
    std::vector<std::string> cells;
    for (const char* name : names) cells.push_back(status_cell(row, name));
    table.add(std::move(cells));
  }
  if (!table.empty()) table.print(out, "  ");
}

}  // namespace

Status forget_workers(kube::Client& kube) {
  TRY_ASSIGN(const std::vector<kube::Object> sets, kube.list("StatefulSet", "", {}));
  for (const kube::Object& set : sets) {
    if (!set.label(local::kWorkerLabel).empty()) TRY(kube.remove(set.key(), set.uid()));
  }
  return ok();
}

Result<int64_t> worker_restarts(kube::Client& kube, const kube::ObjectKey& connect) {
  TRY_ASSIGN(const std::vector<kube::Object> pods, local_worker_pods(kube, connect));
  int64_t most = 0;
  for (const kube::Object& pod : pods) {
    const plan::PodFacts facts = controller::facts_of_pod(pod);
    if (!facts.is_ready) most = std::max<int64_t>(most, facts.restarts);
  }
  return most;
}

Result<kube::Json> connects_status(kube::Client& kube, const StateDir& dir, bool is_running) {
  TRY_ASSIGN(const std::vector<kube::Object> connects, kube.list("KafkaConnect", "", {}));
  TRY_ASSIGN(const std::vector<kube::Object> connectors, kube.list("KafkaConnector", "", {}));
  kube::Json result = kube::Json::array();
  for (const kube::Object& connect : connects) {
    kube::Json one = local_readiness(connect, is_running);
    one["namespace"] = connect.name_space();
    one["workers"] = kube::Json::array();
    one["connectors"] = kube::Json::array();
    TRY_ASSIGN(const std::vector<kube::Object> pods, local_worker_pods(kube, connect.key()));
    for (const kube::Object& pod : pods) one["workers"].push_back(local_worker(pod, dir, is_running));
    for (const kube::Object& connector : connectors) {
      if (api::connect_of(connector) == connect.key())
        one["connectors"].push_back(local_readiness(connector, is_running));
    }
    result.push_back(std::move(one));
  }
  return result;
}

void print_connects_status(std::ostream& out, const kube::Json& connects) {
  for (const kube::Json& connect : connects) {
    const bool is_ready = connect["ready"].get<bool>();
    const std::string name_space = status_cell(connect, "namespace");
    const std::string message = status_cell(connect, "message");
    out << "Connect " << status_cell(connect, "name")
        << (name_space == api::kDefaultNamespace ? "" : " in namespace " + name_space)
        << (is_ready ? ": ready" : ": not ready (" + status_cell(connect, "reason") + ")") << "\n";
    if (!is_ready && !message.empty()) out << "  " << message << "\n";
    print_status_rows(out, Table({"WORKER", "STATE", "PID", "REST", "RESTARTS", "LOG"}), connect["workers"],
                      {"pod", "state", "pid", "rest", "restarts", "log"});
    print_status_rows(out, Table({"CONNECTOR", "READY", "REASON"}), connect["connectors"], {"name", "ready", "reason"});
  }
}

}  // namespace millrace::cli
