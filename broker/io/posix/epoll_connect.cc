#include <cerrno>

#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "broker/io/posix/epoll_network.h"
#include "broker/io/posix/epoll_stream.h"
#include "broker/io/posix/posix_file.h"
#include "broker/io/posix/socket_address.h"

namespace millrace::io::posix {
namespace {

using Connected = std::function<void(Result<std::unique_ptr<Stream>>)>;

// Lets the resolver's thread post to an attempt's loop, which may be destroyed during a slow lookup.
class LoopHandle {
 public:
  explicit LoopHandle(EpollEventLoop& loop) : loop_(&loop) {}
  void post(std::function<void()> task) {
    const MutexLock lock(mutex_);
    if (loop_ != nullptr) loop_->post(std::move(task));
  }
  void close() {
    const MutexLock lock(mutex_);
    loop_ = nullptr;
  }

 private:
  Mutex mutex_;  // only the loop's lock is taken under it
  EpollEventLoop* loop_ GUARDED_BY(mutex_);
};

// One attempt to connect: tries the host's addresses one after another until the timeout. Only its timer keeps it
// alive, so a loop that stops also closes the socket.
class Attempt final : public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(EpollEventLoop& loop, Endpoint to, Connected connected)
      : loop_(loop), to_(std::move(to)), connected_(std::move(connected)) {}
  ~Attempt() { handle_->close(); }
  std::shared_ptr<LoopHandle> handle() const { return handle_; }

  // Loop thread.
  void start(Duration timeout) {
    timer_ = loop_.run_after(timeout, [self = shared_from_this()] {
      self->finish(Error{Errc::timed_out, "connect to " + self->to_.to_string()});
    });
  }
  void resolved(Result<std::vector<SocketAddress>> addresses) {
    if (!connected_) return;  // timed out meanwhile
    if (!addresses) return finish(std::move(addresses).error());
    addresses_ = std::move(*addresses);
    try_next();
  }

 private:
  void try_next() {
    while (next_ < addresses_.size()) {
      const SocketAddress& address = addresses_[next_++];
      const int fd = make_socket(address.family());
      if (fd < 0) {
        last_error_ = system_error(errno, "connect to", to_.to_string());
        continue;
      }
      set_no_delay(fd);
      if (::connect(fd, address.get(), address.length) != 0 && errno != EINPROGRESS) {
        note_error(errno);
        ::close(fd);
        continue;
      }
      Result<std::unique_ptr<EpollStream>> stream = EpollStream::adopt(loop_, fd, to_endpoint(address));
      if (!stream) {
        last_error_ = std::move(stream).error();
        continue;
      }
      fd_ = fd;
      stream_ = std::move(*stream);
      wait();
      return;
    }
    finish(last_error_);
  }
  // A new stream counts as writable. Here only the kernel's report is valid.
  void wait() {
    stream_->when_writable([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->on_writable();
    });
  }
  void on_writable() {
    int number = 0;
    socklen_t length = sizeof number;
    ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &number, &length);
    if (number != 0) {
      note_error(number);
      stream_.reset();
      return try_next();
    }
    SocketAddress peer;
    peer.length = sizeof peer.storage;
    if (::getpeername(fd_, peer.get(), &peer.length) != 0) {
      // Not connected yet: waits for the kernel's next report.
      stream_->expect_writable_edge();
      return wait();
    }
    finish(std::unique_ptr<Stream>(std::move(stream_)));
  }
  void note_error(int number) {
    last_error_ = system_error(number, "connect to", to_.to_string());
    if (number == ECONNREFUSED) last_error_.code = Errc::connection_refused;
    if (number == ETIMEDOUT) last_error_.code = Errc::timed_out;
  }
  void finish(Result<std::unique_ptr<Stream>> outcome) {
    const std::shared_ptr<Attempt> self = shared_from_this();
    stream_.reset();
    loop_.cancel(timer_);
    if (connected_) std::exchange(connected_, nullptr)(std::move(outcome));
  }

  EpollEventLoop& loop_;
  const std::shared_ptr<LoopHandle> handle_ = std::make_shared<LoopHandle>(loop_);
  const Endpoint to_;
  Connected connected_;
  std::vector<SocketAddress> addresses_;
  size_t next_ = 0;
  int fd_ = -1;
  std::unique_ptr<EpollStream> stream_;
  TimerId timer_ = 0;
  Error last_error_{Errc::not_found, ""};
};

}  // namespace

Result<EpollEventLoop*> EpollNetwork::resolver() {
  MutexLock lock(mutex_);
  if (!resolver_) {
    TRY_ASSIGN(resolver_, EpollEventLoop::start("resolver"));
  }
  return resolver_.get();
}

void EpollNetwork::connect(EventLoop& loop, const Endpoint& to, Duration timeout, Connected connected) {
  auto& owner = static_cast<EpollEventLoop&>(loop);
  auto attempt = std::make_shared<Attempt>(owner, to, std::move(connected));
  Result<std::vector<SocketAddress>> addresses = resolve(to, Resolve::numbers_only);
  if (addresses) {
    owner.post([attempt, timeout, addresses = std::move(addresses)]() mutable {
      attempt->start(timeout);
      attempt->resolved(std::move(addresses));
    });
    return;
  }
  owner.post([attempt, timeout] { attempt->start(timeout); });
  Result<EpollEventLoop*> names = resolver();
  if (!names) {
    owner.post([attempt, error = names.error()] { attempt->resolved(error); });
    return;
  }
  (*names)->post([weak = std::weak_ptr(attempt), handle = attempt->handle(), to] {
    if (weak.expired()) return;  // otherwise retries would fill the queue faster than a slow name server empties it
    handle->post([weak, found = resolve(to, Resolve::names)]() mutable {
      if (const auto waiting = weak.lock()) waiting->resolved(std::move(found));
    });
  });
}

}  // namespace millrace::io::posix
