#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace millrace::security {

enum class Case : uint8_t { lower, upper };

// Changes the case of UTF-8 text like Java's toLowerCase() and toUpperCase() for English. Letters of ancient Greek and
// Armenian ligatures whose capitals are several characters stay as they are. Returns nothing for text that is not
// UTF-8, and for text beyond ASCII on a system without the locale C.UTF-8.
std::optional<std::string> in_case(std::string_view text, Case wanted);

}  // namespace millrace::security
