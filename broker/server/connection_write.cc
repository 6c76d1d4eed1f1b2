#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/io/short_tasks.h"
#include "broker/server/connection.h"

namespace millrace::server {

void Connection::complete(uint64_t sequence, Outcome outcome, OutputChain frame, std::chrono::milliseconds mute_for) {
  if (!is_open()) return;
  if (reactor_.loop().is_current()) return finish(sequence, outcome, std::move(frame), mute_for);
  reactor_.loop().post([self = shared_from_this(), sequence, outcome, mute_for, frame = std::move(frame)]() mutable {
    self->finish(sequence, outcome, std::move(frame), mute_for);
  });
}

void Connection::refuse(uint64_t sequence, CloseReason reason, std::string_view detail) {
  (void)sequence;
  if (!is_open()) return;
  if (reactor_.loop().is_current()) return close(reason, detail);
  reactor_.loop().post([self = shared_from_this(), reason, text = std::string(detail)] { self->close(reason, text); });
}

void Connection::finish(uint64_t sequence, Outcome outcome, OutputChain frame, std::chrono::milliseconds mute_for) {
  if (!is_open()) return;
  ENSURE(sequence >= first_sequence_ && sequence - first_sequence_ < slots_.size() - first_slot_);
  Slot& slot = slots_[first_slot_ + (sequence - first_sequence_)];
  ENSURE(!slot.done);
  slot.done = true;
  slot.mute_for = mute_for;
  if (outcome != Outcome::no_response) {
    slot.trace.response_bytes = frame.size();
    done_bytes_ += frame.size();
    done_memory_ += static_cast<int64_t>(frame.memory_size());
    slot.frame = std::move(frame);
    if (outcome == Outcome::last_reply) {
      ends_as_ = info_->login && info_->login->has_failed() ? CloseReason::authentication : CloseReason::sent_away;
    }
  }
  const TimePoint now = shared_.clock.now();
  slot.trace.end(Stage::wait, now);
  slot.trace.throttle = std::max(slot.trace.throttle, mute_for);
  shared_.metrics.apis[slot.trace.row].duration.record(now - slot.trace.end_of(Stage::receive));
  release(slot);
  // Replies that are completed while requests are read are sent together afterwards.
  if (!reading_) after_progress();
}

void Connection::count_memory(uint64_t sequence, size_t bytes) {
  if (!is_open()) return;
  Slot& slot = slots_[first_slot_ + (sequence - first_sequence_)];
  slot.charged += static_cast<int64_t>(bytes);
  in_progress_bytes_ += static_cast<int64_t>(bytes);
  shared_.memory.adjust(static_cast<int64_t>(bytes));
}

// Charges the memory of replies that cannot be sent yet. Most replies are sent at once and cost nothing here.
void Connection::count_unsent() {
  const int64_t now = done_memory_ + static_cast<int64_t>(out_.memory_size());
  if (now == unsent_charged_) return;
  shared_.memory.adjust(now - unsent_charged_);
  unsent_charged_ = now;
}

void Connection::release(Slot& slot) {
  if (slot.charged == 0) return;
  in_progress_bytes_ -= slot.charged;
  shared_.memory.release(std::exchange(slot.charged, 0));
  if (std::exchange(slot.may_exceed, false)) shared_.memory.end_excess();
  shared_.metrics.requests_in_progress.add(-1);
}

void Connection::measure(const RequestContext& context, uint8_t row, Throttle throttle) {
  shared_.metrics.apis[row].requests.add();
  RequestTrace& trace = slots_.back().trace;
  trace.client_id = context.client_id;
  trace.api = context.api;
  trace.version = context.version;
  trace.row = row;
  trace.correlation_id = context.correlation_id;
  trace.throttle = throttle;
}

void Connection::record(RequestTrace& trace, TimePoint now, bool is_complete) {
  trace.end(Stage::send, now);
  reactor_.times().record(trace, info_, is_complete);
}

void Connection::record_sent() {
  auto next = sending_.begin();
  for (; next != sending_.end() && next->sent_at <= sent_bytes_; ++next) record(next->trace, last_active_, true);
  sending_.erase(sending_.begin(), next);
}

// Moves completed replies to the output, in the order of their requests.
void Connection::collect() {
  if (first_slot_ == slots_.size() || !slots_[first_slot_].done) return;
  const TimePoint now = shared_.clock.now();
  while (first_slot_ < slots_.size() && slots_[first_slot_].done) {
    Slot& slot = slots_[first_slot_];
    done_bytes_ -= slot.frame.size();
    done_memory_ -= static_cast<int64_t>(slot.frame.memory_size());
    out_.append(std::move(slot.frame));
    mute(slot.mute_for);
    slot.trace.end(Stage::queue, now);
    if (slot.trace.response_bytes == 0 || sending_.size() == kInProgressMax) {
      record(slot.trace, now, true);
    } else {
      sending_.push_back({std::move(slot.trace), sent_bytes_ + out_.size()});
    }
    slot = Slot();
    ++first_slot_;
    ++first_sequence_;
  }
  constexpr size_t kGoneMax = 64;
  if (first_slot_ == slots_.size()) {
    slots_.clear();
    first_slot_ = 0;
  } else if (first_slot_ > kGoneMax && first_slot_ > slots_.size() / 2) {
    slots_.erase(slots_.begin(), slots_.begin() + static_cast<std::ptrdiff_t>(first_slot_));
    first_slot_ = 0;
  }
}

void Connection::write() {
  collect();
  send_collected();
  if (!is_open()) return;
  count_unsent();
  if (!ends_as_ || !owes_nothing()) return;
  discard_input();
  close(*ends_as_);
}

void Connection::send_collected() {
  while (!out_.empty() && !waits_writable_ && !waits_for_disk_) {
    const TimeCharge charge = time_charge();
    const size_t before = out_.size();
    const std::optional<Result<size_t>> outcome = reads_.attempt([this] { return stream_->write_some(out_); });
    if (const size_t bytes = before - out_.size(); bytes != 0) {
      shared_.metrics.sent_bytes.add(bytes);
      sent_while_blocked_ += static_cast<int64_t>(bytes);
      reactor_.touch(*this);
      sent_bytes_ += bytes;
      record_sent();
    }
    if (!outcome) return load_records();
    const Result<size_t>& sent = *outcome;
    if (sent) continue;
    if (sent.error().code == Errc::would_block) {
      waits_writable_ = true;
      if (!blocked_since_) blocked_since_ = shared_.clock.now();
      watch_for_deafness();
      stream_->when_writable([this] {
        const std::shared_ptr<Connection> self = shared_from_this();
        waits_writable_ = false;
        after_progress();
      });
    } else {
      const bool gone = sent.error().code == Errc::connection_closed;
      return close(gone ? CloseReason::peer : CloseReason::error, gone ? "" : sent.error().to_string());
    }
  }
  if (out_.empty()) blocked_since_.reset();
}

void Connection::load_records() {
  if (shared_.disk->is_full()) return close(CloseReason::error, "too many reads are waiting for the disk");
  waits_for_disk_ = true;
  shared_.disk->post(io::DiskThreads::Queue::requests,
                     [weak = weak_from_this(), &loop = reactor_.loop(), load = reads_.take_load()] {
                       if (!weak.expired()) load();
                       loop.post([weak] {
                         const std::shared_ptr<Connection> self = weak.lock();
                         if (self == nullptr) return;
                         self->waits_for_disk_ = false;
                         self->after_progress();
                       });
                     });
}

// If a connection is closed with unread input, TCP discards sent data that the client has not received yet. So this
// reads the input.
void Connection::discard_input() {
  constexpr size_t kDiscardBytes = 64 << 10;
  const auto waste = std::make_unique_for_overwrite<std::byte[]>(kDiscardBytes);  // the reactor's buffer may be in use
  for (int turn = 0; turn < kReadsPerTurn && stream_->read_some({waste.get(), kDiscardBytes}); ++turn) {
  }
}

// Called when a reply is complete or the client has received some bytes. Sends replies, then reads requests if
// possible.
void Connection::after_progress() {
  if (!is_open() || reading_) return;
  const std::shared_ptr<Connection> self = shared_from_this();
  // Waiting requests and large replies may need the disk, which must not hold up another loop's thread.
  constexpr size_t kShortReplyBytes = 4096;
  if (io::is_borrowing() && (!waits_readable_ || out_.size() + done_bytes_ > kShortReplyBytes))
    return reactor_.loop().post([self] { self->after_progress(); });
  write();
  if (may_take_more()) read();
}

}  // namespace millrace::server
