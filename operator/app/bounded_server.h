#pragma once

#include <atomic>
#include <future>
#include <list>

#include <httplib.h>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/tls/openssl.h"
#include "broker/tls/stores.h"

namespace millrace::app {

// An HTTP server that bounds what cpp-httplib does not: the number of connections, the size of a request's headers,
// and the total time for a request and for its response. Each connection has a thread and carries one request.
// At the limit, the oldest connection that waits for its client makes room. The task queue must have a single thread.
class BoundedServer final : public httplib::Server {
 public:
  static constexpr size_t kConnectionsMax = 128;

  explicit BoundedServer(const Clock& clock) : clock_(clock) {}
  ~BoundedServer() override;

  // Error: invalid_config.
  Status use_tls(const tls::KeyPair& keys);
  void use_tls(tls::Owned<SSL_CTX, SSL_CTX_free> context) { tls_ = std::move(context); }
  // Call it after binding. A browser opens more connections at once than the library's backlog of five.
  void extend_backlog();

 private:
  struct Connection {
    Mutex mutex;                             // a leaf
    socket_t socket GUARDED_BY(mutex) = -1;  // -1 once it is closed
    std::atomic<bool> waits_for_client{true};
    bool is_dropped = false;
    std::future<void> thread;  // It is the last member, because its destructor waits for the thread.
  };

  bool process_and_close_socket(socket_t socket) override;
  bool make_room();
  void serve(socket_t socket, std::atomic<bool>& waits_for_client);

  const Clock& clock_;
  tls::Owned<SSL_CTX, SSL_CTX_free> tls_;
  std::atomic<bool> is_stopping_{false};
  std::list<Connection> connections_;  // oldest first
};

}  // namespace millrace::app
