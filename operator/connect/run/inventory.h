#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/mutex.h"
#include "operator/kube/object.h"

namespace millrace::kafka_connect {

// The KafkaConnects and KafkaConnectors as their watches last reported them, so they may be outdated. Thread-safe.
class Inventory {
 public:
  // Returns whether anything but the status has changed.
  bool put(const kube::Object& object);
  // Keeps a successor with another UID. Returns whether the object was there.
  bool erase(const kube::Object& object);

  std::optional<kube::Object> find(const kube::ObjectKey& key) const;
  // "": all kinds, or all namespaces.
  std::vector<kube::Object> list(const std::string& kind, const std::string& name_space) const;
  std::vector<kube::Object> connectors_of(const kube::ObjectKey& connect) const;

  // Records the consumer groups of the sinks that a KafkaConnect's workers have, whatever the resources say.
  void note_sinks(const kube::ObjectKey& connect, std::set<std::string> consumer_groups);
  // Reserves a consumer group of the cluster for a sink, or returns the resource that has it. Two groups of workers
  // know nothing of each other, and sinks with the same name would each get a part of the records.
  std::optional<kube::ObjectKey> reserve(const kube::ObjectKey& sink, const kube::ObjectKey& cluster,
                                         const std::string& consumer_group);

 private:
  struct Entry {
    kube::Object object;
    std::string consumer_group;     // reserved, or from the status
    std::set<std::string> running;  // see note_sinks()
  };
  mutable Mutex mutex_;  // a leaf
  std::map<kube::ObjectKey, Entry> entries_ GUARDED_BY(mutex_);
};

}  // namespace millrace::kafka_connect
