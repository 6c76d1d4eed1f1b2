#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/io/file_system.h"
#include "broker/io/random.h"
#include "operator/kube/client.h"
#include "operator/local/object_files.h"

namespace millrace::local {

// Pause between attempts to lock the directory while another process writes.
inline constexpr std::chrono::milliseconds kLockPause{5};
inline constexpr int kLockAttemptsMax = 1000;

// The largest number of undelivered changed objects in a watch. With one more the watch is lost, like on an API server
// that has dropped old revisions. The objects that exist when the watch starts do not count.
inline constexpr size_t kWatchBacklogMax = 10'000;
inline constexpr std::chrono::hours kEventTime{1};  // older Events are deleted when a new one is created

using kube::Labels;
using kube::Object;
using kube::ObjectKey;

// The checks of an API server for a new or changed object: fills in defaults, and rejects an object that breaks its
// schema (invalid_argument). `before` is null for a new object. Pure.
using Admit = std::function<Result<Object>(const Object& after, const Object* before)>;

struct StoreOptions {
  std::string directory;  // created if it does not exist; object_files.h describes it
  io::FileSystem* fs = nullptr;
  Clock* clock = nullptr;
  io::Random* random = nullptr;
  Admit admit;  // empty: every object is accepted unchanged
  size_t watch_backlog_max = kWatchBacklogMax;
};

// A kube::Client without Kubernetes: objects are files in a directory. Several processes may use the same directory.
// Each change takes the directory's lock and increases its revision, which tells the other processes about the change.
// Objects without a namespace get the namespace "default". Deleting an object also deletes the objects that have no
// other owner.
//
// Thread-safe. pump() delivers the events of watches, and the owner must call it regularly (StorePump does that on a
// thread). Handlers run inside pump(). They may call every method, but must not destroy a watch.
class Store final : public kube::Client {
 public:
  // Errors: those of FileSystem; timed_out if another process holds the lock for kLockAttemptsMax pauses.
  static Result<std::unique_ptr<Store>> open(StoreOptions options);

  Result<Object> get(const ObjectKey& key) override;
  Result<std::vector<Object>> list(std::string_view kind, std::string_view name_space, const Labels& selector) override;
  Result<std::vector<Object>> events_about(const ObjectKey& key) override;
  Result<Object> create(const Object& object) override;
  Result<Object> update(const Object& object) override;
  Result<Object> update_status(const Object& object) override;
  Status scale(const Object& object, int32_t replicas) override;
  // Lists are replaced as a whole, except finalizers and ownerReferences, which are merged.
  Result<Object> apply(const Object& object, std::string_view manager) override;
  Status remove_with(const ObjectKey& key, const kube::Removal& how) override;
  // Disruption budgets do not apply on the local backend.
  Status evict(const ObjectKey& pod, std::string_view uid) override { return remove(pod, uid); }
  Result<std::unique_ptr<kube::Watch>> watch(const kube::WatchScope& scope,
                                             std::function<void(const kube::WatchEvent&)> handler) override;

  // Reads the changes of other processes and delivers all pending events to the watches. Call it from one thread at a
  // time.
  Status pump();
  // Waits for work for pump(), for at most `timeout`. interrupt() ends the wait.
  void wait_for_change(Duration timeout);
  void interrupt();

 private:
  class WatchHandle;
  struct Subscription;

  explicit Store(StoreOptions options);
  // Locks the directory and updates objects_ from the disk. The lock is held while the result exists.
  Result<std::unique_ptr<io::FileLock>> begin_change() REQUIRES(mutex_);
  Status refresh() REQUIRES(mutex_);  // reads the directory again if another process has changed it
  Status reread(int64_t revision) REQUIRES(mutex_);
  Status raise_revision() REQUIRES(mutex_);
  Status write(const StoredObject& stored) REQUIRES(mutex_);  // follows raise_revision()
  // Stores the object under a new revision.
  Result<Object> put(StoredObject stored, kube::Change told) REQUIRES(mutex_);
  Result<Object> create_locked(const Object& given, StoredObject::Applied applied) REQUIRES(mutex_);
  Status forget_old_events() REQUIRES(mutex_);
  Result<Object> replace_locked(const StoredObject& before, const Object& wanted, StoredObject::Applied applied)
      REQUIRES(mutex_);
  Status release_owned(const ObjectKey& key);
  Status end(const ObjectKey& key) REQUIRES(mutex_);  // deletes the object, or marks it as being deleted
  Status drop(const ObjectKey& key) REQUIRES(mutex_);
  Status collect_garbage() REQUIRES(mutex_);
  // The stored object that `object` was read from. Error: conflict if it has changed since.
  Result<const StoredObject*> find_newest(const Object& object) REQUIRES(mutex_);
  void tell(kube::Change change, const Object& object) REQUIRES(mutex_);

  const StoreOptions options_;
  ObjectFiles files_ GUARDED_BY(mutex_);
  Mutex mutex_;  // lock it after a Subscription's mutex and before the directory's lock
  Condition changed_;
  Condition pause_;  // never notified; only its timeout is used
  bool interrupted_ GUARDED_BY(mutex_) = false;
  bool has_events_ GUARDED_BY(mutex_) = false;
  int64_t revision_ GUARDED_BY(mutex_) = -1;  // revision of objects_; -1: unknown
  std::map<ObjectKey, StoredObject> objects_ GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<Subscription>> subscriptions_ GUARDED_BY(mutex_);
};

// The thread that calls Store::pump(): at once after changes of this process, and every kPollInterval for changes of
// other processes. The destructor stops it.
class StorePump {
 public:
  static constexpr std::chrono::milliseconds kPollInterval{50};

  explicit StorePump(Store& store);
  ~StorePump();

 private:
  void run();

  Store& store_;
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

}  // namespace millrace::local
