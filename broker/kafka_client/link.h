#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/output_chain.h"
#include "broker/base/result.h"
#include "broker/io/network.h"

namespace millrace::admin {

// A connection to a broker with one request at a time. It belongs to its event loop: call all methods there. After an
// error the link cannot be used again.
class Link : public std::enable_shared_from_this<Link> {
 public:
  using Done = std::function<void(Result<Bytes> frame)>;
  static constexpr size_t kReplyBytesMax = 64u << 20;
  enum class Reading : uint8_t { whole, in_parts };

  Link(io::EventLoop& loop, std::unique_ptr<io::Stream> stream) : loop_(loop), stream_(std::move(stream)) {}

  // Sends `frame` and calls `done` once with the reply, without its size field. With `in_parts`, it gets only the bytes
  // that have arrived with that field. Errors: timed_out, connection_closed, io, malformed (the reply has an invalid
  // size, or is read whole and is larger than kReplyBytesMax).
  void exchange(OutputChain frame, Duration timeout, Done done, Reading reading = Reading::whole);
  size_t unread_bytes() const { return unread_; }  // of a reply that is read in parts
  // Calls `done` with a copy of `kept`, followed by as many further bytes of the reply as have arrived, within the
  // limits. It times out if less than 16 KiB arrive within `timeout`.
  void read_more(BytesView kept, size_t bytes_min, size_t bytes_max, Duration timeout, Done done);
  void close();
  // Whether the other side has closed the connection. Only between exchanges.
  bool has_ended();

 private:
  void limit_time(Duration timeout);
  void write();
  void read();
  Status read_start();  // reads the size of the reply, and allocates it
  void finish(Result<Bytes> result);

  io::EventLoop& loop_;
  std::unique_ptr<io::Stream> stream_;
  OutputChain output_;
  std::vector<std::byte> start_;  // of the reply, until its size is known
  Bytes reply_;
  size_t received_ = 0;  // of reply_
  size_t needed_ = 0;    // of reply_
  size_t unread_ = 0;    // of the whole reply
  Reading reading_ = Reading::whole;
  Done done_;
  io::TimerId timer_ = 0;
};

}  // namespace millrace::admin
