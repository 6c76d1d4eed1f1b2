#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "broker/base/endian.h"
#include "broker/io/sim/sim_event_loop.h"
#include "broker/replication/links/peer_transport.h"

namespace millrace::replication::testing {

// Simulates the streams between brokers in one thread. Messages are delayed but stay in order within a stream. Streams
// break, and single directions between two brokers stall, on request or by the seed.
class SimPeerNetwork {
 public:
  SimPeerNetwork(io::sim::SimScheduler& scheduler, uint64_t seed)
      : scheduler_(scheduler), random_(seed), wire_(scheduler.make_loop()) {}

  // Holds back messages from `from` to `to` until unblock().
  void block(BrokerId from, BrokerId to) { blocked_.insert({from, to}); }
  void unblock(BrokerId from, BrokerId to) {
    blocked_.erase({from, to});
    for (const auto& stream : streams_) wire_->post([this, stream] { deliver(stream); });
  }
  void break_streams(BrokerId a, BrokerId b) {
    for (const auto& stream : std::set(streams_)) {
      if (std::set{stream->ends[0].broker, stream->ends[1].broker} == std::set{a, b}) kill(stream);
    }
  }
  // Each message with records needs that long to reach the broker, and its bytes arrive all the time. Zero ends that.
  void slow_down(BrokerId to, Duration per_message) { slow_[to] = per_message; }
  void refuse_new_streams(bool refuses) { refuses_ = refuses; }
  void set_delay_max(Duration delay) { delay_max_ = delay; }
  // Damages a bit in one of `one_in` messages with records; 0: in none.
  void set_damage(uint64_t one_in) { damage_one_in_ = one_in; }
  void set_break(uint64_t one_in) { break_one_in_ = one_in; }
  size_t streams() const { return streams_.size(); }
  uint64_t messages() const { return messages_; }

 private:
  friend class SimPeerTransport;
  struct End {
    BrokerId broker;
    io::EventLoop* loop = nullptr;
    PeerLinkEvents* events = nullptr;
    bool is_held = false;                              // its link exists
    std::deque<std::pair<TimePoint, PeerMessage>> to;  // in transit to this end
    size_t bytes_to = 0;
    std::optional<TimePoint> arrives_since{};  // the first message, on a slow link
    TimePoint next_part{};
  };
  struct Stream {
    explicit Stream(uint64_t stream_number) : number(stream_number) {}
    const uint64_t number;  // the order of creation, in which operations on all streams visit them
    End ends[2];
  };
  using StreamPointer = std::shared_ptr<Stream>;
  struct InOrder {
    bool operator()(const StreamPointer& a, const StreamPointer& b) const { return a->number < b->number; }
  };

  class Link final : public PeerLink {
   public:
    Link(SimPeerNetwork& network, StreamPointer stream, int side)
        : network_(network), stream_(std::move(stream)), side_(side) {
      stream_->ends[side].is_held = true;
    }
    ~Link() override { close(); }
    void send(PeerMessage message) override {
      if (stream_->ends[side_].is_held) network_.send(stream_, 1 - side_, std::move(message));
    }
    size_t unsent_bytes() const override { return stream_->ends[1 - side_].bytes_to; }
    void close() override {
      if (!std::exchange(stream_->ends[side_].is_held, false)) return;
      network_.hang_up(stream_, 1 - side_);
    }

   private:
    SimPeerNetwork& network_;
    const StreamPointer stream_;
    const int side_;
  };

  Duration delay() { return Duration(static_cast<int64_t>(random_.below(static_cast<uint64_t>(delay_max_.count())))); }

  void send(const StreamPointer& stream, int to, PeerMessage message) {
    End& end = stream->ends[to];
    ++messages_;
    if (auto* data = std::get_if<Data>(&message); data && damage_one_in_ != 0 && random_.below(damage_one_in_) == 0) {
      damage(*data);
    }
    TimePoint at = scheduler_.clock().now() + delay();
    if (!end.to.empty()) at = std::max(at, end.to.back().first);
    end.bytes_to += batch_bytes(message);
    end.to.emplace_back(at, std::move(message));
    wire_->post(
        [this, stream, at] { wire_->run_after(at - scheduler_.clock().now(), [this, stream] { deliver(stream); }); });
    if (break_one_in_ != 0 && random_.below(break_one_in_) == 0) wire_->post([this, stream] { kill(stream); });
  }
  void damage(Data& data) {
    for (Data::Entry& entry : data.entries) {
      for (Bytes& piece : entry.batches) {
        piece = Bytes::copy_of(piece.view());
        // The bit is in the first batch, behind the fields that its CRC does not cover.
        const auto size = 12 + static_cast<size_t>(load_big_endian<int32_t>(piece.data() + 8));
        piece.mutable_data()[21 + random_.below(size - 21)] ^= std::byte{4};
        return;
      }
    }
  }
  bool is_still_arriving(const StreamPointer& stream, int side) {
    constexpr Duration kPartInterval = std::chrono::milliseconds(300);
    End& end = stream->ends[side];
    const TimePoint now = scheduler_.clock().now();
    if (batch_bytes(end.to.front().second) == 0) return false;
    if (!end.arrives_since) end.arrives_since = now;
    if (now - *end.arrives_since >= slow_[end.broker]) return false;
    if (now < end.next_part) return true;
    end.next_part = now + kPartInterval;
    wire_->run_after(kPartInterval, [this, stream] { deliver(stream); });
    end.loop->post([stream, side] {
      if (stream->ends[side].is_held) stream->ends[side].events->on_progress();
    });
    return true;
  }

  void deliver(const StreamPointer& stream) {
    for (int side = 0; side < 2; ++side) {
      End& end = stream->ends[side];
      while (!end.to.empty() && end.to.front().first <= scheduler_.clock().now() && end.is_held &&
             end.events != nullptr && !blocked_.contains({stream->ends[1 - side].broker, end.broker})) {
        if (is_still_arriving(stream, side)) break;
        end.arrives_since.reset();
        auto message = std::make_shared<PeerMessage>(std::move(end.to.front().second));
        end.bytes_to -= batch_bytes(*message);
        end.to.pop_front();
        end.loop->post([stream, side, message] {
          if (stream->ends[side].is_held) stream->ends[side].events->on_message(std::move(*message));
        });
      }
    }
  }
  // The peer learns of the close unless the direction is stalled; then it must detect the silence itself.
  void hang_up(const StreamPointer& stream, int other) {
    wire_->post([this, stream, other] {
      if (blocked_.contains({stream->ends[1 - other].broker, stream->ends[other].broker})) return;
      wire_->run_after(delay(), [this, stream, other] { close(stream, other); });
    });
  }
  void close(const StreamPointer& stream, int side) {
    End& end = stream->ends[side];
    streams_.erase(stream);
    if (!end.is_held) return;  // this end is not connected yet, or no longer
    end.loop->post([stream, side] {
      End& at = stream->ends[side];
      if (!at.is_held || at.events == nullptr) return;
      at.is_held = false;
      at.events->on_closed(Error{Errc::connection_closed, "by the peer"});
    });
  }
  void kill(const StreamPointer& stream) {
    for (int side = 0; side < 2; ++side) {
      stream->ends[side].to.clear();
      wire_->run_after(delay(), [this, stream, side] { close(stream, side); });
    }
  }

  io::sim::SimScheduler& scheduler_;
  io::sim::SimRandom random_;
  std::unique_ptr<io::sim::SimEventLoop> wire_;
  std::map<BrokerId, PeerAcceptor*> acceptors_;
  std::set<std::pair<BrokerId, BrokerId>> blocked_;
  std::map<BrokerId, Duration> slow_;
  uint64_t last_stream_ = 0;
  std::set<StreamPointer, InOrder> streams_;
  Duration delay_max_ = std::chrono::milliseconds(3);
  uint64_t damage_one_in_ = 0;
  uint64_t break_one_in_ = 0;
  bool refuses_ = false;
  uint64_t messages_ = 0;
};

// One broker's access to SimPeerNetwork.
class SimPeerTransport final : public PeerTransport {
 public:
  SimPeerTransport(SimPeerNetwork& network, BrokerId self) : network_(network), self_(self) {}

  std::unique_ptr<PeerLink> connect(BrokerId leader, size_t shard, io::EventLoop& loop,
                                    PeerLinkEvents& events) override {
    auto stream = std::make_shared<SimPeerNetwork::Stream>(++network_.last_stream_);
    stream->ends[0] = {.broker = self_, .loop = &loop, .events = &events, .to = {}};
    stream->ends[1].broker = leader;
    network_.streams_.insert(stream);
    SimPeerNetwork& net = network_;
    net.wire_->post([&net, stream, leader, shard, self = self_] {
      net.wire_->run_after(net.delay(), [&net, stream, leader, shard, self] {
        const auto acceptor = net.acceptors_.find(leader);
        if (net.refuses_ || acceptor == net.acceptors_.end() || net.blocked_.contains({self, leader}))
          return net.close(stream, 0);
        PeerAcceptor* door = acceptor->second;
        stream->ends[1].loop = &door->loop_for_link(shard);
        stream->ends[1].loop->post([&net, stream, door] {
          stream->ends[1].events = &door->accept(std::make_unique<SimPeerNetwork::Link>(net, stream, 1));
          net.wire_->post([&net, stream] { net.deliver(stream); });
        });
      });
    });
    return std::make_unique<SimPeerNetwork::Link>(network_, stream, 0);
  }
  void set_acceptor(PeerAcceptor* acceptor) override {
    if (acceptor == nullptr) {
      network_.acceptors_.erase(self_);
    } else {
      network_.acceptors_[self_] = acceptor;
    }
  }

 private:
  SimPeerNetwork& network_;
  const BrokerId self_;
};

}  // namespace millrace::replication::testing
