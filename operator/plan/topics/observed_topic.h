#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "broker/kafka_client/client.h"
#include "operator/plan/replicas.h"

// The observed state of a topic and its cluster, as values. See observed.h.
namespace millrace::plan {

struct TopicFacts {
  std::string id;
  int32_t partitions = 0;
  std::optional<int32_t> replicas;  // none if partitions differ
  int32_t changing = 0;             // partitions whose replicas are being changed
  int32_t leaderless = 0;           // partitions without a leader
  bool has_records = true;          // read before a protected topic is deleted
  std::map<std::string, std::string> config;
  friend bool operator==(const TopicFacts&, const TopicFacts&) = default;
};

// A mirror that controls a topic, or is about to.
struct TopicMirror {
  std::string name;
  std::string state;  // of the topic, as in broker/protocol/mirror_api.h; "": the source's topics are not known yet
  friend bool operator==(const TopicMirror&, const TopicMirror&) = default;
};

struct TopicObserved {
  int32_t brokers = 0;  // from the cluster's specification
  int32_t ready_brokers = 0;
  std::optional<TopicFacts> topic;
  std::optional<ReplicaPlaces> places;  // read if the topic has a different number of replicas than specified
  // A KafkaTopic that takes precedence for the same topic; "" if there is none. If this KafkaTopic is being deleted
  // together with its topic: any other KafkaTopic that describes the topic.
  std::string rival;
  // The namespace that the topic records as its owner; "" if it has none yet. None: the brokers are too old for that.
  std::optional<std::string> owner{};
  std::string presumed_owner{};  // without an owner: the namespace of a KafkaTopic that manages the topic, or ""
  bool is_paused = false;        // the cluster has annotation desired::kPaused
  std::optional<admin::DeletedTopic> predecessor{};  // read if needs_predecessor() says so
  std::optional<TopicMirror> mirror{};
  std::string mirrors_trouble{};     // why it is unknown whether a mirror controls the topic
  bool has_schema_registry = false;  // spec.schemaRegistry of the cluster

  const std::string& known_owner() const { return owner && !owner->empty() ? *owner : presumed_owner; }
};

}  // namespace millrace::plan
