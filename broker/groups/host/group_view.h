#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "broker/groups/cluster_view.h"
#include "broker/groups/host/replica_racks.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::coordinator {

// Shows an image of the cluster to the group coordinator. Immutable.
class GroupView final : public ClusterView {
 public:
  GroupView() = default;  // of an empty cluster
  // The view that follows `before`. Without `broker`, dynamic properties of brokers have no effect.
  GroupView(const GroupView& before, metadata::ImagePointer image, const metadata::BrokerConfigView* broker);

  const metadata::ImagePointer& image() const { return image_; }

  bool hides_topics() const override { return hides_topics_; }
  int64_t topics_version() const override { return topics_version_; }
  std::optional<TopicShape> find_topic(std::string_view name) const override;
  const std::string* name_of(const Uuid& topic) const override;
  void for_each_topic(const std::function<void(const std::string&)>& visit) const override;
  RackSet find_rack(std::string_view name) const override { return racks_.find_rack(name); }
  const TopicRacks* racks_of(const Uuid& topic) const override { return racks_.racks_of(topic); }
  ConsumerTimes times_of(std::string_view group, const ConsumerConfig& config) const override;
  ShareSettings share_settings(std::string_view group) const override;
  streams::Settings streams_settings(std::string_view group) const override;
  Uuid current_id(const Uuid& topic) const override;

 private:
  metadata::ImagePointer image_ = std::make_shared<const metadata::ClusterImage>();
  const metadata::BrokerConfigView* broker_ = nullptr;
  int64_t topics_version_ = 0;
  ReplicaRacks racks_;
  bool hides_topics_ = false;
  std::optional<std::chrono::milliseconds> assignment_interval_;  // the broker's, which may change while it runs
};

}  // namespace millrace::coordinator
