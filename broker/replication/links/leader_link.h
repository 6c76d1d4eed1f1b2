#pragma once

#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "broker/replication/feed.h"
#include "broker/replication/links/ack_wait.h"
#include "broker/replication/links/link_context.h"
#include "broker/replication/links/link_liveness.h"
#include "broker/replication/links/peer_transport.h"

namespace millrace::replication {

// For a new high watermark that has no records to travel with.
inline constexpr Duration kProgressDelay = std::chrono::milliseconds(10);
// The least time between two such messages to a follower that has consumers.
inline constexpr Duration kUrgentProgressPause = std::chrono::milliseconds(1);
inline constexpr Duration kPumpPauseMax = std::chrono::seconds(1);     // the rate may change during a longer pause
inline constexpr Duration kUnsentPoll = std::chrono::milliseconds(1);  // a stream does not report that it has drained
inline constexpr size_t kUnpacedBytesMax = 64 << 20;                   // of one feed; see Feed::unpaced_bytes

// The leader's end of the stream to one follower, with a feed for each partition that the follower subscribed to. It
// sends new records as they are appended, those of many partitions in one message. Feeds that are behind and need the
// log wait in separate lines with their own windows and rates: replicas in sync, replicas that catch up, and those
// that the leader or the follower throttles. The link sends one of their messages at a time, and only while no new
// records wait. Each line serves its feeds in turn. The bytes sent but not acknowledged are bounded for each link and
// for each partition.
//
// Lives on one loop: construction, destruction and all calls happen there. Partitions push into its queue from any
// thread.
class LeaderLink final : public PeerLinkEvents {
 public:
  // The link calls `on_closed` once, as its last action, from an event. `on_closed` destroys the link later.
  LeaderLink(const LinkContext& context, io::EventLoop& loop, std::unique_ptr<PeerLink> link,
             std::function<void()> on_closed);
  ~LeaderLink() override;

  void on_message(PeerMessage message) override;
  void on_progress() override {
    if (!is_closed_) liveness_->progressed();
  }
  void on_closed(const Error& why) override;

 private:
  using FeedPointer = std::shared_ptr<Feed>;
  struct Line {
    Feed::Line kind = Feed::Line::tail;
    size_t message_bytes_max = 0;
    CatchUpBudget* budget = nullptr;  // applies in addition to the budget of all catching-up replicas; may be null
    std::deque<FeedPointer> feeds{};
    size_t in_flight = 0;  // bytes
    bool memory_only() const { return kind == Feed::Line::tail; }
    bool is_paced() const { return kind != Feed::Line::tail && kind != Feed::Line::in_sync; }
  };

  void receive(const Hello& hello);
  void receive(const Subscribe& subscribe);
  FeedStart begin_feed(const FeedPointer& feed, const Subscribe::Entry& entry);
  void receive(const Unsubscribe& unsubscribe);
  void receive(const Ack& ack);
  void receive(const Ping&) { link_->send(Pong{}); }
  void receive(const Pong&) {}
  template <class Other>
  void receive(const Other&) {
    fail("a message that only leaders send");
  }
  void fail(std::string why);
  void end(TimePoint heard);

  void on_woken();
  void take_woken();
  Line& line_of(Feed::Line kind);
  void line_up(const FeedPointer& feed);
  void drop(const FeedPointer& feed, Leaves leaves = Leaves::no);
  void refuse(const FeedPointer& feed, Refusal::Reason reason);
  void skip_to_start(const FeedPointer& feed);
  void time_round_trip(const Feed& feed, Offset log_end);
  void acknowledged(Feed& feed, Offset log_end);

  void pump();
  bool has_room() const;
  size_t message_bytes_max(const Line& line) const;
  // Sends at most one message; returns true if it did.
  bool send_from(Line& line);
  void send_behind(Line& line);
  enum class Filled : uint8_t { added, nothing, message_full };
  Filled fill(const FeedPointer& feed, Line& line, Data& message, size_t& bytes, size_t bytes_max);
  Result<FeedData> take(Feed& feed, Line& line, size_t bytes_max, bool at_least_one);
  void load(const FeedPointer& feed);
  void pay_pace(Feed& feed, const Line& line, const FeedData& taken, size_t bytes);
  void pump_later(Duration delay);
  void tell_progress_later(const FeedPointer& feed);
  void tell_progress();
  void tell_consumers();
  void arm_progress_timer();

  const LinkContext& context_;
  io::EventLoop& loop_;
  std::unique_ptr<PeerLink> link_;
  const std::function<void()> on_closed_;
  const std::shared_ptr<WakeQueue<Feed>> queue_;
  const std::shared_ptr<LinkPulse> pulse_ = std::make_shared<LinkPulse>();
  std::optional<LinkLiveness> liveness_;

  std::optional<Hello> peer_;
  PeerTraffic::Peer* traffic_ = nullptr;  // null until the peer is known
  SubscriptionNumber last_number_{0};
  std::unordered_map<SubscriptionNumber, FeedPointer> feeds_;
  std::unordered_set<SubscriptionNumber> unflushed_;  // the follower will acknowledge them again after its flush
  Line tail_{.kind = Feed::Line::tail, .message_bytes_max = kMessageBatchBytesMax};
  Line in_sync_{.kind = Feed::Line::in_sync, .message_bytes_max = kMessageBatchBytesMax / 2};
  Line catch_up_{.kind = Feed::Line::catch_up, .message_bytes_max = kMessageBatchBytesMax / 2};
  Line throttled_;
  Line held_{.kind = Feed::Line::held, .message_bytes_max = kMessageBatchBytesMax / 2};
  // These lines share the stream, and three of them rates. The one that has sent last asks last.
  std::array<Line*, 4> behind_{&in_sync_, &catch_up_, &throttled_, &held_};
  RateTurn paced_turn_, throttled_turn_;
  UsualRoundTrip usual_round_trip_;
  std::vector<FeedPointer> to_be_told_;
  bool consumers_wait_ = false;  // for a feed in to_be_told_
  TimePoint consumers_told_at_{};
  AckWait ack_wait_;
  bool waits_for_ack_ = false;
  Refusal refused_;  // sent at the end of pump()
  io::TimerId progress_timer_ = 0;
  io::TimerId pump_timer_ = 0;
  TimePoint pump_at_{};  // when pump_timer_ is due
  bool is_closed_ = false;
};

}  // namespace millrace::replication
