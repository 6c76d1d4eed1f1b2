#include <algorithm>

#include "broker/schemas/formats/json/json.h"
#include "broker/schemas/formats/json/json_checker.h"
#include "broker/schemas/formats/json/matching.h"

namespace millrace::schemas {
namespace {

constexpr unsigned kLenientVariant = JsonType::kAnyKind + 1;

bool is_json_union(const JsonType& type) {
  return type.form == JsonType::Form::any_of || type.form == JsonType::Form::one_of;
}

// Whether the kinds alone show that the answer is yes. The kinds of a combinator are all kinds.
bool is_evident(const JsonChecker::Question& question) {
  const JsonType& reader = question.reader;
  const unsigned kinds = question.kinds & question.writer.kinds;
  return kinds == 0 ||
         (reader.form == JsonType::Form::plain && reader.constraints.empty() && (kinds & ~reader.kinds) == 0);
}

bool has_disjoint_kinds(const JsonType& choice) {
  unsigned seen = 0;
  for (const JsonType* const branch : choice.children) {
    const unsigned kinds = behind_references(*branch).kinds;
    if ((seen & kinds) != 0) return false;
    seen |= kinds;
  }
  return true;
}

}  // namespace

Checker::Pair JsonChecker::Question::pair() const {
  const JsonType& written = behind_references(writer);
  return {&behind_references(reader), &written, (kinds & written.kinds) | (is_lenient ? kLenientVariant : 0)};
}

bool JsonChecker::accepts(const Question& question) { return is_evident(question) || holds(question.pair()); }

void JsonChecker::demand(const Question& question, std::string_view step) {
  if (!is_evident(question)) require(question.pair(), step);
}

void JsonChecker::examine(const Pair& pair) {
  const auto& reader = *static_cast<const JsonType*>(pair.reader);
  const auto& writer = *static_cast<const JsonType*>(pair.writer);
  const Question question{reader, writer, pair.variant & JsonType::kAnyKind, (pair.variant & kLenientVariant) != 0};
  if (is_evident(question) || !spend(reader.children.size() + writer.children.size())) return;
  if ((is_json_union(reader) && is_json_union(writer)) || (reader.form == Form::all_of && writer.form == Form::all_of &&
                                                           writer.children.size() > 1 && reader.children.size() > 1)) {
    check_branches(question);
  } else if (writer.form == Form::all_of && writer.children.size() == 1) {
    // Long chains of references advance together, or there would be a pair for every two of their links.
    const bool is_reference = reader.form == Form::all_of && reader.children.size() == 1;
    demand(question.with(is_reference ? *reader.children[0] : reader, *writer.children[0]));
  } else if (reader.form == Form::all_of) {
    for (const JsonType* const part : reader.children) demand(question.with(*part, writer));
  } else if (is_json_union(writer)) {
    for (const JsonType* const branch : writer.children) demand(question.with(reader, *branch));
  } else if (is_json_union(reader)) {
    check_union(question);
  } else if (writer.form == Form::all_of) {
    check_part_of_writer(question);
  } else if (reader.form != Form::plain) {
    check_negation_or_condition(question);
  } else {
    check_plain(question);  // A writer's `not` or `if` counts as a type without constraints.
  }
}

// Each part of a reader's allOf, or each branch of a writer's union, needs a counterpart of its own.
void JsonChecker::check_branches(const Question& question) {
  if (question.reader.form == Form::one_of && question.writer.form == Form::any_of &&
      !has_disjoint_kinds(question.reader)) {
    if (refuse())
      report("", contrast("the combinator", "oneOf", "anyOf"),
             "Keep it, because oneOf rejects values that match several branches.");
    return;
  }
  const bool is_all = question.reader.form == Form::all_of;
  Branches needy = (is_all ? question.reader : question.writer).children;
  Branches offered = (is_all ? question.writer : question.reader).children;
  std::erase_if(needy, [&](const JsonType* one) {
    return is_all ? one->accepts_everything() : (one->kinds & question.kinds) == 0;
  });
  const auto about = [&](const JsonType& one, const JsonType& other) {
    return is_all ? question.with(one, other) : question.with(other, one);
  };
  // Leniency lets unrelated objects read each other, so it applies only to those that are left without it.
  for (const bool is_strict : {true, false}) {
    if (needy.empty() || (!is_strict && !question.is_lenient)) break;
    const auto fit = [&](const JsonType& one, const JsonType& other) {
      return accepts(is_strict ? about(one, other).strictly() : about(one, other));
    };
    remove_matching(needy, offered, fit, [this](size_t steps) { return spend(steps); });
  }
  for (size_t i = 0; i < needy.size() && refuse(); ++i) {
    // The matching may have used the writer's plain part elsewhere, but people compare the two plain parts.
    const JsonType& first = *question.writer.children[0];
    if (is_all && needy[i]->whole != nullptr && first.whole != nullptr && !accepts(about(*needy[i], first))) {
      demand(about(*needy[i], first));
    } else if (i < offered.size()) {
      demand(about(*needy[i], *offered[i]));
    } else if (is_all) {
      refuse_keyword("allOf", /*writer_has_it=*/true);
    } else {
      const Branches& all = question.writer.children;
      const auto position = std::find(all.begin(), all.end(), needy[i]) - all.begin() + 1;
      report(
          "",
          "branch " + std::to_string(position) + " of " + the_writer() + " has no counterpart in " + the_reader() + ".",
          by_direction("Keep the branch.", "Leave the branch out."));
    }
  }
}

// Only the reader is a union. The kinds of a list of types may go to different branches.
void JsonChecker::check_union(const Question& question) {
  const JsonType* closest = nullptr;
  for (const JsonType* const branch : question.reader.children) {
    if (accepts(question.with(*branch, question.writer))) return;
    if (closest == nullptr && (behind_references(*branch).kinds & question.kinds) != 0) closest = branch;
  }
  if (question.writer.form == Form::all_of) return check_part_of_writer(question);
  const unsigned first =
      (question.kinds & JsonType::kNumber) != 0 ? JsonType::kNumber : question.kinds & -question.kinds;
  if ((question.kinds & ~first) != 0) {
    demand(question.only(first));
    demand(question.only(~first));
  } else if (closest != nullptr) {
    demand(question.with(*closest, question.writer));
  } else if (refuse()) {
    report("",
           the_writer() + " allows the type " + json_kinds_text(question.kinds) + ", and no branch of " + the_reader() +
               " does.",
           by_direction("Add a branch for that type.", "Leave that type out."));
  }
}

// The writer's values satisfy all of its parts, so one part suffices.
void JsonChecker::check_part_of_writer(const Question& question) {
  unsigned kinds = JsonType::kAnyKind;
  for (const JsonType* const part : question.writer.children) kinds &= behind_references(*part).kinds;
  const JsonType* closest = nullptr;
  for (const JsonType* const part : question.writer.children) {
    if (accepts(question.with(question.reader, *part).only(kinds).strictly())) return;
    if (closest == nullptr && behind_references(*part).form == question.reader.form) closest = part;
  }
  demand(question.with(question.reader, closest != nullptr ? *closest : *question.writer.children[0]).only(kinds));
}

void JsonChecker::check_negation_or_condition(const Question& question) {
  const Branches &read = question.reader.children, &written = question.writer.children;
  const bool is_negation = question.reader.form == Form::negation,
             is_alike = question.reader.form == question.writer.form;
  const Question strict = question.strictly();
  if (!is_alike || !accepts(strict.with(*written[0], *read[0])) ||
      (!is_negation && !accepts(strict.with(*read[0], *written[0]))))
    return refuse_keyword(is_negation ? "not" : "if", is_alike);
  for (size_t i = 1; i < read.size(); ++i) demand(question.with(*read[i], *written[i]));
}

void JsonChecker::refuse_keyword(std::string_view keyword, bool writer_has_it) {
  if (!refuse()) return;
  const std::string word = "'" + std::string(keyword) + "'";
  if (writer_has_it)
    return report("", "with its " + word + ", " + the_reader() + " may reject values of " + the_writer() + ".",
                  "Keep " + word + " as it was.");
  report("", "only " + the_reader() + " has " + word + ", so it may reject values of " + the_writer() + ".",
         by_direction("Remove ", "Keep ") + word + ".");
}

Result<std::vector<Finding>> compare_json(const Schema& reader, const Schema& writer, const Comparison& how,
                                          int64_t& steps_left) {
  const JsonChecker::Question root{json_root(reader), json_root(writer), JsonType::kAnyKind, how.is_lenient};
  return JsonChecker(how, steps_left).run(root.pair(), "$");
}

}  // namespace millrace::schemas
