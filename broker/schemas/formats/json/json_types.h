#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/schemas/formats/schema.h"

// A parsed JSON Schema, in one form for all drafts and with its references resolved. The types form a graph with long
// chains and with cycles, even through combinators alone, so bound any recursion over it.
namespace millrace::schemas {

struct JsonType;

struct JsonConstraint {
  enum class Keyword : uint8_t {
    // These have a `number`. Its spelling is the only entry of `names`.
    minimum,
    exclusive_minimum,
    maximum,
    exclusive_maximum,
    multiple_of,
    min_length,
    max_length,
    min_items,
    max_items,
    min_contains,
    max_contains,
    min_properties,
    max_properties,
    // These have sorted `names`.
    values,  // `enum` and `const`, as canonical_json() prints them
    pattern,
    required,
    // This has nothing.
    unique_items,
    // These have sorted `names`, and one of `schemas` for each.
    properties,
    pattern_properties,
    dependencies,  // also `dependentSchemas` and `dependentRequired`, so a name may occur again
    // This has `schemas`.
    prefix_items,  // also `items` with an array
    // These have one of `schemas`.
    items,  // for the elements after prefix_items; also `additionalItems`
    contains,
    unevaluated_items,
    additional_properties,
    property_names,
    unevaluated_properties,
  };

  Keyword keyword = Keyword::minimum;
  long double number = 0;
  std::vector<std::string> names{};
  std::vector<const JsonType*> schemas{};

  bool has(std::string_view name) const;
  // The first schema for `name`, or null.
  const JsonType* schema_of(std::string_view name) const;
};

struct JsonType {
  // A schema with several of these forms becomes all_of, with its plain part first. A `$ref` is all_of with one child.
  enum class Form : uint8_t {
    plain,  // has `kinds` and `constraints`; the others have `children`
    all_of,
    any_of,
    one_of,
    negation,
    condition,  // `if`, `then` and `else`
  };
  static constexpr unsigned kNull = 1, kBoolean = 2, kInteger = 4, kFraction = 8, kNumber = kInteger | kFraction,
                            kString = 16, kArray = 32, kObject = 64, kAnyKind = 127;

  Form form = Form::plain;
  bool has_default = false;
  unsigned kinds = kAnyKind;  // of the values that it accepts; 0 for the schema `false`
  std::vector<JsonConstraint> constraints{};
  std::vector<const JsonType*> children{};
  const JsonType* whole = nullptr;  // the all_of whose plain part this is

  const JsonConstraint* find(JsonConstraint::Keyword keyword) const;
  // Returns a constraint without names and schemas if there is none.
  const JsonConstraint& get(JsonConstraint::Keyword keyword) const;
  bool accepts_everything() const { return form == Form::plain && kinds == kAnyKind && constraints.empty(); }
};

// The types without constraints, which all schemas share, and among them the schema `true`.
const JsonType& plain_json(unsigned kinds);
inline const JsonType& any_json() { return plain_json(JsonType::kAnyKind); }

// Follows a few `$ref`s. The result accepts the same values.
const JsonType& behind_references(const JsonType& type);

// The keyword as draft 2020-12 spells it, and the kinds of values that it constrains.
std::string_view json_keyword(JsonConstraint::Keyword keyword);
unsigned constrained_kinds(JsonConstraint::Keyword keyword);
std::optional<JsonConstraint::Keyword> json_keyword_named(std::string_view name);

// The kinds that a value of `type` stands for, or 0.
unsigned json_kinds_named(std::string_view name);
// Words such as "string or null".
std::string json_kinds_text(unsigned kinds);
// The kind of a value, given its canonical text.
unsigned json_kind_of(std::string_view value);

// `schema` must be a JSON Schema, and owns the result.
const JsonType& json_root(const Schema& schema);

}  // namespace millrace::schemas
