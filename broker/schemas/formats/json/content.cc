#include <algorithm>
#include <set>

#include "broker/schemas/formats/common/input.h"
#include "broker/schemas/formats/json/json_checker.h"

namespace millrace::schemas {
namespace {

const JsonType& first_schema(const JsonType& type, JsonConstraint::Keyword keyword, JsonConstraint::Keyword otherwise) {
  const JsonConstraint* found = type.find(keyword);
  if (found == nullptr) found = type.find(otherwise);
  return found != nullptr ? behind_references(*found->schemas[0]) : any_json();
}

// The schemas of the elements and properties that a type does not list.
const JsonType& other_items(const JsonType& type) {
  return first_schema(type, JsonConstraint::Keyword::items, JsonConstraint::Keyword::unevaluated_items);
}
const JsonType& other_properties(const JsonType& type) {
  return first_schema(type, JsonConstraint::Keyword::additional_properties,
                      JsonConstraint::Keyword::unevaluated_properties);
}

}  // namespace

void JsonChecker::check_items(const Question& question) {
  const auto& read = question.reader.get(Keyword::prefix_items).schemas;
  const auto& written = question.writer.get(Keyword::prefix_items).schemas;
  const JsonConstraint* const most = question.writer.find(Keyword::max_items);
  const size_t listed = std::max(read.size(), written.size());
  for (size_t i = 0; i <= listed && (most == nullptr || static_cast<long double>(i) < most->number) && spend(1); ++i) {
    const Question item = question.inside(i < read.size() ? *read[i] : other_items(question.reader),
                                          i < written.size() ? *written[i] : other_items(question.writer));
    if (i == listed) {
      demand(item, "[]");
    } else if (!accepts(item) && refuse()) {
      demand(item, positions_.emplace_front("[" + std::to_string(i) + "]"));
    }
  }
  check_exemptions(question, Keyword::unevaluated_items);
}

JsonChecker::Match JsonChecker::match(std::string_view pattern, std::string_view name) {
  size_t steps = steps_for(pattern);
  const Match result = patterns_.match(pattern, name, steps);
  spend(steps);
  return result;
}

void JsonChecker::check_properties(const Question& question) {
  const JsonConstraint &read = question.reader.get(Keyword::properties),
                       &written = question.writer.get(Keyword::properties);
  const bool has_patterns = question.reader.find(Keyword::pattern_properties) != nullptr;
  const bool writer_is_closed =
      other_properties(question.writer).kinds == 0 && question.writer.find(Keyword::pattern_properties) == nullptr;
  for (size_t r = 0, w = 0; r < read.names.size() || w < written.names.size();) {
    const int order = r == read.names.size()      ? 1
                      : w == written.names.size() ? -1
                                                  : read.names[r].compare(written.names[w]);
    const std::string& name = order <= 0 ? read.names[r] : written.names[w];
    if (!spend(steps_for(name))) return;
    if (order == 0) {
      demand(question.inside(*read.schemas[r], *written.schemas[w]), name);
      if (has_patterns) check_reader_patterns(question, name, *written.schemas[w]);
    } else if (order > 0) {
      check_dropped_property(question, name, *written.schemas[w]);
    } else if (!writer_is_closed) {
      check_added_property(question, name, *read.schemas[r]);
    }
    if (order <= 0) ++r;
    if (order >= 0) ++w;
  }
  check_other_properties(question);
  check_exemptions(question, Keyword::unevaluated_properties);
}

// Only the reader lists the property.
void JsonChecker::check_added_property(const Question& question, std::string_view name, const JsonType& type) {
  const JsonConstraint& patterns = question.writer.get(Keyword::pattern_properties);
  const JsonType* covering = nullptr;
  for (size_t i = 0; i < patterns.names.size() && spend(1); ++i) {
    const Match matches = match(patterns.names[i], name);
    if (matches == Match::unknown) demand(question.inside(type, *patterns.schemas[i]), name);
    if (matches != Match::yes) continue;
    covering = patterns.schemas[i];
    if (accepts(question.inside(type, *covering))) return;
  }
  const Question property = question.inside(type, covering != nullptr ? *covering : other_properties(question.writer));
  if (!property.writer.accepts_everything()) return demand(property, name);
  if (question.is_lenient || accepts(property) || !refuse()) return;
  report(name,
         "only " + the_reader() + " lists the property " + in_quotes(name) + ", and the object of " + the_writer() +
             " is open, so its data may have any value there.",
         by_direction("Use a closed object (\"additionalProperties\": false) from the first version on",
                      "Keep the property, use a closed object (\"additionalProperties\": false)") +
             ", or set compatibilityPolicy to LENIENT.");
}

// Only the writer lists the property.
void JsonChecker::check_dropped_property(const Question& question, std::string_view name, const JsonType& type) {
  if (check_reader_patterns(question, name, type)) return;
  const Question property = question.inside(other_properties(question.reader), type);
  if (property.reader.kinds != 0) return demand(property, name);
  if (question.is_lenient || accepts(property) || !refuse()) return;
  report(name,
         "only " + the_writer() + " lists the property " + in_quotes(name) + ", and the object of " + the_reader() +
             " is closed.",
         by_direction("Keep the property", "Leave the property out") + ", or set compatibilityPolicy to LENIENT.");
}

// Applies the reader's patterns to a property of the writer. Returns whether one of them covers it.
bool JsonChecker::check_reader_patterns(const Question& question, std::string_view name, const JsonType& type) {
  const JsonConstraint& patterns = question.reader.get(Keyword::pattern_properties);
  bool is_covered = false;
  for (size_t i = 0; i < patterns.names.size() && spend(steps_for(patterns.names[i])); ++i) {
    // check_other_properties() compares the patterns that both have.
    const bool is_common = question.writer.get(Keyword::pattern_properties).has(patterns.names[i]);
    if (is_common && spend(steps_for(name)) && question.reader.get(Keyword::properties).has(name)) continue;
    const Match matches = match(patterns.names[i], name);
    if (matches != Match::no && !is_common) demand(question.inside(*patterns.schemas[i], type), name);
    is_covered = is_covered || matches == Match::yes;
  }
  return is_covered;
}

// The properties that neither lists.
void JsonChecker::check_other_properties(const Question& question) {
  const JsonConstraint &read = question.reader.get(Keyword::pattern_properties),
                       &written = question.writer.get(Keyword::pattern_properties);
  const Question others = question.inside(other_properties(question.reader), other_properties(question.writer));
  for (size_t r = 0; r < read.names.size() && spend(steps_for(read.names[r])); ++r) {
    const JsonType* const same = written.schema_of(read.names[r]);
    demand(others.with(*read.schemas[r], same != nullptr ? *same : others.writer), read.names[r]);
    for (size_t w = 0;
         same == nullptr && w < written.names.size() && spend(1 + read.names[r].size() + written.names[w].size());
         ++w) {
      if (!PropertyPatterns::are_disjoint(read.names[r], written.names[w]))
        demand(others.with(*read.schemas[r], *written.schemas[w]), read.names[r]);
    }
  }
  for (size_t w = 0; w < written.names.size() && spend(steps_for(written.names[w])); ++w) {
    if (!read.has(written.names[w])) demand(others.with(others.reader, *written.schemas[w]), written.names[w]);
  }
  if (others.reader.kinds != 0) return demand(others, "*");
  if (!accepts(others) && refuse())
    report("", contrast("the object", "closed", "open"),
           "Keep 'additionalProperties' and 'unevaluatedProperties' as they were.");
}

// What a type's `unevaluatedItems` or `unevaluatedProperties` exempts beyond the type's own lists, in sorted order.
std::vector<JsonChecker::Exemption> JsonChecker::exemptions(const JsonType& type, Keyword unevaluated) {
  const Keyword additional =
      unevaluated == Keyword::unevaluated_items ? Keyword::items : Keyword::additional_properties;
  if (type.find(unevaluated) == nullptr || type.find(additional) != nullptr) return {};
  std::vector<Exemption> found;
  std::vector<const JsonType*> queue{type.whole != nullptr ? type.whole : &type};
  std::set<const JsonType*> seen{queue[0]};
  const auto visit = [&](const std::vector<const JsonType*>& parts) {
    for (const JsonType* const part : parts) {
      if (spend(4) && part->form != Form::negation && seen.insert(part).second) queue.push_back(part);
    }
  };
  for (size_t next = 0; next < queue.size(); ++next) {
    const JsonType& part = *queue[next];
    visit(part.children);
    for (const JsonConstraint& one : part.constraints) {
      if (constrained_kinds(one.keyword) != constrained_kinds(unevaluated) || one.keyword == Keyword::property_names)
        continue;
      if (one.keyword == Keyword::dependencies) {
        visit(one.schemas);
      } else if (&part != &type || one.keyword == Keyword::contains) {
        for (size_t i = 0; i < one.schemas.size(); ++i)
          found.push_back({one.keyword, one.names.empty() ? std::string_view() : one.names[i],
                           one.names.empty() ? i : 0, one.schemas[i]});
      }
    }
  }
  for (const Exemption& one : found) spend(8 * steps_for(one.name));
  std::sort(found.begin(), found.end());
  return found;
}

// The reader must make each exemption of the writer too, or accept the values that it lets through.
void JsonChecker::check_exemptions(const Question& question, Keyword unevaluated) {
  const std::vector<Exemption> read = exemptions(question.reader, unevaluated);
  const JsonType& rest =
      unevaluated == Keyword::unevaluated_items ? other_items(question.reader) : other_properties(question.reader);
  auto next = read.begin();
  for (const Exemption& written : exemptions(question.writer, unevaluated)) {
    if (!spend(1)) return;
    next = std::lower_bound(next, read.end(), written);
    const bool is_kept = next != read.end() && !(written < *next);
    if (is_kept) ++next;
    if (written.keyword == Keyword::properties) {
      check_exempt_property(question, written, is_kept);
    } else if (!is_kept && !accepts(question.inside(rest, *written.type)) && refuse()) {
      report("",
             "only " + the_writer() + " exempts values from " + in_quotes(json_keyword(unevaluated)) + " with " +
                 in_quotes(json_keyword(written.keyword)) + ".",
             "Keep both keywords as they were.");
    } else {
      check_new_lists(question, written);
    }
  }
}

void JsonChecker::check_exempt_property(const Question& question, const Exemption& written, bool is_kept) {
  const std::string_view name = written.name;
  if (question.writer.get(Keyword::properties).has(name)) return;
  const JsonType* const listed = question.reader.get(Keyword::properties).schema_of(name);
  if (listed == nullptr && !is_kept) return check_dropped_property(question, name, *written.type);
  if (listed != nullptr) demand(question.inside(*listed, *written.type), name);
  check_reader_patterns(question, name, *written.type);
}

// An exempt value may be at any position, or have any name, that only the reader lists.
void JsonChecker::check_new_lists(const Question& question, const Exemption& written) {
  for (const Keyword keyword : {Keyword::prefix_items, Keyword::properties, Keyword::pattern_properties}) {
    if (constrained_kinds(keyword) != constrained_kinds(written.keyword)) continue;
    const JsonConstraint &list = question.reader.get(keyword), &known = question.writer.get(keyword);
    for (size_t i = 0; i < list.schemas.size(); ++i) {
      const std::string_view name = list.names.empty() ? "[]" : std::string_view(list.names[i]);
      if (!spend(2 * steps_for(name))) return;
      if (list.names.empty() ? i < known.schemas.size() : known.has(name)) continue;
      if (keyword == Keyword::properties && written.keyword == Keyword::pattern_properties &&
          match(written.name, name) == Match::no)
        continue;
      demand(question.inside(*list.schemas[i], *written.type), name);
    }
  }
}

}  // namespace millrace::schemas
