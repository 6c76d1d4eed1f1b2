#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/api/kafka_topic.h"
#include "operator/controller/observe/kafka_clients.h"
#include "operator/plan/topics/observed_topic.h"

namespace millrace::controller {

// Topics that matched their KafkaTopics at the last reconciliation. While such a KafkaTopic does not change, one
// request about all topics of its cluster shows which topics have been changed on the brokers, and only these are
// reconciled. A thousand unchanged topics therefore cost the API server nothing, and the brokers two requests from time
// to time. Thread-safe.
class SteadyTopics {
 public:
  static constexpr std::chrono::seconds kAnswerKept{10};
  static constexpr std::chrono::seconds kAnswerTime{1};  // how soon others come back while one thread asks the brokers
  static constexpr size_t kTopicsAsked = 500;            // topics per request
  using Connect = std::function<Result<admin::Client*>()>;  // for the topic's cluster

  // Records that a reconciliation has found the topic unchanged.
  void note(const api::KafkaTopic& topic, const plan::TopicFacts& seen);
  void forget(const kube::ObjectKey& topic);
  // The time until an unchanged topic is due; nothing if it must be reconciled now. An answer of the brokers counts
  // only while `readiness`, which describes the state of their cluster, stays the same.
  std::optional<std::chrono::milliseconds> rest(const kube::ObjectKey& topic, const Clock& clock,
                                                const Connect& connect, const std::string& readiness);

 private:
  struct Steady {
    kube::ObjectKey cluster;
    std::string topic;  // name in Kafka
    plan::TopicFacts seen;
    uint64_t number = 0;  // number of the note
  };
  using Topics = std::map<kube::ObjectKey, Steady>;
  struct Asked {
    bool is_under_way = false;
    TimePoint ended;
    std::string readiness;
  };

  Status ask_about_all(const kube::ObjectKey& cluster, const Connect& connect);
  // Up to kTopicsAsked topics of the cluster that come after `last`.
  Topics some_of(const kube::ObjectKey& cluster, const kube::ObjectKey& last) const;

  mutable Mutex mutex_;  // a leaf
  Topics topics_ GUARDED_BY(mutex_);
  std::map<kube::ObjectKey, Asked> asked_ GUARDED_BY(mutex_);  // by cluster
  uint64_t notes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace millrace::controller
