#include "cli/browse/serde/json_validator.h"

#include <algorithm>
#include <set>

#include "broker/base/numbers.h"
#include "broker/schemas/formats/common/json_node.h"
#include "cli/browse/json_writer.h"
#include "cli/browse/serde/json_input.h"

namespace millrace::browse {
namespace {

class JsonValidator {
 public:
  using Type = schemas::JsonType;

  JsonValidator(const JsonValue& value, const PatternSearch& search) : input_(value), search_(search) {}

  Status validate(const Type& type, const JsonValue& value) {
    Status checked = check_alone(type, value, 0);
    return input_.is_exhausted() ? input_.visit(value, 0) : checked;
  }

 private:
  using Constraint = schemas::JsonConstraint;
  using Keyword = Constraint::Keyword;
  using Step = JsonInput::Step;
  // A value, and which of its items a schema has evaluated.
  struct Visit {
    const JsonValue& value;
    int depth;
    std::vector<uint8_t> evaluated = std::vector<uint8_t>(value.items.size());
  };

  static unsigned kind_of(const JsonValue& value) {
    if (value.is_number()) return exact_number(value.text).decimal_places() > 0 ? Type::kFraction : Type::kInteger;
    if (value.is_string()) return Type::kString;
    if (value.is_array()) return Type::kArray;
    if (value.is_object()) return Type::kObject;
    return value.is_null() ? Type::kNull : Type::kBoolean;
  }

  // Uses decimal digits, because 0.07 is no multiple of 0.01 in binary.
  static bool is_multiple(std::string_view text, std::string_view of) {
    constexpr int64_t kZerosMax = 64;  // Further factors of 2 and 5 change nothing.
    const ExactNumber number = exact_number(text), step = exact_number(of);
    const uint64_t divisor = parse_number<uint64_t>(step.digits).value_or(0);
    if (number.sign == 0 || divisor == 0 || divisor > UINT64_MAX / 10) return true;
    const int64_t zeros = std::min(step.decimal_places() - number.decimal_places(), kZerosMax);
    if (zeros < 0) return false;
    uint64_t rest = 0;
    for (const char digit : number.digits + std::string(static_cast<size_t>(zeros), '0'))
      rest = (rest * 10 + static_cast<uint64_t>(digit - '0')) % divisor;
    return rest == 0;
  }

  static size_t length_of(const JsonValue& value) {
    size_t length = value.items.size();
    for (const char byte : value.is_string() ? value.content() : "") length += (byte & 0xc0) != 0x80 ? 1 : 0;
    return length;
  }

  // For the constraints that have no schemas.
  bool holds(const Constraint& rule, const JsonValue& value) const {
    switch (rule.keyword) {
      case Keyword::minimum:
        return compare_json_numbers(value.text, rule.names[0]) >= 0;
      case Keyword::exclusive_minimum:
        return compare_json_numbers(value.text, rule.names[0]) > 0;
      case Keyword::maximum:
        return compare_json_numbers(value.text, rule.names[0]) <= 0;
      case Keyword::exclusive_maximum:
        return compare_json_numbers(value.text, rule.names[0]) < 0;
      case Keyword::multiple_of:
        return is_multiple(value.text, rule.names[0]);
      case Keyword::min_length:
      case Keyword::min_items:
      case Keyword::min_properties:
        return static_cast<long double>(length_of(value)) >= rule.number;
      case Keyword::max_length:
      case Keyword::max_items:
      case Keyword::max_properties:
        return static_cast<long double>(length_of(value)) <= rule.number;
      case Keyword::pattern:
        return search_(rule.names[0], value.content()).value_or(true);
      case Keyword::unique_items: {
        std::set<std::string> different;
        for (const JsonValue& one : value.items) different.insert(canonical_json(one));
        return different.size() == value.items.size();
      }
      default:
        return true;
    }
  }

  Status constraint(const Constraint& rule, Visit& visit) {
    const JsonValue& value = visit.value;
    if (rule.keyword == Keyword::values) {
      const Result<schemas::JsonNode> node = schemas::parse_json_node(value.text);
      if (node && std::binary_search(rule.names.begin(), rule.names.end(), schemas::canonical_json(*node))) return ok();
      return input_.expected("one of " + some_of(rule.names), value);
    }
    for (size_t i = 0; rule.keyword == Keyword::required && i < rule.names.size(); ++i) {
      const Step step(input_, rule.names[i]);
      if (value.find(rule.names[i]) == nullptr) return input_.wrong("is missing");
    }
    for (size_t i = 0; rule.keyword == Keyword::dependencies && i < rule.names.size(); ++i) {
      if (value.find(rule.names[i]) != nullptr) TRY(check(*rule.schemas[i], visit));
    }
    if (holds(rule, value)) return ok();
    return input_.wrong("violates " + std::string(schemas::json_keyword(rule.keyword)) +
                        (rule.names.empty() ? "" : ": ") + some_of(rule.names));
  }

  Status item(const Type& type, Visit& visit, size_t index) {
    const JsonValue& one = visit.value.items[index];
    const Step step = visit.value.is_object() ? Step(input_, one.name) : Step(input_, index);
    TRY(check_alone(type, one, visit.depth));
    visit.evaluated[index] = 1;
    return ok();
  }

  Status member(const Type& type, Visit& visit, size_t index) {
    const std::string& name = visit.value.items[index].name;
    bool is_covered = false;
    if (const Constraint* const rule = type.find(Keyword::properties)) {
      const auto found = std::lower_bound(rule->names.begin(), rule->names.end(), name);
      is_covered = found != rule->names.end() && *found == name;
      if (is_covered) TRY(item(*rule->schemas[static_cast<size_t>(found - rule->names.begin())], visit, index));
    }
    const Constraint* const patterns = type.find(Keyword::pattern_properties);
    for (size_t i = 0; patterns != nullptr && i < patterns->names.size(); ++i) {
      TRY(input_.visit({}, visit.depth));
      const std::optional<bool> matches = search_(patterns->names[i], name);
      if (!matches.value_or(true)) continue;
      is_covered = true;
      TRY(item(matches ? *patterns->schemas[i] : schemas::any_json(), visit, index));
    }
    if (const Constraint* const rule = type.find(Keyword::property_names)) {
      const Step step(input_, name);
      if (!check_alone(*rule->schemas[0], {.text = quote_json(name)}, visit.depth))
        return input_.wrong("violates propertyNames");
    }
    const Constraint* const others = type.find(Keyword::additional_properties);
    return is_covered || others == nullptr ? ok() : item(*others->schemas[0], visit, index);
  }

  Status elements(const Type& type, Visit& visit) {
    const Constraint *const prefix = type.find(Keyword::prefix_items), *const others = type.find(Keyword::items),
                            *const wanted = type.find(Keyword::contains);
    long double found = 0;
    for (size_t i = 0; i < visit.value.items.size(); ++i) {
      const bool is_in_prefix = prefix != nullptr && i < prefix->schemas.size();
      if (is_in_prefix || others != nullptr)
        TRY(item(is_in_prefix ? *prefix->schemas[i] : *others->schemas[0], visit, i));
      if (wanted != nullptr && item(*wanted->schemas[0], visit, i)) ++found;
    }
    const Constraint *const min = type.find(Keyword::min_contains), *const max = type.find(Keyword::max_contains);
    const bool fits = found >= (min != nullptr ? min->number : 1) && (max == nullptr || found <= max->number);
    return wanted == nullptr || fits ? ok() : input_.wrong("violates contains");
  }

  Status plain(const Type& type, Visit& visit) {
    const unsigned kind = kind_of(visit.value);
    if (type.kinds == 0) return input_.wrong("is not allowed");
    if ((type.kinds & kind) == 0)
      return input_.expected("of the type " + schemas::json_kinds_text(type.kinds), visit.value);
    for (const Constraint& rule : type.constraints) {
      if ((schemas::constrained_kinds(rule.keyword) & kind) != 0) TRY(constraint(rule, visit));
    }
    if (kind == Type::kArray) return elements(type, visit);
    for (size_t i = 0; i < visit.value.items.size(); ++i) TRY(member(type, visit, i));
    return ok();
  }

  Status unevaluated(const Type& type, Visit& visit) {
    const Constraint* const rule =
        type.find(visit.value.is_array() ? Keyword::unevaluated_items : Keyword::unevaluated_properties);
    for (size_t i = 0; rule != nullptr && i < visit.evaluated.size(); ++i) {
      if (visit.evaluated[i] == 0) TRY(item(*rule->schemas[0], visit, i));
    }
    return ok();
  }

  Status alternatives(const Type& type, Visit& visit) {
    constexpr size_t kProblemsBytesMax = 600;
    size_t fitting = 0;
    std::string problems;
    for (const Type* const child : type.children) {
      const Status checked = check(*child, visit);
      fitting += checked ? 1U : 0U;
      if (!checked && problems.size() < kProblemsBytesMax) problems.append("; ").append(checked.error().context);
    }
    if (fitting == 0) return input_.wrong("fits none of its alternatives" + problems.substr(0, kProblemsBytesMax));
    return fitting == 1 || type.form == Type::Form::any_of ? ok() : input_.wrong("fits several alternatives of oneOf");
  }

  Status by_form(const Type& type, Visit& visit) {
    switch (type.form) {
      case Type::Form::plain:
        TRY(plain(type, visit));
        return type.whole == nullptr ? unevaluated(type, visit) : ok();
      case Type::Form::all_of:
        for (const Type* const child : type.children) TRY(check(*child, visit));
        return !type.children.empty() && type.children[0]->whole == &type ? unevaluated(*type.children[0], visit)
                                                                          : ok();
      case Type::Form::negation:
        return check_alone(*type.children[0], visit.value, visit.depth)
                   ? input_.wrong("fits a schema that `not` forbids")
                   : ok();
      case Type::Form::condition:
        return check(*type.children[check(*type.children[0], visit) ? 1 : 2], visit);
      default:
        return alternatives(type, visit);
    }
  }

  Status check(const Type& type, Visit& outer) {
    TRY(input_.visit(outer.value, outer.depth));
    Visit visit{outer.value, outer.depth + 1};
    TRY(by_form(type, visit));
    for (size_t i = 0; i < visit.evaluated.size(); ++i) outer.evaluated[i] |= visit.evaluated[i];
    return ok();
  }

  Status check_alone(const Type& type, const JsonValue& value, int depth) {
    Visit visit{value, depth};
    return check(type, visit);
  }

  JsonInput input_;
  const PatternSearch& search_;
};

}  // namespace

Status validate_json(const schemas::JsonType& type, const JsonValue& value, const PatternSearch& search) {
  return JsonValidator(value, search).validate(type, value);
}

}  // namespace millrace::browse
