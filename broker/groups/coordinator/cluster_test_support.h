#pragma once

#include <map>
#include <optional>
#include <string>

#include "broker/groups/cluster_view.h"

namespace millrace::coordinator {

// Topics that a test changes between commands.
class TestCluster final : public ClusterView {
 public:
  std::optional<ConsumerTimes> group_times;  // the configuration of every group
  ShareSettings share;
  streams::Settings of_streams;
  std::map<Uuid, Uuid> undeleted;  // former id -> new id

  // Creates the topic, or changes its size.
  void set(const std::string& name, int32_t partitions, std::optional<Uuid> id = {}) {
    ++version_;
    const TopicShape created{id.value_or(Uuid::from_random(2, static_cast<uint64_t>(version_)))};
    topics_.try_emplace(name, created).first->second.partitions = partitions;
  }
  void erase(const std::string& name) {
    ++version_;
    topics_.erase(name);
  }

  int64_t topics_version() const override { return version_; }
  std::optional<TopicShape> find_topic(std::string_view name) const override {
    const auto found = topics_.find(name);
    return found == topics_.end() ? std::nullopt : std::optional(found->second);
  }
  const std::string* name_of(const Uuid& topic) const override {
    for (const auto& [name, shape] : topics_) {
      if (shape.id == topic) return &name;
    }
    return nullptr;
  }
  void for_each_topic(const std::function<void(const std::string&)>& visit) const override {
    for (const auto& [name, shape] : topics_) visit(name);
  }
  ConsumerTimes times_of(std::string_view, const ConsumerConfig& config) const override {
    return group_times.value_or(config.times);
  }
  ShareSettings share_settings(std::string_view) const override { return share; }
  streams::Settings streams_settings(std::string_view) const override { return of_streams; }
  Uuid current_id(const Uuid& topic) const override { return undeleted.contains(topic) ? undeleted.at(topic) : topic; }

 private:
  int64_t version_ = 0;
  std::map<std::string, TopicShape, std::less<>> topics_;
};

}  // namespace millrace::coordinator
