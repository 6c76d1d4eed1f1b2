#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>

#include "broker/io/network.h"
#include "broker/io/posix/epoll_event_loop.h"

namespace millrace::io::posix {

class EpollStream;

// Accepts connections for a library that serves two protocols on one port. Passes on the descriptor of each connection
// with its first byte, which stays unread. Stop the loop before this object ends.
class FirstByteListener {
 public:
  static constexpr size_t kSilentMax = 256;  // connections; a further one replaces the oldest
  // Called on the loop. It owns the descriptor.
  using Take = std::function<void(int fd, std::byte first)>;

  // Errors: those of Network::listen.
  static Result<std::unique_ptr<FirstByteListener>> open(Network& network, EpollEventLoop& loop, const Endpoint& at,
                                                         Take take);
  ~FirstByteListener();
  const Endpoint& local() const { return listener_->local(); }

 private:
  using Silent = std::list<std::unique_ptr<Stream>>;
  FirstByteListener() = default;
  void look(Silent::iterator place);

  Take take_;
  Silent silent_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace millrace::io::posix
