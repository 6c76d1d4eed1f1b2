#pragma once

#include <cstddef>
#include <memory>

#include "broker/base/result.h"
#include "broker/io/event_loop.h"
#include "broker/rpc/frame.h"
#include "broker/rpc/wire/handshake.h"

namespace millrace::rpc {

// Receives the events of one stream, on its loop and never from within a call of the stream. A handler may destroy the
// stream.
class ByteStreamEvents {
 public:
  virtual ~ByteStreamEvents() = default;
  // The peer has accepted this side's stream. Called only on the side that opened it, before the first frame.
  virtual void on_admitted() {}
  virtual void on_frame(Bytes frame) = 0;
  // The last event. Not called after close().
  virtual void on_closed(const Error& why) = 0;
};

// One end of a bidirectional gRPC stream of opaque messages. Frames arrive in order and at most once; the stream breaks
// instead of losing one. It reads the next frame only after the previous one is handled, and the peer's flow-control
// window closes meanwhile. All calls happen on the stream's loop. Destruction closes the stream.
class ByteStream {
 public:
  virtual ~ByteStream() = default;
  virtual void send(Frame frame) = 0;       // never waits; a closed stream drops the frame
  virtual size_t unsent_bytes() const = 0;  // accepted here but not yet by the transport
  // A hint from within on_frame(): the caller expects no frame before its next send(). The stream then reads the next
  // frame together with that send, or after `at_most`. It ignores the hint for a while after it has delayed a frame.
  virtual void rest(Duration at_most) = 0;
  virtual void close() = 0;
};

// Accepts the streams that peers open to one method.
class ByteStreamAcceptor {
 public:
  virtual ~ByteStreamAcceptor() = default;
  // Returns a QueueEventLoop of the server. Any thread; called before the stream exists.
  virtual io::EventLoop& loop_for_stream() = 0;
  // Called on that loop, before the stream's first event. The returned events outlive the stream; null refuses it.
  virtual ByteStreamEvents* accept(std::unique_ptr<ByteStream> stream, const Identity& caller) = 0;
};

}  // namespace millrace::rpc
