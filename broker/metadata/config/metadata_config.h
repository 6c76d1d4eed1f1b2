#pragma once

#include <array>
#include <span>

#include "broker/base/config_table.h"

namespace millrace::metadata {

// The broker keys that this folder reads: defaults of new topics, and defaults of topic configurations, such as log.*.
std::span<const ConfigKey> metadata_config();
// Broker keys that Kafka changes at run time and that have no effect here. Brokers accept and describe them. The `doc`
// of each is the reason.
std::span<const ConfigKey> idle_config();

inline constexpr ConfigKey kNumPartitions{
    .name = "num.partitions",
    .type = ConfigType::int32,
    .fallback = "1",
    .min = 1,
    .doc = "Number of partitions of a new topic, unless the client specifies it."};
inline constexpr ConfigKey kDefaultReplicationFactor{
    .name = "default.replication.factor",
    .type = ConfigType::int32,
    .fallback = "1",
    .min = 1,
    .max = 32'767,
    .doc = "Replication factor of a new topic, unless the client specifies it."};
inline constexpr ConfigKey kAutoCreateTopics{
    .name = "auto.create.topics.enable",
    .type = ConfigType::boolean,
    .fallback = "true",
    .doc = "Whether the broker creates a missing topic when a client requests its metadata."};
inline constexpr ConfigKey kDeleteTopicEnable{
    .name = "delete.topic.enable",
    .type = ConfigType::boolean,
    .fallback = "true",
    .doc = "Whether clients can delete topics. If false, the broker refuses DeleteTopics requests."};
inline constexpr ConfigKey kOffsetsTopicPartitions{
    .name = "offsets.topic.num.partitions",
    .type = ConfigType::int32,
    .fallback = "50",
    .min = 1,
    .doc =
        "Number of partitions of the topic __consumer_offsets. The value counts when the topic is created; later "
        "changes have no effect."};
inline constexpr ConfigKey kOffsetsTopicReplicationFactor{
    .name = "offsets.topic.replication.factor",
    .type = ConfigType::int32,
    .fallback = "3",
    .min = 1,
    .max = 32'767,
    .doc =
        "Replication factor of the topic __consumer_offsets. If the cluster has fewer brokers when the topic is "
        "created, the replication factor is the number of brokers; Apache Kafka does not create the topic then."};
inline constexpr ConfigKey kOffsetsTopicSegmentBytes{
    .name = "offsets.topic.segment.bytes",
    .type = ConfigType::int32,
    .fallback = "104857600",
    .min = 1,
    .doc = "Segment size of the topic __consumer_offsets, in bytes. The value counts when the topic is created."};
inline constexpr ConfigKey kTransactionsTopicPartitions{
    .name = "transaction.state.log.num.partitions",
    .type = ConfigType::int32,
    .fallback = "50",
    .min = 1,
    .doc =
        "Number of partitions of the topic __transaction_state. The value counts when the topic is created; later "
        "changes have no effect."};
inline constexpr ConfigKey kTransactionsTopicReplicationFactor{
    .name = "transaction.state.log.replication.factor",
    .type = ConfigType::int32,
    .fallback = "3",
    .min = 1,
    .max = 32'767,
    .doc =
        "Replication factor of the topic __transaction_state. If the cluster has fewer brokers when the topic is "
        "created, the replication factor is the number of brokers; Apache Kafka does not create the topic then."};
inline constexpr ConfigKey kTransactionsTopicMinIsr{
    .name = "transaction.state.log.min.isr",
    .type = ConfigType::int32,
    .fallback = "2",
    .min = 1,
    .doc =
        "min.insync.replicas of the topic __transaction_state. The value counts when the topic is created. If the "
        "cluster then has too few brokers for transaction.state.log.replication.factor, the topic uses the brokers' "
        "min.insync.replicas instead."};
inline constexpr ConfigKey kTransactionsTopicSegmentBytes{
    .name = "transaction.state.log.segment.bytes",
    .type = ConfigType::int32,
    .fallback = "104857600",
    .min = 1,
    .doc = "Segment size of the topic __transaction_state, in bytes. The value counts when the topic is created."};
inline constexpr ConfigKey kBrokerSessionTimeoutMs{
    .name = "broker.session.timeout.ms",
    .type = ConfigType::int32,
    .fallback = "2000",
    .min = 200,
    .doc =
        "Time in milliseconds without a heartbeat after which the controller fences a broker and elects new leaders "
        "for its partitions. Apache Kafka's default is 9000."};
inline constexpr ConfigKey kBrokerHeartbeatIntervalMs{
    .name = "broker.heartbeat.interval.ms",
    .type = ConfigType::int32,
    .fallback = "500",
    .min = 50,
    .doc =
        "Time in milliseconds between two heartbeats of a broker to the controller. Apache Kafka's default is 2000."};
inline constexpr ConfigKey kLeaderRebalanceEnable{
    .name = "auto.leader.rebalance.enable",
    .type = ConfigType::boolean,
    .fallback = "true",
    .doc = "Whether the controller regularly returns leadership of partitions to their preferred leaders."};
inline constexpr ConfigKey kLeaderImbalanceCheckSeconds{
    .name = "leader.imbalance.check.interval.seconds",
    .type = ConfigType::int64,
    .fallback = "300",
    .min = 1,
    .doc = "Time in seconds between two checks for partitions that their preferred leader does not lead."};
inline constexpr ConfigKey kLeaderImbalancePercentage{
    .name = "leader.imbalance.per.broker.percentage",
    .type = ConfigType::int32,
    .fallback = "10",
    .min = 0,
    .max = 100,
    .doc =
        "Percentage of a broker's preferred partitions that other brokers may lead. Above this percentage, the "
        "controller returns leadership to the broker."};

// An operator may know the rack when the broker does not. It can be set while the broker runs, and counts until it is
// removed.
inline constexpr ConfigKey kRack{
    .name = "broker.rack",
    .type = ConfigType::string,
    .fallback = "",
    .dynamic = true,
    .nullable = true,
    .doc =
        "Rack or availability zone of the broker. The controller places the replicas of a partition in different "
        "racks. The property can be changed for a single broker only, not for all brokers together."};

// The address can be changed while the broker runs, when a proxy or load balancer in front of it has moved. After a
// restart the broker's own value counts again.
inline constexpr ConfigKey kAdvertisedListeners{
    .name = "advertised.listeners",
    .type = ConfigType::list,
    .fallback = "",
    .dynamic = true,
    .doc =
        "Addresses that clients use to connect to the broker, each as NAME://HOST:PORT. A listener that is not named "
        "here advertises its address in listeners. The property can be changed for a single broker only, not for all "
        "brokers together."};

// Broker keys with the same names as topic keys.
inline constexpr ConfigKey kCompressionTypeKey{
    .name = "compression.type",
    .type = ConfigType::string,
    .fallback = "producer",
    .valid = "uncompressed,zstd,lz4,snappy,gzip,producer",
    .dynamic = true,
    .doc =
        "Compression codec of stored record batches. The broker converts batches that use another codec. The value "
        "producer keeps the codec that the producer used."};
inline constexpr ConfigKey kGzipLevelKey{
    .name = "compression.gzip.level",
    .type = ConfigType::int32,
    .fallback = "-1",
    .valid = "-1,1,2,3,4,5,6,7,8,9",
    .dynamic = true,
    .doc = "Compression level for batches that the broker converts to gzip. -1 is the default level of zlib."};
inline constexpr ConfigKey kLz4LevelKey{
    .name = "compression.lz4.level",
    .type = ConfigType::int32,
    .fallback = "9",
    .min = 1,
    .max = 17,
    .dynamic = true,
    .doc =
        "Compression level for batches that the broker converts to lz4. The default, 9, selects the fast mode of lz4."};
inline constexpr ConfigKey kZstdLevelKey{.name = "compression.zstd.level",
                                         .type = ConfigType::int32,
                                         .fallback = "3",
                                         .min = -131'072,
                                         .max = 22,
                                         .dynamic = true,
                                         .doc = "Compression level for batches that the broker converts to zstd."};

}  // namespace millrace::metadata
