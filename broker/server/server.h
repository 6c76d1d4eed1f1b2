#pragma once

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/io/network.h"
#include "broker/server/handler.h"
#include "broker/server/login.h"
#include "broker/server/reactor.h"

namespace millrace::server {

struct ListenerOptions {
  std::string name;                // for example PLAINTEXT
  io::Endpoint at;                 // port 0: any free port
  ListenerGuard* guard = nullptr;  // null: PLAINTEXT
  friend bool operator==(const ListenerOptions&, const ListenerOptions&) = default;
};

struct ServerOptions {
  io::Network* network = nullptr;
  std::vector<io::EventLoop*> loops;  // one reactor for each; the first one also accepts connections
  std::vector<ListenerOptions> listeners;
  ServerConfig config;
  std::span<const Handler> handlers;  // sorted by API key
  Services* services = nullptr;       // must have a clock
};

// Accepts connections on the listeners and distributes them over the reactors. Call open(), stop() and the destructor
// on the owner's thread, metrics() on any. All borrowed objects outlive the server, and the loops must run until stop()
// is done.
class Server {
 public:
  // Binds the listeners and accepts connections at once. Errors: those of Network::listen, with the listener's name.
  static Result<std::unique_ptr<Server>> open(ServerOptions options);
  ~Server();  // call it after stop() is done

  // Returns the listeners with their actual ports, in the order of ServerOptions::listeners.
  std::vector<ListenerOptions> listeners() const;

  // Any thread. Sets the listeners that are open beside those of open(). Connections of a removed listener close after
  // their last reply. If a listener cannot be bound, the server logs why and tries again every kBindPause.
  void set_added_listeners(std::vector<ListenerOptions> wanted);
  static constexpr std::chrono::seconds kBindPause{1};

  // Stops accepting and reading, sends the remaining replies for at most `grace`, and closes all connections. `done`
  // runs on a loop. Requests in the purgatory also count as remaining; shut it down to end them at once.
  void stop(Duration grace, std::function<void()> done);

  // Any thread. Applies to new connections.
  void limit_connections(const ServerConfig& config) {
    shared_.limits.set(config);
    reactors_max_.store(static_cast<size_t>(config.reactors), std::memory_order_relaxed);
  }
  // Any thread.
  const std::shared_ptr<Quotas>& quotas() const { return shared_.quotas; }
  const ThrottleMetrics& connection_waits() const { return shared_.limits.waits(); }
  std::vector<const RequestTimes*> request_times() const;  // of each reactor

  const ServerMetrics& metrics() const { return shared_.metrics; }
  int64_t request_bytes() const { return shared_.memory.used(); }

 private:
  struct Handle;
  struct Added {
    ListenerOptions options;
    std::unique_ptr<io::Listener> socket;  // null until it is bound
    bool has_failed = false;
  };
  explicit Server(ServerOptions options);
  Result<std::unique_ptr<io::Listener>> listen(const ListenerOptions& listener);
  void change_added(const std::vector<ListenerOptions>& wanted);
  void bind_added();
  io::EventLoop& choose_loop();
  void accepted(std::unique_ptr<io::Stream> stream, const ListenerOptions& listener);

  ServerOptions options_;
  Shared shared_;
  std::shared_ptr<Handle> handle_;
  std::unique_ptr<Dispatcher> dispatcher_;
  std::vector<std::unique_ptr<Reactor>> reactors_;
  std::vector<std::unique_ptr<io::Listener>> listeners_;
  std::vector<Added> added_;  // used on the first loop, like the timer
  io::TimerId bind_timer_ = 0;
  std::atomic<uint64_t> last_id_{0};
  std::atomic<size_t> reactors_max_{0};  // that get new connections; 0: all
};

}  // namespace millrace::server
