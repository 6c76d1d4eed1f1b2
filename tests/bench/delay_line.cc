// Passes IP packets between two TUN devices, and holds each one for half of a round trip. delayed_link.py starts it.
//
//   delay_line DESCRIPTOR DESCRIPTOR ROUND_TRIP_MICROSECONDS
//
// The descriptors are inherited and do not block. Packets stay in order and are not changed, so a header for
// segmentation offload passes through. The program ends when its standard input is closed.

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <string>
#include <thread>
#include <vector>

#include <poll.h>
#include <unistd.h>

namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kPacketBytesMax = 128 << 10;
constexpr size_t kHeldBytesMax = 256 << 20;  // in each direction; further packets are dropped
constexpr int kReadsInTurnMax = 16;          // so that a burst does not delay the packets that are due

[[noreturn]] void fail(const char* what) {
  std::perror(what);
  std::_Exit(1);
}

class Direction {
 public:
  Direction(int from, int to, Clock::duration delay) : from_(from), to_(to), delay_(delay) {}

  void run() {
    while (wait()) {
      receive();
      deliver();
    }
  }

 private:
  struct Packet {
    Clock::time_point due;
    std::vector<char> bytes;
  };

  // Waits until a packet arrives or is due. Returns false when the program must end.
  bool wait() const {
    std::array<pollfd, 2> watched{{{from_, POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}}};
    timespec timeout{};
    if (!held_.empty()) {
      const Clock::duration left = std::max(held_.front().due - Clock::now(), Clock::duration::zero());
      timeout.tv_sec = left / std::chrono::seconds(1);
      timeout.tv_nsec = left % std::chrono::seconds(1) / std::chrono::nanoseconds(1);
    }
    if (ppoll(watched.data(), watched.size(), held_.empty() ? nullptr : &timeout, nullptr) < 0 && errno != EINTR)
      fail("delay_line: ppoll");
    return watched[1].revents == 0;
  }

  void receive() {
    for (int i = 0; i < kReadsInTurnMax; ++i) {
      const ssize_t size = read(from_, buffer_.data(), buffer_.size());
      if (size < 0 && errno == EAGAIN) return;
      if (size <= 0) fail("delay_line: read");
      if (held_bytes_ >= kHeldBytesMax) continue;
      held_.push_back({Clock::now() + delay_, std::vector<char>(buffer_.begin(), buffer_.begin() + size)});
      held_bytes_ += held_.back().bytes.size();
    }
  }

  void deliver() {
    const Clock::time_point now = Clock::now();
    for (; !held_.empty() && held_.front().due <= now; held_.pop_front()) {
      const std::vector<char>& bytes = held_.front().bytes;
      if (write(to_, bytes.data(), bytes.size()) < 0) fail("delay_line: write");
      held_bytes_ -= bytes.size();
    }
  }

  int from_, to_;
  Clock::duration delay_;
  std::vector<char> buffer_ = std::vector<char>(kPacketBytesMax);
  std::deque<Packet> held_;
  size_t held_bytes_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) {
    std::fprintf(stderr, "usage: delay_line DESCRIPTOR DESCRIPTOR ROUND_TRIP_MICROSECONDS\n");
    return 2;
  }
  const int first = std::stoi(argv[1]), second = std::stoi(argv[2]);
  const std::chrono::microseconds delay(std::stoll(argv[3]) / 2);
  const std::jthread back([=] { Direction(second, first, delay).run(); });
  Direction(first, second, delay).run();
  return 0;
}
