#include "broker/schemas/store/records.h"

#include <algorithm>
#include <array>

#include "broker/base/bytes.h"
#include "broker/tls/base64.h"

namespace millrace::schemas {
namespace {

constexpr std::array<std::string_view, 6> kKeyTypes{"SCHEMA",         "CONFIG",        "MODE",
                                                    "DELETE_SUBJECT", "CLEAR_SUBJECT", "NOOP"};

Status read_entry(const JsonNode& value, Entry& entry) {
  TRY_ASSIGN(entry.definition, read_definition(value));
  entry.id = int_in(value, "id").value_or(-1);
  if (entry.id < 0) return Error{Errc::malformed, "it has no valid ID"};
  const std::optional<Uuid> stored = guid_from_bytes(tls::from_base64(scalar_in(value, "md5")).value_or(""));
  entry.guid = stored ? *stored : guid_of(entry.definition);
  return ok();
}

}  // namespace

std::string Key::text() const {
  JsonObject out;
  out.text("keytype", kKeyTypes.at(static_cast<size_t>(kind)));
  if (!subject.empty()) out.text("subject", subject);
  if (kind == Kind::schema) out.number("version", version);
  return out.number("magic", kind == Kind::schema ? 1 : 0).finish();
}

int32_t id_after_gap(int32_t id, int32_t gap) { return id + std::min(gap, (INT32_MAX - id) / 2); }

NewRecord highest_id_record(std::string_view context, int32_t id) {
  return {Key{Key::Kind::noop, qualified(context, kHighestIdSubject)}.text(), JsonObject().number("id", id).finish()};
}

NewRecord version_record(const std::string& subject, int32_t version, const Entry& entry, bool is_deleted) {
  JsonObject value;
  value.text("subject", subject).number("version", version).number("id", entry.id);
  if (entry.guid != guid_of(entry.definition)) value.text("md5", tls::to_base64(as_text(entry.guid.bytes)));
  write_definition(entry.definition, entry.definition.text, value);
  return {Key{Key::Kind::schema, subject, version}.text(), value.flag("deleted", is_deleted).finish()};
}

Result<std::optional<Update>> decode_record(std::string_view key, std::optional<std::string_view> value, int64_t offset,
                                            Timestamp time) {
  TRY_ASSIGN(const JsonNode fields, parse_json_node(key));
  const auto* const type = std::find(kKeyTypes.begin(), kKeyTypes.end(), scalar_in(fields, "keytype"));
  if (type == kKeyTypes.end()) return std::optional<Update>();
  // Redpanda's writers name the offset that they expect, and a record at another one has lost a race.
  const std::string_view expected = scalar_in(fields, "seq");
  if (value && !expected.empty() && expected != std::to_string(offset)) return std::optional<Update>();

  Update update{.key = {static_cast<Key::Kind>(type - kKeyTypes.begin()), qualified("", scalar_in(fields, "subject")),
                        int_in(fields, "version").value_or(0)},
                .time = time};
  const bool is_version = update.key.kind == Key::Kind::schema;
  if (update.key.kind == Key::Kind::noop && unqualified(update.key.subject) != kHighestIdSubject &&
      update.key.subject != kTakeoverSubject)
    return std::optional<Update>();
  if (is_version && update.key.version < 1) return Error{Errc::malformed, "it has no valid version"};
  if (update.key.text() != key) update.other_spelling = key;
  if (value && !value->empty()) {
    TRY_ASSIGN(update.value, parse_json_node(*value));
    if (!update.value->is_object()) return Error{Errc::malformed, "its value is not an object"};
    if (is_version) TRY(read_entry(*update.value, update.entry));
  }
  return std::optional(std::move(update));
}

std::optional<Update> reserved_id(std::string_view key, std::string_view value) {
  const JsonNode fields = object_of(key);
  if (scalar_in(fields, "keytype") != kKeyTypes.front()) return std::nullopt;
  return Update{.key = {Key::Kind::noop, qualified("", scalar_in(fields, "subject"))}, .value = object_of(value)};
}

}  // namespace millrace::schemas
