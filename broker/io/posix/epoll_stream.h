#pragma once

#include <functional>
#include <memory>

#include "broker/io/network.h"
#include "broker/io/posix/epoll_event_loop.h"

namespace millrace::io::posix {

// A Stream on a non-blocking socket. Its loop watches the socket edge-triggered from the start, and the stream
// remembers its readiness, so that waiting costs no system call.
class EpollStream final : public Stream, private Watched {
 public:
  // Takes ownership of the descriptor, even if it fails. Loop thread.
  static Result<std::unique_ptr<EpollStream>> adopt(EpollEventLoop& loop, int fd, Endpoint peer);
  ~EpollStream() override;

  Result<size_t> read_some(std::span<std::byte> into) override;
  Result<size_t> write_some(OutputChain& chain) override;
  void when_readable(std::function<void()> callback) override;
  void when_writable(std::function<void()> callback) override;
  void close() override;
  bool encrypt_writes(const RecordKeys& keys) override;
  // Call for a socket that is still connecting: it is not writable until the kernel says so.
  void expect_writable_edge() { writable_ = false; }
  // Like read_some() for one byte, which stays unread.
  Result<std::byte> peek();
  // Like close(), but the descriptor stays open and belongs to the caller.
  int release();
  const Endpoint& peer() const override { return peer_; }
  const Endpoint& local() const override { return local_; }

 private:
  EpollStream(EpollEventLoop& loop, int fd, Endpoint peer);
  void on_events(uint32_t epoll_events) override;
  void call_soon();
  Result<size_t> write_memory(OutputChain& chain);
  Result<size_t> write_file(const SourceRange& range);
  Result<size_t> write_copied(const SourceRange& range);
  Error failure(const char* action);

  EpollEventLoop& loop_;
  int fd_;
  bool readable_ = true;  // true until a read has returned would_block since the last edge
  bool writable_ = true;
  bool encrypts_ = false;
  bool ended_ = false;  // an edge reported the peer's end or an error; reads may still return data before it
  std::function<void()> on_readable_;
  std::function<void()> on_writable_;
  // Lets posted callbacks check that the stream still exists.
  std::shared_ptr<EpollStream*> self_;
  const Endpoint peer_;
  const Endpoint local_;
};

// Creates a non-blocking, close-on-exec socket with TCP_NODELAY.
int make_socket(int family);
void set_no_delay(int fd);
void set_keep_alive(int fd);

}  // namespace millrace::io::posix
