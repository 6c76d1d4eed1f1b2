// The least work that a broker can do for a write, for bench.py. It appends each request to a file and answers it,
// without looking at its content. Prints its port on HOST or 127.0.0.1, and runs until it is killed.
//
//   floor [--host HOST] DIRECTORY THREADS flush|cache [[FOLLOWER_HOST:]PORT...]
//
// Each thread has its own file. Followers are further processes of this program. A thread sends them all requests of
// one turn in one frame, over plain sockets, and waits for their answers.

#include "floor.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include <arpa/inet.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "address.h"

namespace {

void send_all(int socket, std::span<const char> bytes) {
  require(send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes), "send");
}

// Each connection has one frame under way, which is small enough to arrive at once. Empty: the connection has ended.
std::span<char> receive(int socket, std::span<char> buffer) {
  const ssize_t got = recv(socket, buffer.data(), buffer.size(), 0);
  if (got <= 0) return {};
  require_whole_frame(buffer.data(), static_cast<size_t>(got));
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

int connect_to(const char* follower) {
  const int peer = without_delay(socket(AF_INET, SOCK_STREAM, 0));
  const sockaddr_in address = address_of(follower);
  require(connect(peer, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0, "connect");
  return peer;
}

}  // namespace

int main(int argc, char** argv) {
  std::string host = "127.0.0.1";
  if (argc > 2 && std::string(argv[1]) == "--host") {
    host = argv[2];
    argc -= 2;
    argv += 2;
  }
  if (argc < 4) {
    std::fprintf(stderr, "usage: floor [--host HOST] DIRECTORY THREADS flush|cache [[FOLLOWER_HOST:]PORT...]\n");
    return 2;
  }
  std::vector<int> epolls(std::stoul(argv[2]));
  for (int& epoll : epolls) {
    epoll = epoll_create1(0);
    const int file = create_file(argv[1], epoll);
    std::vector<int> followers;
    for (int i = 4; i < argc; ++i) followers.push_back(connect_to(argv[i]));
    std::thread(serve, epoll, file, std::string(argv[3]) == "flush", followers).detach();
  }
  const int listener = listen_and_print_port(host);
  for (size_t next = 0;; ++next) {
    epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.fd = without_delay(accept(listener, nullptr, nullptr))}};
    require(epoll_ctl(epolls[next % epolls.size()], EPOLL_CTL_ADD, event.data.fd, &event) == 0, "epoll_ctl");
  }
}
