#pragma once

#include <functional>
#include <string>

#include "broker/control/controller_calls.h"
#include "broker/io/event_loop.h"
#include "broker/io/random.h"
#include "broker/metadata/config/tiering_config.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/objects/object_store.h"
#include "broker/replication/manager/partition_manager.h"
#include "broker/tiering/tiering_metrics.h"

namespace millrace::tiering {

// What tiered storage uses of its broker. All pointers are borrowed.
struct Context {
  objects::ObjectStore* store = nullptr;
  io::EventLoop* uploads = nullptr;  // runs all background work
  io::EventLoop* downloads = nullptr;
  Clock* clock = nullptr;
  io::FileSystem* fs = nullptr;
  io::Random* random = nullptr;
  const metadata::ImageStore* images = nullptr;
  replication::PartitionManager* partitions = nullptr;
  TieringMetrics* metrics = nullptr;
  metadata::BrokerConfigView config;
  std::string cluster_id;
  Uuid incarnation;
  size_t page_objects = 256;  // objects in a page of a manifest
  std::function<int64_t()> broker_epoch;
  std::function<bool()> is_controller;
  std::function<void(control::ControllerCall, control::ControllerDone)> call_controller;  // with a timeout
  std::function<void()> on_downloaded;  // a read that has waited may succeed now

  int64_t setting(const ConfigKey& key) const { return metadata::effective_broker_int(*images->load(), key, config); }
  // For the loop of uploads; see io/disk_threads.h.
  template <class Operation>
  auto when_cached(Operation operation) const {
    return io::when_cached(partitions->disk_threads(), *uploads, std::move(operation));
  }
  template <class Work>
  auto on_disk_thread(Work work) const {
    return io::on_disk_thread(partitions->disk_threads(), io::DiskThreads::Queue::uploads, *uploads, std::move(work));
  }
  Duration duration(const ConfigKey& key) const { return std::chrono::milliseconds(setting(key)); }
};

}  // namespace millrace::tiering
