// The verbs get, describe and why, which change nothing.

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ostream>

#include "broker/base/strings.h"
#include "cli/objects/connect_views.h"
#include "cli/objects/verbs.h"
#include "cli/output/blocked.h"
#include "cli/output/brokers.h"
#include "cli/output/outcomes.h"
#include "cli/output/table.h"
#include "cli/output/text.h"
#include "cli/output/units.h"
#include "cli/output/views.h"
#include "operator/api/kafka_connector.h"
#include "operator/api/kafka_group.h"
#include "operator/api/kafka_schema.h"
#include "operator/api/kafka_topic.h"
#include "operator/api/yaml_json.h"
#include "operator/connect/rest/redactor.h"
#include "operator/controller/execute/status.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::cli {

using kube::Json;

namespace {

std::string number(std::optional<int64_t> value) { return value ? std::to_string(*value) : ""; }

void print(World& world, Output output, const Json& value) {
  if (output == Output::json) {
    print_json(world.out, value);
  } else {
    world.out << api::to_yaml(value) << std::flush;
  }
}

Json shown(const kube::Object& object) {
  Json copy = object.json();
  copy["metadata"].erase("managedFields");  // long, and not useful to people
  return copy;
}

// `name` is that of the field or the environment variable that has `value`.
void hide_passwords(const std::string& name, Json& value) {
  if (value.is_array()) {
    for (Json& item : value) hide_passwords(name, item);
  } else if (value.is_object()) {
    const std::string variable = name == "env" ? kube::Object(value).text_at({"name"}) : "";
    for (const auto& [key, member] : value.items()) hide_passwords(key == "value" ? variable : key, member);
  } else if (!value.is_null()) {
    const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
    if (std::string safe = kafka_connect::without_passwords(name, text); safe != text) value = std::move(safe);
  }
}

// The text of a schema may have a field named password, but no value for it.
Json described(const kube::Object& object) {
  Json copy = shown(object);
  if (object.kind() != "KafkaSchema") hide_passwords("spec", copy["spec"]);
  if (object.has({"metadata", "annotations"})) {
    copy["metadata"]["annotations"].erase("kubectl.kubernetes.io/last-applied-configuration");  // a copy of the spec
  }
  return copy;
}

int fail_to_list(World& world, std::string_view kind, const Error& error) {
  if (error.code != Errc::not_found) return fail(world, error.to_string());
  return fail(world, "this Kubernetes cluster does not know the kind " + std::string(kind) +
                         "; install or upgrade Millrace's operator and its CRDs");
}

int print_list(World& world, Output output, kube::Client& kube, std::string_view kind, const std::string& name_space) {
  const Result<std::vector<kube::Object>> objects = kube.list(kind, name_space, {});
  if (!objects) return fail_to_list(world, kind, objects.error());
  Json items = Json::array();
  for (const kube::Object& object : *objects) items.push_back(shown(object));
  print(world, output, {{"apiVersion", "v1"}, {"kind", "List"}, {"items", std::move(items)}});
  return kDone;
}

// A row of `get`. With -A, it begins with the namespace.
std::vector<std::string> listed_row(const ObjectCommand& line, const std::string& name_space,
                                    std::vector<std::string> cells) {
  if (line.has_all_name_spaces) cells.insert(cells.begin(), name_space);
  return cells;
}

int get_clusters(World& world, const ObjectCommand& line, const std::vector<ClusterView>& clusters) {
  Table table(listed_row(line, "NAMESPACE", {"NAME", "READY", "REASON", "BROKERS", "BOOTSTRAP"}));
  for (const ClusterView& one : clusters) {
    table.add(listed_row(line, one.name_space,
                         {one.name, yes_no(one.is_ready), one.reason,
                          std::to_string(one.ready) + "/" + std::to_string(one.wanted), one.bootstrap}));
  }
  table.print(world.out);
  return kDone;
}

int get_topics(World& world, const ObjectCommand& line, const std::vector<TopicView>& topics) {
  Table table(listed_row(line, "NAMESPACE", {"NAME", "TOPIC", "CLUSTER", "READY", "REASON", "PARTITIONS", "REPLICAS"}));
  for (const TopicView& one : topics) {
    table.add(listed_row(line, one.name_space,
                         {one.name, one.topic, one.cluster.name, yes_no(one.is_ready), one.reason,
                          number(one.partitions), number(one.replicas)}));
  }
  table.print(world.out);
  return kDone;
}

ConditionView listed_readiness(const kube::Object& object, bool is_running) {
  if (object.is_deleting()) return {.reason = "Deleting"};
  if (!is_running) return {.reason = "Stopped"};
  return ready_of(object).value_or(ConditionView{.reason = "NotReconciled"});
}

int get_groups(World& world, const ObjectCommand& line, const std::vector<kube::Object>& groups, bool is_running) {
  Table table(listed_row(line, "NAMESPACE", {"NAME", "GROUP", "CLUSTER", "READY", "REASON"}));
  for (const kube::Object& group : groups) {
    const ConditionView ready = listed_readiness(group, is_running);
    const std::string id = group.text_at({"spec", "groupName"});
    table.add(listed_row(line, group.name_space(),
                         {group.name(), id.empty() ? group.name() : id, api::cluster_of(group).name,
                          yes_no(ready.status == "True"), ready.reason}));
  }
  table.print(world.out);
  return kDone;
}

int get_users(World& world, const ObjectCommand& line, const std::vector<kube::Object>& users, bool is_running) {
  Table table(
      listed_row(line, "NAMESPACE", {"NAME", "USER", "CLUSTER", "READY", "REASON", "AUTHENTICATION", "SECRET"}));
  for (const kube::Object& user : users) {
    const ConditionView ready = listed_readiness(user, is_running);
    const std::string logins = join(user.json().value("/spec/authentication"_json_pointer, Json::array()), ",",
                                    [](const Json& login) { return login.value("type", ""); });
    table.add(
        listed_row(line, user.name_space(),
                   {user.name(), user.text_at({"status", "username"}), api::cluster_of(user).name,
                    yes_no(ready.status == "True"), ready.reason, logins, user.text_at({"status", "secretName"})}));
  }
  table.print(world.out);
  return kDone;
}

int get_mirrors(World& world, const ObjectCommand& line, const std::vector<kube::Object>& mirrors, bool is_running) {
  Table table(
      listed_row(line, "NAMESPACE", {"NAME", "CLUSTER", "READY", "REASON", "STATE", "LAG", "PROMOTION", "SOURCE"}));
  for (const kube::Object& mirror : mirrors) {
    const ConditionView ready = listed_readiness(mirror, is_running);
    const int64_t lag = is_running ? mirror.number_at({"status", "lagSeconds"}, -1) : -1;  // an upper bound
    table.add(listed_row(
        line, mirror.name_space(),
        {mirror.name(), api::cluster_of(mirror).name, yes_no(ready.status == "True"), ready.reason,
         is_running ? mirror.text_at({"status", "state"}) : "", lag < 0 ? "" : "<=" + std::to_string(lag) + "s",
         mirror.text_at({"status", "promotion", "phase"}), mirror.text_at({"spec", "source", "bootstrapServers"})}));
  }
  table.print(world.out);
  return kDone;
}

int get_schemas(World& world, const ObjectCommand& line, const std::vector<kube::Object>& schemas, bool is_running) {
  Table table(listed_row(line, "NAMESPACE", {"NAME", "SUBJECT", "CLUSTER", "READY", "REASON", "VERSION", "ID"}));
  for (const kube::Object& schema : schemas) {
    const ConditionView ready = listed_readiness(schema, is_running);
    const api::KafkaSchemaStatus status = api::schema_status_of(schema);
    table.add(listed_row(line, schema.name_space(),
                         {schema.name(), api::name_in_kafka(schema), api::cluster_of(schema).name,
                          yes_no(ready.status == "True"), ready.reason, number(status.version), number(status.id)}));
  }
  table.print(world.out);
  return kDone;
}

int get_connects(World& world, const ObjectCommand& line, const std::vector<kube::Object>& connects, bool is_running) {
  Table table(
      listed_row(line, "NAMESPACE", {"NAME", "CLUSTER", "READY", "REASON", "WORKERS", "CONNECTORS", "VERSION"}));
  for (const kube::Object& one : connects) {
    const ConditionView ready = listed_readiness(one, is_running);
    const api::KafkaConnectStatus status = api::connect_status_of(one);
    table.add(
        listed_row(line, one.name_space(),
                   {one.name(), api::cluster_of(one).name, yes_no(ready.status == "True"), ready.reason,
                    is_running ? status.workers_ready : "", number(status.connectors), status.version.value_or("")}));
  }
  table.print(world.out);
  return kDone;
}

int get_connectors(World& world, const ObjectCommand& line, const std::vector<kube::Object>& all, bool is_running) {
  Table table(listed_row(line, "NAMESPACE", {"NAME", "CONNECT", "READY", "REASON", "TYPE", "TASKS", "LAG", "CLASS"}));
  for (const kube::Object& one : all) {
    const ConditionView ready = listed_readiness(one, is_running);
    const api::KafkaConnectorStatus status = is_running ? api::connector_status_of(one) : api::KafkaConnectorStatus();
    const std::string class_name = one.text_at({"spec", "class"});
    table.add(listed_row(line, one.name_space(),
                         {one.name(), api::connect_of(one).name, yes_no(ready.status == "True"), ready.reason,
                          one.text_at({"status", "type"}), status.tasks_running.value_or(""), number(status.lag),
                          class_name.substr(class_name.rfind('.') + 1)}));
  }
  table.print(world.out);
  return kDone;
}

// Null for the kinds whose tables need more than their own objects.
decltype(&get_users) table_of_kind(std::string_view kind) {
  if (kind == "KafkaUser") return get_users;
  if (kind == "KafkaGroup") return get_groups;
  if (kind == "KafkaMirror") return get_mirrors;
  if (kind == "KafkaSchema") return get_schemas;
  if (kind == "KafkaConnect") return get_connects;
  return kind == "KafkaConnector" ? get_connectors : nullptr;
}

std::string seconds(std::optional<std::chrono::milliseconds> time) {
  if (!time) return "";
  return std::to_string(time->count() / 1000) + "." + std::to_string(time->count() % 1000 / 100) + "s";
}

std::string optional_size(std::optional<uint64_t> bytes, const char* suffix = "") {
  return bytes ? size_cell(static_cast<double>(*bytes)) + suffix : "";
}

int get_brokers(World& world, const ObjectCommand& line, const std::vector<ClusterView>& clusters, bool is_running) {
  Json list = Json::array();
  Table table(listed_row(line, "NAMESPACE",
                         {"CLUSTER", "ID", "STATE", "VOTES", "LEADERS", "PARTITIONS", "IN-SYNC", "RACK", "PERMIT",
                          "DECOMMISSION", "HEARD", "KAFKA", "PID", "RESTARTS", "CPU", "IN", "OUT", "LOGS"}));
  for (const ClusterView& cluster : clusters) {
    for (const BrokerRow& row : broker_rows(cluster, world.brokers, is_running)) {
      list.push_back(to_json(row));
      if (line.has_all_name_spaces) list.back()["namespace"] = cluster.name_space;
      const std::optional<metadata::BrokerReport>& said = row.said;
      const auto count = [&](int32_t metadata::ReplicaCounts::*field, std::optional<int64_t> seen = {}) {
        return said ? std::to_string(said->counts.*field) : number(seen);
      };
      const LoadView load = row.load();
      table.add(listed_row(
          line, cluster.name_space,
          {cluster.name, std::to_string(row.pod.id), row.state, row.votes ? yes_no(*row.votes) : "",
           count(&metadata::ReplicaCounts::leaders, row.pod.leaders),
           count(&metadata::ReplicaCounts::replicas, row.pod.partitions), count(&metadata::ReplicaCounts::in_sync),
           said ? said->rack : row.pod.rack, said && said->permit ? said->permit->holder : "",
           said ? progress_words(said->decommission) : "", said ? seconds(said->heard_ago) : "", row.pod.kafka,
           row.pod.pid == 0 ? "" : std::to_string(row.pod.pid), std::to_string(row.pod.restarts),
           load.cpu_percent ? decimal_text(*load.cpu_percent, 0) + "%" : "", optional_size(load.received_bytes, "/s"),
           optional_size(load.sent_bytes, "/s"), optional_size(load.log_bytes)}));
    }
  }
  if (line.output == Output::table) {
    table.drop_empty_columns();
    table.print(world.out);
  } else {
    print(world, line.output, list);
  }
  return kDone;
}

int unknown_kind(World& world, const std::string& kind, const std::string& choices) {
  fail(world, "unknown kind " + kind + "; use " + choices);
  return kUsage;
}

void print_events(World& world, kube::Client& kube, const kube::Object& object) {
  const Result<std::vector<kube::Object>> events = kube.events_about(object.key());
  Table table({"LAST", "TYPE", "REASON", "COUNT", "MESSAGE"});
  if (events) {
    for (const kube::Object& event : *events) {
      if (event.text_at({"regarding", "uid"}) != object.uid()) continue;
      const std::string again = event.text_at({"series", "lastObservedTime"});
      const std::optional<Timestamp> last = kube::time_of(again.empty() ? event.text_at({"eventTime"}) : again);
      table.add({last ? kube::time_text(*last) : "", event.text_at({"type"}), event.text_at({"reason"}),
                 std::to_string(event.number_at({"series", "count"}, 1)), event.text_at({"note"})});
    }
  }
  if (table.empty()) return;
  world.out << "Events:\n";
  table.print(world.out, "  ");
}

void print_indented(World& world, const std::string& title, const Json& value) {
  world.out << title << ":\n";
  const std::string text = api::to_yaml(value);
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size());
    world.out << "  " << printable(text.substr(at, end - at)) << "\n";
    at = end + 1;
  }
}

// Asks the brokers only if the cluster is not ready.
Status add_quorum(World& world, const ObjectCommand& line, kube::Client& kube, std::vector<Blocked>& all) {
  TRY_ASSIGN(const std::vector<ClusterView> clusters, view_clusters(kube, line.name_space, /*is_running=*/true));
  for (const ClusterView& cluster : clusters) {
    if (cluster.name != line.name || cluster.is_ready) continue;
    const std::optional<QuorumTrouble> trouble = quorum_trouble(cluster, world.brokers);
    if (!trouble) continue;
    all.push_back({"metadata quorum", trouble->rule,
                   trouble->since_ms == kNoTimestamp ? "" : kube::time_text(trouble->since_ms), trouble->why});
  }
  return ok();
}

void add_unready(const ObjectCommand& line, const std::vector<kube::Object>& objects, std::vector<Blocked>& all) {
  for (const kube::Object& object : objects) {
    if (api::cluster_of(object) != kube::ObjectKey{"KafkaCluster", line.name_space, line.name}) continue;
    const std::optional<ConditionView> state = ready_of(object);
    if (state && state->status == "True") continue;
    all.push_back({object.kind() + " " + object.name(), state ? state->reason : "NotReconciled",
                   state ? state->since : "",
                   state ? state->message : "the operator has not processed the latest specification yet"});
  }
}

Status add_unready_resources(const ObjectCommand& line, kube::Client& kube, std::vector<Blocked>& all) {
  TRY_ASSIGN(const std::vector<kube::Object> topics, visible_topics(kube, line.name_space));
  add_unready(line, topics, all);
  // The user may see only one namespace or none of these resources, and an older operator lacks their CRDs.
  for (const char* const kind : {"KafkaMirror", "KafkaSchema"}) {
    Result<std::vector<kube::Object>> objects = kube.list(kind, "", {});
    if (!objects && objects.error().code == Errc::permission_denied) objects = kube.list(kind, line.name_space, {});
    if (objects) {
      add_unready(line, *objects, all);
    } else if (objects.error().code != Errc::permission_denied && objects.error().code != Errc::not_found) {
      return objects.error();
    }
  }
  return ok();
}

Status add_blocks_of_cluster(World& world, const ObjectCommand& line, kube::Client& kube, const kube::Object& cluster,
                             std::vector<Blocked>& all) {
  TRY(add_quorum(world, line, kube, all));
  for (Blocked& one : blocks_of(cluster, world.clock.wall_ms())) all.push_back(std::move(one));
  TRY(add_unready_resources(line, kube, all));
  TRY_ASSIGN(const ConnectResources found, connect_resources_of(kube, cluster));
  for (const kube::Object& one : found.connects) add_worker_blocks(line, kube, one, all);
  for (const kube::Object& one : found.connectors) add_connector_block(line, one, all);
  return ok();
}

// For a KafkaConnector and its workers, or a KafkaConnect and its connectors.
Status add_blocks_of_connect(const ObjectCommand& line, kube::Client& kube, const kube::Object& object,
                             std::vector<Blocked>& all) {
  if (object.kind() == "KafkaConnector") {
    add_connector_block(line, object, all);
    if (const Result<kube::Object> group = kube.get(api::connect_of(object)))
      add_worker_blocks(line, kube, *group, all);
    return ok();
  }
  add_worker_blocks(line, kube, object, all);
  TRY_ASSIGN(const std::vector<kube::Object> connectors, kube.list("KafkaConnector", line.name_space, {}));
  for (const kube::Object& one : connectors) {
    if (api::connect_of(one) == object.key()) add_connector_block(line, one, all);
  }
  return ok();
}

std::string unblocked_words(const kube::Object& object) {
  if (object.kind() == "KafkaConnector") return " is " + object.text_at({"spec", "state"}) + ", as specified.";
  return std::string(" and its ") + (object.kind() == "KafkaConnect" ? "connectors" : "topics") +
         " match their specifications.";
}

}  // namespace

int get(World& world, const ObjectCommand& line, kube::Client& kube, bool is_running) {
  const kube::Kind* kind = kube::find_kind(line.kind);
  const bool brokers = line.kind == "brokers" || line.kind == "broker";
  const bool topics = kind != nullptr && kind->name == "KafkaTopic";
  const bool clusters = kind != nullptr && kind->name == "KafkaCluster";
  const auto list = table_of_kind(kind == nullptr ? "" : kind->name);
  if (!brokers && !topics && !clusters && list == nullptr) {
    return unknown_kind(world, line.kind,
                        "clusters, topics, users, groups, mirrors, schemas, connects, connectors or brokers");
  }
  const std::string name_space = line.has_all_name_spaces ? "" : line.name_space;
  if (!brokers && line.output != Output::table) return print_list(world, line.output, kube, kind->name, name_space);
  if (list != nullptr) {
    const Result<std::vector<kube::Object>> all = kube.list(kind->name, name_space, {});
    return all ? list(world, line, *all, is_running) : fail_to_list(world, kind->name, all.error());
  }
  if (topics) {
    const Result<std::vector<TopicView>> all = view_topics(kube, name_space, is_running);
    return all ? get_topics(world, line, *all) : fail(world, all.error().to_string());
  }
  const Result<std::vector<ClusterView>> view = view_clusters(kube, name_space, is_running);
  if (!view) return fail(world, view.error().to_string());
  return clusters ? get_clusters(world, line, *view) : get_brokers(world, line, *view, is_running);
}

int describe(World& world, const ObjectCommand& line, kube::Client& kube, bool is_running) {
  const kube::Kind* kind = kube::find_kind(line.kind);
  if (kind == nullptr || !kind->name.starts_with("Kafka"))
    return unknown_kind(world, line.kind, "cluster, topic, user, group, mirror, schema, connect or connector");
  const kube::ObjectKey key{std::string(kind->name), line.name_space, line.name};
  const Result<kube::Object> object = kube.get(key);
  if (!object) return fail_to_get(world, line, key, object.error());
  if (line.output != Output::table) {
    print(world, line.output, described(*object));
    return kDone;
  }
  world.out << "Kind:       " << object->kind() << "\nName:       " << object->name()
            << "\nNamespace:  " << object->name_space()
            << "\nCreated:    " << object->text_at({"metadata", "creationTimestamp"})
            << "\nGeneration: " << object->generation() << "\n";
  if (object->is_deleting())
    world.out << "Deleting:   since " << object->text_at({"metadata", "deletionTimestamp"}) << "\n";
  if (!is_running) world.out << "Stopped:    status and conditions are from the last run\n";
  print_indented(world, "Spec", described(*object)["spec"]);
  Json status = object->has({"status"}) ? object->json()["status"] : Json::object();
  status.erase("conditions");
  if (!status.empty()) print_indented(world, "Status", status);
  Table table({"TYPE", "STATUS", "REASON", "SINCE", "MESSAGE"});
  for (const ConditionView& one : conditions_of(*object))
    table.add({one.type, one.status, one.reason, one.since, one.message});
  world.out << "Conditions:\n";
  if (table.empty()) {
    world.out << "  none yet\n";
  } else {
    table.print(world.out, "  ");
  }
  print_events(world, kube, *object);
  return kDone;
}

int why(World& world, const ObjectCommand& line, kube::Client& kube, bool is_running) {
  const kube::Kind* const kind = kube::find_kind(line.kind.empty() ? "cluster" : line.kind);
  if (kind == nullptr || (kind->name != "KafkaCluster" && !kind->name.starts_with("KafkaConnect"))) {
    return unknown_kind(world, line.kind, "cluster, connect or connector");
  }
  const kube::ObjectKey key{std::string(kind->name), line.name_space, line.name};
  const Result<kube::Object> object = kube.get(key);
  if (!object) return fail_to_get(world, line, key, object.error());
  std::vector<Blocked> all;
  if (is_running) {
    const Status added = key.kind == "KafkaCluster" ? add_blocks_of_cluster(world, line, kube, *object, all)
                                                    : add_blocks_of_connect(line, kube, *object, all);
    if (!added) return fail(world, added.error().to_string());
  }
  if (line.output == Output::json) {
    print_json(world.out, why_json(*object, all, is_running));
    return kDone;
  }
  if (!is_running) {
    world.out << "The local cluster is stopped; start it with `millrace local up`." << std::endl;
    return kDone;
  }
  Table table({"OBJECT", "RULE", "SINCE", "WHY"});
  for (const Blocked& one : all) table.add({one.object, one.rule, one.since, one.why});
  if (table.empty()) {
    world.out << "Nothing is blocked: " << key.kind << " " << line.name << unblocked_words(*object) << std::endl;
  } else {
    table.print(world.out);
  }
  print_scaling(world.out, scaling_of(*object));
  print_recovery(world.out, recovery_of(*object));
  for (const ConditionView& one : conditions_of(*object)) {
    if (one.type == plan::kWarning && one.status == "True") {
      world.out << "Warning: " << key.kind << " " << line.name << ", " << one.reason << ": " << printable(one.message)
                << std::endl;
    }
  }
  return kDone;
}

}  // namespace millrace::cli
