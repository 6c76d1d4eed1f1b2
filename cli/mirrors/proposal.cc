#include "cli/mirrors/proposal.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "cli/mirrors/assessment.h"
#include "cli/session/settings.h"
#include "operator/api/yaml_json.h"

namespace millrace::cli {
namespace {

// The CPU times are those of docs/start/performance.md, and the targets are the defaults of autoscaling.
constexpr const char* kSizingAssumptions =
    R"(# The sizes cover the selected topics at the measured rate. Measure at a busy time, and test
# with your own load. They assume that:
# - The cluster carries the load while one broker is down, and two groups read each record.
# - A broker has at most 20,000 replicas and 4 TiB of disk, and writes at most 50 MiB/s to it.
# - Disks are 70% full. A topic keeps its present size, or holds a day's writes if that is more
#   and its retention allows it.
# - CPUs are 60% busy. With three replicas, writes take 3.2 s of CPU time per GB or 280 µs per
#   batch, whichever is more. Reads take 0.25 s per GB. TLS needs more.
# - A broker needs 512 MiB for buffers, and page cache for 30 s of writes.
)";

int64_t rounded_up(double value) { return static_cast<int64_t>(std::ceil(std::min(value, 1e12))); }

nlohmann::json mirror_spec(const std::string& name, const std::string& cluster_name,
                           const MirrorDefinition& definition) {
  nlohmann::json spec;
  spec["clusterRef"]["name"] = cluster_name;
  spec["source"]["bootstrapServers"] = without_protocols(definition.source);
  if (!definition.source_config.empty()) spec["source"]["secretRef"]["name"] = name + "-source";
  spec["topics"]["pattern"] = definition.topics;
  if (!definition.excluded_topics.empty()) spec["topics"]["exclude"] = definition.excluded_topics;
  if (!definition.groups.empty()) spec["groups"]["pattern"] = definition.groups;
  if (!definition.excluded_groups.empty()) spec["groups"]["exclude"] = definition.excluded_groups;
  if (definition.bytes_per_second > 0) spec["bytesPerSecond"] = definition.bytes_per_second;
  if (definition.replication_factor > 0) spec["replicationFactor"] = definition.replication_factor;
  if (definition.copies_acls) spec["acls"] = true;
  if (definition.copies_quotas) spec["quotas"] = true;
  if (!definition.schemas_url.empty()) spec["source"]["schemaRegistry"]["url"] = definition.schemas_url;
  if (!definition.schemas_context.empty()) spec["source"]["schemaRegistry"]["intoContext"] = definition.schemas_context;
  for (const std::string& rule : definition.principals) {
    const size_t arrow = rule.find("=>");
    if (arrow == std::string::npos) continue;
    spec["principals"].push_back({{"from", rule.substr(0, arrow)}, {"to", rule.substr(arrow + 2)}});
  }
  if (const auto settings = settings_of(definition.topic_settings)) {
    for (const auto& [key, value] : *settings) spec["topicConfig"][key] = value;
  }
  return spec;
}

std::string proposed_object(const char* kind, const std::string& name, const nlohmann::json& spec) {
  return api::to_yaml(
      {{"apiVersion", "millrace.dev/v1alpha1"}, {"kind", kind}, {"metadata", {{"name", name}}}, {"spec", spec}});
}

}  // namespace

ProposedCluster propose_cluster(const SourceSurvey& source, int32_t replication_factor) {
  constexpr double kMiB = 1 << 20, kGiB = 1 << 30, kDayMs = 86'400'000;
  double partitions = 0, stored = 0, written = 0, batches = 0;
  for (const SurveyedTopic& topic : source.topics) {
    const double kept_ms = topic.retention_ms < 0 ? kDayMs : std::min(kDayMs, static_cast<double>(topic.retention_ms));
    partitions += topic.partitions;
    stored += std::max(topic.bytes, topic.bytes_per_second * kept_ms / 1000);
    written += topic.bytes_per_second;
    batches += topic.batches_per_second;
  }
  const double replicas = replication_factor;
  const double disk_gib = stored * replicas / 0.7 / kGiB;
  const double cores = (std::max(written * 3.2e-9, batches * 280e-6) * replicas / 3 + 2 * written * 0.25e-9) / 0.6;
  ProposedCluster cluster;
  cluster.brokers =
      std::max({int64_t{kUsualReplicas}, int64_t{replication_factor}, rounded_up(partitions * replicas / 20'000),
                rounded_up(disk_gib / 4096), rounded_up(written * replicas / (50 * kMiB)) + 1});
  const auto brokers = static_cast<double>(cluster.brokers);
  cluster.disk_gib = std::max<int64_t>(10, rounded_up(disk_gib / brokers));
  cluster.millicores = 500 * std::max<int64_t>(1, rounded_up(2 * cores / (brokers - 1)));
  cluster.memory_gib = rounded_up((512 * kMiB + 30 * written * replicas / (brokers - 1)) / kGiB);
  return cluster;
}

std::string proposed_manifests(const std::string& name, const std::string& cluster_name,
                               const MirrorDefinition& definition, const SourceSurvey& source) {
  const ProposedCluster size =
      propose_cluster(source, definition.replication_factor > 0 ? definition.replication_factor : kUsualReplicas);
  nlohmann::json cluster;
  cluster["replicas"] = size.brokers;
  if (brings_schemas(definition, source)) cluster["schemaRegistry"] = nlohmann::json::object();
  cluster["storage"]["type"] = "persistent-claim";
  cluster["storage"]["size"] = std::to_string(size.disk_gib) + "Gi";
  cluster["resources"]["requests"]["cpu"] = std::to_string(size.millicores) + "m";
  cluster["resources"]["requests"]["memory"] = std::to_string(size.memory_gib) + "Gi";
  std::string text = kSizingAssumptions + proposed_object("KafkaCluster", cluster_name, cluster) + "---\n";
  if (!definition.source_config.empty()) {
    text +=
        "# Create the Secret first, with another --from-file for each key store that the properties name:\n"
        "#   kubectl create secret generic " +
        name + "-source --from-file=client.properties=FILE\n";
  }
  return text + proposed_object("KafkaMirror", name, mirror_spec(name, cluster_name, definition));
}

}  // namespace millrace::cli
