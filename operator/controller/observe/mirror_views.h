#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/api/kafka_cluster.h"
#include "operator/api/kafka_mirror.h"
#include "operator/plan/mirrors/mirror_report.h"
#include "operator/plan/topics/observed_topic.h"

namespace millrace::controller {

// Knows which topics belong to mirrors. It asks a cluster once for all its KafkaTopics, and also knows the KafkaMirrors
// that the brokers do not have yet. Thread-safe.
class MirrorViews {
 public:
  static constexpr std::chrono::seconds kKept{2};
  static constexpr size_t kClustersMax = 1000;
  using Listener = std::function<void(const kube::ObjectKey& cluster)>;

  using Resources = std::function<std::vector<kube::Object>(const kube::ObjectKey& cluster)>;

  // `resources` lists the KafkaMirrors. `on_change` learns of each cluster in which topics have joined or left a
  // mirror.
  MirrorViews(const Clock& clock, Resources resources, Listener on_change)
      : clock_(clock), resources_(std::move(resources)), on_change_(std::move(on_change)) {}

  // Asks the brokers. Errors: those of admin::Client.
  Result<std::vector<plan::MirrorReport>> list(admin::Client& kafka, const kube::ObjectKey& cluster);
  // Sets `mirror` or `mirrors_trouble` in `observed`, which has the other facts already.
  void observe(admin::Client& kafka, const api::KafkaCluster& cluster, const api::KafkaTopic& topic,
               plan::TopicObserved& observed);
  // The name of a KafkaMirror that imports schemas, if the brokers may not know that yet; otherwise "".
  std::string coming_import(admin::Client& kafka, const kube::ObjectKey& cluster);

 private:
  struct Listed {
    ConfigValues properties;
    bool may_find_topics = false;  // it has not listed those of its source yet
  };
  struct View {
    TimePoint expires_at;
    std::string trouble{};
    std::map<std::string, Listed> mirrors{};
    std::map<std::string, plan::TopicMirror> topics{};  // without those that mirrors have given up
  };
  std::shared_ptr<const View> view_of(const kube::ObjectKey& cluster) const;
  std::shared_ptr<const View> fresh_view_of(admin::Client& kafka, const kube::ObjectKey& cluster);
  // The name of a mirror that may be about to create the topic; "" if there is none.
  std::string coming_mirror(const View& view, const api::KafkaCluster& cluster, const api::KafkaTopic& topic) const;

  std::vector<api::KafkaMirror> active_resources(const kube::ObjectKey& cluster) const;

  const Clock& clock_;
  const Resources resources_;
  const Listener on_change_;
  mutable Mutex mutex_;  // a leaf
  std::map<kube::ObjectKey, std::shared_ptr<const View>> views_ GUARDED_BY(mutex_);
};

}  // namespace millrace::controller
