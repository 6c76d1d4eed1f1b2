// A client that costs little CPU, for bench.py: prints one JSON object. HOST is 127.0.0.1 by default.
//
//   requests repeat [HOST:]PORT SECONDS CONNECTIONS FILE
//     FILE has Kafka requests with their sizes, as on the wire. Connection i sends the requests i, i + CONNECTIONS, …
//     in turn, each after the response to the one before. The caller checks that they have had their effect
//   requests handshakes [HOST:]PORT SECONDS CONNECTIONS FILE
//     opens all connections at once, with TLS. Each sends the first request of FILE, and reads the response. The
//     certificate is not verified, so that the broker's work counts rather than the client's
//   requests http [HOST:]PORT SECONDS CONNECTIONS FILE
//     is like repeat with HTTP requests, whose sizes in FILE are not sent. Each response must have status 200

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iterator>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "address.h"

namespace {

using Clock = std::chrono::steady_clock;
constexpr int kWaitMsMax = 60'000;

void require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "requests: %s (%s)\n", what, std::strerror(errno));
  std::exit(1);
}

// The size of the first frame, with its size field; 0 if the frame is not complete.
size_t frame_bytes(std::string_view bytes) {
  uint32_t size = 0;
  if (bytes.size() < sizeof size) return 0;
  std::memcpy(&size, bytes.data(), sizeof size);
  const size_t whole = ntohl(size) + sizeof size;
  return whole <= bytes.size() ? whole : 0;
}

bool is_whole_http_response(const std::string& bytes) {
  constexpr std::string_view kEnd = "\r\n\r\n";
  constexpr std::string_view kLength = "Content-Length: ";
  const size_t end = bytes.find(kEnd);
  if (end == std::string::npos) return false;
  const size_t length = bytes.find(kLength);
  require(bytes.starts_with("HTTP/1.1 200") && length < end, "a response lacks status 200 or its length");
  return bytes.size() >= end + kEnd.size() + std::strtoul(&bytes[length + kLength.size()], nullptr, 10);
}

std::vector<std::string> requests_in(const char* path) {
  std::ifstream file(path, std::ios::binary);
  const std::string all(std::istreambuf_iterator<char>(file), {});
  std::vector<std::string> requests;
  for (std::string_view rest = all; frame_bytes(rest) != 0; rest.remove_prefix(requests.back().size())) {
    requests.emplace_back(rest.substr(0, frame_bytes(rest)));
  }
  require(!requests.empty(), "the file has no request");
  return requests;
}

struct Connection {
  int socket = -1;
  SSL* tls = nullptr;
  size_t next = 0;
  std::string received;
  Clock::time_point sent_at;
};

class Client {
 public:
  Client(const sockaddr_in& address, size_t connections, std::vector<std::string> requests, std::string_view mode)
      : requests_(std::move(requests)), is_http_(mode == "http"), connections_(connections) {
    SSL_CTX* const context = mode == "handshakes" ? SSL_CTX_new(TLS_client_method()) : nullptr;
    // OpenSSL's and Java's default. A machine may prefer another group, and P-384 costs several times as much.
    require(context == nullptr || SSL_CTX_set1_groups_list(context, "X25519") == 1, "OpenSSL lacks X25519");
    for (size_t i = 0; i < connections; ++i) {
      open(connections_[i], address, context);
      connections_[i].next = i;
    }
    SSL_CTX_free(context);
  }

  void repeat(Clock::duration time) {
    begin_ = Clock::now();
    for (Connection& connection : connections_) send(connection);
    serve([&](Connection& connection) {
      if (!receive(connection)) return false;
      if (Clock::now() - begin_ >= time) return true;
      send(connection);
      return false;
    });
  }

  void shake_hands(Clock::duration time_max) {
    serve([&](Connection& connection) {
      require(Clock::now() - begin_ < time_max, "the handshakes take too long");
      if (SSL_is_init_finished(connection.tls) == 1) return receive(connection);
      const int result = SSL_connect(connection.tls);
      require(result == 1 || SSL_get_error(connection.tls, result) == SSL_ERROR_WANT_READ, "a handshake has failed");
      if (result == 1) send(connection);
      return false;
    });
  }

  void report() {
    const double seconds = std::chrono::duration<double>(Clock::now() - begin_).count();
    std::sort(times_us_.begin(), times_us_.end());
    const auto count = static_cast<double>(times_us_.size());
    const auto at = [&](double share) { return times_us_[static_cast<size_t>(share * (count - 1))]; };
    std::printf("{\"responses\":%zu,\"per_s\":%.0f,\"p50_us\":%.1f,\"p99_us\":%.1f,\"p99.9_us\":%.1f}\n",
                times_us_.size(), count / seconds, at(0.5), at(0.99), at(0.999));
  }

 private:
  void open(Connection& connection, const sockaddr_in& address, SSL_CTX* context) const {
    connection.socket = socket(AF_INET, SOCK_STREAM | (context == nullptr ? 0 : SOCK_NONBLOCK), 0);
    const int yes = 1;
    require(setsockopt(connection.socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0, "no socket");
    const int result = connect(connection.socket, reinterpret_cast<const sockaddr*>(&address), sizeof address);
    require(result == 0 || errno == EINPROGRESS, "no connection");
    // With TLS, the first event reports the connection, and begins the handshake.
    epoll_event event{.events = context == nullptr ? EPOLLIN : EPOLLIN | EPOLLOUT | EPOLLET, .data = {&connection}};
    require(epoll_ctl(epoll_, EPOLL_CTL_ADD, connection.socket, &event) == 0, "epoll_ctl");
    if (context == nullptr) return;
    connection.tls = SSL_new(context);
    SSL_set_fd(connection.tls, connection.socket);
  }

  // Calls `step` for each event, until it has returned true for each connection.
  void serve(const auto& step) {
    std::array<epoll_event, 64> events;
    for (size_t left = connections_.size(); left > 0;) {
      const int count = epoll_wait(epoll_, events.data(), events.size(), kWaitMsMax);
      require(count > 0, "no response within the time");
      for (const epoll_event& event : std::span(events.data(), static_cast<size_t>(count))) {
        Connection& connection = *static_cast<Connection*>(event.data.ptr);
        if (!step(connection)) continue;
        epoll_ctl(epoll_, EPOLL_CTL_DEL, connection.socket, nullptr);
        --left;
      }
    }
  }

  void send(Connection& connection) {
    std::string_view request = requests_[connection.next % requests_.size()];
    if (is_http_) request.remove_prefix(sizeof(uint32_t));
    connection.next += connections_.size();
    connection.sent_at = Clock::now();
    const ssize_t sent = connection.tls == nullptr
                             ? write(connection.socket, request.data(), request.size())
                             : SSL_write(connection.tls, request.data(), static_cast<int>(request.size()));
    require(sent == std::ssize(request), "a request was not sent");
  }

  // Returns whether the response is complete.
  bool receive(Connection& connection) {
    std::array<char, 16 << 10> bytes;
    const ssize_t got = connection.tls == nullptr ? read(connection.socket, bytes.data(), bytes.size())
                                                  : SSL_read(connection.tls, bytes.data(), bytes.size());
    if (got < 0 && errno == EAGAIN) return false;
    require(got > 0, "the broker has closed a connection");
    connection.received.append(bytes.data(), static_cast<size_t>(got));
    const bool is_whole =
        is_http_ ? is_whole_http_response(connection.received) : frame_bytes(connection.received) != 0;
    if (!is_whole) return connection.tls != nullptr && receive(connection);
    connection.received.clear();
    times_us_.push_back(std::chrono::duration<double, std::micro>(Clock::now() - connection.sent_at).count());
    return true;
  }

  const std::vector<std::string> requests_;
  const bool is_http_;
  const int epoll_ = epoll_create1(0);
  Clock::time_point begin_ = Clock::now();
  std::vector<Connection> connections_;
  std::vector<double> times_us_;
};

}  // namespace

int main(int argc, char** argv) {
  const std::string mode = argc == 6 ? argv[1] : "";
  if (mode != "repeat" && mode != "handshakes" && mode != "http") {
    std::fprintf(stderr, "usage: requests repeat|handshakes|http [HOST:]PORT SECONDS CONNECTIONS FILE\n");
    return 2;
  }
  const auto time = std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(std::stod(argv[3])));
  Client client(address_of(argv[2]), std::stoul(argv[4]), requests_in(argv[5]), mode);
  mode == "handshakes" ? client.shake_hands(time) : client.repeat(time);
  client.report();
  return 0;
}
