#include "operator/api/listener.h"

#include "broker/base/numbers.h"

namespace millrace::api {

std::string for_broker(std::string_view text, int32_t id) {
  constexpr std::string_view kBegin = "{id";
  std::string result;
  for (size_t at = text.find(kBegin); at != std::string_view::npos; at = text.find(kBegin)) {
    result += text.substr(0, at);
    text.remove_prefix(at + kBegin.size());
    std::string_view rest = text.substr(text.starts_with('+') ? 1 : 0);
    const std::optional<uint16_t> more =
        text.starts_with('+') ? take_number<uint16_t>(rest) : uint16_t{0};  // for ports
    const bool is_placeholder = more && rest.starts_with('}');
    result += is_placeholder ? std::to_string(id + *more) : std::string(kBegin);
    if (is_placeholder) text = rest.substr(1);
  }
  return result.append(text);
}

bool names_broker(std::string_view text) { return for_broker(text, 0) != for_broker(text, 1); }

}  // namespace millrace::api
