#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "broker/base/result.h"

// Reads JSON (RFC 8259) in place, so that numbers keep their digits and a large text needs no memory. Text that is
// nested more than 200 levels deep does not count as JSON.
namespace millrace::browse {

// `depth` is that of the place where the text will stand.
bool is_json(std::string_view text, int depth = 0);
bool is_json_number(std::string_view text);

using JsonPath = std::vector<std::variant<std::string, size_t>>;  // names of members, and indexes of arrays
// Returns the text of the value at `path`. Does not check what follows that value.
std::optional<std::string_view> find_json(std::string_view text, const JsonPath& path);

// A value with its parts. It refers to the parsed text.
struct JsonValue {
  std::string_view text = "null";
  std::string name{};              // of a member
  std::vector<JsonValue> items{};  // of an array or object, in their order

  bool is_null() const { return text.front() == 'n'; }
  bool is_boolean() const { return text.front() == 't' || text.front() == 'f'; }
  bool is_number() const { return text.front() == '-' || (text.front() >= '0' && text.front() <= '9'); }
  bool is_string() const { return text.front() == '"'; }
  bool is_array() const { return text.front() == '['; }
  bool is_object() const { return text.front() == '{'; }
  // The content of a string, or the text of any other value.
  std::string content() const;
  // Null if there is no such member.
  const JsonValue* find(std::string_view member) const;
};
// Refuses more than a million values. Error: invalid_argument, with a clause that names the place.
Result<JsonValue> parse_json(std::string_view text);

// A text that is the same for equal values, whatever their layout, escapes and order of members.
std::string canonical_json(const JsonValue& value);
// Returns a checksum of valid JSON, to detect edits. It ignores the order of members and the rounding of numbers to
// doubles, because tools such as jq change both. Saved files contain it, so it must not change between releases.
std::string json_checksum(std::string_view text);
// Removes the blanks between the tokens of valid JSON.
std::string compact_json(std::string_view text);

// The number sign * 0.digits * 10^exponent. The digits neither begin nor end with 0.
struct ExactNumber {
  int sign = 0;
  int64_t exponent = 0;
  std::string digits{};

  int64_t decimal_places() const { return std::ssize(digits) - exponent; }  // negative for multiples of ten
};
ExactNumber exact_number(std::string_view text);

// The content of a valid JSON string, which is given with its quotes.
std::string unquote_json(std::string_view quoted);
// Compares valid JSON numbers without rounding.
std::strong_ordering compare_json_numbers(std::string_view a, std::string_view b);

}  // namespace millrace::browse
