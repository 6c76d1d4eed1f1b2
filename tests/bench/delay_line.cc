// Delays the packets of a netfilter queue (the target NFQUEUE of iptables). delayed_link.py starts it in a network
// namespace of its own.
//
//   delay_line QUEUE MICROSECONDS
//
// The packets stay in the kernel, and in order. This program only learns their numbers, so it copies no payload. It
// prints a line when it is ready, and ends when its standard input is closed.

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <optional>
#include <string>

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_queue.h>
#include <linux/netlink.h>
#include <poll.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::microseconds;

void require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "delay_line: %s (%s)\n", what, std::strerror(errno));
  std::exit(1);
}

// The netlink protocol of linux/netfilter/nfnetlink_queue.h.
class PacketQueue {
 public:
  explicit PacketQueue(uint16_t number) : number_(number) {
    const int bytes = kPacketsMax * 1024;
    require(setsockopt(socket_, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes) == 0, "no netlink socket");
    send(NFQNL_MSG_CONFIG, attribute(NFQA_CFG_CMD, nfqnl_msg_config_cmd{NFQNL_CFG_CMD_BIND, 0, 0}) +
                               attribute(NFQA_CFG_PARAMS, nfqnl_msg_config_params{0, NFQNL_COPY_META}) +
                               attribute(NFQA_CFG_QUEUE_MAXLEN, htonl(kPacketsMax)) +
                               attribute(NFQA_CFG_FLAGS, htonl(NFQA_CFG_F_GSO)) +  // up to 64 KiB stay one packet
                               attribute(NFQA_CFG_MASK, htonl(NFQA_CFG_F_GSO)));
    newest_arrival();  // fails if the kernel has refused
  }

  int descriptor() const { return socket_; }

  // Returns the number of the last packet that has arrived since the previous call. Numbers are consecutive.
  std::optional<uint32_t> newest_arrival() const {
    struct Notice {  // only the beginning, which has the first attribute
      nlmsghdr header;
      int32_t error;  // if the type is NLMSG_ERROR
      nlattr first;
      uint32_t packet;
    };
    std::array<Notice, kNoticesMax> notices;
    std::array<iovec, kNoticesMax> places;
    std::array<mmsghdr, kNoticesMax> messages{};
    for (size_t i = 0; i < kNoticesMax; ++i) {
      places[i] = {&notices[i], sizeof(Notice)};
      messages[i].msg_hdr.msg_iov = &places[i];
      messages[i].msg_hdr.msg_iovlen = 1;
    }
    const int count = recvmmsg(socket_, messages.data(), kNoticesMax, MSG_DONTWAIT, nullptr);
    if (count < 0 && errno == EAGAIN) return std::nullopt;
    require(count > 0, "recvmmsg");
    const Notice& last = notices[static_cast<size_t>(count - 1)];
    if (last.header.nlmsg_type == NLMSG_ERROR) errno = -last.error;
    require(last.header.nlmsg_type != NLMSG_ERROR && last.first.nla_type == NFQA_PACKET_HDR, "the queue has failed");
    return ntohl(last.packet);
  }

  void release_through(uint32_t packet) const {
    send(NFQNL_MSG_VERDICT_BATCH, attribute(NFQA_VERDICT_HDR, nfqnl_msg_verdict_hdr{htonl(NF_ACCEPT), htonl(packet)}));
  }

 private:
  static constexpr int kPacketsMax = 50'000;  // the kernel drops further ones
  static constexpr size_t kNoticesMax = 128;

  static std::string padded(const auto& value) {
    std::string bytes(NLMSG_ALIGN(sizeof value), '\0');
    std::memcpy(bytes.data(), &value, sizeof value);
    return bytes;
  }
  static std::string attribute(uint16_t type, const auto& value) {
    return padded(nlattr{sizeof(nlattr) + sizeof value, type}) + padded(value);
  }
  void send(int type, const std::string& attributes) const {
    const std::string body = padded(nfgenmsg{AF_UNSPEC, NFNETLINK_V0, htons(number_)}) + attributes;
    const nlmsghdr header{static_cast<uint32_t>(sizeof(nlmsghdr) + body.size()),
                          static_cast<uint16_t>(NFNL_SUBSYS_QUEUE << 8 | type), NLM_F_REQUEST, 0, 0};
    const std::string message = padded(header) + body;
    require(write(socket_, message.data(), message.size()) == std::ssize(message), "write");
  }

  const uint16_t number_;
  const int socket_ = socket(AF_NETLINK, SOCK_RAW, NETLINK_NETFILTER);
};

// While it holds few packets, it wakes up whenever one arrives or is due. With many, that would cost too much CPU time,
// so it works in ticks. A packet can then be early or late by a tick.
class DelayLine {
 public:
  DelayLine(const PacketQueue& queue, Clock::duration delay)
      : queue_(queue), delay_(delay), tick_(std::min<Clock::duration>(delay / 5, microseconds(500))) {}

  void run() {
    while (true) {
      const bool ticks = !held_.empty() && held_.back().last - released_ >= kManyPackets;
      if (!wait(ticks)) return;
      const Clock::duration half = ticks ? tick_ / 2 : Clock::duration::zero();
      if (const auto packet = queue_.newest_arrival()) held_.push_back({Clock::now() - half + delay_, *packet});
      release(Clock::now() + (ticks ? half : lateness_));
    }
  }

 private:
  static constexpr uint32_t kManyPackets = 16;
  struct Packets {
    Clock::time_point due;
    uint32_t last;
  };

  // Returns false when the program must end.
  bool wait(bool ticks) {
    std::array<pollfd, 2> watched{{{STDIN_FILENO, POLLIN, 0}, {ticks ? -1 : queue_.descriptor(), POLLIN, 0}}};
    Clock::duration left = tick_;
    if (!ticks && !held_.empty())
      left = std::max(held_.front().due - lateness_ - Clock::now(), Clock::duration::zero());
    const timespec timeout{left / std::chrono::seconds(1),
                           left % std::chrono::seconds(1) / std::chrono::nanoseconds(1)};
    const int ready = ppoll(watched.data(), watched.size(), held_.empty() ? nullptr : &timeout, nullptr);
    require(ready >= 0 || errno == EINTR, "ppoll");
    if (ready == 0 && !ticks && left > tick_) {
      lateness_ += microseconds(Clock::now() > held_.front().due ? 1 : -1);
      lateness_ = std::clamp(lateness_, Clock::duration::zero(), tick_);
    }
    return watched[0].revents == 0;
  }

  void release(Clock::time_point until) {
    const uint32_t before = released_;
    for (; !held_.empty() && held_.front().due <= until; held_.pop_front()) released_ = held_.front().last;
    if (released_ != before) queue_.release_through(released_);
  }

  const PacketQueue& queue_;
  const Clock::duration delay_, tick_;
  Clock::duration
      lateness_{};  // follows the median by which timers wake up late, so that they are set that much earlier
  std::deque<Packets> held_;
  uint32_t released_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::fprintf(stderr, "usage: delay_line QUEUE MICROSECONDS\n");
    return 2;
  }
  prctl(PR_SET_TIMERSLACK, 1);
  const sched_param priority{.sched_priority = 1};
  if (sched_setscheduler(0, SCHED_FIFO, &priority) != 0) {
    std::fprintf(stderr, "delay_line: without real-time priority, the delay grows while all cores are busy\n");
  }
  const PacketQueue queue(static_cast<uint16_t>(std::stoi(argv[1])));
  std::puts("ready");
  std::fflush(stdout);
  DelayLine(queue, microseconds(std::stoll(argv[2]))).run();
  return 0;
}
