#include "broker/base/text_file.h"

#include <algorithm>

namespace millrace {
namespace {

std::string_view flaw_of(std::string_view line) {
  constexpr std::string_view kNoBreakSpace = "\xc2\xa0";
  const size_t first = std::min(line.find_first_not_of(" \t"), line.size());
  const std::string_view content = line.substr(first);
  if (content.empty() || content.starts_with('#')) return {};
  if (line.starts_with("```") || line.starts_with("~~~")) return "is a Markdown fence: remove it";
  if (line.substr(0, first).find('\t') != std::string_view::npos) return "is indented with a tab: use spaces";
  const size_t space = content.find(kNoBreakSpace);
  if (space == 0 || (space != std::string_view::npos && (content[space - 1] == ':' || content[space - 1] == '-'))) {
    return "has a non-breaking space, as text from a web page often does: replace it with an ordinary space";
  }
  return {};
}

}  // namespace

std::string yaml_hint(std::string_view text) {
  for (size_t number = 1; !text.empty(); ++number) {
    const size_t end = std::min(text.find('\n'), text.size());
    if (const std::string_view flaw = flaw_of(text.substr(0, end)); !flaw.empty()) {
      return "; line " + std::to_string(number) + " " + std::string(flaw);
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return {};
}

}  // namespace millrace
