#include "cli/schemas/schema_text.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>
#include <span>

#include "broker/base/printable.h"
#include "broker/base/strings.h"

namespace millrace::cli {
namespace {

// Keeps the order of members and the spelling of numbers. Returns nothing if the valid JSON is nested too deeply.
std::optional<std::string> with_member_lines(std::string_view source) {
  constexpr size_t kIndentsMax = 64;
  std::string text;
  size_t depth = 0;
  char last = ' ';
  for (size_t i = 0; i < source.size(); ++i) {
    const char c = source[i];
    if (kWhitespace.find(c) != std::string_view::npos) continue;
    const bool has_opened = last == '{' || last == '[', closes = c == '}' || c == ']';
    if (has_opened && ++depth > kIndentsMax) return std::nullopt;
    if (closes) --depth;
    if (has_opened != closes || last == ',') text.append("\n").append(2 * depth, ' ');
    const size_t begin = i;
    if (c == '"') {
      for (++i; source[i] != '"'; ++i) i += source[i] == '\\' ? 1U : 0U;
    }
    text.append(source.substr(begin, i + 1 - begin)).append(c == ':' ? " " : "");
    last = c;
  }
  return text;
}

// Finds the longest common subsequence, unless its table would be too large.
void add_changed_lines(std::span<const std::string_view> a, std::span<const std::string_view> b,
                       std::vector<SchemaLine>& lines) {
  constexpr size_t kCellsMax = 16'000'000;
  size_t i = 0, j = 0;
  if (const size_t width = b.size() + 1; (a.size() + 1) * width <= kCellsMax) {
    std::vector<uint16_t> table((a.size() + 1) * width);
    const auto common = [&](size_t row, size_t column) -> uint16_t& { return table[row * width + column]; };
    for (size_t row = a.size(); row-- > 0;) {
      for (size_t column = b.size(); column-- > 0;) {
        common(row, column) = a[row] == b[column] ? static_cast<uint16_t>(common(row + 1, column + 1) + 1)
                                                  : std::max(common(row + 1, column), common(row, column + 1));
      }
    }
    while (i < a.size() && j < b.size()) {
      const char change = a[i] == b[j] ? ' ' : common(i + 1, j) >= common(i, j + 1) ? '-' : '+';
      lines.push_back({change, change == '+' ? b[j] : a[i]});
      if (change != '+') ++i;
      if (change != '-') ++j;
    }
  }
  for (; i < a.size(); ++i) lines.push_back({'-', a[i]});
  for (; j < b.size(); ++j) lines.push_back({'+', b[j]});
}

}  // namespace

std::string indented_schema(const std::string& text, bool sorts_keys) {
  const nlohmann::json parsed = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  // The parser takes a zero byte for the end of its input.
  if (parsed.is_discarded() || text.find('\0') != std::string::npos) return text;
  const std::optional<std::string> indented = with_member_lines(text);
  return indented && sorts_keys ? parsed.dump(2) : indented.value_or(text);
}

std::vector<SchemaLine> compare_schema_lines(std::string_view before, std::string_view after) {
  const auto lines_of = [](std::string_view text) {
    std::vector<std::string_view> all = split(trim_end(text), '\n');
    for (std::string_view& line : all) line = trim_end(line, "\r");
    return all;
  };
  const std::vector<std::string_view> a = lines_of(before), b = lines_of(after);
  const size_t shorter = std::min(a.size(), b.size());
  std::vector<SchemaLine> lines;
  size_t head = 0, tail = 0;
  for (; head < shorter && a[head] == b[head]; ++head) lines.push_back({' ', a[head]});
  while (head + tail < shorter && a[a.size() - 1 - tail] == b[b.size() - 1 - tail]) ++tail;
  add_changed_lines({a.data() + head, a.size() - head - tail}, {b.data() + head, b.size() - head - tail}, lines);
  for (; tail > 0; --tail) lines.push_back({' ', a[a.size() - tail]});
  return lines;
}

void print_schema_changes(std::ostream& out, const std::vector<SchemaLine>& lines) {
  constexpr size_t kAround = 3;
  bool was_shown = true;
  for (size_t i = 0; i < lines.size(); ++i) {
    bool is_shown = false;
    for (size_t near = i - std::min(i, kAround); near <= i + kAround && near < lines.size(); ++near) {
      is_shown = is_shown || lines[near].change != ' ';
    }
    if (is_shown) out << lines[i].change << printable_schema(lines[i].text) << "\n";
    if (!is_shown && was_shown) out << "...\n";
    was_shown = is_shown;
  }
}

std::string printable_schema(std::string_view text) { return join(split(text, '\t'), "  ", printable_lines); }

}  // namespace millrace::cli
