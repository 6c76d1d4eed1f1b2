#include "operator/kube/http/proxy.h"

#include <algorithm>
#include <array>
#include <cstring>

#include <arpa/inet.h>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "operator/kube/http/url.h"

namespace millrace::kube::http {

namespace {

// An IP address as 16 bytes; IPv4 is mapped into IPv6 (RFC 4291).
using Address = std::array<uint8_t, 16>;
constexpr size_t kMappedBytes = 12;

std::optional<Address> address_of(const std::string& text) {
  Address address{};
  if (::inet_pton(AF_INET6, text.c_str(), address.data()) == 1) return address;
  address = {};
  address[10] = address[11] = 0xff;
  if (::inet_pton(AF_INET, text.c_str(), address.data() + kMappedBytes) == 1) return address;
  return std::nullopt;
}

bool is_in(const Address& address, const Address& network, size_t bits) {
  const size_t bytes = bits / 8;
  if (std::memcmp(address.data(), network.data(), bytes) != 0) return false;
  const auto mask = static_cast<uint8_t>(0xff00 >> (bits % 8));
  return bits % 8 == 0 || (address[bytes] & mask) == (network[bytes] & mask);
}

bool is_loopback(const Address& address) {
  return is_in(address, *address_of("127.0.0.0"), kMappedBytes * 8 + 8) || address == *address_of("::1");
}

std::string cleaned(std::string_view text) {
  std::string result;
  for (const char c : text) {
    if (c > ' ') result += to_lower(c);
  }
  return result;
}

// One entry of NO_PROXY: "*", an address, a network such as 10.0.0.0/8, or a domain, the last two with or without a
// port.
bool excludes(std::string entry, const std::string& host, const std::optional<Address>& address, uint16_t port) {
  if (entry == "*") return true;
  if (const size_t slash = entry.find('/'); slash != std::string::npos) {
    const std::optional<Address> network = address_of(entry.substr(0, slash));
    const std::optional<size_t> length = parse_number<size_t>(entry.substr(slash + 1));
    if (!network || !address || !length) return false;
    size_t bits = *length;
    if (entry.find(':') == std::string::npos) bits += kMappedBytes * 8;
    return bits <= network->size() * 8 && is_in(*address, *network, bits);
  }
  const size_t colon = entry.rfind(':');
  const size_t bracket = entry.rfind(']');
  if (colon != std::string::npos && (bracket == std::string::npos || colon > bracket) && !address_of(entry)) {
    if (entry.substr(colon + 1) != std::to_string(port)) return false;
    entry.resize(colon);
  }
  if (entry.starts_with('[') && entry.ends_with(']')) entry = entry.substr(1, entry.size() - 2);
  if (entry.empty()) return false;
  if (const std::optional<Address> one = address_of(entry)) return address == one;
  if (entry.starts_with("*.")) entry.erase(0, 1);
  if (entry.starts_with('.')) return host.ends_with(entry);
  return host == entry || host.ends_with("." + entry);
}

}  // namespace

Result<Proxy> read_proxy(std::string_view name, std::string_view url) {
  TRY_ASSIGN(const Url read, read_url(name, url));
  const auto proxy = [&](Proxy::Kind kind, uint16_t default_port) {
    return Proxy{.kind = kind,
                 .host = read.host,
                 .port = read.port != 0 ? read.port : default_port,
                 .user = read.user,
                 .password = read.password};
  };
  constexpr uint16_t kHttpPort = 80, kHttpsPort = 443, kSocksPort = 1080;
  if (read.scheme == "http") return proxy(Proxy::Kind::http, kHttpPort);
  if (read.scheme == "https") return proxy(Proxy::Kind::https, kHttpsPort);
  if (read.scheme == "socks5" || read.scheme == "socks5h") return proxy(Proxy::Kind::socks5, kSocksPort);
  return Error{Errc::invalid_config, std::string(name) + " must begin with http://, https:// or socks5://"};
}

Result<std::optional<Proxy>> proxy_in(const Environment& environment, std::string_view host, uint16_t port,
                                      bool is_tls) {
  const auto either = [&](const std::string& upper, const std::string& lower) {
    const std::string value = environment(upper);
    return value.empty() ? std::pair(lower, environment(lower)) : std::pair(upper, value);
  };
  auto [name, url] = is_tls ? either("HTTPS_PROXY", "https_proxy") : either("HTTP_PROXY", "http_proxy");
  if (url.empty()) return std::optional<Proxy>();
  const std::string server = cleaned(host);
  const std::optional<Address> address = address_of(server);
  if (server == "localhost" || (address && is_loopback(*address))) return std::optional<Proxy>();
  const std::string excluded = either("NO_PROXY", "no_proxy").second;
  for (const std::string_view entry : split(excluded, ',')) {
    if (excludes(cleaned(entry), server, address, port)) return std::optional<Proxy>();
  }
  if (url.find("://") == std::string::npos) url.insert(0, "http://");
  TRY_ASSIGN(Proxy proxy, read_proxy("the environment variable " + name, url));
  return std::optional<Proxy>(std::move(proxy));
}

}  // namespace millrace::kube::http
