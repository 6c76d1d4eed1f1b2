#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/base/clock.h"
#include "broker/base/config_table.h"
#include "broker/base/url.h"

namespace millrace::objects {

enum class CredentialsFrom : uint8_t { environment, files, web_identity, pod_identity };

// The checked properties of objects_config.h.
struct Settings {
  Url bucket_url;  // its target is "/" or "/BUCKET/", so that a key can follow
  std::string bucket;
  std::string prefix;  // "", or it ends with a slash
  std::string region;
  std::string ca_file;
  CredentialsFrom credentials = CredentialsFrom::environment;
  std::string credentials_directory;
  Url sts;  // only for web_identity
  Duration check_interval{};
};

// The regional endpoint of a service of AWS, such as sts.
Url aws_service(const std::string& service, const std::string& region);

// Returns nothing if the object store is not enabled. `values` must be normalized. The error begins with the name of
// the property.
Result<std::optional<Settings>> read_settings(const ConfigValues& values);

}  // namespace millrace::objects
