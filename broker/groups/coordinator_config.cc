#include "broker/groups/coordinator_config.h"

#include "broker/base/ensure.h"
#include "broker/base/strings.h"

namespace millrace::coordinator {
namespace {

const ConfigKey& key_of(std::string_view name) {
  const ConfigKey* key = find_config_key(kCoordinatorConfig, name);
  ENSURE(key != nullptr);
  return *key;
}

int64_t read(const ConfigValues& values, std::string_view name) { return config_int(values, key_of(name)); }

ConsumerTimes read_times(const ConfigValues& values, const std::string& prefix) {
  return {std::chrono::milliseconds(read(values, prefix + "session.timeout.ms")),
          std::chrono::milliseconds(read(values, prefix + "heartbeat.interval.ms")),
          std::chrono::milliseconds(read(values, prefix + "assignment.interval.ms"))};
}

ConsumerConfig read_consumer_config(const ConfigValues& values) {
  ConsumerConfig config;
  config.times = read_times(values, "group.consumer.");
  config.times_min = read_times(values, "group.consumer.min.");
  config.times_max = read_times(values, "group.consumer.max.");
  config.rebalance_heartbeat_interval =
      std::chrono::milliseconds(read(values, "millrace.group.consumer.rebalance.heartbeat.interval.ms"));
  config.size_max = static_cast<int32_t>(read(values, "group.consumer.max.size"));
  const std::string package = "org.apache.kafka.coordinator.group.assignor.";
  std::vector<Assignor> assignors;
  for (const std::string& name : config_list(values, key_of("group.consumer.assignors"))) {
    if (name == "uniform" || name == package + "UniformAssignor") assignors.push_back(Assignor::uniform);
    if (name == "range" || name == package + "RangeAssignor") assignors.push_back(Assignor::range);
  }
  if (!assignors.empty()) config.assignors = std::move(assignors);
  const std::string policy = to_lower(config_string(values, key_of("group.consumer.migration.policy")));
  config.may_upgrade = policy == "bidirectional" || policy == "upgrade";
  config.may_downgrade = policy == "bidirectional" || policy == "downgrade";
  return config;
}

}  // namespace

GroupConfig GroupConfig::from(const ConfigValues& values) {
  GroupConfig config;
  config.group_size_max = static_cast<int32_t>(read(values, "group.max.size"));
  config.session_timeout_min_ms = static_cast<int32_t>(read(values, "group.min.session.timeout.ms"));
  config.session_timeout_max_ms = static_cast<int32_t>(read(values, "group.max.session.timeout.ms"));
  config.initial_rebalance_delay = std::chrono::milliseconds(read(values, "group.initial.rebalance.delay.ms"));
  config.offset_metadata_bytes_max = static_cast<int32_t>(read(values, "offset.metadata.max.bytes"));
  config.commit_timeout = std::chrono::milliseconds(read(values, "offsets.commit.timeout.ms"));
  config.offsets_retention_ms = read(values, "offsets.retention.minutes") * 60'000;
  config.retention_check_interval = std::chrono::milliseconds(read(values, "offsets.retention.check.interval.ms"));
  config.consumer = read_consumer_config(values);
  return config;
}

}  // namespace millrace::coordinator
