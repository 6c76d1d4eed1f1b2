#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

namespace re2 {
class RE2;
}

namespace millrace::security {

// The rules of ssl.principal.mapping.rules. The time of a match is linear in the length of the subject. Thread-safe.
class PrincipalRules {
 public:
  static constexpr size_t kSubjectBytesMax = 4096;  // no rule matches a longer one

  // Rules are DEFAULT or RULE:REGEX/REPLACEMENT/ with an optional L or U, separated by commas. Error: invalid_config.
  static Result<PrincipalRules> parse(std::string_view text);

  // Applies the first rule that matches the whole subject. Returns nothing if none does, or if the name is empty.
  std::optional<std::string> user_of(const std::string& subject) const;

 private:
  struct Rule {
    std::shared_ptr<const re2::RE2> pattern;  // null: DEFAULT
    std::string replacement;                  // with $1 and the like
    char letter_case = '\0';                  // L or U
  };
  static Result<Rule> take_rule(std::string_view& text);

  std::vector<Rule> rules_;
};

}  // namespace millrace::security
