#include "broker/rpc/pipe.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/base/ensure.h"

namespace millrace::rpc {
namespace {

// Below this size a copy is cheaper than a reference-counted slice in gRPC.
constexpr size_t kCopiedBytesMax = 512;
constexpr size_t kJoinedBytesMax = 4096;  // of a frame that is copied into one slice

grpc::Slice to_slice(Bytes bytes) {
  if (bytes.size() <= kCopiedBytesMax) return grpc::Slice(bytes.data(), bytes.size());
  auto* held = new Bytes(std::move(bytes));
  return grpc::Slice(
      held->mutable_data(), held->size(), [](void* user) { delete static_cast<Bytes*>(user); }, held);
}

grpc::ByteBuffer to_buffer(Frame frame) {
  if (const size_t size = frame.size(); size <= kJoinedBytesMax) {
    grpc_slice joined = grpc_slice_malloc(size);
    uint8_t* at = std::copy(frame.head.begin(), frame.head.end(), GRPC_SLICE_START_PTR(joined));
    for (const Bytes& piece : frame.tail)
      at = std::copy_n(reinterpret_cast<const uint8_t*>(piece.data()), piece.size(), at);
    const grpc::Slice slice(joined, grpc::Slice::STEAL_REF);
    return grpc::ByteBuffer(&slice, 1);
  }
  std::vector<grpc::Slice> slices;
  slices.reserve(1 + frame.tail.size());
  slices.emplace_back(frame.head);
  for (Bytes& piece : frame.tail) slices.push_back(to_slice(std::move(piece)));
  return grpc::ByteBuffer(slices.data(), slices.size());
}

Bytes to_bytes(const grpc::ByteBuffer& buffer) {
  if (grpc::Slice only; buffer.TrySingleSlice(&only).ok())
    return Bytes::copy_of(std::as_bytes(std::span(only.begin(), only.size())));
  std::vector<grpc::Slice> slices;
  if (!buffer.Dump(&slices).ok()) return {};
  size_t size = 0;
  for (const grpc::Slice& slice : slices) size += slice.size();
  Bytes bytes = Bytes::uninitialized(size);
  std::byte* at = bytes.mutable_data();
  for (const grpc::Slice& slice : slices) {
    std::memcpy(at, slice.begin(), slice.size());
    at += slice.size();
  }
  return bytes;
}

}  // namespace

void Pipe::open() {
  self_ = shared_from_this();
  loop_.enter(*this);
}

void Pipe::ended() {
  if (--under_way_ == 0) over();
}

void Pipe::over() {
  const std::shared_ptr<Pipe> self = std::move(self_);
  loop_.leave(*this);
  const bool has_reason = ending_ && ending_->code != Errc::connection_closed;
  if (!ending_) ending_ = outcome_;
  queue_.clear();
  if (events_ != nullptr) std::exchange(events_, nullptr)->on_closed(has_reason ? *ending_ : outcome_);
  is_over();
}

void Pipe::end(Error why) {
  if (ending_) return;
  ending_ = std::move(why);
  queue_.clear();
}

void Pipe::abandon() {
  events_ = nullptr;
  end(Error{Errc::shutting_down, {}});
  cancel();
  if (under_way_ == 0) over();
}

void Pipe::close() {
  if (std::exchange(events_, nullptr) == nullptr) return;
  if (self_ == nullptr) return;  // already ended
  ENSURE(loop_.is_current());
  end(Error{Errc::connection_closed, {}});
  cancel();
}

void Pipe::send(Frame frame) {
  if (ending_) return;
  ENSURE(loop_.is_current());
  unsent_ += frame.size();
  queue_.push_back(std::move(frame));
  write_next();
}

void Pipe::allow_writes() {
  writing_ = false;
  write_next();
}

void Pipe::write_next() {
  if (writing_ || ending_ || queue_.empty()) return;
  while (!writing_ && !queue_.empty()) {
    writing_ = true;
    writing_bytes_ = queue_.front().size();
    grpc::ByteBuffer buffer = to_buffer(std::move(queue_.front()));
    outgoing_.Swap(&buffer);  // an assignment would copy it
    queue_.pop_front();
    loop_.begin_operation();
    start_write(outgoing_, write_done_.tag());
    if (loop_.has_succeeded(write_done_)) {
      forget_written();
    } else {
      begin();
    }
  }
  has_replied_ = true;
  end_rest();
}

void Pipe::forget_written() {
  outgoing_.Clear();
  writing_ = false;
  unsent_ -= writing_bytes_;
}

void Pipe::write_done(bool ok) {
  forget_written();
  if (ok) write_next();  // otherwise the read that is always under way ends too, with the reason
  ended();
}

void Pipe::rest(Duration at_most) {
  if (ignored_rests_ == 0) {
    rest_ = at_most;
  } else {
    --ignored_rests_;
  }
}

void Pipe::end_rest() {
  constexpr int kIgnoredRests = 32;
  rest_.reset();
  if (rest_timer_ == 0) return;
  loop_.cancel(std::exchange(rest_timer_, 0));
  loop_.begin_operation();
  read_next();
  if (!loop_.has_succeeded(read_done_)) return;
  ignored_rests_ = kIgnoredRests;  // the frame has been waiting
  loop_.complete_later(read_done_, true);
}

void Pipe::read_next() {
  if (ending_) return;
  begin();
  start_read(&incoming_, read_done_.tag());
}

void Pipe::read_done(bool ok) {
  if (ok && !ending_) {
    Bytes frame = to_bytes(incoming_);
    incoming_.Clear();
    if (const Status good = may_take_frame(); good) {
      has_replied_ = false;
      if (events_ != nullptr) events_->on_frame(std::move(frame));
      // Each read makes gRPC send a packet at once, which tells the peer how much it may send. So the next read begins
      // after the reply to this frame, even if that was posted. An earlier packet would delay the reply, and a later
      // one wakes the peer together with it. If no reply is due, the packet waits for the next frame and leaves with
      // it.
      if (const std::optional<Duration> rest = std::exchange(rest_, std::nullopt)) {
        rest_timer_ = loop_.run_after(*rest, [self = shared_from_this()] { self->end_rest(); });
      } else if (has_replied_) {
        read_next();
      } else {
        loop_.post([self = shared_from_this()] { self->read_next(); });
      }
    } else {
      end(good.error());
      cancel();
    }
  } else if (!ok) {
    end(Error{Errc::connection_closed, {}});
    peer_ended();
  }
  ended();
}

}  // namespace millrace::rpc
