#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Functions on strings of bytes. None of them depends on the locale. A returned view points into the argument `text`.
namespace millrace {

inline constexpr std::string_view kWhitespace = " \t\r\n";

// These functions change only ASCII letters.
constexpr char to_lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }
constexpr char to_upper(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; }
std::string to_lower(std::string_view text);
std::string to_upper(std::string_view text);
// Returns whether the strings differ at most in the case of ASCII letters.
bool equal_ignoring_case(std::string_view a, std::string_view b);

// These functions remove the characters in `blanks` from the start of `text`, from its end, or from both.
std::string_view trim_start(std::string_view text, std::string_view blanks = kWhitespace);
std::string_view trim_end(std::string_view text, std::string_view blanks = kWhitespace);
std::string_view trim(std::string_view text, std::string_view blanks = kWhitespace);

// Splits `text` at every separator. Empty parts are kept, so there is always one more part than there are separators.
std::vector<std::string_view> split(std::string_view text, char separator);

// Concatenates the results of `to_text` for all items, with the separator between them. Empty items are kept.
template <class Items, class ToText = std::identity>
std::string join(const Items& items, std::string_view separator, ToText to_text = {}) {
  std::string text;
  std::string_view before;
  for (const auto& item : items) {
    text.append(before).append(to_text(item));
    before = separator;
  }
  return text;
}

// Encodes each byte as two lower-case hexadecimal digits.
std::string to_hex(std::string_view bytes);
// Decodes pairs of hexadecimal digits in either case. Returns nothing if `text` contains anything else.
std::optional<std::string> from_hex(std::string_view text);

}  // namespace millrace
