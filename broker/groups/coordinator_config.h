#pragma once

#include <array>
#include <chrono>
#include <cstdint>

#include "broker/base/config_table.h"
#include "broker/groups/consumer_config.h"

namespace millrace::coordinator {

inline constexpr std::array kCoordinatorConfig{
    ConfigKey{.name = "group.max.size",
              .type = ConfigType::int32,
              .fallback = "2147483647",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Maximum number of members of a classic group. The broker refuses further members."},
    ConfigKey{.name = "group.min.session.timeout.ms",
              .type = ConfigType::int32,
              .fallback = "6000",
              .min = 0,
              .max = INT32_MAX,
              .doc = "Minimum session timeout, in milliseconds, that a group member can request."},
    ConfigKey{.name = "group.max.session.timeout.ms",
              .type = ConfigType::int32,
              .fallback = "1800000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Maximum session timeout, in milliseconds, that a group member can request."},
    ConfigKey{.name = "group.initial.rebalance.delay.ms",
              .type = ConfigType::int32,
              .fallback = "3000",
              .min = 0,
              .max = INT32_MAX,
              .doc = "Time in milliseconds for which the coordinator waits for further members after the first member "
                     "has joined an empty group. Each new member extends the wait."},
    ConfigKey{.name = "group.consumer.session.timeout.ms",
              .type = ConfigType::int32,
              .fallback = "45000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Time in milliseconds without a heartbeat after which the coordinator removes a member that has "
                     "group.protocol=consumer."},
    ConfigKey{.name = "group.consumer.min.session.timeout.ms",
              .type = ConfigType::int32,
              .fallback = "45000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Minimum value of the group configuration consumer.session.timeout.ms."},
    ConfigKey{.name = "group.consumer.max.session.timeout.ms",
              .type = ConfigType::int32,
              .fallback = "60000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Maximum value of the group configuration consumer.session.timeout.ms."},
    ConfigKey{.name = "group.consumer.heartbeat.interval.ms",
              .type = ConfigType::int32,
              .fallback = "5000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Time in milliseconds between two heartbeats of a member that has group.protocol=consumer."},
    ConfigKey{.name = "group.consumer.min.heartbeat.interval.ms",
              .type = ConfigType::int32,
              .fallback = "5000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Minimum value of the group configuration consumer.heartbeat.interval.ms."},
    ConfigKey{.name = "group.consumer.max.heartbeat.interval.ms",
              .type = ConfigType::int32,
              .fallback = "15000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Maximum value of the group configuration consumer.heartbeat.interval.ms."},
    ConfigKey{.name = "group.consumer.assignment.interval.ms",
              .type = ConfigType::int32,
              .fallback = "100",
              .min = 0,
              .max = INT32_MAX,
              .dynamic = true,
              .doc = "Minimum time in milliseconds between two assignments that the coordinator computes for a group. "
                     "Apache Kafka's default is 1000."},
    ConfigKey{.name = "group.consumer.min.assignment.interval.ms",
              .type = ConfigType::int32,
              .fallback = "0",
              .min = 0,
              .max = INT32_MAX,
              .doc = "Minimum value of the group configuration consumer.assignment.interval.ms."},
    ConfigKey{.name = "group.consumer.max.assignment.interval.ms",
              .type = ConfigType::int32,
              .fallback = "15000",
              .min = 0,
              .max = INT32_MAX,
              .doc = "Maximum value of the group configuration consumer.assignment.interval.ms."},
    ConfigKey{.name = "millrace.group.consumer.rebalance.heartbeat.interval.ms",
              .type = ConfigType::int32,
              .fallback = "250",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Time in milliseconds between two heartbeats while a group with group.protocol=consumer "
                     "rebalances. It applies only if it is shorter than the usual interval."},
    ConfigKey{.name = "group.consumer.max.size",
              .type = ConfigType::int32,
              .fallback = "2147483647",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Maximum number of members of a group with group.protocol=consumer."},
    ConfigKey{.name = "group.consumer.assignors",
              .type = ConfigType::list,
              .fallback = "uniform,range",
              .doc = "Assignors that members can choose with group.remote.assignor: uniform, range or both. The first "
                     "is the default. The broker ignores custom Java classes."},
    ConfigKey{.name = "group.consumer.migration.policy",
              .type = ConfigType::string,
              .fallback = "bidirectional",
              .valid = "bidirectional,upgrade,downgrade,disabled,BIDIRECTIONAL,UPGRADE,DOWNGRADE,DISABLED",
              .doc = "Directions in which a group with members can change its protocol. An upgrade goes from classic "
                     "to consumer."},
    ConfigKey{.name = "offset.metadata.max.bytes",
              .type = ConfigType::int32,
              .fallback = "4096",
              .min = 0,
              .max = INT16_MAX,
              .doc = "Maximum size, in bytes, of the metadata that a client stores with a committed offset."},
    ConfigKey{.name = "offsets.commit.timeout.ms",
              .type = ConfigType::int32,
              .fallback = "5000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Maximum time in milliseconds for a write to __consumer_offsets. After it, the client gets a "
                     "retriable error."},
    ConfigKey{.name = "offsets.retention.minutes",
              .type = ConfigType::int32,
              .fallback = "10080",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Time in minutes for which the broker keeps committed offsets after their group has lost its last "
                     "member. For groups without members, the time starts at the commit."},
    ConfigKey{.name = "offsets.retention.check.interval.ms",
              .type = ConfigType::int64,
              .fallback = "600000",
              .min = 1,
              .max = INT32_MAX,
              .doc = "Time in milliseconds between two checks for expired offsets."},
};

// The values of these keys as typed fields.
struct GroupConfig {
  int32_t group_size_max = INT32_MAX;
  int32_t session_timeout_min_ms = 6'000;
  int32_t session_timeout_max_ms = 1'800'000;
  std::chrono::milliseconds initial_rebalance_delay{3'000};
  int32_t offset_metadata_bytes_max = 4'096;
  std::chrono::milliseconds commit_timeout{5'000};
  int64_t offsets_retention_ms = int64_t{10'080} * 60'000;
  std::chrono::milliseconds retention_check_interval{600'000};
  ConsumerConfig consumer{};

  // `values` must be normalized against kCoordinatorConfig. Missing ones take their defaults.
  static GroupConfig from(const ConfigValues& values);
};

// A member sends no heartbeats while it waits for the answer to its first join. It is removed after this time.
inline constexpr std::chrono::milliseconds kNewMemberJoinMax{300'000};

}  // namespace millrace::coordinator
