#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/schemas/client/client.h"

// Typed requests to a registry. They have the errors of Client.
namespace millrace::schema_client {

inline constexpr int32_t kLatest = -1;  // as a version

struct Reference {
  std::string name;
  std::string subject;
  int32_t version = kLatest;
};

struct Definition {
  std::string type = "AVRO";  // or PROTOBUF, or JSON
  std::string text{};
  std::vector<Reference> references{};
};

// A version of a subject.
struct Entry {
  std::string subject;
  int32_t version = 0;
  int32_t id = 0;
  std::string guid;  // "" if the registry has none
  Definition schema;
};

struct Verdict {
  bool is_compatible = false;
  std::vector<std::string> messages;  // the findings, or warnings about a compatible schema
};

std::string subject_path(std::string_view subject);
std::string version_path(std::string_view subject, int32_t version);
// Members that the JSON lacks stay empty, except that `schema` is required.
Result<Entry> entry_of(const nlohmann::json& json);

Result<Entry> read_version(const Client& client, std::string_view subject, int32_t version, bool with_deleted = false);
Result<std::vector<int32_t>> read_versions(const Client& client, std::string_view subject, bool with_deleted = false);
// The live version that equals the schema, if the subject has one.
Result<std::optional<Entry>> find_version(const Client& client, std::string_view subject, const Definition& schema,
                                          bool normalizes);
// Returns the new version, or the one that equals the schema. Its `version` is 0 if an older registry does not tell it.
Result<Entry> register_version(const Client& client, std::string_view subject, const Definition& schema,
                               bool normalizes);
// Compares with the versions that the subject's level names, or with one. An invalid schema is an error.
Result<Verdict> check_schema(const Client& client, std::string_view subject, const Definition& schema, bool normalizes,
                             std::optional<int32_t> version = std::nullopt);

// The compatibility level that is set on the subject itself, or "". The subject "" stands for the whole registry.
Result<std::string> read_own_level(const Client& client, std::string_view subject);
// The level that applies to the subject.
Result<std::string> read_level(const Client& client, std::string_view subject);
// The level "" removes all of the subject's own settings, because the API cannot remove a single one.
Status write_level(const Client& client, std::string_view subject, const std::string& level);

}  // namespace millrace::schema_client
