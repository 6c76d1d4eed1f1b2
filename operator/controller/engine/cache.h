#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/kube/client.h"

namespace millrace::controller {

// What a resource describes: a thing with a name, in the KafkaCluster or KafkaConnect that it refers to.
struct Target {
  kube::ObjectKey parent;
  std::string kind{};  // of the resource
  std::string name{};
  friend auto operator<=>(const Target&, const Target&) = default;
};

// The custom resources, as watches, lists and the operator's own writes have reported them. An entry may be outdated,
// but it never returns to an older version. Thread-safe.
class Cache {
 public:
  using TargetOf = std::function<Target(const kube::Object&)>;
  // `before` is null for a new resource, and `after` for a deleted one. It may call the cache.
  using Listener = std::function<void(const kube::Object* before, const kube::Object* after)>;

  Cache(const Clock& clock, TargetOf target_of, Listener listener)
      : clock_(clock), target_of_(std::move(target_of)), listener_(std::move(listener)) {}

  void put(const kube::Object& object) { store(object, Source::watch); }
  // For the result of a request. It adds no resource, because the watch may have reported the deletion already.
  void update(const kube::Object& object) { store(object, Source::request); }
  // Keeps a successor with another UID.
  void erase(const kube::Object& object);
  // Lists a kind in a namespace ("": in all), unless a list began at most `age` ago. After a slow list, the next one
  // waits longer. Errors: those of kube::Client.
  Status refresh(kube::Client& kube, const std::string& kind, const std::string& name_space, Duration age);

  std::optional<kube::Object> get(const kube::ObjectKey& key) const;
  // `is_ready` selects by the condition Ready.
  std::vector<kube::ObjectKey> keys(const std::string& kind, std::optional<bool> is_ready = {}) const;
  std::vector<kube::Object> list(const std::string& kind) const;
  // The resources with this target. An empty kind or name matches all.
  std::vector<kube::ObjectKey> keys(const Target& target) const;
  std::vector<kube::Object> list(const Target& target) const;
  // The namespaces of the resources with exactly this target. Its time does not grow with their number in a namespace.
  std::vector<std::string> name_spaces(const Target& target) const;
  // The resource with the earliest status.certificateExpires, if any has one.
  std::vector<kube::Object> first_to_expire(const std::string& kind) const;

 private:
  enum class Source : uint8_t { watch, request, list };
  struct Entry {
    std::optional<kube::Object> object;
    std::string text;  // in place of `object` for KafkaTopics and KafkaUsers, which are many, to save memory
    Target target;
    std::string uid;
    std::string version;
    bool is_ready = false;
    std::optional<Timestamp> expires_ms;
    uint64_t lists = 0;  // how many had begun when it was stored

    kube::Object read() const;
  };

  void store(const kube::Object& object, Source source);
  std::vector<kube::Object> get_all(const std::vector<kube::ObjectKey>& keys) const;

  const Clock& clock_;
  const TargetOf target_of_;
  const Listener listener_;
  Mutex list_mutex_;  // one list at a time; lock it before mutex_
  std::map<std::pair<std::string, std::string>, TimePoint> listed_ GUARDED_BY(list_mutex_);
  mutable Mutex mutex_;
  std::map<kube::ObjectKey, Entry> entries_ GUARDED_BY(mutex_);
  std::set<std::pair<Target, kube::ObjectKey>> by_target_ GUARDED_BY(mutex_);
  uint64_t lists_ GUARDED_BY(mutex_) = 0;
  // Recently deleted UIDs, with the value of lists_ at that time. A late watch or a running list may still report them.
  std::map<std::string, uint64_t> deleted_ GUARDED_BY(mutex_);
  std::deque<std::pair<TimePoint, std::string>> deletions_ GUARDED_BY(mutex_);
};

}  // namespace millrace::controller
