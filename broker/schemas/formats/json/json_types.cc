#include "broker/schemas/formats/json/json_types.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "broker/schemas/formats/common/json_node.h"

namespace millrace::schemas {
namespace {

struct WordAndKinds {
  std::string_view word;
  unsigned kinds;
};

constexpr std::array<WordAndKinds, 7> kJsonKinds{{{"object", JsonType::kObject},
                                                  {"array", JsonType::kArray},
                                                  {"string", JsonType::kString},
                                                  {"number", JsonType::kNumber},
                                                  {"integer", JsonType::kInteger},
                                                  {"boolean", JsonType::kBoolean},
                                                  {"null", JsonType::kNull}}};

// In the order of JsonConstraint::Keyword.
constexpr std::array<WordAndKinds, 27> kJsonKeywords{{{"minimum", JsonType::kNumber},
                                                      {"exclusiveMinimum", JsonType::kNumber},
                                                      {"maximum", JsonType::kNumber},
                                                      {"exclusiveMaximum", JsonType::kNumber},
                                                      {"multipleOf", JsonType::kNumber},
                                                      {"minLength", JsonType::kString},
                                                      {"maxLength", JsonType::kString},
                                                      {"minItems", JsonType::kArray},
                                                      {"maxItems", JsonType::kArray},
                                                      {"minContains", JsonType::kArray},
                                                      {"maxContains", JsonType::kArray},
                                                      {"minProperties", JsonType::kObject},
                                                      {"maxProperties", JsonType::kObject},
                                                      {"enum", JsonType::kAnyKind},
                                                      {"pattern", JsonType::kString},
                                                      {"required", JsonType::kObject},
                                                      {"uniqueItems", JsonType::kArray},
                                                      {"properties", JsonType::kObject},
                                                      {"patternProperties", JsonType::kObject},
                                                      {"dependentSchemas", JsonType::kObject},
                                                      {"prefixItems", JsonType::kArray},
                                                      {"items", JsonType::kArray},
                                                      {"contains", JsonType::kArray},
                                                      {"unevaluatedItems", JsonType::kArray},
                                                      {"additionalProperties", JsonType::kObject},
                                                      {"propertyNames", JsonType::kObject},
                                                      {"unevaluatedProperties", JsonType::kObject}}};
static_assert(kJsonKeywords.size() == static_cast<size_t>(JsonConstraint::Keyword::unevaluated_properties) + 1);

}  // namespace

const JsonConstraint* JsonType::find(JsonConstraint::Keyword keyword) const {
  for (const JsonConstraint& constraint : constraints) {
    if (constraint.keyword == keyword) return &constraint;
  }
  return nullptr;
}

const JsonConstraint& JsonType::get(JsonConstraint::Keyword keyword) const {
  static const JsonConstraint none;
  const JsonConstraint* const found = find(keyword);
  return found != nullptr ? *found : none;
}

bool JsonConstraint::has(std::string_view name) const { return std::binary_search(names.begin(), names.end(), name); }

const JsonType* JsonConstraint::schema_of(std::string_view name) const {
  const auto found = std::lower_bound(names.begin(), names.end(), name);
  return found != names.end() && *found == name ? schemas[static_cast<size_t>(found - names.begin())] : nullptr;
}

const JsonType& plain_json(unsigned kinds) {
  static const auto* const types = [] {
    auto* const all = new std::array<JsonType, JsonType::kAnyKind + 1>;
    for (unsigned i = 0; i < all->size(); ++i) (*all)[i].kinds = i;
    return all;
  }();
  return (*types)[kinds];
}

const JsonType& behind_references(const JsonType& type) {
  constexpr int kHopsMax = 16;
  const JsonType* at = &type;
  for (int hops = 0; hops < kHopsMax && at->form == JsonType::Form::all_of && at->children.size() == 1; ++hops)
    at = at->children[0];
  return *at;
}

std::string_view json_keyword(JsonConstraint::Keyword keyword) {
  return kJsonKeywords[static_cast<size_t>(keyword)].word;
}

unsigned constrained_kinds(JsonConstraint::Keyword keyword) {
  return kJsonKeywords[static_cast<size_t>(keyword)].kinds;
}

std::optional<JsonConstraint::Keyword> json_keyword_named(std::string_view name) {
  for (size_t i = 0; i < kJsonKeywords.size(); ++i) {
    if (kJsonKeywords[i].word == name) return static_cast<JsonConstraint::Keyword>(i);
  }
  return std::nullopt;
}

unsigned json_kinds_named(std::string_view name) {
  for (const WordAndKinds& one : kJsonKinds) {
    if (one.word == name) return one.kinds;
  }
  return 0;
}

std::string json_kinds_text(unsigned kinds) {
  if (kinds == JsonType::kAnyKind) return "unrestricted";
  if ((kinds & JsonType::kFraction) != 0) kinds |= JsonType::kInteger;
  std::string text;
  for (const WordAndKinds& one : kJsonKinds) {
    if ((kinds & one.kinds) != one.kinds) continue;
    text.append(text.empty() ? "" : " or ").append(one.word);
    kinds &= ~one.kinds;
  }
  return text.empty() ? "false" : text;
}

unsigned json_kind_of(std::string_view value) {
  if (value.starts_with('"')) return JsonType::kString;
  if (value.starts_with('{')) return JsonType::kObject;
  if (value.starts_with('[')) return JsonType::kArray;
  if (value == "null") return JsonType::kNull;
  if (value == "true" || value == "false") return JsonType::kBoolean;
  const std::optional<double> number = finite_double(value);
  if (!number) return JsonType::kNumber;
  return std::trunc(*number) == *number ? JsonType::kInteger : JsonType::kFraction;
}

}  // namespace millrace::schemas
