#include "broker/protocol/mirror_api.h"

#include <algorithm>
#include <array>
#include <vector>

#include "broker/base/strings.h"

namespace millrace::protocol {

namespace {

// Splits a regular expression at the separators outside of all brackets. It has no parts if those do not match.
std::vector<std::string_view> split_expression(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  size_t begin = 0;
  int depth = 0;
  bool is_in_class = false;
  for (size_t at = 0; at < text.size(); ++at) {
    const char one = text[at];
    if (one == '\\') {
      ++at;
    } else if (is_in_class || one == '[') {
      is_in_class = one != ']';
    } else if (one == '(' || one == '{') {
      ++depth;
    } else if (one == ')' || one == '}') {
      if (--depth < 0) return {};
    } else if (depth == 0 && separators.find(one) != std::string_view::npos) {
      parts.push_back(text.substr(begin, at - begin));
      begin = at + 1;
    }
  }
  parts.push_back(text.substr(begin));
  if (depth != 0 || is_in_class) return {};
  return parts;
}

}  // namespace

std::string pattern_of_list(std::string_view text) {
  const std::vector<std::string_view> parts = split_expression(text, ",");
  if (parts.empty() || trim(parts.front()) == text) return std::string(text);
  std::string pattern = "(?:" + std::string(text) + ")";
  for (const std::string_view part : parts) {
    if (!trim(part).empty()) pattern.append("|(?:").append(trim(part)).append(")");
  }
  return pattern;
}

std::string open_ended_alternatives(std::string_view text) {
  std::string pattern;
  if (text.find("\\Q") != std::string_view::npos) return pattern;
  for (const std::string_view item : split_expression(text, ",")) {
    for (std::string_view part : split_expression(trim(item), "|")) {
      if (part.ends_with(".*$")) part.remove_suffix(1);
      // Any other assertion can depend on what follows.
      const bool is_plain = std::ranges::none_of(std::array{"$", "\\z", "\\b", "\\B"}, [&](const char* mark) {
        return part.find(mark) != std::string_view::npos;
      });
      if (is_plain && part.ends_with(".*") && !part.ends_with("\\.*"))
        pattern.append(pattern.empty() ? "" : "|").append(part);
    }
  }
  return pattern;
}

Status check_no_login(const ConfigValues& properties) {
  for (const std::string_view name : {mirror_property::kSource, mirror_property::kSchemasUrl}) {
    const auto found = properties.find(name);
    if (found == properties.end() || found->second.find('@') == std::string::npos) continue;
    return Error{
        Errc::invalid_config,
        std::string(name) + " must not contain a user name or password; put the login into the client settings"};
  }
  return ok();
}

}  // namespace millrace::protocol
