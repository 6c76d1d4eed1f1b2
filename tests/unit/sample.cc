#include "tests/unit/sample.h"

#include <cstdlib>
#include <string_view>

namespace millrace {

uint16_t sample_step() {
  const char* asked = std::getenv("MILLRACE_SAMPLE");
  return asked != nullptr && std::string_view(asked) == "1" ? 5 : 1;
}

}  // namespace millrace
