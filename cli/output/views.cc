#include "cli/output/views.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "operator/api/kafka_topic.h"
#include "operator/api/manifest.h"
#include "operator/controller/observe/observe.h"
#include "operator/desired/names.h"

namespace millrace::cli {

using kube::Json;

namespace {

std::optional<int64_t> status_number(const kube::Object& object, std::string_view field) {
  if (!object.has({"status", field})) return std::nullopt;
  return object.number_at({"status", field});
}

std::string address(const plan::PodFacts& pod, const std::string& port) {
  const auto found = pod.local_ports.find(port);
  return found == pod.local_ports.end() ? "" : "127.0.0.1:" + std::to_string(found->second);
}

std::string first_listener(const kube::Object& cluster) {
  const Json& spec = cluster.json().at("spec");
  if (!spec.contains("listeners") || spec["listeners"].empty()) return "plain";
  return spec["listeners"][0].value("name", "");
}

std::string bootstrap_of(const kube::Object& cluster) {
  if (!cluster.has({"status", "listeners"}) || cluster.json()["status"]["listeners"].empty()) return "";
  return cluster.json()["status"]["listeners"][0].value("bootstrapServers", "");
}

void set_readiness(const kube::Object& object, bool is_running, bool& is_ready, std::string& reason,
                   std::string& message) {
  const std::optional<ConditionView> ready = ready_of(object);
  is_ready = is_running && ready && ready->status == "True";
  reason = !is_running ? "Stopped" : ready ? ready->reason : "NotReconciled";
  message = is_running && ready ? ready->message : "";
}

TopicView view_topic(const kube::Object& object, bool is_running) {
  const std::string given = object.text_at({"spec", "topicName"});
  TopicView view{.name_space = object.name_space(),
                 .name = object.name(),
                 .topic = given.empty() ? object.name() : given,
                 .cluster = api::cluster_of(object),
                 .partitions = status_number(object, "partitions"),
                 .replicas = status_number(object, "replicas")};
  set_readiness(object, is_running, view.is_ready, view.reason, view.message);
  if (object.is_deleting()) {
    view.is_ready = false;
    view.reason = "Deleting";
  }
  return view;
}

void add_status(const kube::Object& cluster, std::vector<BrokerView>& brokers) {
  if (!cluster.has({"status", "brokers"})) return;
  for (const Json& said : cluster.json()["status"]["brokers"]) {
    const auto number = [&](const char* field) {
      return said.contains(field) ? std::optional(said[field].get<int64_t>()) : std::nullopt;
    };
    for (BrokerView& broker : brokers) {
      if (broker.id != said.value("id", -1)) continue;
      broker.leaders = number("leaders");
      broker.partitions = number("partitions");
      broker.rack = said.value("rack", "");
    }
  }
}

void add_status_load(const kube::Object& cluster, std::vector<BrokerView>& brokers) {
  if (!cluster.has({"status", "load", "brokers"})) return;
  for (const Json& entry : cluster.json()["status"]["load"]["brokers"]) {
    if (!entry.is_object()) continue;
    const kube::Object said(entry);
    const auto amount = [&](const char* field) {
      const int64_t value = said.number_at({field}, -1);
      return value < 0 ? std::nullopt : std::optional(static_cast<uint64_t>(value));
    };
    for (BrokerView& broker : brokers) {
      if (broker.id != said.number_at({"id"}, -1)) continue;
      if (const auto percent = amount("cpuPercent")) broker.load.cpu_percent = static_cast<double>(*percent);
      broker.load.received_bytes = amount("receivedBytesPerSecond");
      broker.load.sent_bytes = amount("sentBytesPerSecond");
      broker.load.log_bytes = amount("logBytes");
    }
  }
}

Json text_or_null(const std::string& text) { return text.empty() ? Json(nullptr) : Json(text); }
Json number_or_null(std::optional<int64_t> number) { return number ? Json(*number) : Json(nullptr); }

}  // namespace

std::string ClusterView::title() const {
  return name_space == api::kDefaultNamespace ? name : name + " in namespace " + name_space;
}

std::vector<ConditionView> conditions_of(const kube::Object& object) {
  std::vector<ConditionView> result;
  if (!object.has({"status", "conditions"})) return result;
  for (const Json& condition : object.json()["status"]["conditions"]) {
    result.push_back({condition.value("type", ""), condition.value("status", ""), condition.value("reason", ""),
                      condition.value("message", ""), condition.value("lastTransitionTime", "")});
  }
  return result;
}

std::optional<ConditionView> ready_of(const kube::Object& object) {
  if (object.number_at({"status", "observedGeneration"}, -1) != object.generation()) return std::nullopt;
  for (ConditionView& condition : conditions_of(object)) {
    if (condition.type == "Ready") return std::move(condition);
  }
  return std::nullopt;
}

Result<std::vector<kube::Object>> visible_topics(kube::Client& kube, const std::string& name_space) {
  Result<std::vector<kube::Object>> all = kube.list("KafkaTopic", "", {});
  if (all || all.error().code != Errc::permission_denied) return all;
  return kube.list("KafkaTopic", name_space, {});
}

Result<std::vector<TopicView>> view_topics(kube::Client& kube, const std::string& name_space, bool is_running) {
  TRY_ASSIGN(const std::vector<kube::Object> objects, kube.list("KafkaTopic", name_space, {}));
  std::vector<TopicView> result;
  for (const kube::Object& object : objects) result.push_back(view_topic(object, is_running));
  return result;
}

Result<std::vector<ClusterView>> view_clusters(kube::Client& kube, const std::string& name_space, bool is_running) {
  TRY_ASSIGN(const std::vector<kube::Object> objects, kube.list("KafkaCluster", name_space, {}));
  TRY_ASSIGN(const std::vector<kube::Object> topics, visible_topics(kube, name_space));
  std::vector<ClusterView> result;
  for (const kube::Object& object : objects) {
    ClusterView view{
        .name_space = object.name_space(), .name = object.name(), .wanted = object.number_at({"spec", "replicas"}, 1)};
    set_readiness(object, is_running, view.is_ready, view.reason, view.message);
    view.bootstrap = bootstrap_of(object);
    view.schema_registry = object.text_at({"status", "schemaRegistry", "url"});
    TRY_ASSIGN(const std::vector<plan::PodFacts> pods, controller::observe_pods(kube, view.name_space, view.name));
    for (const plan::PodFacts& pod : pods) {
      const bool ready = is_running && pod.is_ready && !pod.is_deleting;
      view.ready += ready ? 1 : 0;
      view.brokers.push_back({.cluster = view.name,
                              .id = pod.ordinal,
                              .pod = pod.name,
                              .is_process = !pod.local_ports.empty(),
                              .pid = is_running ? pod.local_pid : 0,
                              .kafka = address(pod, first_listener(object)),
                              .rpc = address(pod, std::string(desired::kRpcPortName)),
                              .http = address(pod, std::string(desired::kHttpPortName)),
                              .is_ready = ready,
                              .restarts = pod.restarts});
    }
    add_status(object, view.brokers);
    view.recovery = recovery_of(object);
    if (is_running) {
      add_status_load(object, view.brokers);
      view.scaling = scaling_of(object);
    }
    // The pods show a failed broker earlier than the cluster's status.
    if (view.is_ready && view.ready < view.wanted) {
      view.is_ready = false;
      view.reason = "BrokersNotReady";
      view.message = std::to_string(view.ready) + " of " + std::to_string(view.wanted) + " brokers are ready";
    }
    for (const kube::Object& topic : topics) {
      if (api::cluster_of(topic) == object.key()) view.topics.push_back(view_topic(topic, is_running));
    }
    result.push_back(std::move(view));
  }
  return result;
}

Json status_json(const std::vector<ClusterView>& clusters) {
  Json list = Json::array();
  for (const ClusterView& cluster : clusters) {
    Json brokers = Json::array();
    for (const BrokerView& broker : cluster.brokers) {
      brokers.push_back({{"id", broker.id},
                         {"pid", broker.pid == 0 ? Json(nullptr) : Json(broker.pid)},
                         {"kafka", text_or_null(broker.kafka)},
                         {"rpc", text_or_null(broker.rpc)},
                         {"http", text_or_null(broker.http)},
                         {"ready", broker.is_ready}});
    }
    Json topics = Json::array();
    for (const TopicView& topic : cluster.topics) {
      topics.push_back({{"name", topic.name},
                        {"ready", topic.is_ready},
                        {"partitions", number_or_null(topic.partitions)},
                        {"replicas", number_or_null(topic.replicas)}});
    }
    list.push_back({{"namespace", cluster.name_space},
                    {"name", cluster.name},
                    {"ready", cluster.is_ready},
                    {"bootstrap", text_or_null(cluster.bootstrap)},
                    {"schemaRegistry", text_or_null(cluster.schema_registry)},
                    {"brokers", std::move(brokers)},
                    {"topics", std::move(topics)}});
    add_scaling(cluster.scaling, list.back());
    add_recovery(cluster.recovery, list.back());
  }
  return {{"clusters", std::move(list)}};
}

}  // namespace millrace::cli
