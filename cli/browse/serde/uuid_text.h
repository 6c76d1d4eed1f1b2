#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/base/strings.h"

// UUIDs in their usual form with hyphens.
namespace millrace::browse {

inline constexpr size_t kUuidBytes = 16;

inline std::string uuid_text(std::string_view bytes) {
  std::string text = to_hex(bytes);
  for (const size_t at : {8U, 13U, 18U, 23U}) text.insert(at, 1, '-');
  return text;
}

inline std::optional<std::string> uuid_bytes(std::string_view text) {
  std::string digits(text);
  std::erase(digits, '-');
  std::optional<std::string> bytes = from_hex(digits);
  if (bytes && (bytes->size() != kUuidBytes || !equal_ignoring_case(uuid_text(*bytes), text))) bytes.reset();
  return bytes;
}

}  // namespace millrace::browse
