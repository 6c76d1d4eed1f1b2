#include "broker/schemas/formats/json/patterns.h"

#include <string>

#include <re2/re2.h>

namespace millrace::schemas {
namespace {

constexpr size_t kPatternBytesMax = 1024;

std::string_view literal_prefix(std::string_view pattern) {
  if (pattern.size() > kPatternBytesMax || !pattern.starts_with('^') || pattern.find('|') != std::string_view::npos)
    return {};
  pattern.remove_prefix(1);
  const size_t end = pattern.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-:/");
  const bool last_is_optional =
      end > 0 && end < pattern.size() && (pattern[end] == '?' || pattern[end] == '*' || pattern[end] == '{');
  return pattern.substr(0, last_is_optional ? end - 1 : end);
}

}  // namespace

PropertyPatterns::PropertyPatterns() = default;
PropertyPatterns::~PropertyPatterns() = default;

PropertyPatterns::Match PropertyPatterns::match(std::string_view pattern, std::string_view name, size_t& steps) {
  constexpr size_t kCompiledMax = 128, kStepsOfFailure = 5'000;
  constexpr int64_t kProgramBytesMax = 128 << 10;
  if (pattern.size() > kPatternBytesMax || name.size() > kPatternBytesMax) return Match::unknown;
  if (compiled_.size() > kCompiledMax) compiled_.clear();
  std::unique_ptr<re2::RE2>& compiled = compiled_[pattern];
  if (compiled == nullptr) {
    re2::RE2::Options options(re2::RE2::Quiet);
    options.set_max_mem(kProgramBytesMax);
    compiled = std::make_unique<re2::RE2>(std::string(pattern), options);
    steps +=
        50 * pattern.size() + (compiled->ok() ? 10 * static_cast<size_t>(compiled->ProgramSize()) : kStepsOfFailure);
  }
  if (!compiled->ok()) return Match::unknown;
  steps += 4 + name.size() * static_cast<size_t>(compiled->ProgramSize()) / 32;
  return re2::RE2::PartialMatch({name.data(), name.size()}, *compiled) ? Match::yes : Match::no;
}

bool PropertyPatterns::are_disjoint(std::string_view first, std::string_view second) {
  const std::string_view a = literal_prefix(first), b = literal_prefix(second);
  return !a.starts_with(b) && !b.starts_with(a);
}

}  // namespace millrace::schemas
