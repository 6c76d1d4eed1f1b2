#pragma once

#include <cstdint>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace millrace::io::posix {

// A host with two loopback addresses. Connections to the first time out. The second answers one HTTP request.
class HalfReachableServer {
 public:
  static std::vector<std::string> addresses_of(const std::string& /*host*/) { return {"127.0.0.2", "127.0.0.1"}; }

  explicit HalfReachableServer(std::string response) {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(answering_, generic, length), 0);
    EXPECT_EQ(::listen(answering_, 1), 0);
    EXPECT_EQ(::getsockname(answering_, generic, &length), 0);
    port_ = ntohs(address.sin_port);
    // Linux drops connection attempts while the queue of a listener is full.
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1);
    EXPECT_EQ(::bind(silent_, generic, length), 0);
    EXPECT_EQ(::listen(silent_, 0), 0);
    EXPECT_EQ(::connect(filler_, generic, length), 0);
    thread_ = std::thread([this, text = std::move(response)] { answer(text); });
  }
  ~HalfReachableServer() {
    stop();
    for (const int socket : {answering_, silent_, filler_}) ::close(socket);
  }
  HalfReachableServer(const HalfReachableServer&) = delete;
  HalfReachableServer& operator=(const HalfReachableServer&) = delete;

  uint16_t port() const { return port_; }
  // Returns the head of the request, or "" if none has come.
  std::string stop() {
    ::shutdown(answering_, SHUT_RDWR);
    if (thread_.joinable()) thread_.join();
    return request_;
  }

 private:
  static int new_socket() { return ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0); }

  void answer(const std::string& response) {
    const int connection = ::accept4(answering_, nullptr, nullptr, SOCK_CLOEXEC);
    if (connection < 0) return;
    char byte = 0;
    while (!request_.ends_with("\r\n\r\n") && ::read(connection, &byte, 1) == 1) request_ += byte;
    ::send(connection, response.data(), response.size(), MSG_NOSIGNAL);
    ::close(connection);
  }

  const int answering_ = new_socket();
  const int silent_ = new_socket();
  const int filler_ = new_socket();
  uint16_t port_ = 0;
  std::string request_;
  std::thread thread_;
};

inline constexpr const char* kHelloResponse = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello";
inline constexpr const char* kAbsurdLengthResponse = "HTTP/1.1 200 OK\r\nContent-Length: 1000000000000000000\r\n\r\n{}";

}  // namespace millrace::io::posix
