#include "cli/browse/serde/decimals.h"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace millrace::browse {
namespace {

void negate(std::vector<uint8_t>& number) {
  for (uint8_t& byte : number) byte = static_cast<uint8_t>(~byte);
  for (auto byte = number.rbegin(); byte != number.rend(); ++byte) {
    if (++*byte != 0) break;
  }
}

}  // namespace

std::string decimal_text(std::string_view bytes, size_t scale) {
  std::vector<uint8_t> magnitude(bytes.begin(), bytes.end());
  const bool is_negative = magnitude.front() >= 0x80;
  if (is_negative) negate(magnitude);
  std::string text;
  for (size_t digits = 0; digits <= scale || std::ranges::max(magnitude) > 0; ++digits) {
    if (digits == scale && scale > 0) text += '.';
    unsigned remainder = 0;
    for (uint8_t& byte : magnitude) {
      remainder = remainder * 256 + byte;
      byte = static_cast<uint8_t>(remainder / 10);
      remainder %= 10;
    }
    text += static_cast<char>('0' + remainder);
  }
  if (is_negative) text += '-';
  std::reverse(text.begin(), text.end());
  return text;
}

std::string decimal_bytes(std::string_view digits, bool is_negative) {
  std::vector<uint8_t> number(digits.size() / 2 + 1);
  for (const char digit : digits) {
    int carry = digit - '0';
    for (auto byte = number.rbegin(); byte != number.rend(); ++byte, carry >>= 8) {
      carry += *byte * 10;
      *byte = static_cast<uint8_t>(carry);
    }
  }
  if (is_negative) negate(number);
  auto first = number.begin();
  while (first + 1 != number.end() && first[0] == (first[1] >= 0x80 ? 0xff : 0)) ++first;
  return {first, number.end()};
}

}  // namespace millrace::browse
