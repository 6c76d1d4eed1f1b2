#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <set>

#include "broker/base/backoff.h"
#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/kube/object.h"

namespace millrace::controller {

// In descending order. Each priority has its own limit of workers, so work that hangs delays no other priority.
enum class Priority : uint8_t {
  check,      // watches and health checks
  cluster,    // KafkaClusters
  dependent,  // kinds that only talk to their cluster
  mirror,     // A call waits long for a source that is down.
  connect,    // So does a call to workers that hang.
};
inline constexpr std::array<size_t, 5> kWorkersMax{4, 8, 8, 32, 200};

// The objects to reconcile, with their due times. Each key is queued once, with the earliest requested time. If a key
// is requested while a worker handles it, it is due again afterwards, so that no change is missed. Thread-safe.
class Queue {
 public:
  static constexpr size_t kKeysMax = 100'000;  // of each priority
  static constexpr Duration kRetryMin = std::chrono::milliseconds(100);
  static constexpr Duration kRetryMax = std::chrono::seconds(30);

  explicit Queue(const Clock& clock) : clock_(clock) {}

  // A key always has the same priority. Returns false if the queue is full.
  bool add(const kube::ObjectKey& key, Priority priority, Duration delay = Duration::zero());

  // Waits for a due key. The caller must call done() for it. Returns nothing once the queue is closed.
  std::optional<kube::ObjectKey> take();
  // Like take(), but does not wait, and leaves the keys below `lowest`.
  std::optional<kube::ObjectKey> take_due(Priority lowest = Priority::connect);
  void done(const kube::ObjectKey& key);
  void close();

  // Whether the key is waiting or being handled.
  bool contains(const kube::ObjectKey& key) const;
  // How long the oldest of the keys in work has been handled, down to the priority `lowest`; zero if there is none.
  Duration longest_work(Priority lowest) const;
  // The number of waiting keys, without checks.
  size_t size() const;

 private:
  struct Work {
    Priority priority;
    TimePoint since;
    std::optional<TimePoint> again{};  // when the key is due again
  };
  struct Level {
    std::set<std::pair<TimePoint, kube::ObjectKey>> order;
    size_t workers = 0;
  };

  bool add_locked(const kube::ObjectKey& key, Priority priority, TimePoint due) REQUIRES(mutex_);
  // The time of the priority's next key; none if it has no key or no free worker.
  std::optional<TimePoint> next_due(size_t priority) const REQUIRES(mutex_);
  std::optional<kube::ObjectKey> take_due_locked(Priority lowest) REQUIRES(mutex_);

  const Clock& clock_;
  mutable Mutex mutex_;  // a leaf
  Condition changed_;
  bool closed_ GUARDED_BY(mutex_) = false;
  std::map<kube::ObjectKey, TimePoint> due_ GUARDED_BY(mutex_);
  std::array<Level, kWorkersMax.size()> levels_ GUARDED_BY(mutex_);
  std::map<kube::ObjectKey, Work> working_ GUARDED_BY(mutex_);
};

}  // namespace millrace::controller
