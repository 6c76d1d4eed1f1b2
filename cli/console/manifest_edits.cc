#include "cli/console/manifest_edits.h"

#include "broker/base/strings.h"
#include "cli/access/acl_options.h"
#include "cli/schemas/schema_files.h"
#include "cli/session/settings.h"
#include "operator/api/schema.h"
#include "operator/api/yaml_json.h"

namespace millrace::cli {

namespace {

using console::Arguments;
using kube::Json;

// The functions below change a specification, and return whether the object owns a part of what has changed.
Result<bool> edit_config(const kube::Object& owner, const Arguments& given, Json& spec) {
  bool is_owned = false;
  const Json former = owner.json().value(Json::json_pointer("/status/configKeys"), Json::array());
  Json config = spec.value("config", Json::object());
  TRY_ASSIGN(const auto changes, changes_of(given.list("set"), given.list("unset")));
  for (const auto& change : changes) {
    is_owned |= config.erase(change.key) > 0 || std::count(former.begin(), former.end(), Json(change.key)) > 0;
    if (change.value) config[change.key] = *change.value;
  }
  spec.erase("config");
  if (!config.empty()) spec["config"] = std::move(config);
  return is_owned;
}

Result<bool> edit_topic(const kube::Object& owner, const Arguments& given, Json& spec) {
  bool is_owned = false;
  for (const char* field : {"partitions", "replicas"}) {
    if (!given.has(field)) continue;
    TRY_ASSIGN(spec[field], given.number(field));
    is_owned = true;
  }
  if (spec.value("partitions", int64_t{0}) < owner.number_at({"spec", "partitions"})) {
    return Error{Errc::invalid_argument, "the number of partitions cannot be reduced"};
  }
  TRY_ASSIGN(const bool owns_property, edit_config(owner, given, spec));
  return is_owned || owns_property;
}

Result<bool> edit_quotas(const Arguments& given, Json& spec) {
  const std::map<std::string, std::string> fields{{"producer_byte_rate", "producerByteRate"},
                                                  {"consumer_byte_rate", "consumerByteRate"},
                                                  {"request_percentage", "requestPercentage"},
                                                  {"controller_mutation_rate", "controllerMutationRate"}};
  bool is_owned = false;
  Json quotas = spec.value("quotas", Json::object());
  TRY_ASSIGN(const auto changes, changes_of(given.list("set"), given.list("unset")));
  for (const auto& change : changes) {
    const auto field = fields.find(change.key);
    if (field == fields.end()) return Error{Errc::invalid_argument, "users have no quota " + change.key};
    is_owned |= quotas.erase(field->second) > 0 || change.value.has_value();
    if (!change.value) continue;
    Arguments rate;
    rate.add(change.key, *change.value);
    TRY_ASSIGN(quotas[field->second], rate.number(change.key));
  }
  spec["quotas"] = std::move(quotas);
  return is_owned;
}

// A rule of a KafkaUser without its operations, and with all defaults.
Json rule_scope(const Json& rule) {
  const Json& resource = rule.at("resource");
  return Json::array({resource.at("type"), resource.at("type") == "cluster" ? "" : resource.value("name", ""),
                      resource.value("patternType", "literal"), rule.value("host", "*"), rule.value("type", "allow")});
}

bool edit_acls(bool is_added, const Arguments& given, Json& spec) {
  Json rule{{"operations", given.list("operation")}};
  for (const auto& [option, type] :
       {std::pair("topic", "topic"), {"group", "group"}, {"transactional-id", "transactionalId"}}) {
    if (given.has(option)) rule["resource"] = {{"type", type}, {"name", given.text(option)}};
  }
  if (given.flag("cluster-resource")) rule["resource"] = {{"type", "cluster"}};
  if (!rule.contains("resource")) return false;
  if (given.flag("prefixed")) rule["resource"]["patternType"] = "prefix";
  if (given.flag("deny")) rule["type"] = "deny";
  if (given.has("host")) rule["host"] = given.text("host");
  if (is_added) {
    spec["acls"].push_back(std::move(rule));
    return true;
  }
  std::string removed = given.text("operation");
  std::erase_if(removed, [](unsigned char c) { return std::isalpha(c) == 0; });  // as in DESCRIBE_CONFIGS
  const auto is_removed = [&](const Json& one) { return equal_ignoring_case(one.get<std::string>(), removed); };
  bool is_owned = false;
  Json kept = Json::array();
  for (Json one : spec.value("acls", Json::array())) {
    auto& operations = one.at("operations").get_ref<Json::array_t&>();
    if (rule_scope(one) == rule_scope(rule)) is_owned |= std::erase_if(operations, is_removed) > 0;
    if (!operations.empty()) kept.push_back(std::move(one));
  }
  spec["acls"] = std::move(kept);
  return is_owned;
}

bool grant_role(const Arguments& given, Json& spec) {
  using Type = kafka_client::AclResource;
  bool is_owned = false;
  for (const auto& [option, type] :
       {std::pair("topic", Type::topic), {"group", Type::group}, {"transactional-id", Type::transactional_id}}) {
    Arguments rule;
    rule.add(option, given.text(option));
    rule.add("prefixed", given.text("prefixed"));
    for (const std::string& operation : role_operations(type, given.flag("producer"), given.flag("consumer")))
      rule.add("operation", operation);
    is_owned |= edit_acls(/*is_added=*/true, rule, spec);
  }
  return is_owned;
}

Result<bool> edit_schema(const Arguments& given, Json& spec) {
  spec.update({{"type", to_upper(given.text("type"))}, {"schema", given.text("text")}});
  spec.erase("references");
  for (const std::string& word : given.list("reference")) {
    TRY_ASSIGN(const schema_client::Reference one, parse_schema_reference(word));
    spec["references"].push_back({{"name", one.name}, {"subject", one.subject}});
    if (one.version != schema_client::kLatest) spec["references"].back()["version"] = one.version;
  }
  return true;
}

bool edit_level(const Arguments& given, Json& spec) {
  const bool is_owned = spec.erase("compatibility") > 0;
  if (given.has("set")) spec["compatibility"] = given.text("set");
  return is_owned;
}

Result<bool> edit_spec(const kube::Object& owner, const std::string& action, const Arguments& given, Json& spec) {
  if (action == "topic-alter") return edit_topic(owner, given, spec);
  if (action == "schema-register") return edit_schema(given, spec);
  if (action == "schema-set-level") return edit_level(given, spec);
  if (action.starts_with("group-")) return edit_config(owner, given, spec);
  if (action.starts_with("quota-")) return edit_quotas(given, spec);
  return action == "acl-grant" ? grant_role(given, spec) : edit_acls(action == "acl-add", given, spec);
}

// Annotations are left out, because they contain copies of earlier manifests.
Json manifest_of(const kube::Object& object) {
  Json metadata{{"name", object.name()}, {"namespace", object.name_space()}};
  if (object.has({"metadata", "labels"})) metadata["labels"] = object.json()["metadata"]["labels"];
  return {{"apiVersion", object.text_at({"apiVersion"})},
          {"kind", object.kind()},
          {"metadata", metadata},
          {"spec", object.json().at("spec")}};
}

}  // namespace

std::optional<Ownership> possible_owner(const std::string& action, const Arguments& given) {
  constexpr std::string_view kUser = "User:";
  if (action == "topic-create" || action == "topic-alter" || action == "topic-delete")
    return Ownership{"KafkaTopic", given.text("name")};
  if (action == "user-set" || action == "user-delete") return Ownership{"KafkaUser", given.text("name")};
  if (action == "schema-register") return Ownership{"KafkaSchema", given.text("subject")};
  if ((action == "schema-delete" || action == "schema-set-level") && given.has("name"))
    return Ownership{"KafkaSchema", given.text("name")};
  if (action == "group-set" || action == "group-unset") return Ownership{"KafkaGroup", given.text("group")};
  if (action == "acl-add" || action == "acl-grant" || action == "acl-remove") {
    const std::string principal = given.text("principal");
    return Ownership{"KafkaUser", principal.substr(principal.starts_with(kUser) ? kUser.size() : 0)};
  }
  const bool is_user_alone = given.has("user") && !given.has("client-id") && !given.flag("default-client-id");
  if (action.starts_with("quota-") && is_user_alone) return Ownership{"KafkaUser", given.text("user")};
  return std::nullopt;
}

Result<Json> edited_manifest(const kube::Object& owner, const std::string& action, const Arguments& given) {
  TRY_ASSIGN(const uint32_t version, given.number("version"));
  if (version > 0 && version != owner.number_at({"status", "version"}))
    return Json();  // A KafkaSchema owns one version.
  Json manifest = manifest_of(owner);
  Json result{{"object", owner.key().to_string()}, {"before", api::to_yaml(manifest)}, {"after", ""}};
  if (action.ends_with("-delete")) {
    result["advice"] = owner.text_at({"spec", "deletionPolicy"}) == "Retain"
                           ? "Set its deletionPolicy to Delete, and then remove it from your manifests."
                           : "Remove it from your manifests, and delete the resource.";
    return result;
  }
  if (action == "user-set" || action == "topic-create") {
    result["advice"] = action == "topic-create"
                           ? "The operator creates the topic from this manifest."
                           : "The password comes from a Secret. To choose it, set secretRef in spec.authentication.";
    result["after"] = result["before"];
    return result;
  }
  Json& spec = manifest["spec"];
  TRY_ASSIGN(const bool is_owned, edit_spec(owner, action, given, spec));
  if (!is_owned) return Json();
  TRY(api::check_object(api::with_defaults(kube::Object(manifest)), &owner));
  result["advice"] = "Make this change in your manifest, and apply it.";
  result["after"] = api::to_yaml(manifest);
  return result;
}

}  // namespace millrace::cli
