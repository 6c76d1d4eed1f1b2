#pragma once

#include <string>
#include <string_view>

#include "broker/base/printable.h"

namespace millrace::cli {

// The number of characters of UTF-8 text, which a terminal shows in about as many columns.
size_t width_of(std::string_view text);

}  // namespace millrace::cli
