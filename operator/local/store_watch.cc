#include "broker/base/logger.h"
#include "operator/local/store.h"

namespace millrace::local {

using kube::Change;
using kube::WatchEvent;

// A watch. The undelivered events of an object are merged into one. If there are too many, the watch is lost.
// A deletion is reported even if the addition was not, because the caller may know the object from a list.
struct Store::Subscription {
  std::string kind;
  std::string name_space;
  std::function<void(const kube::WatchEvent&)> handler;
  // Guarded by the store's mutex:
  std::map<ObjectKey, std::vector<kube::WatchEvent>> pending;
  size_t backlog = 0;      // the events in `pending`
  size_t backlog_max = 0;  // includes the initial objects until they are delivered
  bool is_lost = false;

  Mutex delivering;  // held while the handler runs; lock it before the store's mutex
  bool is_over GUARDED_BY(delivering) = false;

  bool wants(const Object& object) const {
    return !is_lost && object.kind() == kind && (name_space.empty() || object.name_space() == name_space);
  }
  void add(kube::Change change, const Object& object);
};

class Store::WatchHandle final : public kube::Watch {
 public:
  WatchHandle(Store& store, std::shared_ptr<Subscription> subscription)
      : store_(store), subscription_(std::move(subscription)) {}
  WatchHandle(const WatchHandle&) = delete;
  WatchHandle& operator=(const WatchHandle&) = delete;
  ~WatchHandle() override {
    {
      const MutexLock lock(store_.mutex_);
      std::erase(store_.subscriptions_, subscription_);
    }
    const MutexLock lock(subscription_->delivering);
    subscription_->is_over = true;
  }

 private:
  Store& store_;
  const std::shared_ptr<Subscription> subscription_;
};

void Store::Subscription::add(Change change, const Object& object) {
  std::vector<WatchEvent>& events = pending[object.key()];
  if (events.empty() || events.back().change == Change::deleted) {
    events.push_back({change, object});
    ++backlog;
  } else {
    events.back() = {change == Change::deleted ? Change::deleted : events.back().change, object};
  }
}

void Store::tell(Change change, const Object& object) {
  for (const std::shared_ptr<Subscription>& subscription : subscriptions_) {
    if (!subscription->wants(object)) continue;
    subscription->add(change, object);
    if (subscription->backlog > subscription->backlog_max) {
      subscription->is_lost = true;
      subscription->pending.clear();
    }
    has_events_ = true;
  }
  if (has_events_) changed_.notify_all();
}

Result<std::unique_ptr<kube::Watch>> Store::watch(const kube::WatchScope& scope,
                                                  std::function<void(const WatchEvent&)> handler) {
  const MutexLock lock(mutex_);
  TRY(refresh());
  auto subscription = std::make_shared<Subscription>();
  subscription->kind = scope.kind;
  subscription->name_space = scope.name_space;
  subscription->handler = std::move(handler);
  for (const auto& [key, stored] : objects_) {
    if (subscription->wants(stored.object)) subscription->add(Change::added, stored.object);
  }
  subscription->backlog_max = subscription->pending.size() + options_.watch_backlog_max;
  if (!subscription->pending.empty()) {
    has_events_ = true;
    changed_.notify_all();
  }
  subscriptions_.push_back(subscription);
  return std::unique_ptr<kube::Watch>(std::make_unique<WatchHandle>(*this, std::move(subscription)));
}

Status Store::pump() {
  std::vector<std::shared_ptr<Subscription>> all;
  Status refreshed = ok();
  {
    const MutexLock lock(mutex_);
    refreshed = refresh();
    has_events_ = false;
    all = subscriptions_;
  }
  for (const std::shared_ptr<Subscription>& subscription : all) {
    const MutexLock delivering(subscription->delivering);
    if (subscription->is_over) continue;
    std::map<ObjectKey, std::vector<WatchEvent>> pending;
    bool is_lost = false;
    {
      const MutexLock lock(mutex_);
      pending.swap(subscription->pending);
      subscription->backlog = 0;
      subscription->backlog_max = options_.watch_backlog_max;
      is_lost = subscription->is_lost;
    }
    if (is_lost) {
      subscription->is_over = true;
      subscription->handler({Change::lost, Object()});
      continue;
    }
    for (const auto& [key, events] : pending) {
      for (const WatchEvent& event : events) subscription->handler(event);
    }
  }
  return refreshed;
}

void Store::wait_for_change(Duration timeout) {
  const MutexLock lock(mutex_);
  if (!has_events_ && !interrupted_) changed_.wait_for(mutex_, timeout);
  interrupted_ = false;
}

void Store::interrupt() {
  const MutexLock lock(mutex_);
  interrupted_ = true;
  changed_.notify_all();
}

StorePump::StorePump(Store& store) : store_(store), thread_([this] { run(); }) {}

StorePump::~StorePump() {
  stopping_ = true;
  store_.interrupt();
  thread_.join();
}

void StorePump::run() {
  const Logger log("local");
  bool was_failing = false;
  while (!stopping_) {
    const Status pumped = store_.pump();
    if (!pumped && !was_failing) log.error("cannot read objects", {{"error", pumped.error().to_string()}});
    was_failing = !pumped;
    store_.wait_for_change(kPollInterval);
  }
}

}  // namespace millrace::local
