#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "cli/convert/field_rules.h"
#include "cli/convert/parts.h"

namespace millrace::convert {

namespace {

constexpr std::array kPluginRules{Rule{"name", Fate::elsewhere}, Rule{"artifacts", Fate::elsewhere}};
constexpr std::array kArtifactRules{
    Rule{"type", Fate::elsewhere},
    Rule{"reference", Fate::carried, "image"},
    Rule{"pullPolicy", Fate::carried, "pullPolicy"},
};

// Strimzi allows underscores and longer names. Connectors do not refer to the name.
void add_plugin(std::string name, Json plugin, std::set<std::string>& taken, Json& spec) {
  constexpr size_t kStemMax = 45;
  std::replace(name.begin(), name.end(), '_', '-');
  const std::string suffix = "-" + std::to_string(taken.size() + 1);
  if (name.size() > kStemMax) name = name.substr(0, kStemMax) + suffix;
  while (!taken.insert(name).second) name += suffix;
  plugin["name"] = name;
  spec["plugins"].push_back(std::move(plugin));
}

}  // namespace

void add_plugins(const Json& given, Json& spec, Notes& notes) {
  std::set<std::string> taken;
  for (const Json& plugin : value_at(given, "plugins")) {
    const std::string name = string_at(plugin, "name");
    const std::string at = "spec.plugins." + name;
    apply_rules(kPluginRules, plugin, at, spec, notes);
    const Json& artifacts = value_at(plugin, "artifacts");
    if (artifacts.size() != 1)
      notes.lost(
          at, "each artifact becomes a plugin with its own class loader. Put jars that need each other into one image");
    for (const Json& artifact : artifacts) {
      Json made;
      apply_rules(kArtifactRules, artifact, at + ".artifacts", made, notes);
      add_plugin(name, std::move(made), taken, spec);
    }
  }
  if (value_at(given, "build").is_null()) return;
  if (value_at(given, "build.output.type") != "docker") {
    return notes.lost("spec.build",
                      "Millrace builds no images. List each plugin in spec.plugins, with the full name of the built "
                      "image and the path /opt/kafka/plugins/NAME");
  }
  notes.lost("spec.build",
             "Millrace builds no images, so spec.plugins takes the plugins from the one that Strimzi has pushed. Keep "
             "that image, and build your own to change a plugin");
  for (const Json& plugin : value_at(given, "build.plugins")) {
    const std::string name = string_at(plugin, "name");
    add_plugin(name, {{"image", value_at(given, "build.output.image")}, {"path", "/opt/kafka/plugins/" + name}}, taken,
               spec);
  }
}

}  // namespace millrace::convert
