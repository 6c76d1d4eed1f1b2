#pragma once

#include <cstdint>

#include "broker/base/strong_id.h"

namespace millrace::storage {

// Sequences wrap from INT32_MAX to 0. Of two sequences the later one is less than half the range ahead of the other.
inline bool precedes(Sequence first, Sequence second) {
  constexpr uint32_t kModulus = uint32_t{1} << 31;
  const uint32_t ahead =
      (static_cast<uint32_t>(second.value()) - static_cast<uint32_t>(first.value())) & (kModulus - 1);
  return ahead != 0 && ahead < kModulus / 2;
}

}  // namespace millrace::storage
