#pragma once

#include <algorithm>
#include <functional>

#include "broker/base/clock.h"
#include "broker/io/event_loop.h"
#include "broker/replication/links/peer_transport.h"

namespace millrace::replication {

inline constexpr Duration kPingAfter = std::chrono::milliseconds(500);     // of silence
inline constexpr Duration kLinkTimeout = std::chrono::milliseconds(3000);  // of silence: the stream counts as dead

// Watches one end of a link: calls `ping` after a silence of kPingAfter and `dead` after kLinkTimeout. Uses one timer
// for each link, whatever its number of partitions. Lives on the link's loop.
class LinkLiveness {
 public:
  struct Options {
    io::EventLoop& loop;
    Clock& clock;
  };
  LinkLiveness(const Options& options, std::function<void()> ping, std::function<void()> dead)
      : loop_(options.loop),
        clock_(options.clock),
        ping_(std::move(ping)),
        dead_(std::move(dead)),
        heard_(clock_.now()) {
    arm();
  }
  ~LinkLiveness() { loop_.cancel(timer_); }
  LinkLiveness(const LinkLiveness&) = delete;
  LinkLiveness& operator=(const LinkLiveness&) = delete;

  void heard() { heard_ = clock_.now(); }
  // Pings go on while a large message arrives, because the peer has nothing else to hear.
  void progressed() { progressed_ = clock_.now(); }
  TimePoint last_heard() const { return heard_; }

 private:
  void arm() {
    timer_ = loop_.run_after(kPingAfter, [this] {
      const Duration silence = clock_.now() - heard_;
      arm();
      if (std::min(silence, clock_.now() - progressed_) >= kLinkTimeout) {
        const std::function<void()> dead = dead_;  // may destroy this
        return dead();
      }
      if (silence >= kPingAfter) ping_();
    });
  }

  io::EventLoop& loop_;
  Clock& clock_;
  const std::function<void()> ping_;
  const std::function<void()> dead_;
  TimePoint heard_;
  TimePoint progressed_ = heard_;
  io::TimerId timer_ = 0;
};

}  // namespace millrace::replication
