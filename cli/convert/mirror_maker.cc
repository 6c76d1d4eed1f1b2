// The flows of MirrorMaker 2, from its own properties or from Strimzi's KafkaMirrorMaker2.
#include <algorithm>
#include <array>
#include <map>
#include <nlohmann/json.hpp>

#include "broker/base/config_table.h"
#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "cli/convert/parts.h"

namespace millrace::convert {

namespace {

using Settings = std::map<std::string, std::string>;
constexpr size_t kFlowEndsMax = 100;  // clusters or flows of one input

struct Flow {
  std::string from, to;  // aliases
  std::string target_servers;
  Json source{};  // the field of the KafkaMirror
  Settings settings{};
};

std::string take_setting(Settings& settings, std::initializer_list<const char*> names, const char* otherwise = "") {
  std::optional<std::string> value;
  for (const char* const name : names) {
    auto found = settings.extract(name);
    if (found && !value) value = trim(found.mapped());
  }
  return value.value_or(otherwise);
}

// MirrorMaker takes lists of names and regular expressions.
Json selection_of(const std::string& included, const std::string& excluded) {
  const auto pattern_of = [](const std::string& list) {
    std::vector<std::string> parts = split_list(list);
    std::erase(parts, "");
    return millrace::join(parts, "|");
  };
  Json selection{{"pattern", pattern_of(included)}};
  if (!pattern_of(excluded).empty()) selection["exclude"] = pattern_of(excluded);
  return selection;
}

// The settings for MirrorMaker's own topics, tasks and timers.
bool is_of_machinery(std::string_view name) {
  constexpr auto kStarts = std::to_array<std::string_view>(
      {"checkpoints.", "config.storage.", "dedicated.mode.", "emit.", "enabled", "heartbeats.", "key.converter",
       "offset-syncs.", "offset.", "refresh.", "replication.policy.", "status.storage.", "sync.", "tasks.max",
       "value.converter"});
  return std::any_of(kStarts.begin(), kStarts.end(), [&](std::string_view start) { return name.starts_with(start); });
}

std::string cluster_name_of(const Flow& flow, const std::string& at, Notes& notes) {
  for (const std::string_view label :
       split(std::string_view(flow.target_servers).substr(0, flow.target_servers.find(':')), '.')) {
    if (!kafka_of_service(label).empty()) return std::string(kafka_of_service(label));
  }
  const std::string name = object_name_like(flow.to);
  notes.lost(at, "the target's address is not used. The records go to the KafkaCluster " + name +
                     "; choose another one with --cluster");
  return name;
}

Json mirror_spec_of(Flow flow, const std::string& cluster, Notes& notes) {
  const std::string at = flow.from + "->" + flow.to;
  Settings& settings = flow.settings;
  Json spec{{"clusterRef", {{"name", cluster.empty() ? cluster_name_of(flow, at, notes) : cluster}}},
            {"source", std::move(flow.source)}};
  spec["topics"] = selection_of(
      take_setting(settings, {"topics"}, ".*"),
      take_setting(settings, {"topics.exclude", "topics.blacklist"}, R"(mm2.*\.internal,.*\.replica,__.*)"));
  const bool syncs_groups = equal_ignoring_case(take_setting(settings, {"sync.group.offsets.enabled"}), "true");
  const std::string groups = take_setting(settings, {"groups"}, syncs_groups ? ".*" : "");
  const std::string left_out =
      take_setting(settings, {"groups.exclude", "groups.blacklist"}, "console-consumer-.*,connect-.*,__.*");
  if (!groups.empty()) spec["groups"] = selection_of(groups, left_out);
  if (const int32_t factor = parse_number<int32_t>(take_setting(settings, {"replication.factor"})).value_or(0);
      factor > 0)
    spec["replicationFactor"] = factor;
  if (!take_setting(settings, {"replication.policy.class"}).ends_with("IdentityReplicationPolicy"))
    notes.lost(at, "the copies have the names of their originals, without the prefix " + flow.from +
                       ". Adapt their consumers");
  if (!equal_ignoring_case(take_setting(settings, {"sync.topic.acls.enabled"}), "false"))
    notes.lost(
        at, "no ACLs are copied. Set spec.acls to copy them, which unlike MirrorMaker includes permissions to write");
  for (const auto& [name, value] : settings)
    is_of_machinery(name) ? notes.unneeded(name) : notes.lost(name, "a KafkaMirror has no such setting");
  return spec;
}

bool is_client_setting(std::string_view name) {
  return name == "bootstrap.servers" || name.starts_with("security.") || name.starts_with("sasl.") ||
         name.starts_with("ssl.");
}

// MirrorMaker reads a source with a consumer and an admin client, which can have settings of their own.
std::string client_property(std::string name) {
  for (const std::string_view prefix : {"source.cluster.", "source.", "consumer.", "admin."}) {
    if (name.starts_with(prefix)) name.erase(0, prefix.size());
  }
  return name;
}

// No secret value appears in the result or in a note.
Json source_of_properties(const Settings& client, const std::string& alias, Notes& notes) {
  Json source = Json::object();
  std::vector<std::string> secret;
  for (const auto& [name, value] : client) {
    if (name == "bootstrap.servers") {
      source["bootstrapServers"] = millrace::join(split_list(value), ",");
    } else if (name == "security.protocol" || name == "sasl.mechanism" ||
               name == "ssl.endpoint.identification.algorithm") {
      source["config"][name] = value;
    } else {
      secret.push_back(name);
    }
  }
  if (secret.empty()) return source;
  source["secretRef"]["name"] = object_name_like(alias + "-login");
  notes.lost(alias, "create the Secret " + text_of(source["secretRef"]["name"]) + ". Its key client.properties needs " +
                        millrace::join(secret, ", ") + ", and each file that they name needs a key with its name");
  return source;
}

Result<std::vector<Flow>> flows_of_properties(const Json& given, Notes& notes) {
  const std::vector<std::string> aliases = split_list(text_of(given["clusters"]));
  if (aliases.size() > kFlowEndsMax) return Error{Errc::invalid_argument, "has more than 100 clusters"};
  Settings common, common_client;
  std::map<std::string, Settings> clients, flows;
  for (const auto& [name, value] : given.items()) {
    const auto is_prefix = [&whole = name](const std::string& alias) { return whole.starts_with(alias + "."); };
    const size_t arrow = name.find("->");
    const std::string rest = arrow == std::string::npos ? name : name.substr(arrow + 2);
    const auto to = std::find_if(aliases.begin(), aliases.end(),
                                 [&](const std::string& one) { return rest.starts_with(one + "."); });
    const auto own = std::find_if(aliases.begin(), aliases.end(), is_prefix);
    if (arrow != std::string::npos && to != aliases.end()) {
      flows[name.substr(0, arrow + 2) + *to][rest.substr(to->size() + 1)] = text_of(value);
    } else if (own != aliases.end() && is_client_setting(client_property(name.substr(own->size() + 1)))) {
      clients[*own][client_property(name.substr(own->size() + 1))] = text_of(value);
    } else if (name != "clusters") {
      (is_client_setting(name) ? common_client : common)[name] = text_of(value);
    }
  }
  std::vector<Flow> found;
  for (const std::string& from : aliases) {
    for (const std::string& to : aliases) {
      Settings settings = flows[std::string(from).append("->").append(to)];
      settings.insert(common.begin(), common.end());
      if (from == to || !equal_ignoring_case(take_setting(settings, {"enabled"}), "true")) continue;
      if (found.size() == kFlowEndsMax) return Error{Errc::invalid_argument, "has more than 100 flows"};
      Settings client;
      for (const auto& [name, value] : Settings(settings)) {
        if (!is_client_setting(client_property(name))) continue;
        client[client_property(name)] = value;
        settings.erase(name);
      }
      client.insert(clients[from].begin(), clients[from].end());
      client.insert(common_client.begin(), common_client.end());
      if (!client.contains("bootstrap.servers"))
        return Error{Errc::invalid_argument, "lacks " + from + ".bootstrap.servers"};
      const auto servers = clients[to].find("bootstrap.servers");
      found.push_back({from, to, servers == clients[to].end() ? "" : servers->second,
                       source_of_properties(client, from, notes), std::move(settings)});
    }
  }
  return found;
}

Json source_of_strimzi(const Json& cluster, Notes& notes) {
  const std::string alias = string_at(cluster, "alias"), login = string_at(cluster, "authentication.type");
  const bool has_tls = !value_at(cluster, "tls").is_null(), has_sasl = !login.empty() && login != "tls";
  Json source{{"bootstrapServers", value_at(cluster, "bootstrapServers")}};
  if (has_tls || has_sasl)
    source["config"]["security.protocol"] = !has_sasl ? "SSL" : has_tls ? "SASL_SSL" : "SASL_PLAINTEXT";
  if (const Json& trusted = value_at(cluster, "tls.trustedCertificates"); trusted.is_array() && !trusted.empty()) {
    source["caSecretRef"]["name"] = string_at(trusted[0], "secretName");
    if (const std::string key = string_at(trusted[0], "certificate"); !key.empty()) source["caSecretRef"]["key"] = key;
    if (trusted.size() > 1 || !string_at(trusted[0], "pattern").empty())
      notes.lost(alias,
                 "only one key of one Secret is trusted. Put all certificates into the one that "
                 "spec.source.caSecretRef names");
  }
  if (login == "tls") {
    source["secretRef"]["name"] = string_at(cluster, "authentication.certificateAndKey.secretName");
    notes.lost(alias, "its Secret needs the keys user.crt and user.key, or tls.crt and tls.key");
  } else if (login == "plain" || login.starts_with("scram-sha-")) {
    source["secretRef"]["name"] = string_at(cluster, "authentication.passwordSecret.secretName");
    source["config"]["sasl.mechanism"] = to_upper(login);
    notes.lost(alias, "its Secret needs the key sasl.jaas.config, as a KafkaUser's has, or else username and password");
  } else if (has_sasl) {
    source["secretRef"]["name"] = object_name_like(alias + "-login");
    notes.lost(
        alias,
        "create the Secret of spec.source.secretRef, with the settings of the login in its key client.properties");
  }
  if (string_at(cluster, "bootstrapServers").find('.') == std::string::npos)
    notes.lost(alias, "its address names no namespace. Add that if the KafkaMirror is in another one");
  if (!value_at(cluster, "config").empty())
    notes.lost(alias, "its config is left out. Copy what the connection needs to spec.source.config");
  return source;
}

// In v1beta2, the flows name entries of spec.clusters. In v1, they have their sources, and share spec.target.
Result<std::vector<Flow>> flows_of_strimzi(const Json& spec, Notes& notes) {
  const Json &mirrors = value_at(spec, "mirrors"), &clusters = value_at(spec, "clusters");
  if (!mirrors.is_array() || mirrors.size() > kFlowEndsMax || clusters.size() > kFlowEndsMax)
    return Error{Errc::invalid_argument, "needs lists of at most 100 items at spec.mirrors and spec.clusters"};
  const auto cluster_of_flow = [&](const Json& own, const std::string& alias) -> const Json& {
    const auto named = std::find_if(clusters.begin(), clusters.end(),
                                    [&](const Json& one) { return string_at(one, "alias") == alias; });
    return own.is_null() && named != clusters.end() ? *named : own;
  };
  std::vector<Flow> found;
  for (const Json& mirror : mirrors) {
    const Json& source = cluster_of_flow(value_at(mirror, "source"), string_at(mirror, "sourceCluster"));
    const Json& target = cluster_of_flow(value_at(spec, "target"), string_at(mirror, "targetCluster"));
    if (source.is_null() || target.is_null())
      return Error{Errc::invalid_argument, "has a mirror whose source or target is not defined"};
    Flow flow{string_at(source, "alias"), string_at(target, "alias"), string_at(target, "bootstrapServers")};
    if (value_at(mirror, "sourceConnector").is_null()) {
      notes.lost(flow.from + "->" + flow.to, "it has no sourceConnector, so it copies no records and is left out");
      continue;
    }
    flow.source = source_of_strimzi(source, notes);
    for (const char* const path : {"checkpointConnector.config", "sourceConnector.config"}) {
      TRY_ASSIGN(const Json config, connect_properties(value_at(mirror, path), notes));
      for (const auto& [name, value] : config.items()) flow.settings[name] = text_of(value);
    }
    for (const std::string what : {"topics", "groups"}) {
      for (const auto& [field, ending] :
           {std::pair("Pattern", ""), {"BlacklistPattern", ".exclude"}, {"ExcludePattern", ".exclude"}}) {
        if (const std::string text = string_at(mirror, what + field); !text.empty())
          flow.settings[what + ending] = text;
      }
    }
    if (value_at(mirror, "sourceConnector.pause") == true || string_at(mirror, "sourceConnector.state") == "paused" ||
        string_at(mirror, "sourceConnector.state") == "stopped" || value_at(spec, "replicas") == 0)
      flow.settings["paused"] = "true";
    found.push_back(std::move(flow));
  }
  for (const auto& [name, value] : spec.items()) {
    if (name != "mirrors" && name != "clusters" && name != "target" && name != "connectCluster")
      notes.unneeded("spec." + name);
  }
  return found;
}

}  // namespace

Result<std::vector<Json>> mirrors_of(const Source& maker, const std::string& cluster, Notes& notes) {
  const Json& given = value_at(maker.object.json(), "spec");
  const bool is_plain = maker.object.kind() == kPlainMirrors;
  TRY_ASSIGN(std::vector<Flow> flows, is_plain ? flows_of_properties(given, notes) : flows_of_strimzi(given, notes));
  if (flows.empty()) notes.lost("", "it has no enabled flow, such as A->B.enabled = true");
  if (!cluster.empty() && !is_object_name(cluster))
    return Error{Errc::invalid_argument, "needs a valid name in --cluster"};
  if (!cluster.empty() &&
      std::any_of(flows.begin(), flows.end(), [&](const Flow& one) { return one.to != flows.front().to; }))
    return Error{Errc::invalid_argument, "has flows with different targets, so leave out --cluster"};
  std::vector<Json> made;
  for (Flow& flow : flows) {
    const auto is_reverse = [&](const Flow& other) { return other.from == flow.to && other.to == flow.from; };
    const bool has_reverse = std::any_of(flows.begin(), flows.end(), is_reverse);
    Json metadata = metadata_of(maker.object);
    if (is_plain || flows.size() > 1)
      metadata["name"] = object_name_like((is_plain ? "" : maker.object.name() + "-") + flow.from + "-to-" + flow.to);
    const bool is_paused = take_setting(flow.settings, {"paused"}) == "true";
    Json spec = mirror_spec_of(flow, cluster, notes);
    if (is_paused || has_reverse) spec["paused"] = true;
    if (has_reverse)
      notes.lost("",
                 "copies are read-only, so a topic can go in only one direction. The mirrors in both directions are "
                 "paused until you select their topics");
    made.push_back({{"apiVersion", "millrace.dev/v1alpha1"},
                    {"kind", "KafkaMirror"},
                    {"metadata", std::move(metadata)},
                    {"spec", std::move(spec)}});
  }
  return made;
}

}  // namespace millrace::convert
