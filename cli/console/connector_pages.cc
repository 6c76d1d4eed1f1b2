#include "cli/console/connector_pages.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "broker/protocol/error_code.h"
#include "cli/output/views.h"
#include "operator/api/kafka_connector.h"

namespace millrace::cli {

using kube::Json;

namespace {

void copy_status_fields(const kube::Object& object, std::initializer_list<const char*> fields, Json& row) {
  for (const char* const field : fields) {
    if (object.has({"status", field})) row[field] = object.json()["status"][field];
  }
}

// Rows have only named fields, because the spec and the annotations can contain passwords.
Json connect_resource_row(const kube::Object& object) {
  const ConditionView ready = ready_of(object).value_or(ConditionView{
      .reason = "NotReconciled", .message = "the operator has not processed the latest specification yet"});
  const Json* const stalled = object.condition("Stalled");
  return {{"namespace", object.name_space()}, {"name", object.name()},
          {"ready", ready.status == "True"},  {"stalled", stalled != nullptr && stalled->value("status", "") == "True"},
          {"reason", ready.reason},           {"message", ready.message}};
}

Json connector_row(const kube::Object& connector, bool has_details) {
  Json row = connect_resource_row(connector);
  row["connect"] = api::connect_of(connector).name;
  row["class"] = connector.text_at({"spec", "class"});
  row["wanted"] = connector.text_at({"spec", "state"});
  copy_status_fields(connector, {"type", "state", "error", "tasksRunning", "lag", "autoRestart", "topics"}, row);
  if (has_details) copy_status_fields(connector, {"tasks", "consumerGroup", "missingAcls"}, row);
  return row;
}

void add_worker_details(kube::Client& kube, const kube::Object& connect, const std::vector<kube::Object>& connectors,
                        Json& row) {
  copy_status_fields(connect, {"groupId", "plugins", "unmanagedConnectors", "missingAcls"}, row);
  const Result<std::vector<kube::Object>> pods = worker_pods(kube, connect);
  if (!pods) return;
  std::map<std::string, int64_t> tasks;
  for (const kube::Object& connector : connectors) {
    const api::KafkaConnectorStatus status = api::connector_status_of(connector);
    for (const api::TaskStatus& task : status.tasks) ++tasks[task.worker.value_or("")];
  }
  row["workers"] = Json::array();
  for (const kube::Object& pod : *pods) {
    row["workers"].push_back({{"name", pod.name()},
                              {"node", pod.text_at({"spec", "nodeName"})},
                              {"tasks", tasks[pod.name()]},
                              {"trouble", worker_trouble(pod)}});
  }
}

std::vector<std::string> topics_used_by(const kube::Object& connector) {
  return api::connector_status_of(connector).topics;
}

bool is_selected_connector(const kube::Object& connector, const console::Arguments& given) {
  const auto fits = [&](const char* argument, const std::string& value) {
    return !given.has(argument) || given.text(argument) == value;
  };
  return fits("namespace", connector.name_space()) && fits("name", connector.name()) &&
         fits("group", api::connect_of(connector).name) &&
         (!given.has("topic") || std::ranges::count(topics_used_by(connector), given.text("topic")) > 0);
}

Result<std::set<std::string>> forbidden_topics(Session& session, const std::vector<kube::Object>& connectors) {
  std::set<std::string> used, forbidden;
  for (const kube::Object& connector : connectors) {
    for (const std::string& topic : topics_used_by(connector)) used.insert(topic);
  }
  if (used.empty()) return forbidden;
  TRY_ASSIGN(const auto seen, session.cluster().view(std::vector<std::string>(used.begin(), used.end())));
  for (const auto& [topic, code] : seen.errors) {
    if (static_cast<protocol::ErrorCode>(code) == protocol::ErrorCode::topic_authorization_failed)
      forbidden.insert(topic);
  }
  return forbidden;
}

}  // namespace

Result<Json> connectors_page(Session& session, const ConnectResources& resources, const console::Arguments& given,
                             bool has_login) {
  if (has_login && given.has("topic")) TRY(session.cluster().view_existing({given.text("topic")}));
  std::vector<kube::Object> connectors = resources.connectors;
  std::erase_if(connectors, [&](const kube::Object& one) { return !is_selected_connector(one, given); });
  Json page{{"groups", Json::array()}, {"connectors", Json::array()}, {"denied", resources.denied}, {"hidden", 0}};
  for (const kube::Object& connect : resources.connects) {
    Json row = connect_resource_row(connect);
    copy_status_fields(connect, {"workersReady", "version", "connectors"}, row);
    if (given.has("group")) {
      if (connect.name() != given.text("group") || connect.name_space() != given.text("namespace")) continue;
      add_worker_details(*session.target().objects, connect, connectors, row);
    }
    page["groups"].push_back(std::move(row));
  }
  if (has_login) {
    TRY_ASSIGN(const std::set<std::string> forbidden, forbidden_topics(session, connectors));
    page["hidden"] = std::erase_if(connectors, [&](const kube::Object& one) {
      return std::ranges::any_of(topics_used_by(one),
                                 [&](const std::string& topic) { return forbidden.contains(topic); });
    });
  }
  for (const kube::Object& one : connectors) page["connectors"].push_back(connector_row(one, given.has("name")));
  return page;
}

}  // namespace millrace::cli
