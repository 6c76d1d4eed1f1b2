#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/api/kafka_topic.h"
#include "operator/kube/object.h"

namespace millrace::controller {

// Maps each topic of a cluster to the KafkaTopics that describe it, so that reconciling one topic does not read all
// KafkaTopics. An index of the kind KafkaGroup or KafkaSchema does the same for groups or subjects.
//
// The cluster and the topic name of a KafkaTopic never change, so updates may arrive in any order. The index may still
// have KafkaTopics that were deleted: callers must check with the API server before they act on an entry, and remove
// outdated entries. After a namespace has been listed, and while its events are added, the index has every existing
// KafkaTopic. Thread-safe.
class TopicIndex {
 public:
  explicit TopicIndex(const Clock& clock, const char* kind = "KafkaTopic") : clock_(clock), kind_(kind) {}
  const char* kind() const { return kind_; }

  static constexpr size_t kVersionsKept = 2;  // a reconciliation writes the finalizer and the status

  void put(const kube::Object& topic);
  // Records the newest version of an indexed object, as a watch reports it, until a reconciliation has handled that
  // version.
  void note_told(const kube::Object& topic);
  // The newest known version, if the next reconciliation can begin with it instead of reading the KafkaTopic.
  std::optional<kube::Object> take_known(const std::string& name_space, const std::string& name);
  // Keeps the object for the next reconciliation, which must follow soon because the topic waits for something.
  void keep(const kube::Object& topic);
  // Records that a reconciliation has read or written this version, so that an event about it needs no reconciliation.
  void note_seen(const kube::Object& topic);
  bool has_news(const std::string& name_space, const std::string& name) const;
  // `uid` identifies the deleted object; "" matches any.
  void forget(const std::string& name_space, const std::string& name, const std::string& uid);

  // Call begin_list before and end_list after listing a namespace, or all namespaces if it is "". end_list removes the
  // entries that are older than begin_list.
  struct List {
    uint64_t number = 0;
    TimePoint begun;
  };
  List begin_list();
  void end_list(const std::string& name_space, const List& list);
  // Whether the last list of the namespace, or of all namespaces, began at most `ago` before now. A slow list counts
  // for a few times its duration longer.
  bool is_listed(const std::string& name_space, Duration ago = Duration::max()) const;

  // The KafkaTopic with the `rank`-th oldest claim to the topic, where 0 is the oldest, if that claim is older than
  // `topic`'s.
  std::optional<kube::ObjectKey> older_than(const api::KafkaTopic& topic, size_t rank) const;
  // All KafkaTopics that describe the same topic as `topic`, including `topic`.
  std::vector<kube::ObjectKey> claims_like(const kube::Object& topic) const;
  std::vector<kube::ObjectKey> topics_of(const kube::ObjectKey& cluster) const;

 private:
  using Group = std::pair<kube::ObjectKey, std::string>;  // cluster, name in Kafka
  struct Claim {
    std::string created;
    std::string uid;
    kube::ObjectKey by;
    friend auto operator<=>(const Claim&, const Claim&) = default;
  };
  struct Known {
    Group group;
    Claim claim;
    uint64_t put_in = 0;
    std::string told{};                             // resource version, like `seen`
    std::array<std::string, kVersionsKept> seen{};  // newest first
    std::optional<kube::Object> news{};
    std::optional<kube::Object> kept{};

    bool has_seen(const std::string& version) const {
      return std::find(seen.begin(), seen.end(), version) != seen.end();
    }
  };
  using Names = std::map<std::pair<std::string, std::string>, Known>;  // by namespace and name

  static Group group_of(const kube::Object& topic);
  Names::iterator erase(Names::iterator known) REQUIRES(mutex_);

  const Clock& clock_;
  const char* const kind_;
  mutable Mutex mutex_;  // a leaf
  Names names_ GUARDED_BY(mutex_);
  std::map<Group, std::set<Claim>> groups_ GUARDED_BY(mutex_);
  std::map<std::string, TimePoint> listed_ GUARDED_BY(mutex_);
  uint64_t lists_ GUARDED_BY(mutex_) = 0;
};

}  // namespace millrace::controller
