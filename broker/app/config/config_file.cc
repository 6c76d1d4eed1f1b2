#include "broker/app/config/config_file.h"

#include <charconv>
#include <cmath>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <yaml-cpp/yaml.h>

#include "broker/base/text_file.h"

namespace millrace::app {
namespace {

Error wrong(const std::string& context) { return Error{Errc::invalid_config, context}; }

Result<std::string> with_variables(const std::string& text) {
  constexpr std::string_view kBegin = "${env:";
  std::string result;
  size_t at = 0;
  for (size_t found; (found = text.find(kBegin, at)) != std::string::npos;) {
    const size_t end = text.find('}', found);
    if (end == std::string::npos) return wrong("${env: has no closing brace");
    const std::string name = text.substr(found + kBegin.size(), end - found - kBegin.size());
    const char* const value = std::getenv(name.c_str());
    if (value == nullptr) return wrong("environment variable " + name + " is not set");
    result.append(text, at, found - at).append(value);
    at = end + 1;
  }
  return result.append(text, at);
}

// Helm writes 1073741824 as 1.073741824e+09.
std::string without_exponent(const YAML::Node& scalar) {
  const std::string& text = scalar.Scalar();
  const bool is_quoted = scalar.Tag() == "!";
  if (is_quoted || text.find_first_of("eE") == std::string::npos) return text;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  constexpr double kExactMax = 9007199254740992.0;  // 2^53
  if (error != std::errc{} || end != text.data() + text.size() || std::trunc(number) != number) return text;
  return std::abs(number) > kExactMax ? text : std::to_string(static_cast<int64_t>(number));
}

Result<std::vector<Setting>> read_yaml(const std::string& path, const std::string& text) {
  std::vector<Setting> settings;
  try {
    const YAML::Node root = YAML::Load(text);
    if (!root.IsMap() && !root.IsNull())
      return wrong(path + ": is not a list of properties: write each as key: value" + yaml_hint(text));
    for (const auto& entry : root) {
      const std::string source = path + ":" + std::to_string(entry.first.Mark().line + 1);
      if (!entry.second.IsScalar())
        return wrong(source + ": the value of " + entry.first.Scalar() + " is not a scalar" + yaml_hint(text));
      if (entry.first.Scalar().find("\xc2\xa0") != std::string::npos)
        return wrong(source + ": invalid name" + yaml_hint(text));
      settings.push_back({entry.first.Scalar(), without_exponent(entry.second), source});
    }
  } catch (const YAML::Exception& broken) {
    return wrong(path + ":" + std::to_string(broken.mark.line + 1) + ": " + broken.msg + yaml_hint(text));
  }
  return settings;
}

constexpr std::string_view kBlank = " \t\f";

// Returns whether the first property has an equals sign after its name. No property of a YAML file has one.
bool is_properties(std::string_view text) {
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    line.remove_prefix(std::min(line.find_first_not_of(kBlank), line.size()));
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    const size_t name_end = line.find_first_of("=: \t\f");
    const size_t sign = name_end == std::string_view::npos ? name_end : line.find_first_not_of(kBlank, name_end);
    return sign != std::string_view::npos && line[sign] == '=';
  }
  return false;
}

}  // namespace

Result<std::vector<Setting>> read_config_file(io::FileSystem& fs, const std::string& path) {
  TRY_ASSIGN(const std::string written, io::read_small_file(fs, path));
  const std::string text = normalize_text(written);
  TRY_ASSIGN(std::vector<Setting> settings,
             is_properties(text) ? properties::parse_properties(path, text) : read_yaml(path, text));
  std::string problems;
  for (Setting& setting : settings) {
    Result<std::string> value = with_variables(setting.value);
    if (value) {
      setting.value = *std::move(value);
    } else {
      problems += (problems.empty() ? "" : "\n") + setting.source + ": " + setting.name + ": " + value.error().context;
    }
  }
  if (!problems.empty()) return wrong(problems);
  return settings;
}

}  // namespace millrace::app
