#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "operator/api/security.h"

// The types for spec.objectStorage and spec.restoreFrom of a KafkaCluster.
namespace millrace::api {

inline constexpr std::string_view kFromSecret = "secret", kFromWebIdentity = "web-identity";

struct StorageCredentials {
  std::string type;
  std::optional<SecretRef> secret_ref;
  std::string role_arn;  // "roleARN"
  std::string sts_endpoint;
};

struct Backup {
  bool enabled = true;
  int32_t retention_hours = 24;
};

struct ObjectStorage {
  std::string bucket;
  std::string prefix;
  std::string endpoint;
  std::string region;
  std::string addressing;
  std::optional<SecretRef> ca_secret_ref;
  StorageCredentials credentials;
  Backup backup;
};

struct RestoreFrom {
  std::string cluster;
  std::string backup_id;
  std::optional<std::string> time;
  bool allow_inconsistent = false;
  bool optional = false;
};

}  // namespace millrace::api
