#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "broker/replication/follower_slot.h"
#include "broker/replication/links/link_context.h"
#include "broker/replication/links/link_liveness.h"
#include "broker/replication/links/peer_transport.h"

namespace millrace::replication {

inline constexpr Duration kReconnectMin = std::chrono::milliseconds(50);
inline constexpr Duration kReconnectMax = std::chrono::milliseconds(500);
inline constexpr Duration kHoldMax = std::chrono::seconds(1);  // the rate may change during a longer wait
inline constexpr uint32_t kAnswersMax = 1000;  // truncations in a row: more than the leader epochs that a log can have

// The follower's end of a stream to one leader. It subscribes to the partitions of its shard that are led there,
// truncates their logs to a prefix of the leader's, appends and acknowledges records, and reconnects when the stream
// breaks. A partition that fails waits alone and delays no other. Only records that arrive damaged break the stream,
// because the rest of the stream can then not be trusted.
//
// Lives on one loop. Construction, queue() and is_open() are allowed on any thread, all other calls only on the loop.
// Destroyed on the loop, or when the loop no longer runs.
class FollowerLink final : public PeerLinkEvents {
 public:
  // The link stores in `leader_threads` how many threads the leader needs. All links count in `subscriptions`.
  FollowerLink(const LinkContext& context, io::EventLoop& loop, PeerTransport& transport, BrokerId leader, size_t shard,
               std::atomic<size_t>& leader_threads, std::atomic<uint64_t>& subscriptions);
  ~FollowerLink() override;

  const std::shared_ptr<WakeQueue<FollowerSlot>>& queue() const { return queue_; }
  io::EventLoop& loop() { return loop_; }

  void add(std::vector<std::shared_ptr<FollowerSlot>> slots);
  void remove(const std::vector<std::shared_ptr<FollowerSlot>>& slots);
  // Whether the link is to be open even without partitions.
  void keep_open(bool is_kept);
  bool is_open() const { return is_welcome_; }

  void on_message(PeerMessage message) override;
  void on_progress() override { liveness_->progressed(); }
  void on_closed(const Error& why) override;

 private:
  using Slot = std::shared_ptr<FollowerSlot>;

  void receive(const Hello& hello);
  void receive(const Data& data);
  void receive(const Watermarks& progress);
  void receive(const Correction& answer);
  void receive(const Refusal& refusal);
  void receive(const Ping&) { link_->send(Pong{}); }
  void receive(const Pong&) {}
  template <class Other>
  void receive(const Other&) {
    fail("a message that only followers send");
  }

  void connect();
  void connect_later();
  void want_all();
  void fail(const std::string& why);
  void disconnect();
  bool is_needed() const { return is_kept_open_ || !slots_.empty(); }

  void correct_some();
  void correct(const Slot& slot, const Correction::Entry& entry);
  void end_round();

  void take_woken();
  void subscribe_wanting();
  void prepare(const Slot& slot, Subscribe& subscribe);
  Slot find(SubscriptionNumber number) const;
  void forget(const Slot& slot);  // drops the subscription
  void unsubscribe(const Slot& slot, Leaves leaves);
  // Handles the failure of one partition. Returns false if it ends the whole link.
  bool failed(const Slot& slot, const Error& error);
  void retry_later(const Slot& slot, Duration wait_max);
  void arm_retry_timer();
  void retry_due();
  void add_ack(const Slot& slot, Ack::Entry at, Ack& ack);
  void send(Ack ack);
  bool hold_ack(const Slot& slot, const Ack::Entry& at, const Data::Entry& entry);
  void release_held_later();
  void release_held();

  const LinkContext& context_;
  io::EventLoop& loop_;
  PeerTransport& transport_;
  const BrokerId leader_;
  const size_t shard_;
  std::atomic<size_t>& leader_threads_;
  std::atomic<uint64_t>& subscriptions_;
  PeerTraffic::Peer& traffic_;
  const std::shared_ptr<WakeQueue<FollowerSlot>> queue_;

  std::unique_ptr<PeerLink> link_;
  std::optional<LinkLiveness> liveness_;
  std::atomic<bool> is_welcome_{false};  // the leader's Hello has arrived on link_
  bool is_kept_open_ = false;
  Duration reconnect_after_{};
  io::TimerId reconnect_timer_ = 0;

  std::unordered_set<Slot> slots_;
  std::deque<Slot> wanting_;  // will subscribe as soon as the link is open
  io::TimerId subscribe_timer_ = 0;
  std::unordered_map<SubscriptionNumber, Slot> subscribed_;
  SubscriptionNumber last_number_{0};
  std::multimap<TimePoint, Slot> retries_;
  io::TimerId retry_timer_ = 0;
  std::deque<std::pair<Slot, Correction::Entry>> corrections_;  // at most one for each slot, which is not subscribed
  std::vector<Slot> corrected_;                                 // will subscribe at the end of the round
  TimePoint round_began_{};
  io::TimerId correction_timer_ = 0;
  std::vector<Slot> held_;  // their acknowledgements are delayed
  io::TimerId held_timer_ = 0;
  // Log starts that are reported to the leader once a checkpoint has them.
  std::vector<std::pair<Slot, Offset>> new_starts_;
};

}  // namespace millrace::replication
