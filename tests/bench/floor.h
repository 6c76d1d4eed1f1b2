#pragma once

// The sockets, files and frames of floor.cc and floor_uring.cc. Every error ends the program.

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "address.h"

inline constexpr size_t kSizeBytes = 4;
inline constexpr std::array<char, kSizeBytes + 80> kAnswer{0, 0, 0, 80};  // about the size of a Produce response

inline void require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "floor: %s (%s)\n", what, std::strerror(errno));
  std::exit(1);
}

inline int without_delay(int socket) {
  const int yes = 1;
  require(setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0, "no socket");
  return socket;
}

inline int listen_and_print_port(const std::string& host = "127.0.0.1") {
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address = address_of(host + ":0");
  socklen_t size = sizeof address;
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  require(bind(listener, any, size) == 0 && listen(listener, SOMAXCONN) == 0, "cannot listen");
  require(getsockname(listener, any, &size) == 0, "getsockname");
  std::printf("%d\n", ntohs(address.sin_port));
  std::fflush(stdout);
  return listener;
}

inline int create_file(const std::string& directory, int number) {
  const std::string path = directory + "/" + std::to_string(getpid()) + "-" + std::to_string(number);
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL, 0600);
  require(file >= 0, "cannot create a file");
  return file;
}

inline void require_whole_frame(const char* bytes, size_t got) {
  uint32_t size = 0;
  std::memcpy(&size, bytes, kSizeBytes);
  require(ntohl(size) + kSizeBytes == got, "a frame has arrived in pieces");
}
