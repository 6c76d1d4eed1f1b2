#pragma once

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "broker/io/posix/epoll_event_loop.h"
#include "broker/io/posix/epoll_network.h"
#include "broker/io/posix/real_clock.h"
#include "operator/admin/wire_client.h"
#include "operator/kafka_client/cluster.h"

namespace millrace::kafka_client {

// Runs `speed` times as fast as the real clock, so that tests can wait for long timeouts.
class FastClock final : public Clock {
 public:
  explicit FastClock(int speed) : speed_(speed), begin_(real_.now()) {}
  TimePoint now() const override { return begin_ + (real_.now() - begin_) * speed_; }
  Timestamp wall_ms() const override { return real_.wall_ms(); }

 private:
  const int speed_;
  const io::posix::RealClock real_;
  const TimePoint begin_;
};

// A client of scripted brokers.
class ClientTest : public testing::Test {
 protected:
  ClientTest() : loop_(*io::posix::EpollEventLoop::start("client")) {}
  ~ClientTest() override {
    cluster_.reset();
    loop_->stop();
  }

  Cluster& cluster(const std::string& bootstrap) {
    cluster_ = std::make_unique<Cluster>(
        Wires{.network = &network_, .loop = loop_.get(), .arrivals = std::make_shared<Arrivals>(clock_, nullptr)},
        *admin::parse_bootstrap(bootstrap));
    return *cluster_;
  }

  FastClock clock_{100};
  io::posix::EpollNetwork network_;
  std::unique_ptr<io::posix::EpollEventLoop> loop_;
  std::unique_ptr<Cluster> cluster_;
};

}  // namespace millrace::kafka_client
