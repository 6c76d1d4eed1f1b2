#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/mutex.h"
#include "operator/kube/client.h"

namespace millrace::kube {

// A client with faults, for tests of code that uses an API server. It forwards calls to another client, counts them,
// and makes the selected ones fail. Thread-safe.
class FaultyClient final : public Client {
 public:
  enum class Fault : uint8_t {
    fails,           // io; nothing is written
    answer_is_lost,  // timed_out; the object is written
    conflicts,       // conflict; nothing is written, as if another client had changed the object
    dies_before,     // nothing is written, and all later calls fail: the caller has crashed
    dies_after,      // the object is written, and all later calls fail
  };

  explicit FaultyClient(Client& below) : below_(below) {}

  // Makes the `n`-th write from now on fail once in this way; 0 is the next write.
  void fault_at_write(int64_t n, Fault fault);
  // Call it before and after each change outside the API server. Such a change counts and fails like a write of this
  // client.
  std::optional<Error> on_outside_write(bool is_done);
  // Sets a function that is called with every object before it is deleted. Set it before the first call.
  void on_remove(std::function<void(const ObjectKey&)> told) { on_remove_ = std::move(told); }
  // Until `words` is "", every eviction is refused with this message: by a disruption budget, or with another error.
  void refuse_evictions(std::string words, Errc code = Errc::overloaded);
  // From now on, get() for objects of this kind fails with permission_denied.
  void forbid_get(std::string kind);
  // While false, every call fails with connection_refused.
  void set_reachable(bool is_reachable);
  // Watches that start after this call report every event twice.
  void repeat_events() { repeats_events_ = true; }
  // Stops all watches and reports them as lost.
  void lose_watches();

  // The number of all calls, and of those that write.
  int64_t calls() const;
  int64_t writes() const;
  bool is_dead() const;
  // The number of get calls for a kind; below: the number of list calls, and of the objects that they returned.
  int64_t gets(const std::string& kind) const;
  int64_t lists(const std::string& kind) const;
  int64_t objects_listed(const std::string& kind) const;

  Result<Object> get(const ObjectKey& key) override;
  Result<std::vector<Object>> list(std::string_view kind, std::string_view name_space, const Labels& selector) override;
  Result<std::vector<Object>> events_about(const ObjectKey& key) override;
  Result<Object> create(const Object& object) override;
  Result<Object> update(const Object& object) override;
  Result<Object> update_status(const Object& object) override;
  Status scale(const Object& object, int32_t replicas) override;
  Result<Object> apply(const Object& object, std::string_view manager) override;
  Status remove_with(const ObjectKey& key, const Removal& how) override;
  Status evict(const ObjectKey& pod, std::string_view uid) override;
  Result<std::unique_ptr<Watch>> watch(const WatchScope& scope,
                                       std::function<void(const WatchEvent&)> handler) override;

 private:
  struct Listener;
  class Handle;
  struct Reads {
    int64_t gets = 0;
    int64_t lists = 0;
    int64_t objects = 0;
  };

  template <class Made>
  Made write(const std::function<Made()>& make);
  std::optional<Error> before_call();
  std::optional<Error> before_write();
  std::optional<Error> after_write();

  Client& below_;
  std::function<void(const ObjectKey&)> on_remove_;
  std::atomic<bool> repeats_events_ = false;
  mutable Mutex mutex_;  // a leaf
  int64_t calls_ GUARDED_BY(mutex_) = 0;
  int64_t writes_ GUARDED_BY(mutex_) = 0;
  int64_t fault_at_ GUARDED_BY(mutex_) = -1;
  Fault fault_ GUARDED_BY(mutex_) = Fault::fails;
  bool is_dead_ GUARDED_BY(mutex_) = false;
  bool is_reachable_ GUARDED_BY(mutex_) = true;
  Error no_eviction_ GUARDED_BY(mutex_){Errc::overloaded, {}};
  std::string forbidden_ GUARDED_BY(mutex_);  // a kind
  std::map<std::string, Reads> reads_ GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<Listener>> listeners_ GUARDED_BY(mutex_);
};

}  // namespace millrace::kube
