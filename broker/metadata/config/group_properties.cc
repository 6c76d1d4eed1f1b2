#include "broker/metadata/config/group_properties.h"

#include <array>

namespace millrace::metadata {

constexpr ConfigKey kShareMaxSize{.name = "group.share.max.size",
                                  .type = ConfigType::int32,
                                  .fallback = "200",
                                  .min = 1,
                                  .max = 1000,
                                  .doc = "Maximum number of members of a share group."};
constexpr ConfigKey kShareMaxSessions{.name = "group.share.max.share.sessions",
                                      .type = ConfigType::int32,
                                      .fallback = "2000",
                                      .min = 1,
                                      .doc = "Maximum number of share sessions on a broker."};
constexpr ConfigKey kShareWaitingMaxBytes{
    .name = "millrace.share.waiting.max.bytes",
    .type = ConfigType::int64,
    .fallback = "268435456",
    .min = 0,
    .dynamic = true,
    .doc = "Maximum memory in bytes with which a broker tracks the records that wait for their key or their time."};
constexpr ConfigKey kDeadLetterPrefix{.name = "errors.deadletterqueue.topic.name.prefix",
                                      .type = ConfigType::string,
                                      .fallback = "dlq.",
                                      .dynamic = true,
                                      .doc = "Prefix that the name of a dead-letter topic must have."};
constexpr ConfigKey kDeadLetterAutoCreate{.name = "errors.deadletterqueue.auto.create.topics.enable",
                                          .type = ConfigType::boolean,
                                          .fallback = "false",
                                          .dynamic = true,
                                          .doc = "Whether brokers create a dead-letter topic that does not exist."};
constexpr ConfigKey kStreamsMaxSize{.name = "group.streams.max.size",
                                    .type = ConfigType::int32,
                                    .fallback = "2147483647",
                                    .min = 1,
                                    .doc = "Maximum number of members of a streams group."};

namespace {

constexpr ConfigKey group_property(std::string_view name, std::string_view fallback, int64_t min, int64_t max,
                                   std::string_view doc) {
  return {.name = name, .type = ConfigType::int32, .fallback = fallback, .min = min, .max = max, .doc = doc};
}

constexpr std::array kGroupProperties{
    kShareMaxSize,
    kShareMaxSessions,
    kShareWaitingMaxBytes,
    kDeadLetterPrefix,
    kDeadLetterAutoCreate,
    kStreamsMaxSize,
    group_property("group.share.delivery.count.limit", "5", 2, 10,
                   "Maximum number of deliveries of one record to a share group."),
    group_property("group.share.heartbeat.interval.ms", "5000", 1, INT32_MAX,
                   "Time in milliseconds between two heartbeats of a member of a share group."),
    group_property("group.share.max.delivery.count.limit", "10", 5, 25,
                   "Highest value of a group's share.delivery.count.limit."),
    group_property("group.share.max.heartbeat.interval.ms", "15000", 1, INT32_MAX,
                   "Highest value of a group's share.heartbeat.interval.ms."),
    group_property("group.share.max.partition.max.record.locks", "4000", 2000, 10000,
                   "Highest value of a group's share.partition.max.record.locks."),
    group_property("group.share.max.record.lock.duration.ms", "60000", 30000, 3600000,
                   "Highest value of a group's share.record.lock.duration.ms."),
    group_property("group.share.max.session.timeout.ms", "60000", 1, INT32_MAX,
                   "Highest value of a group's share.session.timeout.ms."),
    group_property("group.share.min.delivery.count.limit", "2", 2, 5,
                   "Lowest value of a group's share.delivery.count.limit."),
    group_property("group.share.min.heartbeat.interval.ms", "5000", 1, INT32_MAX,
                   "Lowest value of a group's share.heartbeat.interval.ms."),
    group_property("group.share.min.partition.max.record.locks", "100", 100, 2000,
                   "Lowest value of a group's share.partition.max.record.locks."),
    group_property("group.share.min.record.lock.duration.ms", "15000", 1000, 30000,
                   "Lowest value of a group's share.record.lock.duration.ms."),
    group_property("group.share.min.session.timeout.ms", "45000", 1, INT32_MAX,
                   "Lowest value of a group's share.session.timeout.ms."),
    group_property("group.share.partition.max.record.locks", "2000", 100, 10000,
                   "Maximum number of records that a share group can lock in a partition."),
    group_property("group.share.record.lock.duration.ms", "30000", 1000, 3600000,
                   "Time in milliseconds for which a member of a share group holds a record."),
    group_property("group.share.session.timeout.ms", "45000", 1, INT32_MAX,
                   "Time in milliseconds without a heartbeat after which a member is removed from a share group."),
    ConfigKey{.name = "group.streams.acceptable.recovery.lag",
              .type = ConfigType::int64,
              .fallback = "10000",
              .min = 0,
              .doc = "Lag in records up to which members of a streams group consider a task caught up."},
    ConfigKey{.name = "group.streams.assignment.interval.ms",
              .type = ConfigType::int32,
              .fallback = "1000",
              .min = 0,
              .dynamic = true,
              .doc = "Minimum time in milliseconds between two assignments of a streams group."},
    group_property("group.streams.heartbeat.interval.ms", "5000", 1, INT32_MAX,
                   "Time in milliseconds between two heartbeats of a member of a streams group."),
    group_property("group.streams.initial.rebalance.delay.ms", "3000", 0, INT32_MAX,
                   "Time in milliseconds before the first assignment of a streams group."),
    group_property("group.streams.max.assignment.interval.ms", "15000", 0, INT32_MAX,
                   "Highest value of a group's streams.assignment.interval.ms."),
    group_property("group.streams.max.heartbeat.interval.ms", "15000", 1, INT32_MAX,
                   "Highest value of a group's streams.heartbeat.interval.ms."),
    group_property("group.streams.max.session.timeout.ms", "60000", 1, INT32_MAX,
                   "Highest value of a group's streams.session.timeout.ms."),
    group_property("group.streams.max.standby.replicas", "2", 0, INT32_MAX,
                   "Highest value of a group's streams.num.standby.replicas."),
    group_property("group.streams.min.assignment.interval.ms", "0", 0, INT32_MAX,
                   "Lowest value of a group's streams.assignment.interval.ms."),
    group_property("group.streams.min.heartbeat.interval.ms", "5000", 1, INT32_MAX,
                   "Lowest value of a group's streams.heartbeat.interval.ms."),
    group_property("group.streams.min.session.timeout.ms", "45000", 1, INT32_MAX,
                   "Lowest value of a group's streams.session.timeout.ms."),
    group_property("group.streams.min.task.offset.interval.ms", "15000", 1, INT32_MAX,
                   "Lowest value of a group's streams.task.offset.interval.ms."),
    group_property("group.streams.num.standby.replicas", "0", 0, INT32_MAX,
                   "Number of standby copies of each task of a streams group."),
    ConfigKey{
        .name = "group.streams.rack.aware.assignment.tags",
        .type = ConfigType::list,
        .fallback = "",
        .doc =
            "Client tags whose absence is reported to a member of a streams group. They do not affect the assignment."},
    group_property("group.streams.session.timeout.ms", "45000", 1, INT32_MAX,
                   "Time in milliseconds without a heartbeat after which a member is removed from a streams group."),
    group_property("group.streams.task.offset.interval.ms", "60000", 1, INT32_MAX,
                   "Time in milliseconds between two reports of task offsets in a streams group."),
};

}  // namespace

std::span<const ConfigKey> group_properties() { return kGroupProperties; }

}  // namespace millrace::metadata
