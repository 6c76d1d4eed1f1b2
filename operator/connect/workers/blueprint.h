#pragma once

#include <string>
#include <string_view>

#include "operator/connect/group.h"
#include "operator/connect/names.h"
#include "operator/connect/workers/login.h"

namespace millrace::kafka_connect {

// Annotations of the workers' pods, in addition to desired::kTemplateHash, which covers everything.
inline constexpr const char* kWorkerRevision = "millrace.dev/revision";  // of the fields that can be rolled back
inline constexpr const char* kWorkerCredentials = "millrace.dev/credentials-hash";  // of the login, keys and Secrets
inline constexpr const char* kWorkerExactlyOnce = "millrace.dev/exactly-once";

// Where pods have the files of their own Secret. Connectors' placeholders do not reach it.
inline constexpr const char* kWorkerConfigDirectory = "/etc/connect";
inline constexpr const char* kPluginsDirectory = "/opt/plugins";

inline std::string workers_secret_name(const api::KafkaConnect& connect) {
  return workers_name(connect.name) + "-config";
}
// A worker's host name is the name of its pod in this domain.
inline std::string workers_domain(const api::KafkaConnect& connect) {
  return workers_name(connect.name) + "." + connect.name_space + ".svc";
}

// All that a worker's pod and files are computed from.
struct Blueprint {
  api::KafkaConnect connect;  // after a rollback, with the fields of the revision that worked
  Settings settings;
  GroupNames names;
  WorkerLogin login;
  std::string exactly_once;     // the present step of exactly.once.source.support
  bool copies_plugins = false;  // with init containers instead of image volumes
  kube::Labels annotations;

  bool is_local() const { return settings.defaults.is_local; }
};

}  // namespace millrace::kafka_connect
