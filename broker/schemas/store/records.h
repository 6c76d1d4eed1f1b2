#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/schemas/store/entry.h"

// The records of `_schemas`, in Confluent's format. See docs/internals/schemas.md.
namespace millrace::schemas {

struct Key {
  enum class Kind : uint8_t { schema, config, mode, delete_subject, clear_subject, noop };
  Kind kind = Kind::noop;
  std::string subject{};  // for settings also a context, or "" for the global ones
  int32_t version = 0;

  std::string text() const;
};

// The highest ID of a context is the value of a NOOP with this subject in that context. Other registries skip it.
inline constexpr std::string_view kHighestIdSubject = "__HIGHEST_ID";
// A NOOP with this subject has the topic's first epoch at the last takeover, and an ID up to which all contexts skip.
inline constexpr std::string_view kTakeoverSubject = "__TAKEOVER";
// The IDs that are left to another registry with the same history, which may have given out more than is known here.
inline constexpr int32_t kSkippedIds = 100'000;
int32_t id_after_gap(int32_t id, int32_t gap);  // It skips at most half of the remaining IDs.

struct NewRecord {
  std::string key;
  std::optional<std::string> value;
  std::string owner{};
};
// This header names the user against whose share of the registry a record counts. Other registries ignore it.
inline constexpr std::string_view kOwnerHeader = "millrace.owner";

NewRecord highest_id_record(std::string_view context, int32_t id);
NewRecord version_record(const std::string& subject, int32_t version, const Entry& entry, bool is_deleted);

// A decoded record. All slow work on it is done, so a store can apply it under a lock.
struct Update {
  Key key;
  std::string other_spelling{};  // the bytes of the key, unless they are key.text()
  std::optional<JsonNode> value{};
  Entry entry{};  // of a version, without the fields that a store sets
  Timestamp time = kNoTimestamp;
  std::string owner{};
};

// Returns nothing for a record that has no meaning here. Error: malformed.
Result<std::optional<Update>> decode_record(std::string_view key, std::optional<std::string_view> value, int64_t offset,
                                            Timestamp time);
// For a version that cannot be decoded, such as one of a custom type: keeps its ID from being given out again.
std::optional<Update> reserved_id(std::string_view key, std::string_view value);

}  // namespace millrace::schemas
