#pragma once

#include <string>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/desired/authorities.h"

// The Secret that the console mounts. It has no login for the brokers. No input or output, but keys are random.
namespace millrace::desired {

inline constexpr const char *kConsoleChain = "tls.crt", *kConsoleKey = "tls.key";
inline constexpr const char *kConsoleClient = "client.properties", *kConsoleTrust = "listener.crt";
inline constexpr const char* kConsoleRegistry = "registry.properties";
inline constexpr const char* kConsoleDirectory = "/etc/millrace-console";
inline std::string console_path(const char* file) { return std::string(kConsoleDirectory) + "/" + file; }

// A missing Secret is empty.
struct ConsoleSources {
  SecretData present{};  // the console's own
  SecretData authorities{};
  SecretData of_brokers{};
  SecretData certificate{};  // these two are those that spec.console names
  SecretData registry{};
  Timestamp now_ms = 0;
};

// `problems` gets a reason for each named Secret that cannot be used. The last certificate then stays, but the last
// login for the registry does not, because the URL may have changed. Error: no certificate can be issued.
Result<SecretData> console_files(const api::KafkaCluster& cluster, const api::ListenerSpec& listener,
                                 const ConsoleSources& sources, std::vector<std::string>& problems);

}  // namespace millrace::desired
