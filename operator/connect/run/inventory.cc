#include "operator/connect/run/inventory.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "operator/api/kafka_connector.h"

namespace millrace::kafka_connect {
namespace {

// It includes the generation of the spec.
kube::Json metadata_without_version(const kube::Object& object) {
  kube::Json metadata = object.json().value("metadata", kube::Json::object());
  metadata.erase("resourceVersion");
  return metadata;
}

}  // namespace

bool Inventory::put(const kube::Object& object) {
  const MutexLock lock(mutex_);
  Entry& entry = entries_[object.key()];
  const kube::Object before = std::exchange(entry.object, object);
  const std::string group = object.text_at({"status", "consumerGroup"});
  if (before.uid() != object.uid() || before.text_at({"status", "consumerGroup"}) != group)
    entry.consumer_group = group;
  return metadata_without_version(before) != metadata_without_version(object);
}

bool Inventory::erase(const kube::Object& object) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(object.key());
  if (found == entries_.end() || found->second.object.uid() != object.uid()) return false;
  entries_.erase(found);
  return true;
}

std::optional<kube::Object> Inventory::find(const kube::ObjectKey& key) const {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(key);
  return found == entries_.end() ? std::nullopt : std::optional(found->second.object);
}

std::vector<kube::Object> Inventory::list(const std::string& kind, const std::string& name_space) const {
  std::vector<kube::Object> found;
  const MutexLock lock(mutex_);
  for (const auto& [key, entry] : entries_) {
    if ((kind.empty() || key.kind == kind) && (name_space.empty() || key.name_space == name_space))
      found.push_back(entry.object);
  }
  return found;
}

std::vector<kube::Object> Inventory::connectors_of(const kube::ObjectKey& connect) const {
  std::vector<kube::Object> found = list("KafkaConnector", connect.name_space);
  std::erase_if(found, [&](const kube::Object& one) { return api::connect_of(one) != connect; });
  return found;
}

void Inventory::note_sinks(const kube::ObjectKey& connect, std::set<std::string> consumer_groups) {
  const MutexLock lock(mutex_);
  if (const auto found = entries_.find(connect); found != entries_.end())
    found->second.running = std::move(consumer_groups);
}

std::optional<kube::ObjectKey> Inventory::reserve(const kube::ObjectKey& sink, const kube::ObjectKey& cluster,
                                                  const std::string& consumer_group) {
  const MutexLock lock(mutex_);
  const auto own = entries_.find(sink);
  if (own == entries_.end() || own->second.consumer_group == consumer_group) return std::nullopt;
  for (const auto& [key, entry] : entries_) {
    if (entry.running.contains(consumer_group) && key != api::connect_of(own->second.object) &&
        api::cluster_of(entry.object) == cluster)
      return key;
    if (entry.consumer_group != consumer_group) continue;
    const auto connect = entries_.find(api::connect_of(entry.object));
    if (connect != entries_.end() && api::cluster_of(connect->second.object) == cluster) return key;
  }
  own->second.consumer_group = consumer_group;
  return std::nullopt;
}

}  // namespace millrace::kafka_connect
