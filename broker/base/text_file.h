#pragma once

#include <string>
#include <string_view>

namespace millrace {

// Normalizes a text file that may come from different editors or joined files: ends each line with one line feed, and
// removes the byte order mark at the start of any line.
inline std::string normalize_text(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  std::string result;
  result.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    if ((result.empty() || result.back() == '\n') && text.substr(i).starts_with(kByteOrderMark)) {
      i += kByteOrderMark.size() - 1;
    } else if (text[i] != '\r') {
      result += text[i];
    } else if (!text.substr(i + 1).starts_with('\n')) {
      result += '\n';
    }
  }
  return result;
}

// Names what makes a YAML text invalid although people do not see it, or do not take it for a part of the text: tabs,
// non-breaking spaces and Markdown fences. Returns "; " and the first such cause with its line, or "".
std::string yaml_hint(std::string_view text);

}  // namespace millrace
