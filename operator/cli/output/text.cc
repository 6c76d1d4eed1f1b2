#include "operator/cli/output/text.h"

#include <algorithm>
#include <cstdint>

namespace millrace::cli {

size_t width_of(std::string_view text) {
  return static_cast<size_t>(
      std::count_if(text.begin(), text.end(), [](char byte) { return (static_cast<uint8_t>(byte) & 0xc0) != 0x80; }));
}

}  // namespace millrace::cli
