#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/uuid.h"
#include "broker/groups/consumer_config.h"
#include "broker/groups/streams_settings.h"
#include "broker/machine/decision.h"

namespace millrace::coordinator {

// Whether a client may know of a topic. Any thread.
using TopicFilter = std::function<bool(const std::string& topic)>;

struct TopicShape {
  Uuid id;
  int32_t partitions = 0;
};

using RackSet = uint64_t;  // has a bit for each rack of a ClusterView

struct TopicRacks {
  std::vector<RackSet> partitions;  // the racks of each partition's replicas
  uint64_t hash = 0;                // the same on all brokers
};

// The configuration of a share group that concerns its coordinator.
struct ShareSettings {
  std::chrono::milliseconds session_timeout{45'000};
  std::chrono::milliseconds heartbeat_interval{5'000};
  size_t size_max = 200;
  bool begins_at_end = true;  // share.auto.offset.reset is latest
};

// The cluster's topics and the configurations of its groups at one moment. Immutable. This class describes a cluster
// that has neither; host/ derives a view of an image from it.
class ClusterView {
 public:
  virtual ~ClusterView() = default;
  // Whether ACLs hide topics from some clients.
  virtual bool hides_topics() const { return false; }
  // Views with the same number have topics with the same names, shapes and racks, and the same ACLs.
  virtual int64_t topics_version() const { return 0; }
  virtual std::optional<TopicShape> find_topic(std::string_view /*name*/) const { return std::nullopt; }
  virtual const std::string* name_of(const Uuid& /*topic*/) const { return nullptr; }             // null: no such topic
  virtual void for_each_topic(const std::function<void(const std::string&)>& /*visit*/) const {}  // sorted by name
  // Returns 0 if no broker is in the rack, or if consumers read only from leaders.
  virtual RackSet find_rack(std::string_view /*name*/) const { return 0; }
  // Returns null if every partition of the topic has a replica in every rack.
  virtual const TopicRacks* racks_of(const Uuid& /*topic*/) const { return nullptr; }
  virtual ConsumerTimes times_of(std::string_view /*group*/, const ConsumerConfig& config) const {
    return config.times;
  }
  virtual ShareSettings share_settings(std::string_view /*group*/) const { return {}; }
  virtual streams::Settings streams_settings(std::string_view /*group*/) const { return {}; }
  // Returns the new id of a topic that was undeleted, and otherwise `topic`.
  virtual Uuid current_id(const Uuid& topic) const { return topic; }
  // Returns 0 if there is no such topic.
  int32_t partitions_of(const Uuid& topic) const {
    const std::string* const name = name_of(topic);
    return name == nullptr ? 0 : find_topic(*name).value_or(TopicShape{}).partitions;
  }
};

// The inputs of a decision about a ConsumerGroup, besides the state and the command.
struct Context {
  machine::Now now;
  std::shared_ptr<const ClusterView> cluster;  // never null
  size_t batch_bytes_max = SIZE_MAX;           // see machine::LogWriter
};

}  // namespace millrace::coordinator
