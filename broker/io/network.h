#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "broker/base/host_port.h"
#include "broker/base/output_chain.h"
#include "broker/base/result.h"
#include "broker/io/event_loop.h"

namespace millrace::io {

struct Endpoint {
  std::string host;
  uint16_t port = 0;
  std::string to_string() const { return host_port(host, port); }
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

// The state of TLS 1.3 with AES-GCM in one direction.
struct RecordKeys {
  std::span<const unsigned char> key;  // 16 or 32 bytes
  std::span<const unsigned char, 12> iv;
  uint64_t sequence = 0;  // of the next record
};

// A connected TCP stream with TCP_NODELAY. Belongs to one EventLoop; all calls happen on its thread. Never blocks: try
// an operation, and after would_block request a callback. The destructor closes the stream and drops pending callbacks.
// Any thread may destroy a closed stream, even before the callback that closed it has returned.
class Stream {
 public:
  virtual ~Stream() = default;
  // Returns the number of bytes (> 0). Errors: would_block; connection_closed when the peer has closed the connection;
  // io otherwise.
  virtual Result<size_t> read_some(std::span<std::byte> into) = 0;
  // Sends from the front of `chain` (writev for memory, sendfile for file ranges) and removes the sent bytes. Returns
  // their number, or would_block if it is zero. `chain` must not be empty. After not_cached, it may have sent some
  // bytes.
  virtual Result<size_t> write_some(OutputChain& chain) = 0;
  // Calls back once when the operation can proceed or has failed for good. At most one callback of each kind may be
  // pending.
  virtual void when_readable(std::function<void()> callback) = 0;
  virtual void when_writable(std::function<void()> callback) = 0;
  virtual void close() = 0;
  virtual const Endpoint& peer() const = 0;
  virtual const Endpoint& local() const = 0;
  // Asks the kernel to send all further bytes as TLS records; close() then tries to send TLS's close_notify. Returns
  // false, and changes nothing, if the kernel cannot.
  virtual bool encrypt_writes(const RecordKeys&) { return false; }
};

// Accepts connections until its destruction.
class Listener {
 public:
  virtual ~Listener() = default;
  virtual const Endpoint& local() const = 0;  // with the actual port if port 0 was requested
};

// The only access to the network. Errors of listen(): in_use (port taken), permission_denied, invalid_argument (no such
// local address).
class Network {
 public:
  virtual ~Network() = default;
  // Accepts connections on `at`. The host "" or "::" stands for all addresses, those of IPv4 as well. For each one the
  // accepting thread calls `choose_loop` to select its loop, and `accepted` then runs on that loop. If no file
  // descriptor is free, new connections stay in the kernel's queue, and the listener tries again after a pause.
  virtual Result<std::unique_ptr<Listener>> listen(EventLoop& accept_loop, const Endpoint& at,
                                                   std::function<EventLoop&()> choose_loop,
                                                   std::function<void(std::unique_ptr<Stream>)> accepted) = 0;
  // Calls back on `loop` with a connected stream or an error: connection_refused, timed_out, or not_found for an
  // unknown host.
  virtual void connect(EventLoop& loop, const Endpoint& to, Duration timeout,
                       std::function<void(Result<std::unique_ptr<Stream>>)> connected) = 0;
};

}  // namespace millrace::io
