#include "broker/security/principal_rules.h"

#include <algorithm>

#include <re2/re2.h>

#include "broker/security/letter_case.h"

namespace millrace::security {
namespace {

constexpr int64_t kPatternMemoryMax = 1 << 20;

Error bad_rule(std::string_view at, const std::string& why) {
  return {Errc::invalid_config, "the rule '" + std::string(at.substr(0, 100)) + "' " + why};
}

void skip_signs(std::string_view& text, std::string_view signs) {
  text.remove_prefix(std::min(text.find_first_not_of(signs), text.size()));
}

bool take_word(std::string_view& text, std::string_view word) {
  if (!text.starts_with(word)) return false;
  text.remove_prefix(word.size());
  return true;
}

// Takes the text up to a slash without a backslash, and that slash.
std::optional<std::string> take_part(std::string_view& text) {
  for (size_t i = 0; i < text.size(); i += text[i] == '\\' ? 2 : 1) {
    if (text[i] != '/') continue;
    const std::string part(text.substr(0, i));
    text.remove_prefix(i + 1);
    return part;
  }
  return std::nullopt;
}

// Turns Java's $1 into RE2's \1. A number without a group stays text.
std::string rewrite_of(const std::string& replacement, int groups) {
  std::string result;
  for (size_t i = 0; i < replacement.size(); ++i) {
    const char next = i + 1 < replacement.size() ? replacement[i + 1] : '\0';
    if (replacement[i] == '$' && next >= '0' && next <= '0' + std::min(groups, 9)) {
      result += '\\';
      continue;
    }
    if (replacement[i] == '\\' && next != '\0') ++i;
    result.append(replacement[i] == '\\' ? 2 : 1, replacement[i]);
  }
  return result;
}

}  // namespace

Result<PrincipalRules::Rule> PrincipalRules::take_rule(std::string_view& text) {
  const std::string_view whole = text;
  Rule rule;
  if (!take_word(text, "DEFAULT")) {
    const bool is_rule = take_word(text, "RULE:");
    const std::optional<std::string> pattern = take_part(text), replacement = take_part(text);
    if (!is_rule || !pattern || !replacement) return bad_rule(whole, "is neither DEFAULT nor RULE:REGEX/REPLACEMENT/");
    RE2::Options options;
    options.set_log_errors(false);
    options.set_max_mem(kPatternMemoryMax);
    rule.pattern = std::make_shared<const RE2>(*pattern, options);
    if (!rule.pattern->ok()) return bad_rule(whole, "has an expression that RE2 refuses: " + rule.pattern->error());
    rule.replacement = rewrite_of(*replacement, rule.pattern->NumberOfCapturingGroups());
    rule.letter_case = take_word(text, "L") ? 'L' : take_word(text, "U") ? 'U' : '\0';
  }
  skip_signs(text, " \t\r\n");
  if (!text.empty() && text.front() != ',') return bad_rule(whole, "has text after its end");
  return rule;
}

Result<PrincipalRules> PrincipalRules::parse(std::string_view text) {
  PrincipalRules result;
  for (;;) {
    skip_signs(text, ", \t\r\n");
    if (text.empty()) return result;
    TRY_ASSIGN(Rule rule, take_rule(text));
    result.rules_.push_back(std::move(rule));
  }
}

std::optional<std::string> PrincipalRules::user_of(const std::string& subject) const {
  if (subject.size() > kSubjectBytesMax) return std::nullopt;
  for (const Rule& rule : rules_) {
    if (rule.pattern && !RE2::FullMatch(subject, *rule.pattern)) continue;
    std::string name = subject;
    if (rule.pattern) RE2::GlobalReplace(&name, *rule.pattern, rule.replacement);
    if (rule.letter_case != '\0')
      name = in_case(name, rule.letter_case == 'U' ? Case::upper : Case::lower).value_or("");
    return name.empty() ? std::nullopt : std::optional(std::move(name));
  }
  return std::nullopt;
}

}  // namespace millrace::security
