#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace millrace::kube::http {

// A server that passes connections on.
struct Proxy {
  enum class Kind : uint8_t { http, https, socks5 };
  Kind kind = Kind::http;
  std::string host;
  uint16_t port = 0;
  std::string user;  // "": it needs no login
  std::string password;
  // For https. As in client-go, the cluster's settings also apply to the proxy's certificate.
  std::string ca_pem{};  // trusted in addition to the system's authorities
  bool is_verified = true;
};

// Reads a URL with http://, https:// or socks5://, with or without a login. Error: invalid_config; the message begins
// with `name`.
Result<Proxy> read_proxy(std::string_view name, std::string_view url);

// The value of an environment variable; "" if it is not set.
using Environment = std::function<std::string(const std::string& name)>;

// The proxy that HTTPS_PROXY, or HTTP_PROXY without TLS, names for this server. None if NO_PROXY excludes the server,
// or if it runs on this machine. The names can also be in lower case. The rules are those of Go
// (golang.org/x/net/http/httpproxy).
Result<std::optional<Proxy>> proxy_in(const Environment& environment, std::string_view host, uint16_t port,
                                      bool is_tls);

}  // namespace millrace::kube::http
