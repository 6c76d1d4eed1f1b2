#include "broker/io/posix/posix_loopback_ports.h"

#include <cerrno>
#include <string>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace millrace::io::posix {

namespace {

constexpr int kAttemptsMax = 100;
constexpr size_t kClaimsMax = 256;  // Each takes a file descriptor.

// Returns the bound port, or 0. Sets SO_REUSEADDR as servers do: connections in TIME_WAIT do not make a port taken.
uint16_t bind_once(uint16_t port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return 0;
  const int yes = 1;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t length = sizeof address;
  uint16_t bound = 0;
  if (::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 && ::listen(fd, 1) == 0 &&
      ::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &length) == 0) {
    bound = ntohs(address.sin_port);
  }
  ::close(fd);
  return bound;
}

}  // namespace

PosixLoopbackPorts::~PosixLoopbackPorts() {
  for (const auto& [port, fd] : claims_) ::close(fd);
}

// A claim is a name of an abstract socket. Like a port, it belongs to the network namespace and ends with its process.
bool PosixLoopbackPorts::claim(uint16_t port) {
  const MutexLock lock(mutex_);
  if (claims_.contains(port)) return true;
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return true;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string name = "millrace-port-" + std::to_string(port);
  name.copy(address.sun_path + 1, sizeof address.sun_path - 1);
  const int failure = ::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 ? 0 : errno;
  if (failure == 0 && claims_.size() < kClaimsMax) {
    claims_.emplace(port, fd);
  } else {
    ::close(fd);
  }
  return failure != EADDRINUSE;
}

Result<uint16_t> PosixLoopbackPorts::choose(uint16_t preferred, const std::set<uint16_t>& taken) {
  if (preferred != 0 && !taken.contains(preferred) && bind_once(preferred) != 0 && claim(preferred)) return preferred;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    const uint16_t chosen = bind_once(0);
    if (chosen != 0 && !taken.contains(chosen) && claim(chosen)) return chosen;
  }
  return Error{Errc::in_use, "no free port on 127.0.0.1"};
}

}  // namespace millrace::io::posix
