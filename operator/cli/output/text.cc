#include "operator/cli/output/text.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

namespace millrace::cli {

size_t width_of(std::string_view text) {
  return static_cast<size_t>(
      std::count_if(text.begin(), text.end(), [](char byte) { return (static_cast<uint8_t>(byte) & 0xc0) != 0x80; }));
}

std::optional<int64_t> natural_number(std::string_view text) {
  int64_t number = -1;
  const char* const end = text.data() + text.size();
  return std::from_chars(text.data(), end, number).ptr == end && number >= 0 ? std::optional(number) : std::nullopt;
}

}  // namespace millrace::cli
