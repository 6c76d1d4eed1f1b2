// Sets each field of a KafkaCluster and compares the resulting processes of the local backend. Each field of the schema
// must change something, be refused, or be named in the warning.

#include <algorithm>
#include <nlohmann/json.hpp>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "broker/io/sim/sim_random.h"
#include "operator/api/schema.h"
#include "operator/api/schema_tree.h"
#include "operator/desired/live_properties.h"
#include "operator/desired/names.h"
#include "operator/local/pod_command.h"
#include "operator/local/stateful_sets.h"
#include "operator/local/store.h"
#include "operator/plan/cluster/cluster_balancing.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/rollout/cluster_rollout.h"

namespace millrace::controller {
namespace {

using kube::Json;
using Pointer = Json::json_pointer;

kube::Object cluster_object(Json spec) {
  return kube::Object(Json{{"apiVersion", "millrace.dev/v1alpha1"},
                           {"kind", "KafkaCluster"},
                           {"metadata", {{"name", "orders"}, {"namespace", "default"}, {"uid", "u1"}}},
                           {"spec", std::move(spec)}});
}

Json words(const Json& whole, std::initializer_list<const char*> names) {
  Json result = Json::object();
  for (const char* name : names) result[name] = whole.contains(name) ? whole[name] : Json();
  return result;
}

// Everything in the processes, their files and the names of their pods that depends on the specification.
Json footprint(const api::KafkaCluster& cluster) {
  io::sim::SimFileSystem fs;
  io::sim::SimClock clock;
  io::sim::SimRandom random{1};
  const auto store =
      *local::Store::open({.directory = "/state", .fs = &fs, .clock = &clock, .random = &random, .admit = {}});
  Json result;
  for (const kube::Object& object : desired::objects_of(cluster, {.is_local = true}, "id")) {
    // The owner does not exist in this store.
    Json free = object.json();
    free["metadata"].erase("ownerReferences");
    EXPECT_TRUE(store->create(kube::Object(free)).has_value());
    if (object.kind() != "ConfigMap") continue;
    const std::string hash = kube::Object::parse(object.annotation(desired::kMadeAs))
                                 ->text_at({"template", "metadata", "annotations", desired::kTemplateHash});
    for (const auto& [name, text] : object.json()["data"].items()) {
      result["files"][name.starts_with(hash) ? name.substr(hash.size()) : name] = text;
    }
  }
  EXPECT_TRUE(local::reconcile_stateful_sets(*store).has_value());
  const std::vector<kube::Object> pods = *store->list("Pod", "", {});
  for (const kube::Object& pod : pods) {
    const local::Ports ports = local::wanted_ports(pod);
    const auto environment = local::environment_of(pod, ports);
    const auto arguments = local::arguments_of(pod, environment, {});
    const local::Probe probe = local::readiness_of(pod, ports);
    Json metadata = words(pod.json()["metadata"], {"labels", "annotations"});
    metadata["labels"].erase("controller-revision-hash");
    metadata["annotations"].erase(std::string(desired::kTemplateHash));
    metadata["annotations"].erase("millrace.dev/config-prefix");
    Json volumes;
    if (const auto all = local::volumes_of(pod)) {
      for (const local::Volume& one : *all) {
        volumes.push_back({one.name, static_cast<int>(one.source), one.object, one.mount_path});
      }
    }
    result["pods"].push_back(
        {{"metadata", std::move(metadata)},
         {"environment", environment},
         {"arguments", arguments ? Json(*arguments) : Json(arguments.error().context)},
         {"ports", local::ports_text(ports)},
         {"volumes", std::move(volumes)},
         {"probe", {probe.path, probe.port, probe.period.count(), probe.timeout.count(), probe.failures_max}},
         {"grace", local::grace_of(pod).count()}});
  }
  const std::vector<kube::Object> claims = *store->list("PersistentVolumeClaim", "", {});
  plan::ClusterObserved seen;
  for (const kube::Object& claim : claims) seen.claims.push_back({.name = claim.name(), .cluster_id = "id"});
  plan::Plan marks;
  plan::plan_claims(cluster, seen, marks);
  for (const plan::Step& step : marks.steps) {
    result["claims"].push_back(std::get<plan::MarkClaim>(step).claim.json()["metadata"].contains("ownerReferences"));
  }
  return result;
}

// What a restart waits for after the first broker, and what becomes of it if that broker crashes.
Json rolled_out(const api::KafkaCluster& cluster) {
  const desired::Defaults defaults{.version = "1", .is_local = true};
  api::KafkaCluster restarted = cluster;
  Json object = cluster.object.json();
  object["metadata"]["annotations"]["millrace.dev/restart"] = "1";
  restarted.object = kube::Object(object);
  plan::ClusterObserved seen;
  seen.owned = plan::wanted_objects(cluster, seen, defaults);
  const std::vector<kube::Object> next = plan::wanted_objects(restarted, seen, defaults);
  seen.pods = {{.ordinal = 0, .template_hash = desired::template_hash_of(next.back()), .is_ready = true},
               {.ordinal = 1, .template_hash = desired::template_hash_of(seen.owned.back()), .is_ready = true}};
  const auto rollout = [&] { return plan::Rollout(restarted, plan::wanted_objects(restarted, seen, defaults), seen); };
  const std::string waits = rollout().wait().value_or(plan::Block()).message;
  seen.pods[0].crash = plan::Crash();
  plan::Plan made{.conditions = {plan::Condition()}};
  rollout().tell(made);
  return Json::array({waits, made.conditions.back().reason});
}

// What the plan for a running cluster says about rollouts, balancing, live properties and the number of brokers.
Json planned(const api::KafkaCluster& cluster) {
  const plan::ClusterObserved seen{.kafka = {.is_reachable = true, .balancer = metadata::BalancerReport()}};
  plan::Plan made;
  plan::plan_balancing(cluster, seen, made);
  Json result{plan::plan_cluster(cluster, seen, {.version = "1", .is_local = true}).advice.has_value()};
  result.push_back(rolled_out(cluster));
  if (const api::Config live = desired::live_config(cluster); !live.empty()) result.push_back(live);
  for (const plan::Step& step : made.steps) {
    for (const auto& [name, value] : std::get<plan::AlterBrokerConfig>(step).changes)
      result.push_back(value.value_or(""));
  }
  return result;
}

// What happens to `field` of `spec`: "effect", "planned", "refused" or "named". `base` is `spec` without the field.
std::string fate(const Json& base, const Json& spec, const std::string& field) {
  const auto before = api::KafkaCluster::from(cluster_object(base));
  const auto after = api::KafkaCluster::from(cluster_object(spec));
  if (!after) return "invalid: " + after.error().context;
  const auto named = plan::ignored_locally(*after);
  const bool is_named = std::any_of(named.begin(), named.end(), [&](const std::string& one) {
    return one == field || field.starts_with(one + ".") || field.starts_with(one + "[");
  });
  std::string result;
  if (!plan::faults(*after, {.version = "1", .is_local = true}).empty()) result += "refused ";
  if (is_named) result += "named ";
  if (footprint(*before) != footprint(*after)) result += "effect ";
  if (planned(*before) != planned(*after)) result += "planned ";
  if (!result.empty()) result.pop_back();
  return result.empty() ? "ignored in silence" : result;
}

void leaves_of(const Json& schema, const std::string& at, std::vector<std::string>& found) {
  const bool repeats_peers_of_listener = at == "/console/networkPolicyPeers" || at == "/networkPolicy/metricsPeers";
  if (schema.contains("properties") && !schema.contains("x-kubernetes-preserve-unknown-fields")) {
    for (const auto& [name, below] : schema["properties"].items())
      leaves_of(below, std::string(at).append("/").append(name), found);
  } else if (schema.contains("items") && !repeats_peers_of_listener) {
    leaves_of(schema["items"], at + "/0", found);
  } else {
    found.push_back(at);
  }
}

TEST(LocalEffect, every_field_of_the_schema_does_something_is_refused_or_is_named) {
  const Json listener{{"name", "plain"}, {"port", 9092}, {"type", "internal"}};
  const Json base{{"storage", {{"type", "ephemeral"}}}, {"listeners", Json::array({listener})}};
  const Json claims{{"storage", {{"type", "persistent-claim"}, {"size", "1Gi"}}},
                    {"listeners", Json::array({listener})}};
  Json outside = base;
  outside["listeners"][0]["type"] = "loadbalancer";
  Json on_nodes = base;
  on_nodes["listeners"][0]["type"] = "nodeport";
  Json with_bucket = base;
  with_bucket["objectStorage"] = {{"bucket", "kafka"}, {"region", "a"}, {"credentials", {{"type", "environment"}}}};
  const struct {
    const char* field;
    Json value;
    const char* fate;
  } cases[] = {
      {"/replicas", 3, "effect"},
      {"/version", "9", "refused"},
      {"/image", "other:1", "named"},
      {"/storage/type", "persistent-claim", "effect"},
      {"/storage/size", "2Gi", "named"},
      {"/storage/class", "fast", "named"},
      {"/storage/deleteClaim", true, "effect"},
      {"/storage/replaceLostAfterSeconds", 600, "named"},
      {"/storage/autoGrow/maxSize", "2Gi", "named"},
      {"/storage/autoGrow/atPercent", 70, "named"},
      {"/listeners/0/name", "other", "effect"},
      {"/listeners/0/port", 9095, "effect"},
      {"/listeners/0/type", "nodeport", "named"},
      {"/listeners/0/tls", true, "refused"},
      {"/listeners/0/networkPolicyPeers/0/podSelector/matchLabels", {{"a", "b"}}, "named"},
      {"/listeners/0/networkPolicyPeers/0/podSelector/matchExpressions/0/key", "a", "named"},
      {"/listeners/0/networkPolicyPeers/0/podSelector/matchExpressions/0/operator", "In", "named"},
      {"/listeners/0/networkPolicyPeers/0/podSelector/matchExpressions/0/values/0", "a", "named"},
      {"/listeners/0/networkPolicyPeers/0/namespaceSelector/matchLabels", {{"a", "b"}}, "named"},
      {"/listeners/0/networkPolicyPeers/0/namespaceSelector/matchExpressions/0/key", "a", "named"},
      {"/listeners/0/networkPolicyPeers/0/namespaceSelector/matchExpressions/0/operator", "In", "named"},
      {"/listeners/0/networkPolicyPeers/0/namespaceSelector/matchExpressions/0/values/0", "a", "named"},
      {"/listeners/0/networkPolicyPeers/0/ipBlock/cidr", "10.0.0.0/16", "named"},
      {"/listeners/0/networkPolicyPeers/0/ipBlock/except/0", "10.0.0.0/16", "named"},
      {"/listeners/0/certificate/secretRef/name", "a", "refused"},
      {"/listeners/0/certificate/dnsNames/0", "example.com", "refused"},
      {"/listeners/0/authentication/0/type", "scram-sha-512", "refused"},
      {"/listeners/0/authentication/0/caSecretRef/name", "a", "refused"},
      {"/listeners/0/certificate/certificateFile", "a", "refused"},
      {"/listeners/0/certificate/keyFile", "a", "refused"},
      {"/listeners/0/authentication/0/oauth/issuer", "a", "refused"},
      {"/listeners/0/authentication/0/oauth/jwksURL", "https://a", "refused"},
      {"/listeners/0/authentication/0/oauth/audiences/0", "a", "refused"},
      {"/listeners/0/authentication/0/oauth/usernameClaim", "a", "refused"},
      {"/listeners/0/authentication/0/oauth/groupsClaim", "a", "refused"},
      {"/listeners/0/ingress/className", "a", "refused named"},
      {"/listeners/0/ingress/annotations", {{"a", "b"}}, "refused named"},
      {"/listeners/0/tlsRoute/parentRefs/0/name", "a", "named"},
      {"/listeners/0/tlsRoute/parentRefs/0/namespace", "a", "named"},
      {"/listeners/0/tlsRoute/parentRefs/0/sectionName", "a", "named"},
      {"/namespacePrefixes/0/namespace", "a", "ignored in silence"},  // concerns KafkaTopics, not processes
      {"/namespacePrefixes/0/prefixes/0", "a", "ignored in silence"},
      {"/namespacePrefixes/0/maxAcls", 7, "ignored in silence"},
      {"/authorization/enabled", true, "refused"},
      {"/authorization/superUsers/0", "a", "refused"},
      {"/authorization/allowIfNoAcl", true, "refused"},
      {"/durability", "flushed", "effect planned"},
      {"/brokerTls", true, "refused"},
      {"/certificates/authorityDays", 100, "named"},
      {"/certificates/days", 100, "named"},
      {"/certificates/overlapSeconds", 100, "named"},
      {"/certificates/brokersCa/secretRef/name", "a", "named"},
      {"/certificates/brokersCa/issuerRef/name", "a", "named"},
      {"/certificates/brokersCa/issuerRef/kind", "ClusterIssuer", "named"},
      {"/certificates/brokersCa/issuerRef/group", "example.com", "named"},
      {"/certificates/clientsCa/secretRef/name", "a", "named"},
      {"/certificates/clientsCa/issuerRef/name", "a", "named"},
      {"/certificates/clientsCa/issuerRef/kind", "ClusterIssuer", "named"},
      {"/certificates/clientsCa/issuerRef/group", "example.com", "named"},
      {"/certificates/clientsCa/signDirectly", true, "named"},
      {"/userNamespaces/0", "billing", "named"},
      {"/listeners/0/service/annotations", {{"a", "b"}}, "named"},
      {"/listeners/0/service/labels", {{"a", "b"}}, "named"},
      {"/listeners/0/service/loadBalancerClass", "a/b", "named"},
      {"/listeners/0/service/loadBalancerSourceRanges/0", "10.0.0.0/8", "named"},
      {"/listeners/0/service/externalTrafficPolicy", "Local", "named"},
      {"/listeners/0/service/allocateLoadBalancerNodePorts", false, "named"},
      {"/listeners/0/service/nodePort", 31000, "named"},
      {"/listeners/0/service/externalDNS", false, "named"},
      {"/listeners/0/advertised/host", "a.example.com", "named"},
      {"/listeners/0/advertised/port", 443, "named"},
      {"/listeners/0/advertised/nodeAddress", "ExternalIP", "named"},
      {"/listeners/0/bootstrap/host", "a.example.com", "named"},
      {"/listeners/0/bootstrap/port", 443, "named"},
      {"/listeners/0/bootstrap/nodePort", 31001, "named"},
      {"/listeners/0/bootstrap/annotations", {{"a", "b"}}, "named"},
      {"/config", {{"auto.create.topics.enable", false}}, "effect"},
      {"/resources/requests", {{"cpu", 1}}, "named"},
      {"/resources/limits", {{"memory", "1Gi"}}, "named"},
      {"/rack/topologyKey", "zone", "named"},
      {"/autoscaling/mode", "Auto", "planned"},
      {"/autoscaling/minReplicas", 1, "planned"},
      {"/autoscaling/maxReplicas", 3, "planned"},
      {"/autoscaling/targetCPUPercent", 50, "planned"},
      {"/autoscaling/networkCapacity", "1G", "planned"},
      {"/autoscaling/targetNetworkPercent", 50, "planned"},
      {"/autoscaling/targetDiskPercent", 50, "planned"},
      {"/autoscaling/targetPartitionsPerBroker", 50, "planned"},
      {"/autoscaling/upAfterSeconds", 5, "planned"},
      {"/autoscaling/saturatedAfterSeconds", 5, "planned"},
      {"/autoscaling/downAfterSeconds", 5, "planned"},
      {"/balancing/mode", "Advise", "planned"},
      {"/balancing/afterSeconds", 5, "planned"},
      {"/rollout/canarySeconds", 5, "planned"},
      {"/rollout/onFailure", "Pause", "planned"},
      {"/objectStorage/bucket", "other", "effect"},
      {"/objectStorage/prefix", "a", "effect"},
      {"/objectStorage/endpoint", "https://example.com", "effect"},
      {"/objectStorage/region", "other", "effect"},
      {"/objectStorage/addressing", "path", "effect"},
      {"/objectStorage/caSecretRef/name", "a", "refused effect"},
      {"/objectStorage/credentials/type", "pod-identity", "refused effect"},
      {"/objectStorage/credentials/secretRef/name", "a", "refused effect"},
      {"/objectStorage/credentials/roleARN", "a", "refused effect"},
      {"/objectStorage/credentials/stsEndpoint", "https://example.com", "refused effect"},
      {"/objectStorage/backup/enabled", false, "effect"},
      {"/objectStorage/backup/retentionHours", 2, "effect"},
      {"/restoreFrom/cluster", "other", "effect"},
      {"/restoreFrom/backupId", "AAAAAAAAAAAAAAAAAAAAAg", "effect"},
      {"/restoreFrom/time", "2026-12-24T07:00:00Z", "effect"},
      {"/restoreFrom/allowInconsistent", true, "effect"},
      {"/restoreFrom/optional", true, "effect"},
      {"/metrics/strimziCompatible", true, "effect"},
      {"/schemaRegistry/listener", "plain", "effect"},
      {"/schemaRegistry/port", 8085, "effect"},
      {"/console/listener", "plain", "named"},
      {"/console/readOnly", true, "named"},
      {"/console/networkPolicyPeers", Json::array(), "named"},
      {"/console/hosts/0", "example.com", "named"},
      {"/console/certificate/secretRef/name", "a", "named"},
      {"/console/schemaRegistry/url", "https://a", "named"},
      {"/console/schemaRegistry/secretRef/name", "a", "named"},
      {"/console/resources/requests", {{"cpu", 1}}, "named"},
      {"/console/resources/limits", {{"cpu", 1}}, "named"},
      {"/console/template/pod", Json::object(), "named"},
      {"/console/template/service", Json::object(), "named"},
      {"/podMonitor/enabled", false, "named"},
      {"/podMonitor/labels", {{"a", "b"}}, "named"},
      {"/podDisruptionBudget/enabled", false, "named"},
      {"/podDisruptionBudget/labels", {{"a", "b"}}, "named"},
      {"/networkPolicy/enabled", false, "named"},
      {"/networkPolicy/labels", {{"a", "b"}}, "named"},
      {"/networkPolicy/metricsPeers", Json::array(), "named"},
      {"/maintenanceWindows/0/days/0", "Sat", "named"},
      {"/maintenanceWindows/0/start", "03:00", "named"},
      {"/maintenanceWindows/0/hours", 2, "named"},
      {"/mirrorNamespaces/0", "billing", "ignored in silence"},  // concerns KafkaMirrors, not processes
      {"/topicNamespaces/0", "billing", "ignored in silence"},   // concerns KafkaTopics, not processes
      {"/template/pod", {{"spec", {{"nodeSelector", {{"a", "b"}}}}}}, "named"},
      {"/template/service", {{"spec", {{"type", "NodePort"}}}}, "named"},
  };
  std::vector<std::string> leaves;
  leaves_of((*api::schema_of("KafkaCluster"))["properties"]["spec"], "", leaves);
  Json restored = with_bucket;
  restored["restoreFrom"]["cluster"] = "orders";
  std::vector<std::string> tried;
  for (const auto& one : cases) {
    const std::string field(one.field);
    const bool is_outside = std::count(field.begin(), field.end(), '/') > 3;
    const Json& without = field.starts_with("/storage/") && field != "/storage/type" ? claims
                          : field.ends_with("nodeAddress")                           ? on_nodes
                          : field.starts_with("/objectStorage/")                     ? with_bucket
                          : field.starts_with("/restoreFrom/")                       ? restored
                          : is_outside                                               ? outside
                                                                                     : base;
    Json with = without;
    with[Pointer(field)] = one.value;
    if (field == "/restoreFrom/backupId") with["restoreFrom"].erase("cluster");
    if (field == "/storage/type") with["storage"]["size"] = "1Gi";
    if (field.starts_with("/maintenanceWindows")) {  // the schema requires both
      with["maintenanceWindows"][0].emplace("start", "02:00");
      with["maintenanceWindows"][0].emplace("hours", 1);
    }
    if (field == "/storage/autoGrow/atPercent") with["storage"]["autoGrow"]["maxSize"] = "2Gi";
    if (field.starts_with("/authorization")) with["authorization"]["enabled"] = true;
    if (field.starts_with("/objectStorage/")) {
      Json& credentials = with["objectStorage"]["credentials"];
      if (credentials.contains("secretRef")) credentials["type"] = "secret";
      if (field.ends_with("roleARN") || field.ends_with("stsEndpoint")) {
        credentials.update({{"type", "web-identity"}, {"roleARN", "a"}});
      }
    } else if (field.starts_with("/certificates/")) {
      if (field.find("/issuerRef/") != std::string::npos) with[Pointer(field).parent_pointer()]["name"] = "a";
      if (field.ends_with("signDirectly")) with["certificates"]["clientsCa"]["secretRef"]["name"] = "a";
    } else if (field.starts_with("/console/")) {
      if (field.starts_with("/console/schemaRegistry/")) with["console"]["schemaRegistry"]["url"] = "https://a";
    } else {
      if (field.ends_with("caSecretRef/name")) with["listeners"][0]["authentication"][0]["type"] = "tls";
      if (field.ends_with("Ref/name") || field.ends_with("dnsNames/0")) with["listeners"][0]["tls"] = true;
    }
    Json& first = with["listeners"][0];
    const auto is_in = [&](const char* part) { return field.find(part) != std::string::npos; };
    if (is_in("File") || is_in("/oauth/") || is_in("/ingress/")) first["tls"] = true;
    if (is_in("/oauth/")) {
      first["authentication"][0].update(Json::parse(
          R"({"type": "oauth", "oauth": {"issuer": "a", "jwksURL": "https://a", "audiences": ["a"], "usernameClaim": "a"}})"));
    }
    if (is_in("/ingress/") || is_in("/tlsRoute/"))
      first.update({{"type", "clusterip"}, {"advertised", {{"host", "b{id}"}}}});
    if (is_in("/tlsRoute/")) first["tlsRoute"]["parentRefs"][0].emplace("name", "g");
    if (is_in("/ipBlock/")) first["networkPolicyPeers"][0]["ipBlock"].emplace("cidr", "10.0.0.0/8");
    if (is_in("/matchExpressions/"))
      with[Pointer(field.substr(0, field.find("Expressions/0") + 13))].update({{"key", "a"}, {"operator", "In"}});
    if (is_in("/namespacePrefixes/")) with["namespacePrefixes"] = {{{"namespace", "a"}, {"prefixes", {"a"}}}};
    if (first.is_null()) with.erase("listeners");
    std::string path = "spec" + field;
    if (field.starts_with("/listeners")) {
      path = "spec.listeners[plain]." + field.substr(13);
      std::replace(path.begin(), path.end(), '/', '.');
    } else {
      std::replace(path.begin(), path.end(), '/', '.');
    }
    if (field == "/template/pod") path += ".spec.nodeSelector";
    EXPECT_EQ(fate(without, with, path), one.fate) << field;
    tried.push_back(field);
  }
  std::sort(leaves.begin(), leaves.end());
  std::sort(tried.begin(), tried.end());
  EXPECT_EQ(tried, leaves) << "every field of the schema is tried";
  Json kept = base;
  kept["storage"]["deleteClaim"] = true;
  EXPECT_EQ(fate(base, kept, "spec.storage.deleteClaim"), "named") << "there are no claims to delete";
}

TEST(LocalEffect, the_parts_of_a_pod_template_do_something_or_are_named) {
  const auto in_container = [](Json more) {
    more["name"] = "kafka";
    return Json{{"spec", {{"containers", Json::array({std::move(more)})}}}};
  };
  const auto env = [&](Json value) { return in_container({{"env", Json::array({std::move(value)})}}); };
  const struct {
    Json pod;
    const char* field;
    const char* fate;
  } cases[] = {
      {{{"metadata", {{"labels", {{"team", "a"}}}}}}, "metadata.labels", "effect"},
      {{{"metadata", {{"annotations", {{"team", "a"}}}}}}, "metadata.annotations", "effect"},
      {{{"metadata", {{"finalizers", Json::array({"a/b"})}}}}, "metadata.finalizers", "named"},
      {{{"spec", {{"terminationGracePeriodSeconds", 5}}}}, "spec.terminationGracePeriodSeconds", "effect"},
      {{{"spec", {{"priorityClassName", "high"}}}}, "spec.priorityClassName", "named"},
      {{{"spec", {{"initContainers", Json::array({{{"name", "a"}}})}}}}, "spec.initContainers", "named"},
      {{{"spec", {{"containers", Json::array({{{"name", "side"}, {"image", "a"}}})}}}},
       "spec.containers[side]",
       "named"},
      {{{"spec", {{"volumes", Json::array({{{"name", "x"}, {"emptyDir", Json::object()}}})}}}},
       "spec.volumes[x]",
       "effect"},
      {{{"spec", {{"volumes", Json::array({{{"name", "data"}, {"emptyDir", {{"sizeLimit", "1Gi"}}}}})}}}},
       "spec.volumes[data].emptyDir.sizeLimit",
       "named"},
      {in_container({{"image", "a"}}), "spec.containers[kafka].image", "named"},
      {in_container({{"args", Json::array({"a"})}}), "spec.containers[kafka].args", "effect"},
      {in_container({{"command", Json::array({"a"})}}), "spec.containers[kafka].command", "effect"},
      {in_container({{"resources", {{"limits", {{"cpu", 1}}}}}}), "spec.containers[kafka].resources", "named"},
      {in_container({{"livenessProbe", {{"periodSeconds", 1}}}}), "spec.containers[kafka].livenessProbe", "named"},
      {in_container({{"readinessProbe", {{"periodSeconds", 1}}}}),
       "spec.containers[kafka].readinessProbe.periodSeconds", "effect"},
      {in_container({{"readinessProbe", {{"timeoutSeconds", 9}}}}),
       "spec.containers[kafka].readinessProbe.timeoutSeconds", "named"},
      {in_container({{"readinessProbe", {{"initialDelaySeconds", 9}}}}),
       "spec.containers[kafka].readinessProbe.initialDelaySeconds", "named"},
      {in_container({{"readinessProbe", nullptr}}), "spec.containers[kafka].readinessProbe", "effect"},
      {env({{"name", "X"}, {"value", "y"}}), "spec.containers[kafka].env[X].value", "effect"},
      {in_container({{"envFrom", Json::array()}}), "spec.containers[kafka].envFrom", "named"},
  };
  const Json base{{"storage", {{"type", "ephemeral"}}}};
  for (const auto& one : cases) {
    Json with = base;
    with["template"]["pod"] = one.pod;
    EXPECT_EQ(fate(base, with, std::string("spec.template.pod.") + one.field), one.fate) << one.pod.dump();
  }
  // A variable whose source does not exist locally is set to an empty value.
  const Json secret{{"name", "X"}, {"valueFrom", {{"secretKeyRef", {{"name", "s"}, {"key", "k"}}}}}};
  Json with = base;
  with["template"]["pod"] = env(secret);
  EXPECT_EQ(fate(base, with, "spec.template.pod.spec.containers[kafka].env[X].valueFrom.secretKeyRef"), "named effect");
}

}  // namespace
}  // namespace millrace::controller
