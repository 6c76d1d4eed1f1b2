#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "broker/base/result.h"

namespace re2 {
class RE2;
}

namespace millrace::machine {

// A client's regular expression in the syntax of RE2, for names of topics or transactional ids. The time of a match
// is linear in the length of the name. Thread-safe; copies share the compiled expression.
class Pattern {
 public:
  static constexpr size_t kBytesMax = 32'767;
  static constexpr size_t kMemoryMax = 2 << 20;   // for the compiled expression and its caches
  static constexpr int kInstructionsMax = 5'000;  // bounds the work for each character of a name

  // Error: invalid_argument, also if the expression exceeds a limit.
  static Result<Pattern> parse(std::string_view text);
  bool matches(std::string_view name) const;  // the whole name

 private:
  Pattern() = default;
  std::shared_ptr<const re2::RE2> compiled_;
};

}  // namespace millrace::machine
