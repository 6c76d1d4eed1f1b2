// The config and the mode of a subject, a context or the whole registry.
#include <algorithm>
#include <array>

#include "broker/base/config_table.h"
#include "broker/base/strings.h"
#include "broker/schemas/api/contracts.h"

namespace millrace::schemas {
namespace {

struct SettingField {
  std::string_view name;
  JsonNode::Kind kind;
  std::string_view choices{};
};

constexpr std::string_view kLevelField = "compatibilityLevel";  // PUT calls it "compatibility"
constexpr SettingField kModeField{"mode", JsonNode::Kind::string, "READWRITE, READONLY, READONLY_OVERRIDE, IMPORT"};
constexpr auto kConfigFields = std::to_array<SettingField>({
    {kLevelField, JsonNode::Kind::string,
     "NONE, BACKWARD, BACKWARD_TRANSITIVE, FORWARD, FORWARD_TRANSITIVE, FULL, FULL_TRANSITIVE"},
    {"compatibilityPolicy", JsonNode::Kind::string, "STRICT, LENIENT"},
    {"compatibilityGroup", JsonNode::Kind::string},
    {"normalize", JsonNode::Kind::boolean},
    {"validateNewSchemas", JsonNode::Kind::boolean},
    {"alias", JsonNode::Kind::string},
    {"defaultMetadata", JsonNode::Kind::object},
    {"overrideMetadata", JsonNode::Kind::object},
    {"defaultRuleSet", JsonNode::Kind::object},
    {"overrideRuleSet", JsonNode::Kind::object},
});

Result<JsonNode> checked_setting(Call& call, const SettingField& field, JsonNode value, Code code) {
  if (field.kind == JsonNode::Kind::boolean && (value.text == "true" || value.text == "false")) value.kind = field.kind;
  if (!field.choices.empty()) {
    value.text = to_upper(value.text);
    const std::vector<std::string> choices = split_list(field.choices);
    if (std::find(choices.begin(), choices.end(), value.text) == choices.end())
      return call.fail(code, (field.name == kLevelField ? "Invalid compatibility level: \"" : "\"") + value.key +
                                 "\" must be one of " + std::string(field.choices) + ".");
  }
  if (value.kind != field.kind) return call.fail(code, "\"" + value.key + "\" has the wrong JSON type.");
  value.key = field.name;
  return value;
}

Status begin_setting(Call& call) {
  call.needed = Operation::alter_configs;
  call.changed = call.route.subject;
  return call.require(call.needed, call.changed);
}

// Only a subject can lack its settings. Wider scopes have defaults, which every user may read.
Status check_has_setting(Call& call, Key::Kind kind) {
  const std::string& scope = call.route.subject;
  if (unqualified(scope).empty()) return ok();
  if (!call.access.has(need_for(Operation::describe_configs, scope))) TRY(call.require(Operation::describe, scope));
  if (call.flag("defaultToGlobal") || call.store.setting(kind, scope) != nullptr) return ok();
  if (kind == Key::Kind::mode) return call.fail(Code::no_mode, "Subject '" + scope + "' has no mode of its own.");
  return call.fail(Code::no_config, "Subject '" + scope + "' has no compatibility level of its own.");
}

std::string setting_name(Key::Kind kind, const std::string& scope) {
  return (kind == Key::Kind::mode ? "the mode of " : "the config of ") +
         (scope.empty() ? "the registry" : "'" + scope + "'");
}

Status store_setting(Call& call, Key::Kind kind, const JsonNode& value) {
  const std::string& scope = call.route.subject;
  const std::string* const old = call.store.setting(kind, scope);
  if (canonical_json(object_of(old == nullptr ? "" : *old)) == canonical_json(value)) return ok();
  TRY(call.check_name(scope));
  const std::string json = json_text_of(value);
  if (json.size() > kContractBytesMax)
    return call.fail(Code::invalid_config,
                     "A config can have at most " + std::to_string(kContractBytesMax) + " bytes.");
  call.summary = "set " + setting_name(kind, scope) + " to " + json;
  call.records.push_back({Key{kind, scope}.text(), json});
  // A full registry must be able to leave READONLY mode, so that schemas can be deleted.
  if (old != nullptr && kind == Key::Kind::mode) return ok();
  // No list shows the settings of absent subjects, so they must not take the room of schemas.
  if (!scope.empty() && call.store.versions(scope).empty() && call.store.settings_bytes() > call.store_bytes_max / 4) {
    return call.fail(Code::not_permitted,
                     "Settings take a quarter of millrace.schemas.max.bytes. Register a schema in this subject first.");
  }
  return call.check_room();
}

Status remove_setting(Call& call, Key::Kind kind) {
  const std::string& scope = call.route.subject;
  if (call.store.setting(kind, scope) == nullptr) return unqualified(scope).empty() ? ok() : call.no_subject(scope);
  call.summary = "remove " + setting_name(kind, scope);
  call.store.add_tombstones({kind, scope}, call.records);
  return ok();
}

std::string effective_config(const Call& call) {
  JsonObject out;
  out.text(kLevelField, call.level(call.route.subject));
  for (const SettingField& field : kConfigFields) {
    const JsonNode value = call.setting(Key::Kind::config, call.route.subject, field.name);
    if (field.name != kLevelField && value.kind == field.kind) out.json(field.name, json_text_of(value));
  }
  return out.finish();
}

std::string mode_json(std::string_view mode) { return JsonObject().text("mode", mode).finish(); }

// A subject's owner must not undo what the cluster's administrator has set for a migration or a freeze.
Status check_may_change_mode(Call& call, std::string_view next) {
  const std::string& scope = call.route.subject;
  const bool is_usual = next != "IMPORT" && call.mode(scope) != "IMPORT" && call.mode(context_of(scope)) == "READWRITE";
  return is_usual ? ok() : call.require(Operation::alter_configs, "");
}

}  // namespace

Result<std::string> get_config(Call& call) {
  TRY(check_has_setting(call, Key::Kind::config));
  return effective_config(call);
}

Result<std::string> put_config(Call& call) {
  TRY(begin_setting(call));
  TRY_ASSIGN(const JsonNode request, call.json_body());
  const std::string* const old = call.store.setting(Key::Kind::config, call.route.subject);
  JsonNode config = object_of(old == nullptr ? "" : *old);
  JsonObject echo;
  for (const SettingField& field : kConfigFields) {
    const JsonNode* given = field.name == kLevelField ? member(request, "compatibility") : nullptr;
    if (given == nullptr) given = member(request, field.name);
    if (given == nullptr) continue;
    TRY_ASSIGN(JsonNode value, checked_setting(call, field, *given, Code::invalid_config));
    // An alias redirects the requests of other users, such as a deletion by an administrator.
    if (field.name == "alias" && !value.text.empty())
      TRY(call.require(call.needed, qualified(context_of(call.route.subject), value.text)));
    echo.json(given->key, json_text_of(value));
    put_member(config, std::move(value));
  }
  TRY(call.check_writable(call.route.subject));
  TRY(store_setting(call, Key::Kind::config, config));
  return echo.finish();
}

Result<std::string> delete_config(Call& call) {
  TRY(begin_setting(call));
  TRY(call.check_writable(call.route.subject));
  TRY(remove_setting(call, Key::Kind::config));
  return effective_config(call);
}

Result<std::string> get_mode(Call& call) {
  TRY(check_has_setting(call, Key::Kind::mode));
  return mode_json(call.mode(call.route.subject));
}

Result<std::string> put_mode(Call& call) {
  TRY(begin_setting(call));
  TRY_ASSIGN(const JsonNode request, call.json_body());
  const JsonNode given{JsonNode::Kind::string, "mode", std::string(scalar_in(request, "mode"))};
  TRY_ASSIGN(const JsonNode mode, checked_setting(call, kModeField, given, Code::invalid_mode));
  TRY(check_may_change_mode(call, mode.text));
  const std::string& scope = call.route.subject;
  if (mode.text == "IMPORT" && call.mode(scope) != "IMPORT" && !call.flag("force")) {
    for (const auto& [subject, versions] : call.store.subjects()) {
      if ((scope == kGlobalContext || is_in_scope(subject, scope)) && latest_of(versions) != nullptr)
        return call.fail(Code::not_permitted,
                         "Schemas exist already. Add force=true to enter IMPORT mode nevertheless.");
    }
  }
  std::string json = mode_json(mode.text);
  TRY(store_setting(call, Key::Kind::mode, object_of(json)));
  return json;
}

Result<std::string> delete_mode(Call& call) {
  TRY(begin_setting(call));
  TRY(check_may_change_mode(call, ""));
  TRY(remove_setting(call, Key::Kind::mode));
  const std::string& scope = call.route.subject;
  if (call.flag("recursive") && unqualified(scope).empty()) {
    call.summary = "remove " + setting_name(Key::Kind::mode, scope) + " and those of its subjects";
    for (const std::string& subject : call.store.scopes_with_mode()) {
      if (subject != scope && is_in_scope(subject, scope))
        call.store.add_tombstones({Key::Kind::mode, subject}, call.records);
    }
  }
  return mode_json(call.mode(call.route.subject));
}

}  // namespace millrace::schemas
