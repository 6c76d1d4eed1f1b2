#include "broker/server/server.h"

#include <algorithm>
#include <utility>

#include "broker/base/ensure.h"
#include "broker/server/connection.h"
#include "broker/server/dispatch.h"
#include "broker/server/services.h"

namespace millrace::server {

// The network's reference to the server. It is empty once the server is destroyed, so a connection accepted at that
// moment is dropped.
struct Server::Handle {
  Mutex mutex;  // locked before all other mutexes, while a connection is accepted
  Server* server GUARDED_BY(mutex) = nullptr;
  io::EventLoop* any_loop = nullptr;
  std::atomic<bool> is_stopping{false};  // a task of the first loop that finds it false may use the server

  io::EventLoop& choose_loop() {
    MutexLock lock(mutex);
    return server != nullptr ? server->choose_loop() : *any_loop;
  }
  void accepted(std::unique_ptr<io::Stream> stream, const ListenerOptions& listener) {
    MutexLock lock(mutex);
    if (server != nullptr) server->accepted(std::move(stream), listener);
  }
  void close() {
    MutexLock lock(mutex);
    server = nullptr;
  }
};

Result<std::unique_ptr<Server>> Server::open(ServerOptions options) {
  ENSURE(!options.loops.empty() && options.services != nullptr && options.services->clock != nullptr);
  std::unique_ptr<Server> server(new Server(std::move(options)));
  Server& self = *server;
  self.shared_.disk = self.options_.services->disk;
  self.handle_->any_loop = self.options_.loops.front();
  {
    MutexLock lock(self.handle_->mutex);
    self.handle_->server = &self;
  }
  for (const ListenerOptions& listener : self.options_.listeners) {
    TRY_ASSIGN(std::unique_ptr<io::Listener> bound, self.listen(listener));
    self.listeners_.push_back(std::move(bound));
  }
  return server;
}

Result<std::unique_ptr<io::Listener>> Server::listen(const ListenerOptions& listener) {
  Result<std::unique_ptr<io::Listener>> bound = options_.network->listen(
      *options_.loops.front(), listener.at, [handle = handle_]() -> io::EventLoop& { return handle->choose_loop(); },
      [handle = handle_, listener](std::unique_ptr<io::Stream> stream) {
        handle->accepted(std::move(stream), listener);
      });
  if (bound) return bound;
  Error error = std::move(bound).error();
  error.context = "listener " + listener.name + ": " + error.context;
  return error;
}

void Server::set_added_listeners(std::vector<ListenerOptions> wanted) {
  options_.loops.front()->post([this, handle = handle_, wanted = std::move(wanted)] {
    if (!handle->is_stopping) change_added(wanted);
  });
}

void Server::change_added(const std::vector<ListenerOptions>& wanted) {
  std::vector<Added> before = std::exchange(added_, {});
  for (const ListenerOptions& listener : wanted) added_.push_back({listener});
  for (Added& old : before) {
    const auto same =
        std::find_if(added_.begin(), added_.end(), [&](const Added& each) { return each.options == old.options; });
    if (same != added_.end()) {
      *same = std::move(old);
      continue;
    }
    old.socket.reset();
    shared_.log.info("listener closed", {{"listener", old.options.name}});
    for (const std::unique_ptr<Reactor>& reactor : reactors_) {
      // stop() posts through this loop, too, so the reactor still exists.
      reactor->loop().post([raw = reactor.get(), name = old.options.name] { raw->drain_listener(name); });
    }
  }
  bind_added();
}

void Server::bind_added() {
  io::EventLoop& loop = *options_.loops.front();
  loop.cancel(bind_timer_);
  bool waits = false;
  for (Added& added : added_) {
    if (added.socket) continue;
    Result<std::unique_ptr<io::Listener>> bound = listen(added.options);
    if (bound) {
      added.socket = std::move(*bound);
      shared_.log.info("listener opened", {{"listener", added.options.name}, {"at", added.options.at.to_string()}});
      continue;
    }
    waits = true;
    if (std::exchange(added.has_failed, true)) continue;
    shared_.log.error("cannot open an added listener; the broker keeps trying", {{"error", bound.error().to_string()}});
  }
  if (waits) bind_timer_ = loop.run_after(kBindPause, [this] { bind_added(); });
}

Server::Server(ServerOptions options)
    : options_(std::move(options)),
      shared_(options_.config, *options_.services->clock),
      handle_(std::make_shared<Handle>()),
      dispatcher_(std::make_unique<Dispatcher>(options_.handlers, *options_.services)) {
  shared_.dispatcher = dispatcher_.get();
  for (io::EventLoop* loop : options_.loops)
    reactors_.push_back(std::make_unique<Reactor>(shared_, *loop, options_.handlers.size()));
}

Server::~Server() {
  handle_->close();
  for (const std::unique_ptr<Reactor>& reactor : reactors_) ENSURE(reactor->load() == 0);
}

std::vector<ListenerOptions> Server::listeners() const {
  std::vector<ListenerOptions> bound = options_.listeners;
  for (size_t i = 0; i < listeners_.size(); ++i) bound[i].at = listeners_[i]->local();
  return bound;
}

std::vector<const RequestTimes*> Server::request_times() const {
  std::vector<const RequestTimes*> times;
  times.reserve(reactors_.size());
  for (const std::unique_ptr<Reactor>& reactor : reactors_) times.push_back(&reactor->times());
  return times;
}

io::EventLoop& Server::choose_loop() {
  const size_t wanted = reactors_max_.load(std::memory_order_relaxed);
  const auto used = std::span(reactors_).first(wanted == 0 ? reactors_.size() : std::min(wanted, reactors_.size()));
  const auto least =
      std::min_element(used.begin(), used.end(), [](const auto& a, const auto& b) { return a->load() < b->load(); });
  (*least)->count_in_advance();
  return (*least)->loop();
}

void Server::accepted(std::unique_ptr<io::Stream> stream, const ListenerOptions& listener) {
  const auto found = std::find_if(reactors_.begin(), reactors_.end(),
                                  [](const auto& reactor) { return reactor->loop().is_current(); });
  ENSURE(found != reactors_.end());
  Reactor& reactor = **found;
  if (handle_->is_stopping) return reactor.uncount();
  shared_.metrics.accepted.add();
  const auto refuse = [&](std::string_view why) {
    shared_.metrics.closed[static_cast<size_t>(CloseReason::limit)].add();
    shared_.refused.warn("connection refused", stream->peer().to_string(), why);
    reactor.uncount();
  };
  // The quota of the address comes first, so that its refused connections do not use up the broker's rate.
  if (const std::shared_ptr<QuotaBucket> bucket = shared_.quotas->of_address(stream->peer().host)) {
    if (const Throttle throttle = bucket->take_unless_throttled(1); throttle > Throttle::zero()) {
      refuse("the quota connection_creation_rate of the address is used up");
      return reactor.close_after(std::move(stream), throttle);
    }
  }
  const Duration penalty = listener.guard ? listener.guard->penalty_of(stream->peer().host) : Duration::zero();
  if (penalty > ConnectionLimits::kWaitMax) return refuse("too many logins from the address have failed");
  const ConnectionLimits::Admission admission = shared_.limits.add(stream->peer().host);
  if (!admission.refusal.empty()) return refuse(admission.refusal);
  auto info = std::make_shared<ConnectionInfo>();
  info->id = last_id_.fetch_add(1) + 1;
  info->peer = stream->peer();
  info->local = stream->local();
  info->listener = listener.name;
  info->loop = &reactor.loop();
  ListenerGuard::Guarded guarded{.stream = std::move(stream), .login = nullptr};
  if (listener.guard != nullptr) guarded = listener.guard->guard(std::move(guarded.stream), reactor.loop());
  info->login = guarded.login;
  const auto connection = std::make_shared<Connection>(shared_, reactor, std::move(guarded.stream), std::move(info));
  const Throttle wait = std::max(admission.wait, std::chrono::ceil<Throttle>(penalty));
  connection->mute(wait);
  if (guarded.login) connection->await_login(guarded.frame_bytes_max, wait + guarded.time_max);
  reactor.add(connection);
}

void Server::stop(Duration grace, std::function<void()> done) {
  handle_->is_stopping = true;
  listeners_.clear();
  // Each reactor reports once it has drained. The last one calls `done`.
  struct Stopping {
    std::atomic<size_t> left;
    std::function<void()> done;
  };
  auto stopping = std::make_shared<Stopping>();
  stopping->left = reactors_.size();
  stopping->done = std::move(done);
  // Posts through the accepting loop, so that connections which it has handed over reach their reactors first.
  options_.loops.front()->post([this, stopping, grace] {
    options_.loops.front()->cancel(bind_timer_);
    added_.clear();
    for (const std::unique_ptr<Reactor>& reactor : reactors_) {
      reactor->loop().post([raw = reactor.get(), stopping, grace] {
        const io::TimerId timer = raw->loop().run_after(grace, [raw] { raw->close_all(); });
        raw->drain([raw, stopping, timer] {
          raw->loop().cancel(timer);
          if (stopping->left.fetch_sub(1) == 1) stopping->done();
        });
      });
    }
  });
}

}  // namespace millrace::server
