#pragma once

#include <cstdint>

namespace millrace {

// A long test of seeds, combinations or points of failure tries one in so many of them. The value is 1 unless
// MILLRACE_SAMPLE=1 is in the environment, as it is in `./dev test` outside of CI. It is odd, so a sample of bit masks
// still varies each bit.
uint16_t sample_step();

}  // namespace millrace
