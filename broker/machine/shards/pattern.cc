#include "broker/machine/shards/pattern.h"

#include <re2/re2.h>

namespace millrace::machine {

Result<Pattern> Pattern::parse(std::string_view text) {
  constexpr size_t kReasonBytesMax = 200;  // RE2 quotes the expression
  if (text.size() > kBytesMax) return Error{Errc::invalid_argument, "the expression is too long"};
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(kMemoryMax);
  Pattern pattern;
  pattern.compiled_ = std::make_shared<const RE2>(re2::StringPiece(text.data(), text.size()), options);
  if (pattern.compiled_->ProgramSize() > kInstructionsMax) {
    return Error{Errc::invalid_argument, "the expression is too complex"};
  }
  if (pattern.compiled_->ok()) return pattern;
  return Error{Errc::invalid_argument, pattern.compiled_->error().substr(0, kReasonBytesMax)};
}

bool Pattern::matches(std::string_view name) const {
  return RE2::FullMatch(re2::StringPiece(name.data(), name.size()), *compiled_);
}

}  // namespace millrace::machine
