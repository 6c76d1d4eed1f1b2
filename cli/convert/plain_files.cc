// The files of Kafka Connect and MirrorMaker 2 that are no manifests.
#include <nlohmann/json.hpp>

#include "broker/base/numbers.h"
#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/base/text_file.h"
#include "broker/properties/properties_file.h"
#include "cli/convert/parts.h"
#include "operator/api/yaml_json.h"

namespace millrace::convert {

namespace {

constexpr const char* kClassProperty = "connector.class";

kube::Object plain_object(std::string_view kind, std::string_view name, Json spec) {
  return kube::Object(
      Json{{"kind", kind}, {"metadata", {{"name", object_name_like(name)}}}, {"spec", std::move(spec)}});
}

std::string_view stem_of(std::string_view file) {
  file.remove_prefix(file.rfind('/') + 1);
  return file.substr(0, file.find('.'));
}

// `given` is the body of POST /connectors, or only its config.
kube::Object connector_object(const std::string& file, const Json& given) {
  const Json& config = given.contains(kClassProperty) ? given : given["config"];
  std::string name(trim(string_at(given, "name")));
  if (name.empty()) name = trim(string_at(config, "name"));
  if (name.empty()) name = stem_of(file);
  return plain_object(kPlainConnector, name,
                      {{"name", name}, {"state", to_lower(string_at(given, "initial_state"))}, {"config", config}});
}

Result<std::optional<kube::Object>> read_json_file(const std::string& file, const std::string& text) {
  bool is_too_deep = false;
  const auto bound = [&](int depth, Json::parse_event_t, Json&) {
    is_too_deep = is_too_deep || depth > api::kYamlDepthMax;
    return !is_too_deep;
  };
  const Json given = Json::parse(text, bound, /*allow_exceptions=*/false, /*ignore_comments=*/true);
  if (is_too_deep) return Error{Errc::invalid_config, file + ": it is nested too deeply"};
  // YAML also takes JSON with a comma too many, and names the line of any other mistake.
  Json lenient;
  if (given.is_discarded()) {
    TRY_ASSIGN(const std::vector<api::YamlDocument> documents, api::read_yaml(file, text));
    if (documents.size() == 1) lenient = documents.front().object.json();
  }
  const Json& body = given.is_discarded() ? lenient : given;
  if (!body.contains(kClassProperty) && !value_at(body, "config").contains(kClassProperty))
    return std::optional<kube::Object>();
  return std::optional(connector_object(file, body));
}

bool looks_secret(std::string_view name, std::string_view value) {
  if (value.empty() || value.find("${") != std::string_view::npos) return false;
  for (const char* const ending : {"password", "passphrase", "secret", "token", "jaas.config", "user.info",
                                   "access.key", "secret.key", "private.key", "api.key"}) {
    if (name.ends_with(ending)) return true;
  }
  const size_t scheme = value.find("://");
  const bool has_login = scheme != std::string_view::npos && value.find('@', scheme) < value.find('/', scheme + 3);
  return has_login || to_lower(value).find("password=") != std::string::npos;
}

}  // namespace

Result<std::optional<kube::Object>> read_plain_file(const std::string& file, std::string_view given) {
  const bool is_properties = file.ends_with(".properties"), is_yaml = file.ends_with(".yaml") || file.ends_with(".yml");
  const auto has = [&](std::string_view part) { return given.find(part) != std::string_view::npos; };
  if (!is_properties &&
      (has("apiVersion: ") || (!has(kClassProperty) && (is_yaml || !has("->") || has("\"apiVersion\"")))))
    return std::optional<kube::Object>();
  if (!is_utf8(given) || given.find('\0') != std::string_view::npos)
    return Error{Errc::invalid_config, file + ": it is not UTF-8 text; save it as UTF-8"};
  const std::string text = normalize_text(given);
  if (trim(text).starts_with("```")) return Error{Errc::invalid_config, file + ":1: remove the Markdown fence"};
  if (is_yaml || trim(text).starts_with('{') || trim(text).starts_with('/')) return read_json_file(file, text);
  TRY_ASSIGN(const std::vector<properties::Setting> settings, properties::parse_properties(file, text));
  Json config = Json::object();
  for (const properties::Setting& one : settings) config[one.name] = trim(one.value);
  if (!is_properties && config.contains("config") && text_of(config["config"]).empty())
    return read_json_file(file, text);  // YAML
  if (config.contains(kClassProperty)) return std::optional(connector_object(file, config));
  if (config.contains("clusters")) return std::optional(plain_object(kPlainMirrors, stem_of(file), std::move(config)));
  if (!is_properties) return std::optional<kube::Object>();
  return Error{Errc::invalid_config,
               file + ": it has neither a connector's property connector.class nor MirrorMaker's property clusters"};
}

Result<Json> plain_connector_of(const Source& connector, const std::string& connect, Notes& notes) {
  const Json& given = value_at(connector.object.json(), "spec");
  Json like_strimzi{{"metadata", value_at(connector.object.json(), "metadata")},
                    {"spec", {{"config", given["config"]}}}};
  like_strimzi["metadata"]["labels"][std::string(kClusterLabel)] = connect;
  Json& spec = like_strimzi["spec"];
  const auto take = [&](const char* property) {
    const std::string text(trim(spec["config"].contains(property) ? text_of(spec["config"][property]) : ""));
    spec["config"].erase(property);
    return text;
  };
  take("name");
  spec["class"] = take(kClassProperty);
  if (const std::string version = take("connector.plugin.version"); !version.empty()) spec["version"] = version;
  if (const std::string tasks = take("tasks.max"); !tasks.empty()) {
    const std::optional<int32_t> count = parse_number<int32_t>(tasks);
    if (!count) return Error{Errc::invalid_argument, "has no number at tasks.max"};
    spec["tasksMax"] = *count;
  }
  if (const std::string state = string_at(given, "state"); !state.empty()) spec["state"] = state;

  // The workers' file, which defines the config providers, is not in the input. These are their usual names.
  Json workers;
  Json& providers = workers["spec"]["config"];
  providers["config.providers"] = "file,env,directory,vault,secret,secrets,securepass,secretsmanager,aws";
  providers["config.providers.file.class"] = "org.apache.kafka.common.config.provider.FileConfigProvider";
  const Source usual{kube::Object(std::move(workers)), ""};
  Placeholders placeholders(&usual);
  TRY_ASSIGN(Json made, connector_of({kube::Object(std::move(like_strimzi)), ""}, placeholders, notes));
  made["spec"].erase("autoRestart");
  if (given["name"] != connector.object.name()) made["spec"]["name"] = given["name"];
  for (const auto& [name, value] : value_at(made, "spec.config").items()) {
    if (looks_secret(to_lower(name), text_of(value))) {
      notes.lost("spec.config." + name,
                 "it is kept as plain text. Move it to a Secret of the KafkaConnect's spec.secrets, and write "
                 "${dir:/mnt/secrets/NAME:KEY}");
    }
  }
  return made;
}

}  // namespace millrace::convert
