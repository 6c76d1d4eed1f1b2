#include "broker/schemas/api/call.h"

#include <algorithm>
#include <set>

#include "broker/base/numbers.h"
#include "broker/base/printable.h"
#include "broker/base/strings.h"

namespace millrace::schemas {
namespace {

constexpr size_t kMessageBytesMax = size_t{16} << 10;
constexpr size_t kContextsMax = 1000;
constexpr size_t kQuickUsesMax = 100;  // that a network thread checks against the ACLs

}  // namespace

RestResponse refusal(Code code, std::string_view message) {
  const auto number = static_cast<int32_t>(code);
  JsonObject out;
  out.number("error_code", number).text("message", printable(message.substr(0, kMessageBytesMax)));
  return {number < 1000 ? number : number / 100, out.finish()};
}

bool Call::pauses() {
  constexpr int64_t kStepsOfATurn = 1'000'000;
  if (!pause_at) {
    setup_steps = std::max<int64_t>(progress.steps_before_turn - progress.steps_left, 0);
    pause_at = progress.steps_left - std::max(kStepsOfATurn, setup_steps);
  }
  if (is_paused || progress.steps_left >= *pause_at || progress.steps_left <= 0) return is_paused;
  progress.steps_before_turn = progress.steps_left += setup_steps;
  return is_paused = true;
}

Error Call::fail(Code why, std::string message) {
  code = why;
  return {Errc::invalid_argument, std::move(message)};
}

Error Call::fail_for_schema(const Error& of_parser) {
  if (of_parser.code == Errc::message_too_large)
    return fail(Code::schema_too_large, "The schema is too large: " + of_parser.context);
  return fail(Code::invalid_schema, "Invalid schema: " + of_parser.context);
}

Error Call::no_subject(std::string_view subject) {
  return fail(Code::no_subject, "Subject '" + std::string(subject) + "' not found.");
}

RestResponse Call::response_for(Result<std::string> result) const {
  return result ? RestResponse{.body = *std::move(result)} : refusal(code, result.error().context);
}

std::string_view Call::parameter(std::string_view name) const {
  for (const auto& [known, value] : route.parameters) {
    if (known == name) return value;
  }
  return {};
}

bool Call::flag(std::string_view name) const { return equal_ignoring_case(parameter(name), "true"); }

Result<JsonNode> Call::json_body() {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (!is_utf8(body)) return fail(Code::bad_request, "The request's body is not UTF-8 text.");
  if (body.size() > kElementsMax && count_json_values(body) > kElementsMax / 2) {
    return fail(Code::request_too_large,
                "The request's body has more than " + std::to_string(kElementsMax / 2) + " JSON values.");
  }
  Result<JsonNode> json = parse_json_node(body.substr(body.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0));
  if (!json) return fail(Code::bad_request, "The request's body cannot be read: " + json.error().context);
  if (!json->is_object()) return fail(Code::bad_request, "The request's body must be a JSON object.");
  return json;
}

std::vector<std::string> Call::subject_in_all_contexts() const {
  std::vector<std::string> found{subject()};
  if (!context_of(found.front()).empty() || parameter("otherContexts") == "false") return found;
  for (const auto& [context, id] : store.highest_ids()) {
    if (std::string other = context + found.front(); !context.empty() && !store.versions(other).empty())
      found.push_back(std::move(other));
  }
  return found;
}

Result<int32_t> Call::version() {
  if (equal_ignoring_case(route.version, "latest")) return kLatest;
  const int32_t number = parse_number<int32_t>(route.version).value_or(0);
  if (number > 0 || number == kLatest) return number;
  return fail(Code::invalid_version, "The specified version '" + route.version +
                                         "' is not a valid version id. Use 1 to 2147483647, or \"latest\".");
}

const Versions::value_type* latest_of(const Versions& versions, bool with_deleted) {
  for (auto at = versions.rbegin(); at != versions.rend(); ++at) {
    if (with_deleted || !at->second.is_deleted) return &*at;
  }
  return nullptr;
}

std::string version_name(std::string_view subject, int32_t version) {
  return "version " + std::to_string(version) + " of subject '" + std::string(subject) + "'";
}

Result<const Versions::value_type*> Call::find_version(std::string_view subject, int32_t number, bool with_deleted) {
  const Versions& versions = store.versions(subject);
  const Versions::value_type* const latest = latest_of(versions, with_deleted);
  if (latest == nullptr) return no_subject(subject);
  // Serializers ask for the latest version with deleted=true, too, and must not get a deleted one before a live one.
  if (number == kLatest) return latest_of(versions) == nullptr ? latest : latest_of(versions);
  const auto found = versions.find(number);
  if (found != versions.end() && (with_deleted || !found->second.is_deleted)) return &*found;
  return fail(Code::no_version, "Version " + std::to_string(number) + " not found.");
}

JsonNode Call::setting(Key::Kind kind, std::string_view scope, std::string_view field) const {
  for (const std::string_view source : {scope, context_of(scope), kGlobalContext}) {
    const std::string* const json = store.setting(kind, source);
    if (json == nullptr) continue;
    const JsonNode fields = object_of(*json);
    if (const JsonNode* const found = member(fields, field)) return *found;
  }
  return {};
}

std::string Call::level(std::string_view scope) const {
  const JsonNode found = setting(Key::Kind::config, scope, "compatibilityLevel");
  return found.is_string() ? found.text : "BACKWARD";
}

std::string Call::mode(std::string_view scope) const {
  for (const std::string_view wider : {context_of(scope), std::string_view(), kGlobalContext}) {
    if (setting(Key::Kind::mode, wider, "mode").text == "READONLY_OVERRIDE") return "READONLY_OVERRIDE";
  }
  const JsonNode found = setting(Key::Kind::mode, scope, "mode");
  return found.is_string() ? found.text : "READWRITE";
}

Status Call::check_writable(std::string_view scope) {
  const std::string current = mode(scope);
  if (current == "READWRITE" || current == "IMPORT") return ok();
  return fail(Code::not_permitted, (scope.empty() ? "The registry" : "Subject '" + std::string(scope) + "'") +
                                       " is in " + current + " mode. Set the mode to READWRITE first.");
}

Status Call::check_name(std::string_view scope) {
  const std::string_view name = unqualified(scope), context = context_of(scope);
  if (scope.size() > kSubjectBytesMax || printable(scope) != scope) {
    return fail(Code::invalid_subject, "A subject must be UTF-8 text of at most " + std::to_string(kSubjectBytesMax) +
                                           " bytes, without control characters.");
  }
  if (name == "__GLOBAL" || name == "__EMPTY" || name.starts_with(":*:") ||
      (context == kGlobalContext && !name.empty()))
    return fail(Code::invalid_subject, "The name '" + std::string(scope) + "' is reserved.");
  if (context.empty() || store.highest_ids().contains(context)) return ok();
  // A context lasts for ever, and the settings of the default context do not apply to it.
  const bool is_prepared = store.setting(Key::Kind::config, context) || store.setting(Key::Kind::mode, context);
  if (const auto denial = is_prepared ? std::nullopt : access.deny(need_for(Operation::alter_configs, "")))
    return fail(Code::forbidden, denial->message + " to create the context " + std::string(context));
  if (store.highest_ids().size() >= kContextsMax)
    return fail(Code::invalid_subject, "A registry can have at most " + std::to_string(kContextsMax) + " contexts.");
  return ok();
}

Status Call::check_room() {
  constexpr size_t kShares = 4;
  size_t added = 0;
  for (const NewRecord& record : records) added += record.value ? record.value->size() : 0;
  const std::string remedy = " bytes. Delete schemas permanently, or raise millrace.schemas.max.bytes.";
  if (store.bytes() + added > store_bytes_max)
    return fail(Code::not_permitted,
                "The registry has reached its limit of " + std::to_string(store_bytes_max) + remedy);
  if (access.has(need_for(Operation::alter_configs, ""))) return ok();
  const size_t own = store.bytes_of(user), of_others = store.bytes() - std::min(own, store.bytes());
  if (const size_t share = (store_bytes_max - of_others) / kShares; own + added > share) {
    return fail(Code::not_permitted, "User " + std::string(user) +
                                         " has reached a quarter of the room that other users leave in the registry, " +
                                         std::to_string(share) + remedy);
  }
  for (NewRecord& record : records) record.owner = user;
  return ok();
}

security::Need need_for(Operation operation, std::string_view scope) {
  const std::string_view name = unqualified(scope);
  if (name.empty()) return security::on_cluster(operation);
  for (const std::string_view suffix : {"-key", "-value"}) {
    if (name.ends_with(suffix)) return security::on_topic(operation, name.substr(0, name.size() - suffix.size()));
  }
  return security::on_topic(operation, name);
}

bool Call::may_list(std::string_view subject) const { return access.has(need_for(Operation::describe, subject)); }

bool Call::may_read(std::string_view subject) const {
  return access.has(need_for(Operation::read, subject)) || access.has(need_for(Operation::write, subject));
}

bool Call::may_read(const Entry& entry) const {
  if (!access.is_enforced()) return true;
  Entries waiting{&entry};
  std::set<const Entry*> seen;
  for (size_t checked = 0; !waiting.empty();) {
    const Entry* const next = waiting.back();
    waiting.pop_back();
    for (const auto& [subject, version] : next->uses) {
      if (may_read(subject)) return true;
      if (parsed == nullptr) {
        if (++checked == kQuickUsesMax) return false;
        continue;
      }
      for (const Entry* referrer : store.referrers(subject, version)) {
        if (seen.insert(referrer).second) waiting.push_back(referrer);
      }
    }
  }
  return false;
}

Status Call::require(Operation operation, std::string_view scope) {
  if (const auto denial = access.deny(need_for(operation, scope))) return fail(Code::forbidden, denial->message);
  return ok();
}

Status Call::require_read(std::string_view subject) {
  return may_read(subject) ? ok() : require(Operation::read, subject);
}

}  // namespace millrace::schemas
