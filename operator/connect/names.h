#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// The names that users, the command and the tests rely on.
namespace millrace::kafka_connect {

// On all objects of a KafkaConnect: its name. They lack the label of their KafkaCluster, which does not own them.
inline constexpr std::string_view kConnectLabel = "millrace.dev/connect";
inline constexpr std::string_view kWorkerContainer = "connect";
inline constexpr std::string_view kSecretsDirectory = "/mnt/secrets";

// The REST API for the operator and the other workers. On Kubernetes, it requires a client certificate.
inline constexpr std::string_view kRestPortName = "rest";
inline constexpr uint16_t kRestPort = 8083;
// On Kubernetes, the same API without TLS on the pod's loopback interface, for probes and port forwarding.
inline constexpr uint16_t kLoopbackPort = 8084;

inline std::string workers_name(std::string_view connect) { return std::string(connect) + "-connect"; }
inline std::string workers_selector(std::string_view connect) {
  return std::string(kConnectLabel).append("=").append(connect);
}

}  // namespace millrace::kafka_connect
