#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "cli/convert/field_rules.h"
#include "cli/convert/parts.h"

namespace millrace::convert {

namespace {

constexpr std::string_view kUseOffsetsVerb = "use millrace connector offsets";

constexpr std::array kConnectorRules{
    Rule{"apiVersion", Fate::elsewhere},
    Rule{"kind", Fate::elsewhere},
    Rule{"metadata", Fate::elsewhere},
    Rule{"status", Fate::elsewhere},
    Rule{"spec.class", Fate::carried, "class"},
    Rule{"spec.version", Fate::carried, "version"},
    Rule{"spec.tasksMax", Fate::carried, "tasksMax"},
    Rule{"spec.state", Fate::carried, "state"},
    Rule{"spec.pause", Fate::elsewhere},
    Rule{"spec.autoRestart.enabled", Fate::carried, "autoRestart.enabled"},
    Rule{"spec.autoRestart.maxRestarts", Fate::carried, "autoRestart.maxRestarts"},
    Rule{"spec.config", Fate::elsewhere},
    Rule{"spec.listOffsets", Fate::lost, kUseOffsetsVerb},
    Rule{"spec.alterOffsets", Fate::lost, kUseOffsetsVerb},
};

// The field that replaces a property, in Strimzi as in Millrace; "" if there is none.
std::string field_for(std::string_view property) {
  if (property == "name") return "metadata.name";
  if (property == "connector.class") return "spec.class";
  if (property == "tasks.max") return "spec.tasksMax";
  return property == "connector.plugin.version" ? "spec.version" : "";
}

bool is_override(std::string_view property) {
  return property.starts_with("producer.override.") || property.starts_with("consumer.override.") ||
         property.starts_with("admin.override.");
}

}  // namespace

Result<Json> connect_properties(const Json& config, Notes& notes) {
  if (!config.is_null() && !config.is_object()) return Error{Errc::invalid_argument, "has no map at spec.config"};
  Json result = Json::object();
  for (const auto& [name, value] : config.items()) {
    if (value.is_structured())
      return Error{Errc::invalid_argument, "has a list or a map at spec.config." + name + "; write it as one string"};
    if (value.is_null()) {
      notes.lost("spec.config." + name, "it has no value");
    } else {
      result[name] = value;
    }
  }
  return result;
}

Json connect_metadata(const kube::Object& source, Notes& notes) {
  Json metadata = metadata_of(source);
  if (source.annotation("strimzi.io/pause-reconciliation") == "true") {
    metadata["annotations"]["millrace.dev/paused"] = "true";
    notes.lost("metadata.annotations",
               "its reconciliation is paused, so what runs may differ from the manifest. Compare them, and remove the "
               "annotation millrace.dev/paused");
  }
  return metadata;
}

Result<Json> connector_of(const Source& connector, Placeholders& placeholders, Notes& notes) {
  const Json& given = connector.object.json();
  Json spec;
  spec["connectRef"]["name"] = connector.object.label(kClusterLabel);
  // The rule for spec.state overrides this, as in Strimzi.
  const Json& pause = value_at(given, "spec.pause");
  if (!pause.is_null() && !pause.is_boolean()) return Error{Errc::invalid_argument, "has no boolean at spec.pause"};
  if (pause == true) spec["state"] = "paused";
  // Strimzi restarts a connector only if it has this field.
  if (value_at(given, "spec.autoRestart").is_null()) spec["autoRestart"]["enabled"] = false;
  apply_rules(kConnectorRules, given, "", spec, notes);

  TRY_ASSIGN(Json config, connect_properties(value_at(given, "spec.config"), notes));
  bool resolves = true;
  for (const auto& [name, value] : config.items()) {
    const std::string at = "spec.config." + name;
    if (const std::string field = field_for(name); !field.empty()) {
      notes.lost(at, "only " + field + " sets this property");
      continue;
    }
    resolves = placeholders.rewrite(name, value, notes) && resolves;
    if (is_override(name)) {
      notes.lost(at,
                 "it is kept, but by default the workers let connectors override only tuning properties. List others "
                 "in their connector.client.config.override.allowlist");
    }
    if (name.ends_with("bootstrap.servers")) {
      notes.lost(
          at, "the address is unchanged. If it is the old cluster's, correct it and this client's security settings");
    }
    spec["config"][name] = value;
  }
  // A connector gets an unresolved placeholder as text, and could write its records to a place of that name.
  if (!resolves && value_at(spec, "state") != "stopped") {
    spec["state"] = "stopped";
    notes.lost("spec.state", "the connector is stopped. Correct its placeholders, and then change its state");
  }
  return Json{{"apiVersion", "millrace.dev/v1alpha1"},
              {"kind", "KafkaConnector"},
              {"metadata", connect_metadata(connector.object, notes)},
              {"spec", std::move(spec)}};
}

}  // namespace millrace::convert
