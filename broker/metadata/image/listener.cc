#include "broker/metadata/image/listener.h"

#include <optional>
#include <utility>

#include "broker/base/host_port.h"

namespace millrace::metadata {

Result<ListenerEndpoint> parse_address(std::string_view text) {
  std::optional<HostPort> parsed = parse_host_port(text);
  if (!parsed) return Error{Errc::invalid_config, "'" + std::string(text) + "' is not HOST:PORT"};
  return ListenerEndpoint{"", std::move(parsed->host), parsed->port};
}

Result<ListenerEndpoint> parse_listener(std::string_view text) {
  constexpr std::string_view kMark = "://";
  const size_t mark = text.find(kMark);
  Result<ListenerEndpoint> listener = Error{Errc::invalid_config, ""};
  if (mark != std::string_view::npos && mark > 0) listener = parse_address(text.substr(mark + kMark.size()));
  if (!listener) return Error{Errc::invalid_config, "'" + std::string(text) + "' is not NAME://HOST:PORT"};
  listener->listener = text.substr(0, mark);
  return listener;
}

bool is_any_address(std::string_view host) { return host.empty() || host == "0.0.0.0" || host == "::"; }

}  // namespace millrace::metadata
