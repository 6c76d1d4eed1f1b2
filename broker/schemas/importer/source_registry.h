#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/result.h"

namespace millrace::schemas {

using VersionKey = std::pair<std::string, int32_t>;  // a subject at the source, and its version

struct SourceVersion {
  int32_t id = 0;
  std::optional<bool> is_deleted;  // Before version 8, Confluent's lists do not tell.
  std::string json;                // an object with the schema, and with subjects as they are named here
  std::vector<VersionKey> references;
};
using SourceVersions = std::map<VersionKey, SourceVersion>;

// Reads another registry, which is not trusted. It blocks. Errors are those of schema_client::Client.
class SourceRegistry {
 public:
  using Get = std::function<Result<nlohmann::json>(const std::string& target)>;

  // `context` is that of the mirror, and `bytes_max` limits the memory of all versions.
  SourceRegistry(Get get, std::string context, size_t bytes_max)
      : get_(std::move(get)), context_(std::move(context)), bytes_max_(bytes_max) {}

  Result<SourceVersions> versions();
  Result<std::string> config(const std::string& scope) const;  // JSON, or "" if the scope has none
  std::string name_here(const std::string& scope) const;

 private:
  Result<VersionKey> add(const nlohmann::json& entry, std::optional<bool> is_deleted);
  Status read_pages(bool with_deleted);
  Status read_subjects();
  Status read_subject(const std::string& subject);

  const Get get_;
  const std::string context_;
  const size_t bytes_max_;
  SourceVersions found_;
  size_t bytes_ = 0;
};

}  // namespace millrace::schemas
