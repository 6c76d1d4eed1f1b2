#include "broker/properties/properties_file.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

namespace millrace::properties {
namespace {

constexpr std::string_view kBlank = " \t\f";

// Reads the four digits after the u at `at`, and moves `at` to the last one.
std::optional<char32_t> take_digits(std::string_view line, size_t& at) {
  constexpr size_t kDigits = 4;
  const std::string_view digits = line.substr(at + 1, kDigits);
  uint16_t unit = 0;
  const char* const end = std::from_chars(digits.data(), digits.data() + digits.size(), unit, 16).ptr;
  if (static_cast<size_t>(end - digits.data()) != kDigits) return std::nullopt;
  at += kDigits;
  return unit;
}

// Java writes UTF-16, in which some characters need two escapes.
std::optional<char32_t> take_character(std::string_view line, size_t& at) {
  constexpr char32_t kFirstHalves = 0xd800, kSecondHalves = 0xdc00, kAfterHalves = 0xe000;
  const std::optional<char32_t> first = take_digits(line, at);
  if (!first || *first < kFirstHalves || *first >= kAfterHalves) return first;
  if (*first >= kSecondHalves || !line.substr(at + 1).starts_with("\\u")) return std::nullopt;
  at += 2;
  const std::optional<char32_t> second = take_digits(line, at);
  if (!second || *second < kSecondHalves || *second >= kAfterHalves) return std::nullopt;
  return 0x10000 + ((*first - kFirstHalves) << 10) + (*second - kSecondHalves);
}

void append_utf8(char32_t character, std::string& into) {
  constexpr std::array<char32_t, 4> kLeads{0, 0xc0, 0xe0, 0xf0};
  size_t more = character < 0x80 ? 0 : character < 0x800 ? 1 : character < 0x10000 ? 2 : 3;
  into += static_cast<char>(kLeads[more] | character >> (6 * more));
  while (more-- > 0) into += static_cast<char>(0x80 | (character >> (6 * more) & 0x3f));
}

// Parses one property of a Java properties file. `line` has no leading blanks, and its continuation lines are joined.
Result<Setting> read_property(std::string_view line, const std::string& source) {
  Setting setting{.name = {}, .value = {}, .source = source};
  std::string* into = &setting.name;
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (c == '\\' && i + 1 < line.size()) {
      const char escaped = line[++i];
      if (escaped == 'u') {
        const std::optional<char32_t> character = take_character(line, i);
        if (!character)
          return Error{Errc::invalid_config, source + ": \\u needs a character in four hexadecimal digits"};
        append_utf8(*character, *into);
        continue;
      }
      *into += escaped == 't' ? '\t' : escaped == 'n' ? '\n' : escaped == 'r' ? '\r' : escaped == 'f' ? '\f' : escaped;
    } else if (into == &setting.name && (c == '=' || c == ':' || kBlank.find(c) != std::string_view::npos)) {
      // Blanks may surround the one separator after the name.
      i = std::min(line.find_first_not_of(kBlank, i), line.size());
      if (i < line.size() && (line[i] == '=' || line[i] == ':')) {
        i = std::min(line.find_first_not_of(kBlank, i + 1), line.size());
      }
      --i;
      into = &setting.value;
    } else {
      *into += c;
    }
  }
  return setting;
}

}  // namespace

Result<std::vector<Setting>> parse_properties(const std::string& path, std::string_view text) {
  std::vector<Setting> settings;
  std::string joined;
  size_t number = 0, first = 0;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    ++number;
    line.remove_prefix(std::min(line.find_first_not_of(kBlank), line.size()));
    if (joined.empty() && (line.empty() || line.front() == '#' || line.front() == '!')) continue;
    if (joined.empty()) first = number;
    joined += line;
    const size_t last_other = joined.find_last_not_of('\\');
    const size_t slashes = joined.size() - (last_other == std::string::npos ? 0 : last_other + 1);
    if (slashes % 2 == 1) {  // continues on the next line
      joined.pop_back();
      if (!text.empty()) continue;
    }
    TRY_ASSIGN(Setting setting, read_property(joined, path + ":" + std::to_string(first)));
    settings.push_back(std::move(setting));
    joined.clear();
  }
  return settings;
}

}  // namespace millrace::properties
