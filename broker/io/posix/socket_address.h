#pragma once

#include <string>
#include <vector>

#include <sys/socket.h>

#include "broker/base/result.h"
#include "broker/io/network.h"

namespace millrace::io::posix {

struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t length = 0;
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  int family() const { return storage.ss_family; }
};

// Returns a numeric address such as "127.0.0.1" or "::1", for messages and comparisons. Converts an IPv4 address from
// an IPv6 socket to IPv4 form.
Endpoint to_endpoint(const SocketAddress& address);
Endpoint local_endpoint(int fd);

enum class Resolve : uint8_t { numbers_only, names };
// Returns the addresses of a host in the order to try them. Fails with not_found if there are none. The resolution of
// names may block for seconds.
Result<std::vector<SocketAddress>> resolve(const Endpoint& endpoint, Resolve how);

// The same in numeric form. Returns none if the host is unknown.
std::vector<std::string> addresses_of(const std::string& host);
using AddressesOf = std::vector<std::string> (*)(const std::string& host);

}  // namespace millrace::io::posix
