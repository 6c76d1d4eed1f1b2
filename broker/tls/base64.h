#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace millrace::tls {

// Decodes base64 with padding (RFC 4648). Spaces and line breaks are skipped. Returns nothing if the text is invalid.
std::optional<std::string> from_base64(std::string_view text);

std::string to_base64(std::string_view bytes);

}  // namespace millrace::tls
