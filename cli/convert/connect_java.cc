#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "broker/base/strings.h"
#include "cli/convert/field_rules.h"
#include "cli/convert/parts.h"

namespace millrace::convert {

namespace {

constexpr std::array<std::string_view, 7> kLogLevels{"OFF", "FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE"};

// The check of the result would quote an invalid option, and system properties can be passwords.
void add_jvm_option(const std::string& option, const std::string& field, Json& spec, Notes& notes) {
  if (std::all_of(option.begin(), option.end(), [](char c) { return c >= '!' && c <= '~'; }))
    return spec["jvmOptions"].push_back(option);
  notes.lost(
      "spec.jvmOptions." + field,
      "an option must be ASCII without spaces. Set it in the variable JDK_JAVA_OPTIONS of the container connect");
}

std::string advanced_option(const std::string& name, const std::string& value) {
  if (equal_ignoring_case(value, "true")) return "-XX:+" + name;
  return equal_ignoring_case(value, "false") ? "-XX:-" + name : "-XX:" + name + "=" + value;
}

// The logger whose level a setting of Log4j 1 or 2 is; "" if it is another setting.
std::string logger_of(const std::string& setting, const Json& all) {
  constexpr std::string_view kFormerPrefix = "log4j.logger.";
  if (setting.starts_with(kFormerPrefix)) return setting.substr(kFormerPrefix.size());
  if (!setting.starts_with("logger.") || !setting.ends_with(".level")) return "";
  const std::string name = setting.substr(0, setting.rfind('.')) + ".name";
  if (all.contains(name)) return text_of(all[name]);
  return name == "logger.reflections.name" ? "org.reflections" : "";  // Strimzi defines this one
}

}  // namespace

void add_jvm_options(const Json& given, Json& spec, Notes& notes) {
  for (const char* const size : {"-Xms", "-Xmx"}) {
    if (const Json& value = value_at(given, size); !value.is_null())
      add_jvm_option(size + text_of(value), size, spec, notes);
  }
  // Java refuses an option that comes before the one that unlocks it.
  for (const bool unlocks : {true, false}) {
    for (const auto& [name, value] : value_at(given, "-XX").items()) {
      if (name.starts_with("Unlock") != unlocks) continue;
      add_jvm_option(advanced_option(name, text_of(value)), "-XX." + name, spec, notes);
    }
  }
  if (value_at(given, "gcLoggingEnabled") == true) spec["jvmOptions"].push_back("-Xlog:gc*:stdout:time");
  for (const Json& property : value_at(given, "javaSystemProperties")) {
    const std::string name = string_at(property, "name");
    const Json& value = value_at(property, "value");
    add_jvm_option("-D" + name + "=" + (value.is_null() ? "" : text_of(value)), "javaSystemProperties." + name, spec,
                   notes);
  }
}

void add_log_levels(const Json& given, Json& spec, Notes& notes) {
  for (const auto& [setting, value] : given.items()) {
    if (setting.ends_with(".name") && given.contains(setting.substr(0, setting.rfind('.')) + ".level")) continue;
    const std::string text = text_of(value);
    const std::string level =
        value == false ? "OFF" : to_upper(trim(text.substr(0, text.find(','))));  // without appenders
    const bool is_root =
        setting == "rootLogger.level" || setting == "connect.root.logger.level" || setting == "log4j.rootLogger";
    const std::string logger = logger_of(setting, given);
    if (std::find(kLogLevels.begin(), kLogLevels.end(), level) == kLogLevels.end() || (!is_root && logger.empty())) {
      notes.lost("spec.logging.loggers." + setting, "spec.logging takes only the levels OFF to TRACE of named loggers");
    } else if (is_root) {
      spec["logging"]["level"] = level;
    } else {
      spec["logging"]["loggers"][logger] = level;
    }
  }
}

}  // namespace millrace::convert
