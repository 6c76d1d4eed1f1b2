#include "operator/kafka_client/group_configs.h"

#include <algorithm>

#include "broker/protocol/messages/describe_configs.h"
#include "broker/protocol/messages/incremental_alter_configs.h"
#include "operator/kafka_client/requests.h"

namespace millrace::kafka_client {

namespace {

constexpr int8_t kGroupResource = 32, kSetGroupKey = 0, kDeleteGroupKey = 1;

}  // namespace

Result<std::vector<ConfigEntry>> read_group_config(Cluster& cluster, const std::string& group) {
  protocol::DescribeConfigsRequest request;
  request.resources.push_back(
      {.resource_type = kGroupResource, .resource_name = group, .configuration_keys = std::nullopt});
  TRY_ASSIGN(const auto response, ask_any(cluster, request));
  if (response.results.empty()) return unanswered("group " + group);
  TRY(accepted(response.results.front(), "group " + group));
  std::vector<ConfigEntry> entries;
  for (const auto& one : response.results.front().configs) {
    entries.push_back(
        {one.name, one.value, static_cast<ConfigSource>(one.config_source), one.read_only, one.is_sensitive});
  }
  std::sort(entries.begin(), entries.end(), [](const auto& a, const auto& b) { return a.key < b.key; });
  return entries;
}

Status alter_group_config(Cluster& cluster, const std::string& group, const std::vector<admin::ConfigChange>& changes) {
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = kGroupResource, .resource_name = group});
  for (const admin::ConfigChange& one : changes) {
    request.resources.back().configs.push_back(
        {.name = one.key, .config_operation = one.value ? kSetGroupKey : kDeleteGroupKey, .value = one.value});
  }
  TRY_ASSIGN(const auto response, ask_any(cluster, request));
  if (response.responses.empty()) return unanswered("group " + group);
  return accepted(response.responses.front(), "group " + group);
}

}  // namespace millrace::kafka_client
