#pragma once

#include <forward_list>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "broker/schemas/formats/common/checker.h"
#include "broker/schemas/formats/json/json_types.h"
#include "broker/schemas/formats/json/patterns.h"

namespace millrace::schemas {

// Checks that a reader's JSON Schema accepts what a writer's accepts, by the structural rules of
// docs/reference/schema-compatibility.md.
class JsonChecker final : public Checker {
 public:
  using Checker::Checker;

  // Does `reader` accept the values of `writer` that are of these kinds?
  struct Question {
    const JsonType& reader;
    const JsonType& writer;
    unsigned kinds;
    bool is_lenient;

    Pair pair() const;
    // The question about other schemas for the same value, and for a member or element of it.
    Question with(const JsonType& of_reader, const JsonType& of_writer) const {
      return {of_reader, of_writer, kinds, is_lenient};
    }
    Question inside(const JsonType& of_reader, const JsonType& of_writer) const {
      return {of_reader, of_writer, JsonType::kAnyKind, is_lenient};
    }
    Question only(unsigned some) const { return {reader, writer, kinds & some, is_lenient}; }
    Question strictly() const { return {reader, writer, kinds, false}; }
  };

 private:
  using Keyword = JsonConstraint::Keyword;
  using Form = JsonType::Form;
  using Match = PropertyPatterns::Match;

  // A schema that evaluates members or elements, so that an `unevaluated` keyword does not apply to them.
  struct Exemption {
    Keyword keyword;
    std::string_view name;  // of a property or pattern
    size_t position;        // in a tuple
    const JsonType* type;

    bool operator<(const Exemption& other) const {
      return std::tie(keyword, name, position) < std::tie(other.keyword, other.name, other.position);
    }
  };

  // Combinators, in compatibility.cc
  void examine(const Pair& pair) override;
  bool accepts(const Question& question);
  void demand(const Question& question, std::string_view step = "");
  void check_branches(const Question& question);
  void check_union(const Question& question);
  void check_part_of_writer(const Question& question);
  void check_negation_or_condition(const Question& question);
  void refuse_keyword(std::string_view keyword, bool writer_has_it);

  // Two plain types, in constraints.cc
  void check_plain(const Question& question);
  void check_constraint(const Question& question, const JsonConstraint& constraint);
  void check_values(const Question& question, const JsonConstraint& values);
  void check_required(const Question& question, const JsonConstraint& required);
  void check_dependencies(const Question& question, const JsonConstraint& dependencies);
  void check_contains(const Question& question, const JsonConstraint& contains);

  // Their elements and members, in content.cc
  void check_items(const Question& question);
  void check_properties(const Question& question);
  void check_added_property(const Question& question, std::string_view name, const JsonType& type);
  void check_dropped_property(const Question& question, std::string_view name, const JsonType& type);
  bool check_reader_patterns(const Question& question, std::string_view name, const JsonType& type);
  void check_other_properties(const Question& question);
  std::vector<Exemption> exemptions(const JsonType& type, Keyword unevaluated);
  void check_exemptions(const Question& question, Keyword unevaluated);
  void check_exempt_property(const Question& question, const Exemption& written, bool is_kept);
  void check_new_lists(const Question& question, const Exemption& written);
  Match match(std::string_view pattern, std::string_view name);

  PropertyPatterns patterns_;
  std::forward_list<std::string> positions_;  // steps of paths, such as "[2]"
};

}  // namespace millrace::schemas
