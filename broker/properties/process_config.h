#pragma once

#include <array>

#include "broker/base/config_table.h"

namespace millrace::properties {

// Configuration keys of the broker process: identity, listeners and data directory.
inline constexpr ConfigKey kNodeId{.name = "node.id",
                                   .type = ConfigType::int32,
                                   .fallback = "0",
                                   .min = 0,
                                   .doc =
                                       "Id of this broker. Every broker of a cluster needs its own id. The older name "
                                       "broker.id is accepted, too. Apache Kafka has no default."};
inline constexpr ConfigKey kListeners{
    .name = "listeners",
    .type = ConfigType::list,
    .fallback = "PLAINTEXT://127.0.0.1:9092",
    .dynamic = true,
    .doc =
        "Addresses on which the broker accepts clients, each as NAME://HOST:PORT. An empty host stands for all "
        "addresses, 0.0.0.0 for those of IPv4. An IPv6 address has brackets, as in PLAINTEXT://[::1]:9092. Port 0 "
        "selects a free port. Apache Kafka listens on all interfaces by default. A change for one running broker adds "
        "listeners or removes added ones. The listeners of the broker's start change only with a restart."};
inline constexpr ConfigKey kListenerProtocols{
    .name = "listener.security.protocol.map",
    .type = ConfigType::list,
    .fallback = "PLAINTEXT:PLAINTEXT",
    .dynamic = true,
    .doc =
        "Security protocol of each listener, as NAME:PROTOCOL: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. A listener "
        "with the name of a protocol needs no entry. The property can be changed for a single broker only, and "
        "listeners that are added while the broker runs must have PLAINTEXT."};
inline constexpr ConfigKey kControllerListenerNames{
    .name = "controller.listener.names",
    .type = ConfigType::list,
    .fallback = "",
    .doc =
        "Names of listeners that configurations of Apache Kafka open for other brokers. Clients cannot connect to "
        "them. "
        "The address of such a listener is the default of millrace.rpc.listener."};
inline constexpr ConfigKey kLogDirs{
    .name = "log.dirs",
    .type = ConfigType::string,
    .fallback = "./millrace-data",
    .doc =
        "Data directory of the broker. It must be exactly one directory; Apache Kafka accepts several. The "
        "command-line option --data-dir overrides this property. The older name log.dir is accepted, too. Apache "
        "Kafka's default is /tmp/kafka-logs."};
inline constexpr ConfigKey kHttpListener{
    .name = "millrace.http.listener",
    .type = ConfigType::string,
    .fallback = "127.0.0.1:9404",
    .doc =
        "Address of the HTTP endpoints /metrics, /healthz, /readyz and /version, "
        "as HOST:PORT. An empty host stands for all addresses. Port 0 selects a free port."};
inline constexpr ConfigKey kClusterId{
    .name = "millrace.cluster.id",
    .type = ConfigType::string,
    .fallback = "",
    .doc =
        "Id of the cluster that the data directory must belong to. If the property is empty, the broker uses the "
        "cluster id of its data directory, or creates a cluster id for a new directory."};

inline constexpr ConfigKey kQuorumVoters{
    .name = "controller.quorum.voters",
    .type = ConfigType::list,
    .fallback = "",
    .doc =
        "Brokers that form the first metadata quorum, each as ID@HOST:PORT. PORT is the port of that broker's "
        "millrace.rpc.listener. The value must be the same on every broker. If the property is empty, this broker "
        "forms a quorum alone."};
inline constexpr ConfigKey kClusterHome{
    .name = "millrace.cluster.home",
    .type = ConfigType::string,
    .fallback = "",
    .doc =
        "Free text that names the place where the cluster runs, such as the namespace and name of its KafkaCluster. "
        "Brokers with different values refuse each other, because one of them runs on copies of the other cluster's "
        "volumes. Brokers without a value accept all others."};
inline constexpr ConfigKey kMetadataLogCreate{
    .name = "millrace.metadata.log.create",
    .type = ConfigType::boolean,
    .fallback = "true",
    .doc =
        "Whether a broker without a metadata log may create one. Set it to false once the cluster has a metadata log: "
        "a broker that lost its disk then waits for the other brokers, and does not start an empty cluster in place of "
        "the old one."};
inline constexpr ConfigKey kMetadataLogRecovery{
    .name = "millrace.metadata.log.recovery",
    .type = ConfigType::string,
    .fallback = "",
    .doc =
        "Recovers a cluster that has lost the majority of its metadata quorum permanently. The value is ID@NAME: "
        "broker ID continues alone with its own copy of the metadata log, and the other brokers follow that broker. "
        "NAME is a new id of 22 characters. Each broker applies a value once."};
inline constexpr ConfigKey kMetadataLogLost{
    .name = "millrace.metadata.log.lost",
    .type = ConfigType::list,
    .fallback = "",
    .doc =
        "The brokers whose data directories were lost before millrace.metadata.log.recovery, for example 0,1,2. "
        "They may start with empty directories, and partitions do not wait for the records that they had."};
inline constexpr ConfigKey kRpcListener{
    .name = "millrace.rpc.listener",
    .type = ConfigType::string,
    .fallback = "127.0.0.1:9091",
    .doc =
        "Address on which the broker accepts gRPC connections of other brokers and "
        "of operators, as HOST:PORT. An empty host or 0.0.0.0 stands for all addresses. Port 0 selects a free port."};
inline constexpr ConfigKey kRpcAdvertised{
    .name = "millrace.rpc.advertised.listener",
    .type = ConfigType::string,
    .fallback = "",
    .doc =
        "Address that other brokers use to connect to this broker, as HOST:PORT. If the property is empty, the broker "
        "advertises its entry in controller.quorum.voters. A broker without an entry, or with an entry that names "
        "another port of the same host, advertises millrace.rpc.listener."};
inline constexpr ConfigKey kStopPermitMs{
    .name = "millrace.controlled.shutdown.permit.timeout.ms",
    .type = ConfigType::int32,
    .fallback = "5000",
    .min = 0,
    .doc =
        "Longest time, in milliseconds, that a stopping broker continues to serve clients while the cluster needs it. "
        "The cluster needs a broker if a partition would have fewer than min.insync.replicas in-sync replicas without "
        "it, or the metadata quorum would have no majority. The broker does not wait if all brokers stop."};
inline constexpr ConfigKey kControlledShutdownMs{
    .name = "millrace.controlled.shutdown.timeout.ms",
    .type = ConfigType::int32,
    .fallback = "10000",
    .min = 0,
    .doc =
        "Longest time, in milliseconds, that a stopping broker waits until other brokers have taken over leadership of "
        "its partitions."};
inline constexpr ConfigKey kStrimziMetrics{
    .name = "millrace.metrics.strimzi.compatible",
    .type = ConfigType::boolean,
    .fallback = "false",
    .doc = "Whether /metrics also lists metrics under the names that Strimzi's dashboards and alerts use."};
inline constexpr ConfigKey kMetricsTopicsMax{
    .name = "millrace.metrics.topics.max",
    .type = ConfigType::int32,
    .fallback = "500",
    .min = 0,
    .doc =
        "Largest number of topics whose throughput and size /metrics lists by name, with four series each. The broker "
        "chooses the topics with the most traffic and data, and sums up the rest under the name (other)."};
inline constexpr ConfigKey kMirrorTokenDirectory{
    .name = "millrace.mirror.token.directory",
    .type = ConfigType::string,
    .fallback = "",
    .doc =
        "Absolute path of a directory with OAuth tokens for the sources of mirrors. If a mirror's settings name a "
        "token "
        "file in this directory, the broker reads the file again for new connections. For any other file, and for the "
        "mirrors of tenants, it uses the token that the file had when the mirror was configured."};

inline constexpr std::array kProcessConfig{
    kNodeId,         kListeners,         kListenerProtocols,   kControllerListenerNames,
    kLogDirs,        kHttpListener,      kClusterId,           kClusterHome,
    kQuorumVoters,   kMetadataLogCreate, kMetadataLogRecovery, kMetadataLogLost,
    kRpcListener,    kRpcAdvertised,     kStopPermitMs,        kControlledShutdownMs,
    kStrimziMetrics, kMetricsTopicsMax,  kMirrorTokenDirectory};

}  // namespace millrace::properties
