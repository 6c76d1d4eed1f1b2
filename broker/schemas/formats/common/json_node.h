#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

namespace millrace::schemas {

// A JSON value that keeps the order of its members and the spelling of its numbers.
struct JsonNode {
  enum class Kind : uint8_t { null, boolean, number, string, array, object };

  Kind kind = Kind::null;
  std::string key{};              // if it is a member of an object
  std::string text{};             // a string without escapes, or another scalar as it was written
  std::vector<JsonNode> items{};  // elements or members

  bool is_boolean() const { return kind == Kind::boolean; }
  bool is_number() const { return kind == Kind::number; }
  bool is_string() const { return kind == Kind::string; }
  bool is_array() const { return kind == Kind::array; }
  bool is_object() const { return kind == Kind::object; }
  bool is_array_of_strings() const;

  // Both take linear time, and return null if there is no such member.
  const JsonNode* find(std::string_view name) const;
  const std::string* find_string(std::string_view name) const;
};

// Accepts comments. A repeated key keeps its first position and its last value.
Result<JsonNode> parse_json_node(std::string_view text);
// These two build no nodes.
size_t count_json_values(std::string_view text);  // up to the first error
bool has_sorted_keys(std::string_view text);      // in all objects

struct JsonStyle {
  enum class Numbers : uint8_t {
    as_given,
    java,      // fractions as Java prints a double
    by_value,  // one spelling for each value, so that 1.0 is 1
  };
  Numbers numbers = Numbers::as_given;
  bool sorts_keys = false;
};

// These functions write no white space.
void append_json(const JsonNode& node, JsonStyle style, std::string& out);
void append_json_string(std::string_view text, std::string& out);
std::string json_text_of(const JsonNode& node, JsonStyle style = {});
// Equal values have the same canonical text.
std::string canonical_json(const JsonNode& node);

// The nearest double, if all of `text` is a number within the range of that type.
std::optional<double> finite_double(std::string_view text);

// The addresses of `members`, in their own order or in that of their keys.
std::vector<const JsonNode*> ordered_members(const std::vector<JsonNode>& members, bool sorts_keys);

}  // namespace millrace::schemas
