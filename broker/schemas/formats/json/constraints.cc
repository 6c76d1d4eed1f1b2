#include <algorithm>
#include <cmath>

#include "broker/schemas/formats/common/input.h"
#include "broker/schemas/formats/json/json_checker.h"

namespace millrace::schemas {
namespace {

bool divides(long double divisor, long double number) {
  if (std::trunc(divisor) == divisor) return std::fmod(number, divisor) == 0;
  // Decimal fractions such as 0.01 were rounded to doubles.
  const long double quotient = number / divisor;
  return std::abs(quotient - std::round(quotient)) <= quotient * 4e-16L;
}

// Whether the writer's own numbers guarantee a constraint with a number.
bool is_implied(const JsonConstraint& bound, const JsonType& writer) {
  using enum JsonConstraint::Keyword;
  // No comparison with NaN is true.
  const auto written = [&](JsonConstraint::Keyword keyword) {
    const JsonConstraint* const found = writer.find(keyword);
    return found != nullptr ? found->number : std::nanl("");
  };
  const long double limit = bound.number, same = written(bound.keyword);
  switch (bound.keyword) {
    case minimum:
      return same >= limit || written(exclusive_minimum) >= limit;
    case exclusive_minimum:
      return same >= limit || written(minimum) > limit;
    case maximum:
      return same <= limit || written(exclusive_maximum) <= limit;
    case exclusive_maximum:
      return same <= limit || written(maximum) < limit;
    case multiple_of:
      return divides(limit, same);
    case min_length:
    case min_items:
    case min_properties:
      return same >= limit || limit == 0;
    case min_contains:
      return true;  // See check_contains().
    default:
      return same <= limit;
  }
}

}  // namespace

void JsonChecker::check_plain(const Question& question) {
  const JsonType& reader = question.reader;
  if ((question.kinds & ~reader.kinds) != 0 && refuse()) {
    report("", contrast("the type", json_kinds_text(reader.kinds), json_kinds_text(question.kinds)),
           by_direction("Keep the old type, or allow both.", "Keep the old type."));
  }
  const unsigned kinds = question.kinds & reader.kinds;
  for (const JsonConstraint& constraint : reader.constraints) {
    if ((constrained_kinds(constraint.keyword) & kinds) != 0 && spend(1)) check_constraint(question, constraint);
  }
  if ((kinds & JsonType::kArray) != 0) check_items(question);
  if ((kinds & JsonType::kObject) != 0) check_properties(question);
}

void JsonChecker::check_constraint(const Question& question, const JsonConstraint& constraint) {
  const Keyword keyword = constraint.keyword;
  const JsonConstraint* const written = question.writer.find(keyword);
  bool is_met = true;
  switch (keyword) {
    case Keyword::values:
      return check_values(question, constraint);
    case Keyword::required:
      return check_required(question, constraint);
    case Keyword::dependencies:
      return check_dependencies(question, constraint);
    case Keyword::contains:
      return check_contains(question, constraint);
    case Keyword::property_names:
      return demand(question.inside(*constraint.schemas[0], written != nullptr ? *written->schemas[0] : any_json())
                        .only(JsonType::kString),
                    "(propertyNames)");
    case Keyword::pattern:
      spend(steps_for(constraint.names[0]));
      [[fallthrough]];
    case Keyword::unique_items:
      is_met = written != nullptr && written->names == constraint.names;
      break;
    default:
      is_met = keyword > Keyword::max_properties || is_implied(constraint, question.writer);
  }
  if (is_met) return;
  if (written == nullptr) return refuse_keyword(json_keyword(keyword), /*writer_has_it=*/false);
  if (!refuse()) return;
  report("", contrast(in_quotes(json_keyword(keyword)), constraint.names[0], written->names[0]),
         by_direction("Keep the old value, or remove the keyword.", "Keep the old value."));
}

void JsonChecker::check_values(const Question& question, const JsonConstraint& values) {
  const JsonConstraint* const written = question.writer.find(Keyword::values);
  if (written == nullptr) {
    if (question.kinds != JsonType::kNull)
      refuse_keyword(values.names.size() == 1 ? "const" : "enum", /*writer_has_it=*/false);
    return;
  }
  for (const std::string& value : written->names) {
    if (!spend(2 * steps_for(value))) return;
    if (values.has(value) || (json_kind_of(value) & question.kinds) == 0 || !refuse()) continue;
    report("", the_writer() + " allows the value " + excerpt(value) + ", and " + the_reader() + " does not.",
           by_direction("Keep the value in 'enum' or 'const'.", "Leave the value out."));
  }
}

void JsonChecker::check_required(const Question& question, const JsonConstraint& required) {
  const JsonConstraint& written = question.writer.get(Keyword::required);
  for (const std::string& name : required.names) {
    if (!spend(2 * steps_for(name))) return;
    if (written.has(name)) continue;
    const JsonType* const type = question.reader.get(Keyword::properties).schema_of(name);
    if ((type != nullptr && (type->has_default || behind_references(*type).has_default)) || !refuse()) continue;
    report(name, "only " + the_reader() + " requires the property " + in_quotes(name) + ", and it has no default.",
           by_direction("Make the property optional, or give it a default.", "Keep the property required."));
  }
}

void JsonChecker::check_dependencies(const Question& question, const JsonConstraint& dependencies) {
  const JsonConstraint& written = question.writer.get(Keyword::dependencies);
  for (size_t i = 0; i < dependencies.names.size() && spend(2 * steps_for(dependencies.names[i])); ++i) {
    const std::string& name = dependencies.names[i];
    const auto follows_from = [&](const JsonType& type) {
      return accepts(question.with(*dependencies.schemas[i], type).only(JsonType::kObject));
    };
    auto at =
        static_cast<size_t>(std::lower_bound(written.names.begin(), written.names.end(), name) - written.names.begin());
    bool is_met = !written.has(name) && follows_from(any_json());
    for (; !is_met && at < written.names.size() && written.names[at] == name; ++at)
      is_met = follows_from(*written.schemas[at]);
    if (is_met || !refuse()) continue;
    report(name,
           "the property " + in_quotes(name) + " has dependencies in " + the_reader() + " that it lacks in " +
               the_writer() + ".",
           "Keep its dependencies as they were.");
  }
}

void JsonChecker::check_contains(const Question& question, const JsonConstraint& contains) {
  const JsonConstraint* const written = question.writer.find(Keyword::contains);
  if (written == nullptr) return refuse_keyword("contains", /*writer_has_it=*/false);
  const auto least = [](const JsonType& type) {
    const JsonConstraint* const bound = type.find(Keyword::min_contains);
    return bound != nullptr ? bound->number : 1;
  };
  if (least(question.reader) > least(question.writer)) refuse_keyword("minContains", /*writer_has_it=*/true);
  demand(question.inside(*contains.schemas[0], *written->schemas[0]), "(contains)");
  // A wider schema would count more elements.
  if (question.reader.find(Keyword::max_contains) != nullptr &&
      !accepts(question.inside(*written->schemas[0], *contains.schemas[0])))
    refuse_keyword("contains", /*writer_has_it=*/true);
}

}  // namespace millrace::schemas
