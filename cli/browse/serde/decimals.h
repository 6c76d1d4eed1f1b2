#pragma once

#include <cstddef>
#include <string>
#include <string_view>

// Decimals whose unscaled value is a big-endian integer in two's complement.
namespace millrace::browse {

// The conversions take quadratic time. The bytes hold any number with that many digits.
inline constexpr size_t kDecimalBytesMax = 64, kDecimalDigitsMax = 153;

inline bool is_decimal(std::string_view bytes, size_t scale) {
  return !bytes.empty() && bytes.size() <= kDecimalBytesMax && scale <= kDecimalDigitsMax;
}
// Requires is_decimal().
std::string decimal_text(std::string_view bytes, size_t scale);
// Returns as few bytes as possible.
std::string decimal_bytes(std::string_view digits, bool is_negative);

}  // namespace millrace::browse
