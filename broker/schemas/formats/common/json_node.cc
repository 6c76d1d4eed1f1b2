#include "broker/schemas/formats/common/json_node.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "broker/base/strings.h"
#include "broker/schemas/formats/common/input.h"
#include "broker/schemas/formats/common/json_scanner.h"

namespace millrace::schemas {
namespace {

bool may_repeat_keys(const std::vector<JsonNode>& members) {
  constexpr size_t kComparedMax = 10;
  if (members.size() > kComparedMax) return true;
  for (size_t i = 1; i < members.size(); ++i) {
    for (size_t earlier = 0; earlier < i; ++earlier) {
      if (members[i].key == members[earlier].key) return true;
    }
  }
  return false;
}

void merge_repeated_keys(std::vector<JsonNode>& members) {
  if (!may_repeat_keys(members)) return;
  const std::vector<const JsonNode*> sorted = ordered_members(members, /*sorts_keys=*/true);
  const auto index = [&](size_t rank) { return static_cast<size_t>(sorted[rank] - members.data()); };
  std::vector<char> is_repeated;
  for (size_t first = 0, rank = 1; rank < sorted.size(); ++rank) {
    if (sorted[rank]->key != sorted[first]->key) {
      first = rank;
      continue;
    }
    members[index(first)] = std::move(members[index(rank)]);
    is_repeated.resize(members.size());
    is_repeated[index(rank)] = 1;
  }
  if (is_repeated.empty()) return;
  std::vector<JsonNode> kept;
  for (size_t i = 0; i < members.size(); ++i) {
    if (is_repeated[i] == 0) kept.push_back(std::move(members[i]));
  }
  members = std::move(kept);
}

void read_json_node(JsonScanner& in, JsonNode& node) {
  using Kind = JsonNode::Kind;
  const char first = in.peek();
  if (first == '{') {
    node.kind = Kind::object;
    for (bool more = in.enter('}'); more; more = in.next('}')) {
      node.items.reserve(3);
      node.items.emplace_back().key = in.key();
      read_json_node(in, node.items.back());
    }
    merge_repeated_keys(node.items);
    if (node.items.size() == 1) node.items.shrink_to_fit();
  } else if (first == '[') {
    node.kind = Kind::array;
    for (bool more = in.enter(']'); more; more = in.next(']')) read_json_node(in, node.items.emplace_back());
  } else if (first == '"') {
    node.kind = Kind::string;
    node.text = in.string();
  } else {
    node.kind = first == 'n' ? Kind::null : first == 't' || first == 'f' ? Kind::boolean : Kind::number;
    node.text = in.literal();
  }
}

// Consumes a value, and returns the number of values in it.
size_t skip_json_value(JsonScanner& in, bool& is_sorted) {
  size_t count = 1;
  const char first = in.peek();
  if (first == '{') {
    std::string previous;
    for (bool more = in.enter('}'); more; more = in.next('}')) {
      const std::string_view key = in.key();
      is_sorted = is_sorted && previous <= key;
      if (is_sorted) previous = key;
      count += skip_json_value(in, is_sorted);
    }
  } else if (first == '[') {
    for (bool more = in.enter(']'); more; more = in.next(']')) count += skip_json_value(in, is_sorted);
  } else {
    static_cast<void>(first == '"' ? in.string() : in.literal());
  }
  return count;
}

std::string shortest_digits(double value, std::chars_format format) {
  std::array<char, 64> digits{};
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), value, format).ptr};
}

std::string java_double(double value) {
  const auto with_point = [](const std::string& text) {
    return text.find('.') == std::string::npos ? text + ".0" : text;
  };
  if (value == 0 || (std::abs(value) >= 1e-3 && std::abs(value) < 1e7))
    return with_point(shortest_digits(value, std::chars_format::fixed));
  const std::string text = shortest_digits(value, std::chars_format::scientific);
  const size_t e = text.find('e');
  return with_point(text.substr(0, e)) + (text[e + 1] == '-' ? "E-" : "E") +
         text.substr(text.find_first_not_of('0', e + 2));
}

std::string spelled_number(const std::string& text, JsonStyle::Numbers style) {
  if (style == JsonStyle::Numbers::as_given) return text;
  if (text == "-0") return "0";
  const std::optional<double> value =
      text.find_first_of(".eE") == std::string::npos ? std::nullopt : finite_double(text);
  if (!value) return text;
  constexpr double kPlainMax = 1e21;  // JavaScript prints smaller integers without an exponent.
  if (style == JsonStyle::Numbers::java || std::trunc(*value) != *value || std::abs(*value) >= kPlainMax)
    return java_double(*value);
  return *value == 0 ? "0" : shortest_digits(*value, std::chars_format::fixed);
}

}  // namespace

bool JsonNode::is_array_of_strings() const {
  return is_array() && std::all_of(items.begin(), items.end(), [](const JsonNode& item) { return item.is_string(); });
}

const JsonNode* JsonNode::find(std::string_view name) const {
  if (!is_object()) return nullptr;
  for (const JsonNode& member : items) {
    if (member.key == name) return &member;
  }
  return nullptr;
}

const std::string* JsonNode::find_string(std::string_view name) const {
  const JsonNode* const member = find(name);
  return member != nullptr && member->is_string() ? &member->text : nullptr;
}

Result<JsonNode> parse_json_node(std::string_view text) {
  JsonScanner in(text);
  JsonNode root;
  read_json_node(in, root);
  TRY(in.finish());
  return root;
}

size_t count_json_values(std::string_view text) {
  JsonScanner in(without_byte_order_mark(text));
  bool is_sorted = false;
  return skip_json_value(in, is_sorted);
}

bool has_sorted_keys(std::string_view text) {
  JsonScanner in(text);
  bool is_sorted = true;
  skip_json_value(in, is_sorted);
  return is_sorted && in.finish();
}

std::optional<double> finite_double(std::string_view text) {
  double value = 0;
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (failure != std::errc{} || end != text.data() + text.size() || !std::isfinite(value)) return std::nullopt;
  return value;
}

std::vector<const JsonNode*> ordered_members(const std::vector<JsonNode>& members, bool sorts_keys) {
  std::vector<const JsonNode*> ordered(members.size());
  for (size_t i = 0; i < members.size(); ++i) ordered[i] = &members[i];
  if (!sorts_keys) return ordered;
  std::sort(ordered.begin(), ordered.end(), [](const JsonNode* a, const JsonNode* b) {
    const int order = a->key.compare(b->key);
    return order != 0 ? order < 0 : a < b;
  });
  return ordered;
}

// A schema inside a JSON string has an escape every few bytes, so appending to `out` for each would be slow.
void append_json_string(std::string_view text, std::string& out) {
  constexpr std::string_view kControls = "\b\f\n\r\t", kLetters = "bfnrt", kDigits = "0123456789ABCDEF";
  constexpr size_t kPieceBytes = 2048, kEscapeBytesMax = 6;
  std::array<char, kPieceBytes * kEscapeBytesMax> piece;
  out += '"';
  for (size_t begin = 0; begin < text.size(); begin += kPieceBytes) {
    char* end = piece.data();
    for (const char c : text.substr(begin, kPieceBytes)) {
      const auto byte = static_cast<unsigned char>(c);
      *end = '\\';  // stays only if the end moves past it
      if (byte >= ' ') [[likely]] {
        end += int{c == '"'} + int{c == '\\'};
        *end++ = c;
      } else if (const size_t at = kControls.find(c); at != std::string_view::npos) {
        end = std::copy_n(&kLetters[at], 1, end + 1);
      } else {
        end = std::copy_n("u00", 3, end + 1);
        *end++ = kDigits[byte / 16U];
        *end++ = kDigits[byte % 16U];
      }
    }
    out.append(piece.data(), static_cast<size_t>(end - piece.data()));
  }
  out += '"';
}

void append_json(const JsonNode& node, JsonStyle style, std::string& out) {
  if (node.is_string()) return append_json_string(node.text, out);
  if (!node.is_array() && !node.is_object()) {
    out += node.is_number() ? spelled_number(node.text, style.numbers) : node.text;
    return;
  }
  out += node.is_object() ? '{' : '[';
  for (const JsonNode* const item : ordered_members(node.items, style.sorts_keys && node.is_object())) {
    if (node.is_object()) {
      append_json_string(item->key, out);
      out += ':';
    }
    append_json(*item, style, out);
    out += ',';
  }
  if (!node.items.empty()) out.pop_back();
  out += node.is_object() ? '}' : ']';
}

std::string json_text_of(const JsonNode& node, JsonStyle style) {
  std::string text;
  append_json(node, style, text);
  return text;
}

std::string canonical_json(const JsonNode& node) {
  return json_text_of(node, {.numbers = JsonStyle::Numbers::by_value, .sorts_keys = true});
}

}  // namespace millrace::schemas
