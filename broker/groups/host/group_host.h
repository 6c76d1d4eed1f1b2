#pragma once

#include <functional>
#include <memory>

#include "broker/base/logger.h"
#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/machine/host/partition_host.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/image_store.h"

namespace millrace::coordinator {

// All pointers are borrowed and outlive the host.
struct GroupHostOptions {
  Clock* clock = nullptr;
  replication::PartitionManager* partitions = nullptr;
  io::EventLoop* loop = nullptr;  // loads partitions and runs the coordinator's timers
  GroupConfig config;
  CoordinatorMetrics* metrics = nullptr;
  std::function<Uuid()> new_uuid;
  BrokerId self;
  std::function<bool()> knows_leaders;  // see control::LeaderKnowledge; empty: always
  // The images that handlers use for commits; null: the last one passed to apply().
  const metadata::ImageStore* images = nullptr;
  const metadata::BrokerConfigView* broker = nullptr;  // for properties that change at run time; null: none do
};

// Owns the group coordinator and keeps it in step with the partitions of __consumer_offsets that this broker leads
// (machine::PartitionHost), and with the topics and group configurations of the cluster.
//
//   images.subscribe([&](auto&, auto& now) { partitions.apply(now); });  // first
//   images.subscribe([&](auto&, auto& now) { host.apply(now); });
//   // the PartitionListener of the manager calls host.progress(partition)
class GroupHost {
 public:
  explicit GroupHost(GroupHostOptions options);

  GroupCoordinator& coordinator();
  void apply(const metadata::ImagePointer& image);  // see machine::PartitionHost::apply()
  void progress(const replication::Partition& partition) { host_.progress(partition); }
  void stop() { host_.stop(); }

 private:
  class Hosted;
  Hosted* groups_ = nullptr;  // owned by host_
  machine::PartitionHost host_;
};

}  // namespace millrace::coordinator
