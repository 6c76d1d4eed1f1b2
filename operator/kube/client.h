#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "operator/kube/kinds.h"
#include "operator/kube/object.h"

namespace millrace::kube {

// lost: the watch fell too far behind, or its connection broke, and the server no longer has the missed events (410
// Gone). It is the last event of its watch and has no object. A new watch reports all existing objects, but not those
// that were deleted in between.
enum class Change : uint8_t { added, modified, deleted, lost };

struct WatchEvent {
  Change change;
  Object object;
};

// The objects that a watch reports.
struct WatchScope {
  std::string_view kind;
  std::string_view name_space{};  // "": all namespaces
  // The watch may leave out objects that lack this label, whatever its value is. "": it reports all.
  std::string_view label{};
};

// The destructor ends the watch. No callback runs afterwards.
class Watch {
 public:
  virtual ~Watch() = default;
};

// How an object is deleted. If it does not have the `uid` or the `version`, the deletion fails with conflict.
struct Removal {
  std::string_view uid{};      // "": any
  std::string_view version{};  // its resourceVersion; "": any
  bool keeps_owned = false;    // The objects that it owns stay, and lose their owner reference.
  bool is_urgent = false;      // A pod gets a grace period of one second, even if its deletion is under way.
};

// Treats not_found as success, for a deletion.
inline Status unless_gone(Status status) { return !status && status.error().code == Errc::not_found ? ok() : status; }

inline constexpr std::string_view kFieldManager = "millrace-operator";

// The API server as the operator uses it: get, list, watch, server-side apply, and status updates with optimistic
// concurrency. Implementations: operator/kube/http (a real API server) and operator/local (files in a directory).
// Synchronous and thread-safe. Errors:
//   not_found          the object does not exist
//   already_exists     create: the name is taken
//   conflict           the object has changed since it was read: read it again and decide again
//   invalid_argument   the object breaks its schema; context names the field
//   connection_refused, timed_out, io   the server is unreachable
class Client {
 public:
  virtual ~Client() = default;

  virtual Result<Object> get(const ObjectKey& key) = 0;
  // The objects in `name_space` ("": in all namespaces) that have all labels in `selector`, sorted by namespace and
  // name.
  virtual Result<std::vector<Object>> list(std::string_view kind, std::string_view name_space,
                                           const Labels& selector) = 0;
  // Like list(), but the client of a real API server holds only one page of objects in memory.
  using Visitor = std::function<void(const Object&)>;
  virtual Status for_each(std::string_view kind, std::string_view name_space, const Visitor& visit) {
    TRY_ASSIGN(const std::vector<Object> objects, list(kind, name_space, {}));
    for (const Object& object : objects) visit(object);
    return ok();
  }
  // The Events that regard an object, by its kind, namespace and name.
  virtual Result<std::vector<Object>> events_about(const ObjectKey& key) = 0;
  // Returns the stored object, with uid, resourceVersion, generation and defaults.
  virtual Result<Object> create(const Object& object) = 0;
  // Replaces metadata and spec, but not the status. `object` must have the resourceVersion that was read. The
  // generation grows if anything except metadata changes. An object that is being deleted disappears with its last
  // finalizer.
  virtual Result<Object> update(const Object& object) = 0;
  // Replaces only the status. `object` must have the resourceVersion that was read.
  virtual Result<Object> update_status(const Object& object) = 0;
  // Changes only spec.replicas. `object` must have the resourceVersion that was read.
  virtual Status scale(const Object& object, int32_t replicas) = 0;
  // Server-side apply. Sets the fields in `object`, removes fields that `manager` applied before and that `object` no
  // longer has, and keeps all others. Creates the object if it does not exist. Writes nothing if nothing changes.
  virtual Result<Object> apply(const Object& object, std::string_view manager) = 0;
  // Deletes the object and everything that it owns. An object with finalizers is only marked as being deleted.
  virtual Status remove_with(const ObjectKey& key, const Removal& how) = 0;
  Status remove(const ObjectKey& key, std::string_view uid) { return remove_with(key, {.uid = uid}); }
  // Deletes a pod like remove(), unless a disruption budget forbids it. Error: overloaded; context names the budget.
  virtual Status evict(const ObjectKey& pod, std::string_view uid) = 0;
  // Reports every existing object as added, and then each change, in order for each object. An event may show an
  // outdated state, and the last event may be `lost`. `handler` must not block. It runs on threads of the client, one
  // call at a time per watch.
  virtual Result<std::unique_ptr<Watch>> watch(const WatchScope& scope,
                                               std::function<void(const WatchEvent&)> handler) = 0;
};

}  // namespace millrace::kube
