#include "operator/desired/live_properties.h"

#include <algorithm>
#include <array>

namespace millrace::desired {
namespace {

// Do not extend this list. Brokers change more properties while they run, but those stay in the configuration files.
// An operator may run older brokers, which read them only there. A property that left the files would also change the
// pods, so an upgrade of the operator would restart the brokers.
constexpr auto kLiveProperties = std::to_array<std::string_view>({
    "compression.gzip.level",
    "compression.lz4.level",
    "compression.type",
    "compression.zstd.level",
    "follower.replication.throttled.rate",
    "leader.replication.throttled.rate",
    "log.cleaner.delete.retention.ms",
    "log.cleaner.max.compaction.lag.ms",
    "log.cleaner.min.cleanable.ratio",
    "log.cleaner.min.compaction.lag.ms",
    "log.cleanup.policy",
    "log.flush.interval.messages",
    "log.flush.interval.ms",
    "log.index.interval.bytes",
    "log.message.timestamp.after.max.ms",
    "log.message.timestamp.before.max.ms",
    "log.message.timestamp.type",
    "log.retention.bytes",
    "log.retention.hours",
    "log.retention.minutes",
    "log.retention.ms",
    "log.roll.hours",
    "log.roll.ms",
    "log.segment.bytes",
    "log.segment.delete.delay.ms",
    "message.max.bytes",
    "millrace.replication.catch.up.max.bytes.per.second",
    "min.insync.replicas",
    "unclean.leader.election.enable",
});

}  // namespace

bool is_live_property(std::string_view name) {
  return std::find(kLiveProperties.begin(), kLiveProperties.end(), name) != kLiveProperties.end();
}

api::Config live_config(const api::KafkaCluster& cluster) {
  api::Config result = cluster.config;
  std::erase_if(result, [](const auto& one) { return !is_live_property(one.first); });
  if (cluster.durability == "flushed") result["log.flush.interval.messages"] = "1";
  // Overrides the value that running brokers may have read from data_yaml().
  if (cluster.durability == "replicated") result.try_emplace("log.flush.interval.messages", std::to_string(INT64_MAX));
  return result;
}

}  // namespace millrace::desired
