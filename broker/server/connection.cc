#include "broker/server/connection.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/server/dispatch.h"
#include "broker/server/foreign_protocol.h"

namespace millrace::server {

Connection::Connection(Shared& shared, Reactor& reactor, std::unique_ptr<io::Stream> stream,
                       std::shared_ptr<const ConnectionInfo> info)
    : shared_(shared),
      reactor_(reactor),
      stream_(std::move(stream)),
      info_(std::move(info)),
      decoder_(static_cast<size_t>(shared.config.request_bytes_max)) {}

Connection::~Connection() { ENSURE(!is_open()); }

void Connection::start() { read_later(); }

void Connection::close(CloseReason reason, std::string_view detail) {
  if (!is_open()) return;
  const std::shared_ptr<Connection> self = shared_from_this();
  open_.store(false, std::memory_order_relaxed);
  if (info_->login) info_->login->note_end();
  stream_->close();
  if (mute_timer_ != 0) reactor_.loop().cancel(std::exchange(mute_timer_, 0));
  if (stall_timer_ != 0) reactor_.loop().cancel(std::exchange(stall_timer_, 0));
  if (deaf_timer_ != 0) reactor_.loop().cancel(std::exchange(deaf_timer_, 0));
  if (login_timer_ != 0) reactor_.loop().cancel(std::exchange(login_timer_, 0));
  // If the memory is already granted, granted() releases it.
  if (memory_place_ != 0) shared_.memory.stop_waiting(std::exchange(memory_place_, 0));
  const TimePoint now = shared_.clock.now();
  for (Sending& one : std::exchange(sending_, {})) record(one.trace, now, false);
  for (size_t i = first_slot_; i < slots_.size(); ++i) {
    record(slots_[i].trace, now, false);
    release(slots_[i]);
  }
  if (admitted_bytes_ != 0) shared_.memory.release(std::exchange(admitted_bytes_, 0));
  if (std::exchange(may_exceed_, false)) shared_.memory.end_excess();
  slots_.clear();
  first_slot_ = 0;
  out_ = OutputChain();
  done_bytes_ = 0;
  done_memory_ = 0;
  count_unsent();
  backlog_ = Bytes();
  shared_.metrics.closed[static_cast<size_t>(reason)].add();
  if (!detail.empty()) shared_.refused.warn("connection closed", info_->peer.to_string(), detail);
  reactor_.remove(*this);
  shared_.dispatcher->end_waits(*info_);
}

void Connection::read_later() {
  if (waits_readable_ || !is_open()) return;
  waits_readable_ = true;
  // Only the reactor and pending replies keep a connection alive. The callback needs no reference, because it is
  // destroyed with the stream.
  stream_->when_readable([this] {
    if (login_timer_ != 0) return queue_login_step();
    const std::shared_ptr<Connection> self = shared_from_this();
    waits_readable_ = false;
    read();
  });
}

bool Connection::may_take_more() const {
  // A request that has begun to arrive holds memory, for which other clients must not wait during the pause.
  const bool is_muted = mute_timer_ != 0 && admitted_bytes_ == 0;
  return is_open() && !ends_as_ && !held_ && memory_place_ == 0 && !is_muted &&
         slots_.size() - first_slot_ < kInProgressMax && in_progress_bytes_ < kInProgressBytesMax &&
         out_.size() + done_bytes_ < kUnsentBytesMax;
}

void Connection::read_soon() {
  if (std::exchange(reads_soon_, true)) return;
  reactor_.loop().post([self = shared_from_this()] {
    self->reads_soon_ = false;
    self->read();
  });
}

// Reads, handles and answers requests. Called when input arrives, and when the reason for a pause has ended.
void Connection::read() {
  int turns = kReadsPerTurn;
  while (is_open() && !reading_ && !waits_readable_ && may_take_more()) {
    // Another connection of this reactor may be reading: its request completed one of ours. The reactor's shared buffer
    // then still holds input of that connection, so read later.
    if (turns == 0 || reactor_.is_reading()) return read_soon();
    reading_ = true;
    reactor_.set_reading(true);
    read_turns(turns);
    reactor_.set_reading(false);
    reading_ = false;
    // Sends the replies that were completed while reading. This may make room for more requests.
    if (is_open()) write();
  }
}

void Connection::read_turns(int& turns) {
  if (!backlog_.empty()) {
    const Bytes input = std::exchange(backlog_, Bytes());
    process(input.view());
  }
  while (turns > 0 && backlog_.empty() && may_take_more()) {
    --turns;
    std::span<std::byte> into = decoder_.place();
    const bool in_place = !into.empty();
    if (!in_place) into = reactor_.scratch();
    if (in_place && !admit_more(into)) return;
    const Result<size_t> got = [&] {
      const TimeCharge charge = time_charge();
      return stream_->read_some(into);
    }();
    if (!got) {
      if (got.error().code == Errc::would_block) return read_later();
      return fail_to_read(got.error());
    }
    shared_.metrics.received_bytes.add(*got);
    reactor_.touch(*this);
    read_at_ = last_active_;
    if (in_place) {
      decoder_.filled(*got);
      process({});
    } else {
      process(into.first(*got));
    }
  }
}

void Connection::process(BytesView input) {
  for (;;) {
    if (!may_take_more()) break;
    if (login_timer_ != 0 && info_->login->is_known()) trust_client();
    const Result<std::optional<size_t>> size = decoder_.announced(input);
    if (!size) return refuse_frame(size.error(), input);
    if (!*size) return;
    if (login_timer_ != 0 && !info_->login->may_send(**size)) {
      return close(CloseReason::authentication, "too many clients send large requests before their login");
    }
    if (!frame_begun_at_) frame_begun_at_ = read_at_;
    if (!admit(**size)) break;
    std::optional<Bytes> frame = decoder_.take(input);
    if (!frame) return watch_for_stall();
    Slot slot;
    slot.charged = static_cast<int64_t>(frame->size());
    if (slot.charged != admitted_bytes_) shared_.memory.adjust(slot.charged - admitted_bytes_);
    admitted_bytes_ = 0;
    slot.may_exceed = std::exchange(may_exceed_, false);
    const TimePoint received_at = shared_.clock.now();
    slot.trace.request_bytes = frame->size();
    slot.trace.marks.front() = *std::exchange(frame_begun_at_, std::nullopt);
    slot.trace.end(Stage::receive, received_at);
    const uint64_t sequence = first_sequence_ + (slots_.size() - first_slot_);
    slots_.push_back(std::move(slot));
    in_progress_bytes_ += slots_.back().charged;
    shared_.metrics.requests_in_progress.add(1);
    shared_.dispatcher->dispatch(*this, std::move(*frame), sequence, received_at);
    if (!is_open()) return;
    if (!slots_.back().done) slots_.back().trace.end(Stage::handle, shared_.clock.now());
  }
  if (!input.empty()) backlog_ = Bytes::copy_of(input);
}

// Logs each client with another protocol once: probes and mistyped targets connect every few seconds for months.
void Connection::refuse_frame(const Error& why, BytesView rest) {
  const ForeignProtocol foreign = find_foreign_protocol(decoder_.prefix(), rest);
  if (foreign.name.empty()) return close(CloseReason::frame, why.to_string());
  const std::string protocol = info_->login ? "SASL_PLAINTEXT" : "PLAINTEXT";
  if (shared_.foreign.is_new(info_->peer.host + " " + foreign.name)) {
    shared_.log.warn(
        "closed the connection of a client that does not use Kafka's protocol (logged once for each client)",
        {{"client", info_->peer.host},
         {"protocol", foreign.name},
         {"request", foreign.request},
         {"what_to_do", foreign.name == "HTTP" ? "metrics and health checks are at millrace.http.listener"
                                               : "set the client's security.protocol to " + protocol}});
  }
  close(CloseReason::frame);
}

// Charges the first kFirstChargeBytes of a frame. admit_more() charges the rest as it arrives. Returns false if the
// frame has to wait for memory.
bool Connection::admit(size_t frame_bytes) {
  if (admitted_bytes_ != 0) return true;
  const auto bytes = static_cast<int64_t>(std::min(frame_bytes, kFirstChargeBytes));
  if (!shared_.memory.try_charge(bytes)) {
    shared_.metrics.paused_for_memory.add();
    // The thread that releases memory must not hold the last reference, so the loop gets it.
    memory_place_ = shared_.memory.wait(bytes, [self = shared_from_this(), bytes]() mutable {
      io::EventLoop& loop = self->reactor_.loop();
      loop.post([moved = std::move(self), bytes] { moved->granted(bytes, false); });
    });
    if (memory_place_ != 0) return false;
  }
  admitted_bytes_ = bytes;
  return true;
}

// Shortens `into`, the place for the rest of the frame, to the bytes that are charged. Returns false if the frame has
// to wait for memory.
bool Connection::admit_more(std::span<std::byte>& into) {
  const auto filled = static_cast<int64_t>(decoder_.filled_bytes()), rest = static_cast<int64_t>(into.size());
  if (filled >= admitted_bytes_) {
    // Doubles the charge each time: this takes few steps, and charges at most twice the bytes that have arrived.
    const int64_t bytes = std::min(filled + rest - admitted_bytes_, admitted_bytes_);
    if (may_exceed_) {
      shared_.memory.adjust(bytes);
    } else if (!shared_.memory.try_grow(bytes)) {
      shared_.metrics.paused_for_memory.add();
      memory_place_ = shared_.memory.wait_to_grow(bytes, [self = shared_from_this(), bytes](bool may_exceed) mutable {
        io::EventLoop& loop = self->reactor_.loop();
        loop.post([moved = std::move(self), bytes, may_exceed] { moved->granted(bytes, may_exceed); });
      });
      return false;
    }
    admitted_bytes_ += bytes;
  }
  into = into.first(static_cast<size_t>(std::min(rest, admitted_bytes_ - filled)));
  return true;
}

// Called when this connection's place in the queue for memory is served.
void Connection::granted(int64_t bytes, bool may_exceed) {
  if (!is_open()) {
    shared_.memory.release(bytes);
    if (may_exceed) shared_.memory.end_excess();
    return;
  }
  memory_place_ = 0;
  admitted_bytes_ += bytes;
  may_exceed_ = may_exceed;
  after_progress();
}

// Starts a timer when a request has arrived in part. The timer stops by itself once the request is complete.
void Connection::watch_for_stall() {
  if (stall_timer_ != 0) return;
  stall_timer_ = reactor_.loop().run_after(kFrameStallMax, [this] {
    stall_timer_ = 0;
    if (admitted_bytes_ == 0) return;
    const std::shared_ptr<Connection> self = shared_from_this();
    if (waits_readable_ && shared_.clock.now() - last_active_ >= kFrameStallMax) {
      return close(CloseReason::idle, "the client stopped in the middle of a request");
    }
    watch_for_stall();
  });
}

// Starts a timer when the client's receive window is full. The timer stops by itself once the client reads again.
void Connection::watch_for_deafness() {
  if (deaf_timer_ != 0) return;
  deaf_timer_ = reactor_.loop().run_after(kReplyStallMax, [this] {
    deaf_timer_ = 0;
    if (!waits_writable_) return;
    const std::shared_ptr<Connection> self = shared_from_this();
    if (unsent_charged_ >= kStalledBytesMin && shared_.memory.is_waited_for() &&
        sent_while_blocked_ < kStalledBytesMin && shared_.clock.now() - *blocked_since_ >= kReplyStallMax) {
      return close(CloseReason::idle,
                   "the client does not read its responses, which use memory that other clients wait for");
    }
    sent_while_blocked_ = 0;
    watch_for_deafness();
  });
}

void Connection::drain() {
  ends_as_ = CloseReason::shutting_down;
  after_progress();
}

bool Connection::hold() {
  if (held_ || shared_.clock.now() < no_hold_until_) return false;
  held_ = true;
  return true;
}

void Connection::go_on(bool in_vain) {
  held_ = false;
  if (in_vain) no_hold_until_ = shared_.clock.now() + kVainHoldPause;
  read_soon();
}

void Connection::mute(Throttle time) {
  if (time <= Throttle::zero()) return;
  time = std::min<Throttle>(time, kMuteMax);
  const TimePoint until = shared_.clock.now() + time;
  if (until <= muted_until_) return;
  muted_until_ = until;
  if (mute_timer_ != 0) reactor_.loop().cancel(mute_timer_);
  mute_timer_ = reactor_.loop().run_after(time, [this] {
    mute_timer_ = 0;
    const std::shared_ptr<Connection> self = shared_from_this();
    after_progress();
  });
}

void Connection::identify(RequestContext& context, std::string_view client_id) {
  const bool is_other = !last_client_id_ || *last_client_id_ != client_id;
  if (is_other) last_client_id_ = std::make_shared<const std::string>(client_id);
  const uint64_t generation = shared_.quotas->generation();
  if (std::exchange(quota_generation_, generation) != generation || is_other) {
    quota_ = shared_.quotas->of_client(info_->principal.user, client_id);
  }
  context.client_id = last_client_id_;
  context.quota = quota_;
}

}  // namespace millrace::server
