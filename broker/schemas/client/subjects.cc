#include "broker/schemas/client/subjects.h"

#include <nlohmann/json.hpp>

#include "broker/base/url.h"

namespace millrace::schema_client {
namespace {

using Json = nlohmann::json;

// A subject of another context answers for one that the default context lacks, but it may also be the target of an
// alias. The request is then repeated with this parameter.
constexpr const char* kOwnContext = "otherContexts=false";

Error unexpected_reply() { return {Errc::malformed, "the response is not that of a schema registry"}; }

const Json& member_of(const Json& object, const char* name) {
  static const Json nothing;
  const auto found = object.find(name);
  return found == object.end() ? nothing : *found;
}

std::string text_of(const Json& object, const char* name, const char* otherwise = "") {
  const Json& value = member_of(object, name);
  return value.is_string() ? value.get<std::string>() : otherwise;
}

bool is_from_other_context(const Result<Json>& reply, std::string_view subject) {
  return reply && !subject.starts_with(":.") && text_of(*reply, "subject").starts_with(":.");
}

// 0 for anything but an ID or a version.
int32_t number_of(const Json& value) {
  const int64_t number = value.is_number_integer() ? value.get<int64_t>() : 0;
  return number >= kLatest && number <= INT32_MAX ? static_cast<int32_t>(number) : 0;
}

Result<Json> post_schema(const Client& client, std::string target, const Definition& schema, bool normalizes) {
  Json body{{"schemaType", schema.type}, {"schema", schema.text}};
  for (const Reference& one : schema.references) {
    body["references"].push_back({{"name", one.name}, {"subject", one.subject}, {"version", one.version}});
  }
  if (normalizes) target += target.find('?') == std::string::npos ? "?normalize=true" : "&normalize=true";
  Call call{"POST", std::move(target)};
  try {
    call.body = body.dump();
  } catch (const Json::type_error&) {
    return Error{Errc::invalid_argument, "the schema or one of its references is not UTF-8"};
  }
  return client.send(call);
}

std::string config_path(std::string_view subject) {
  return subject.empty() ? "/config" : "/config/" + percent_encoded(subject);
}

Result<std::string> level_at(const Client& client, const std::string& target) {
  const Result<Json> config = client.get(target);
  if (!config && config.error().code != Errc::not_found) return config.error();
  return config ? text_of(*config, "compatibilityLevel") : std::string();
}

}  // namespace

std::string subject_path(std::string_view subject) { return "/subjects/" + percent_encoded(subject); }

std::string version_path(std::string_view subject, int32_t version) {
  return subject_path(subject) + "/versions/" + (version == kLatest ? "latest" : std::to_string(version));
}

Result<Entry> entry_of(const Json& json) {
  if (!member_of(json, "schema").is_string()) return unexpected_reply();
  Entry entry{.subject = text_of(json, "subject"),
              .version = number_of(member_of(json, "version")),
              .id = number_of(member_of(json, "id")),
              .guid = text_of(json, "guid"),
              .schema = {text_of(json, "schemaType", "AVRO"), text_of(json, "schema")}};
  for (const Json& one : member_of(json, "references")) {
    entry.schema.references.push_back(
        {text_of(one, "name"), text_of(one, "subject"), number_of(member_of(one, "version"))});
  }
  return entry;
}

Result<Entry> read_version(const Client& client, std::string_view subject, int32_t version, bool with_deleted) {
  const std::string target = version_path(subject, version) + (with_deleted ? "?deleted=true" : "");
  Result<Json> json = client.get(target);
  if (is_from_other_context(json, subject)) json = client.get(target + (with_deleted ? "&" : "?") + kOwnContext);
  return json ? entry_of(*json) : json.error();
}

Result<std::vector<int32_t>> read_versions(const Client& client, std::string_view subject, bool with_deleted) {
  TRY_ASSIGN(const Json json, client.get(subject_path(subject) + "/versions" + (with_deleted ? "?deleted=true" : "")));
  if (!json.is_array()) return unexpected_reply();
  std::vector<int32_t> versions;
  for (const Json& one : json) versions.push_back(number_of(one));
  return versions;
}

Result<std::optional<Entry>> find_version(const Client& client, std::string_view subject, const Definition& schema,
                                          bool normalizes) {
  Result<Json> json = post_schema(client, subject_path(subject), schema, normalizes);
  if (is_from_other_context(json, subject))
    json = post_schema(client, subject_path(subject) + "?" + kOwnContext, schema, normalizes);
  if (!json && json.error().code == Errc::not_found) return std::optional<Entry>();
  if (!json) return json.error();
  TRY_ASSIGN(Entry entry, entry_of(*json));
  return std::optional(std::move(entry));
}

Result<Entry> register_version(const Client& client, std::string_view subject, const Definition& schema,
                               bool normalizes) {
  TRY_ASSIGN(const Json json, post_schema(client, subject_path(subject) + "/versions", schema, normalizes));
  Entry entry{std::string(subject), number_of(member_of(json, "version")), number_of(member_of(json, "id")),
              text_of(json, "guid"), schema};
  if (entry.id <= 0) return unexpected_reply();
  if (entry.version > 0) return entry;
  // Before version 8, Confluent's registry answers with the ID alone.
  return find_version(client, subject, schema, normalizes).value_or(std::nullopt).value_or(entry);
}

Result<Verdict> check_schema(const Client& client, std::string_view subject, const Definition& schema, bool normalizes,
                             std::optional<int32_t> version) {
  const std::string path = version ? version_path(subject, *version) : subject_path(subject) + "/versions";
  TRY_ASSIGN(const Json json, post_schema(client, "/compatibility" + path + "?verbose=true", schema, normalizes));
  const Json& answer = member_of(json, "is_compatible");
  if (!answer.is_boolean()) return unexpected_reply();
  if (answer == false) {
    // With `verbose`, an invalid schema looks like an incompatible one.
    const Result<Json> terse = post_schema(client, "/compatibility" + path, schema, normalizes);
    if (!terse) return terse.error();
  }
  Verdict verdict{answer.get<bool>(), {}};
  for (const Json& one : member_of(json, "messages")) {
    if (one.is_string()) verdict.messages.push_back(one.get<std::string>());
  }
  return verdict;
}

Result<std::string> read_own_level(const Client& client, std::string_view subject) {
  return level_at(client, config_path(subject));
}

Result<std::string> read_level(const Client& client, std::string_view subject) {
  Result<std::string> level = level_at(client, config_path(subject) + "?defaultToGlobal=true");
  if (level && level->empty()) return level_at(client, "/config");
  return level;
}

Status write_level(const Client& client, std::string_view subject, const std::string& level) {
  const Result<Json> reply =
      client.send(level.empty() ? Call{"DELETE", config_path(subject)}
                                : Call{"PUT", config_path(subject), Json{{"compatibility", level}}.dump()});
  if (reply || (level.empty() && reply.error().code == Errc::not_found)) return ok();
  return reply.error();
}

}  // namespace millrace::schema_client
