#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/io/cached_reads.h"
#include "broker/io/network.h"
#include "broker/server/frame_decoder.h"
#include "broker/server/login.h"
#include "broker/server/reactor.h"
#include "broker/server/reply.h"

namespace millrace::server {

// One client's connection. Decodes and handles requests in their order, several at a time, and sends the replies in the
// same order, whichever thread completes them first.
//
// Reading pauses while one of these is exceeded or pending: kInProgressMax requests or kInProgressBytesMax bytes in
// progress, kUnsentBytesMax of unread replies, the memory limit of all connections, a quota (KIP-219), or a
// request that later ones must not overtake (Reply::hold). The connection closes if the client takes less than
// kStalledBytesMin of its replies within kReplyStallMax while other connections wait for memory.
//
// Only complete() and is_open() are allowed on any thread; everything else runs on the reactor's loop.
class Connection final : public ReplySink, public std::enable_shared_from_this<Connection> {
 public:
  static constexpr size_t kInProgressMax = 256;
  // One request may exceed it. A producer that got further ahead of the followers would make the leader read its
  // records back from the log.
  static constexpr int64_t kInProgressBytesMax = 8 << 20;
  static constexpr size_t kUnsentBytesMax = 1 << 20;  // the replies of requests in progress may exceed it
  static constexpr std::chrono::seconds kReplyStallMax{10};
  // A muted connection does not notice that its client has gone, and keeps its place in max.connections.
  static constexpr std::chrono::seconds kMuteMax{30};
  // Connections with fewer reply bytes in memory are never closed for this.
  static constexpr int64_t kStalledBytesMin = 64 << 10;

  Connection(Shared& shared, Reactor& reactor, std::unique_ptr<io::Stream> stream,
             std::shared_ptr<const ConnectionInfo> info);
  ~Connection() override;

  void start();
  // Limits frames, and closes the connection after `time_max`, until Login::is_known(). The time in the
  // reactor's LoginQueue does not count. Call before start().
  void await_login(size_t frame_bytes_max, Duration time_max);
  void drain();  // stops reading, and closes the connection after the last reply
  // `detail` describes what the client did, for the log; empty: do not log.
  void close(CloseReason reason, std::string_view detail = {});

  void complete(uint64_t sequence, Outcome outcome, OutputChain frame, std::chrono::milliseconds mute_for) override;
  void refuse(uint64_t sequence, CloseReason reason, std::string_view detail) override;
  void count_memory(uint64_t sequence, size_t bytes) override;
  bool hold() override;
  void go_on(bool in_vain) override;
  void drop_later_requests() override { ends_as_ = ends_as_.value_or(CloseReason::handler); }
  bool is_open() const override { return open_.load(std::memory_order_relaxed); }

  // For Dispatcher.
  const std::shared_ptr<const ConnectionInfo>& info() const { return info_; }
  // For a connection with a Login: closes it and returns false if the client may not send this request now.
  bool passes_login(protocol::ApiKey api);
  void check_credentials();  // likewise closes it if they have been revoked
  // Sets the client id and the quotas in `context`. Reuses those of the previous request if they still apply.
  void identify(RequestContext& context, std::string_view client_id);
  // Charges the time of reads and writes to the quota of the latest request, or stops that.
  void charge_time(bool is_charged) { charges_time_ = is_charged; }
  // Counts the request that is being dispatched. `row`: of its handler.
  void measure(const RequestContext& context, uint8_t row, Throttle throttle);
  // Begins no further request for this time, at most for kMuteMax.
  void mute(Throttle time);

  bool owes_nothing() const { return slots_.size() == first_slot_ && out_.empty(); }
  bool is_waiting_for_client() const {
    return memory_place_ == 0 && mute_timer_ == 0 && (slots_.size() == first_slot_ || !out_.empty());
  }
  TimePoint last_active() const { return last_active_; }

 private:
  friend class Reactor;
  static constexpr std::chrono::seconds kFrameStallMax{30};  // for an incomplete request, which holds memory
  static constexpr size_t kFirstChargeBytes = 1 << 20;       // of a large frame, charged before its bytes arrive
  // After a hold() that waited in vain, before the next one is allowed.
  static constexpr std::chrono::seconds kVainHoldPause{1};
  static constexpr int kReadsPerTurn = 16;  // then the reactor serves its other connections

  // A request's reply, which waits here for its turn.
  struct Slot {
    OutputChain frame;
    int64_t charged = 0;  // memory of the request, charged to RequestMemory
    RequestTrace trace;
    bool may_exceed = false;  // see RequestMemory::wait_to_grow()
    std::chrono::milliseconds mute_for{};
    bool done = false;
  };
  // A request whose reply is in out_.
  struct Sending {
    RequestTrace trace;
    uint64_t sent_at = 0;  // the value of sent_bytes_ after its last byte
  };

  void read();
  void read_turns(int& turns);
  void fail_to_read(const Error& why);
  void queue_login_step();
  void check_login_after(Duration time);
  void trust_client();
  void read_soon();
  void read_later();
  void process(BytesView input);
  void refuse_frame(const Error& why, BytesView rest);
  bool admit(size_t frame_bytes);
  bool admit_more(std::span<std::byte>& into);
  void granted(int64_t bytes, bool may_exceed);
  void watch_for_stall();
  void watch_for_deafness();
  bool may_take_more() const;
  void finish(uint64_t sequence, Outcome outcome, OutputChain frame, std::chrono::milliseconds mute_for);
  void release(Slot& slot);
  void collect();
  void write();
  void send_collected();
  void load_records();
  void count_unsent();
  void discard_input();
  void after_progress();
  void record(RequestTrace& trace, TimePoint now, bool is_complete);
  void record_sent();
  TimeCharge time_charge() const { return TimeCharge(charges_time_ ? quota_.get() : nullptr); }

  Shared& shared_;
  Reactor& reactor_;
  std::unique_ptr<io::Stream> stream_;
  std::shared_ptr<const ConnectionInfo> info_;
  std::atomic<bool> open_{true};

  // Reading.
  FrameDecoder decoder_;
  Bytes backlog_;                       // bytes read but not decoded, because reading had to pause
  bool reading_ = false;                // reading is in progress on the call stack
  bool reads_soon_ = false;             // a read is posted to the loop
  bool waits_readable_ = false;         // the stream will call when it is readable
  uint64_t memory_place_ = 0;           // place in the queue for memory; 0: not waiting
  int64_t admitted_bytes_ = 0;          // charged for the current frame
  bool may_exceed_ = false;             // for the current frame; see Slot::may_exceed
  std::optional<CloseReason> ends_as_;  // set when reading has ended: the reason for closing after the last reply
  bool held_ = false;                   // a request that must not be overtaken is waiting, or TLS has failed
  TimePoint no_hold_until_{};
  TimePoint muted_until_{};
  io::TimerId mute_timer_ = 0;
  io::TimerId stall_timer_ = 0;
  io::TimerId login_timer_ = 0;
  TimePoint login_deadline_{};
  bool is_in_login_queue_ = false, has_begun_login_ = false;
  std::shared_ptr<const std::string> last_client_id_;
  std::shared_ptr<const ClientBuckets> quota_;  // of last_client_id_
  uint64_t quota_generation_ = 0;
  bool charges_time_ = false;
  TimePoint read_at_{};  // of the latest input
  std::optional<TimePoint> frame_begun_at_;

  // Replies. slots_[first_slot_] belongs to the request with number first_sequence_.
  std::vector<Slot> slots_;
  size_t first_slot_ = 0;
  uint64_t first_sequence_ = 0;
  int64_t in_progress_bytes_ = 0;
  size_t done_bytes_ = 0;  // size of completed replies that wait in slots_ for earlier ones
  int64_t done_memory_ = 0;
  OutputChain out_;
  std::vector<Sending> sending_;  // at most kInProgressMax; further replies count as sent at once
  uint64_t sent_bytes_ = 0;
  int64_t unsent_charged_ = 0;  // size of replies in slots_ and out_, charged to RequestMemory
  bool waits_writable_ = false;
  bool waits_for_disk_ = false;
  io::CachedReads reads_;
  std::optional<TimePoint> blocked_since_;  // since when the client has left replies unread
  int64_t sent_while_blocked_ = 0;          // since the start of the timer that detects stalled clients
  io::TimerId deaf_timer_ = 0;

  // Used by the reactor.
  Reactor::Order::iterator place_;
  TimePoint last_active_{};
};

}  // namespace millrace::server
