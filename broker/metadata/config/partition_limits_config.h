#pragma once

#include "broker/base/config_table.h"

namespace millrace::metadata {

inline constexpr ConfigKey kMaxPartitions{
    .name = "millrace.max.partitions",
    .type = ConfigType::int32,
    .fallback = "200000",
    .min = 1,
    .dynamic = true,
    .nullable = false,
    .doc =
        "Maximum number of partitions in the cluster. The controller refuses new topics and partitions beyond it with "
        "POLICY_VIOLATION. It still creates internal topics, and restores and undeletes topics."};
inline constexpr ConfigKey kMaxBrokerReplicas{
    .name = "millrace.max.broker.replicas",
    .type = ConfigType::int32,
    .fallback = "150000",
    .min = 1,
    .dynamic = true,
    .nullable = false,
    .doc =
        "Maximum number of partition replicas on each broker. The controller's value applies to all brokers, in the "
        "same way as millrace.max.partitions. It does not stop reassignments, so a broker can always be drained."};

}  // namespace millrace::metadata
