// The least work that a broker can do for a write, for bench.py. It appends each request to a file and answers it,
// without looking at its content. Prints its port on 127.0.0.1, and runs until it is killed.
//
//   floor DIRECTORY THREADS flush|cache [FOLLOWER_PORT...]
//
// Each thread has its own file. Followers are further processes of this program. A thread sends them all requests of
// one turn in one frame, over plain sockets, and waits for their answers.

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace {

constexpr size_t kSizeBytes = 4;
constexpr std::array<char, kSizeBytes + 80> kAnswer{0, 0, 0, 80};  // about the size of a Produce response

void require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "floor: %s (%s)\n", what, std::strerror(errno));
  std::exit(1);
}

sockaddr_in loopback(uint16_t port) {
  return {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
}

int without_delay(int socket) {
  const int yes = 1;
  require(setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) == 0, "no socket");
  return socket;
}

void send_all(int socket, std::span<const char> bytes) {
  require(send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes), "send");
}

// Each connection has one frame under way, which is small enough to arrive at once. Empty: the connection has ended.
std::span<char> receive(int socket, std::span<char> buffer) {
  const ssize_t got = recv(socket, buffer.data(), buffer.size(), 0);
  if (got <= 0) return {};
  uint32_t size = 0;
  std::memcpy(&size, buffer.data(), kSizeBytes);
  require(ntohl(size) + kSizeBytes == static_cast<size_t>(got), "a frame has arrived in pieces");
  return buffer.first(static_cast<size_t>(got));
}

void serve(int epoll, int file, bool flushes, const std::vector<int>& followers) {
  std::array<epoll_event, 256> events;
  std::vector<char> buffer(64 << 10);
  std::vector<int> waiting;
  while (true) {
    const int count = epoll_wait(epoll, events.data(), events.size(), -1);
    size_t filled = kSizeBytes;
    for (const epoll_event& event : std::span(events.data(), static_cast<size_t>(std::max(count, 0)))) {
      const std::span<char> request = receive(event.data.fd, std::span(buffer).subspan(filled));
      if (request.empty()) {
        close(event.data.fd);
        continue;
      }
      require(write(file, request.data(), request.size()) == std::ssize(request), "write");
      require(!flushes || fdatasync(file) == 0, "fdatasync");
      if (followers.empty()) {
        send_all(event.data.fd, kAnswer);
      } else {
        filled += request.size();
        waiting.push_back(event.data.fd);
      }
    }
    if (waiting.empty()) continue;
    const uint32_t size = htonl(static_cast<uint32_t>(filled - kSizeBytes));
    std::memcpy(buffer.data(), &size, kSizeBytes);
    for (const int follower : followers) send_all(follower, std::span(buffer).first(filled));
    for (const int follower : followers) require(!receive(follower, buffer).empty(), "a follower has gone");
    for (const int client : waiting) send_all(client, kAnswer);
    waiting.clear();
  }
}

int connect_to(const char* port) {
  const int peer = without_delay(socket(AF_INET, SOCK_STREAM, 0));
  const sockaddr_in address = loopback(static_cast<uint16_t>(std::stoi(port)));
  require(connect(peer, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0, "connect");
  return peer;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 4) {
    std::fprintf(stderr, "usage: floor DIRECTORY THREADS flush|cache [FOLLOWER_PORT...]\n");
    return 2;
  }
  std::vector<int> epolls(std::stoul(argv[2]));
  for (int& epoll : epolls) {
    epoll = epoll_create1(0);
    const std::string path = std::string(argv[1]) + "/" + std::to_string(getpid()) + "-" + std::to_string(epoll);
    const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL, 0600);
    require(file >= 0, "cannot create a file");
    std::vector<int> followers;
    for (int i = 4; i < argc; ++i) followers.push_back(connect_to(argv[i]));
    std::thread(serve, epoll, file, std::string(argv[3]) == "flush", followers).detach();
  }
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address = loopback(0);
  socklen_t size = sizeof address;
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  require(bind(listener, any, size) == 0 && listen(listener, SOMAXCONN) == 0, "cannot listen");
  require(getsockname(listener, any, &size) == 0, "getsockname");
  std::printf("%d\n", ntohs(address.sin_port));
  std::fflush(stdout);
  for (size_t next = 0;; ++next) {
    epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.fd = without_delay(accept(listener, nullptr, nullptr))}};
    require(epoll_ctl(epolls[next % epolls.size()], EPOLL_CTL_ADD, event.data.fd, &event) == 0, "epoll_ctl");
  }
}
