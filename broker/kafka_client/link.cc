#include "broker/kafka_client/link.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "broker/base/endian.h"

namespace millrace::admin {

void Link::exchange(OutputChain frame, Duration timeout, Done done, Reading reading) {
  ENSURE(loop_.is_current() && !done_);
  if (!stream_ || unread_ != 0) return done(Error{Errc::connection_closed, ""});
  output_ = std::move(frame);
  reading_ = reading;
  received_ = 0;
  done_ = std::move(done);
  limit_time(timeout);
  write();
}

void Link::read_more(BytesView kept, size_t bytes_min, size_t bytes_max, Duration timeout, Done done) {
  ENSURE(loop_.is_current() && !done_ && 0 < bytes_min && bytes_min <= bytes_max && bytes_max <= unread_);
  if (!stream_) return done(Error{Errc::connection_closed, ""});
  reply_ = Bytes::uninitialized(kept.size() + bytes_max);
  std::copy(kept.begin(), kept.end(), reply_.mutable_data());
  received_ = kept.size();
  needed_ = received_ + bytes_min;
  done_ = std::move(done);
  limit_time(timeout);
  read();
}

void Link::limit_time(Duration timeout) {
  constexpr size_t kProgressBytesMin = 16 << 10;
  timer_ = loop_.run_after(timeout, [weak = weak_from_this(), timeout, enough = received_ + kProgressBytesMin] {
    const auto self = weak.lock();
    if (!self) return;
    if (self->reading_ == Reading::in_parts && self->received_ >= enough) return self->limit_time(timeout);
    self->finish(Error{Errc::timed_out, self->stream_->peer().to_string()});
  });
}

void Link::close() {
  stream_.reset();
  if (done_) finish(Error{Errc::connection_closed, ""});
}

bool Link::has_ended() {
  ENSURE(loop_.is_current() && !done_);
  std::array<std::byte, 1> unexpected;
  if (!stream_) return true;
  const Result<size_t> got = stream_->read_some(unexpected);
  return got || got.error().code != Errc::would_block;
}

void Link::write() {
  while (done_ && !output_.empty()) {
    const Result<size_t> written = stream_->write_some(output_);
    if (written) continue;
    if (written.error().code != Errc::would_block) return finish(written.error());
    stream_->when_writable([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->write();
    });
    return;
  }
  if (done_) read();
}

// A large reply is read into its final place.
void Link::read() {
  while (done_) {
    if (!reply_.empty() && received_ == reply_.size()) return finish(std::exchange(reply_, {}));
    const Status step = [this]() -> Status {
      if (reply_.empty()) return read_start();
      TRY_ASSIGN(const size_t got, stream_->read_some({reply_.mutable_data() + received_, reply_.size() - received_}));
      received_ += got;
      unread_ -= got;
      return ok();
    }();
    if (step) continue;
    if (step.error().code != Errc::would_block) return finish(step.error());
    if (!reply_.empty() && received_ >= needed_) return finish(reply_.slice(0, received_));
    stream_->when_readable([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->read();
    });
    return;
  }
}

Status Link::read_start() {
  constexpr size_t kSizeBytes = 4;
  std::array<std::byte, 16384> piece;
  TRY_ASSIGN(const size_t got, stream_->read_some(piece));
  start_.insert(start_.end(), piece.begin(), piece.begin() + static_cast<std::ptrdiff_t>(got));
  if (start_.size() < kSizeBytes) return ok();
  const std::vector<std::byte> start = std::exchange(start_, {});
  const auto size = load_big_endian<int32_t>(start.data());
  if (size <= 0 || (reading_ == Reading::whole && static_cast<size_t>(size) > kReplyBytesMax))
    return Error{Errc::malformed, "a reply of " + std::to_string(size) + " bytes"};
  received_ = start.size() - kSizeBytes;
  if (received_ > static_cast<size_t>(size)) return Error{Errc::malformed, "more bytes than one reply"};
  unread_ = static_cast<size_t>(size) - received_;
  needed_ = reading_ == Reading::whole ? static_cast<size_t>(size) : std::max<size_t>(received_, 1);
  reply_ = Bytes::uninitialized(needed_);
  std::copy(start.begin() + kSizeBytes, start.end(), reply_.mutable_data());
  return ok();
}

void Link::finish(Result<Bytes> result) {
  loop_.cancel(timer_);
  if (!result) stream_.reset();
  reply_ = {};
  const auto keep = shared_from_this();  // the callback may drop the last reference
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace millrace::admin
