#pragma once

#include <string_view>

#include "operator/api/kafka_topic.h"
#include "operator/plan/plan.h"
#include "operator/plan/topics/observed_topic.h"

namespace millrace::plan {

inline constexpr std::string_view kTopicFinalizer = "millrace.dev/topic";

// Plans the next steps for a KafkaTopic. Pure.
//
// - A topic that does not exist is created. An existing topic that this KafkaTopic did not create is adopted if its
//   partitions and replicas match the specification; otherwise it is left alone. status.topicId records the id of the
//   created or adopted topic.
// - The number of partitions can only increase. A specification with fewer partitions is rejected as a whole, with
//   Ready=False. When the number of replicas changes, the topic stays Ready during the change. Without spec.replicas,
//   the operator does not change the replicas.
// - Configuration keys in the specification are set. Keys from an earlier specification
//   (status.configKeys) are removed. Keys that others have set stay.
// - A topic records the namespace of its KafkaTopic. Only KafkaTopics of that namespace and of the cluster's can manage
//   it from then on.
// - If two KafkaTopics describe the same topic, the one that manages it keeps it. When that is deleted, the other one
//   takes over the topic unchanged.
// - With deletionPolicy Delete, a finalizer keeps the KafkaTopic until its topic is deleted. The finalizer is removed
//   without deleting the topic if the cluster no longer exists, if the KafkaTopic does not own the topic, or if another
//   KafkaTopic describes the topic. Annotation desired::kProtect keeps a topic that has records, but not its
//   KafkaTopic. Topics are also kept when their KafkaTopics are deleted together with the definition of KafkaTopic.
Plan plan_topic(const api::KafkaTopic& topic, const TopicObserved& observed);

// Whether KafkaTopics of this namespace may manage a topic with this owner; "": it has none.
bool may_manage(const std::string& name_space, const std::string& owner, const kube::ObjectKey& cluster);

// Whether to ask the brokers for a deleted topic of this name: the topic with this ID is new to the KafkaTopic, or the
// warning about the deleted one may have to end.
bool needs_predecessor(const api::KafkaTopic& topic, const std::string& topic_id);

// Whether the topic is kept if it has records when its KafkaTopic is deleted.
bool is_protected(const api::KafkaTopic& topic);

// The status of the KafkaTopic without its conditions, which the status writer adds.
kube::Json topic_status(const api::KafkaTopic& topic, const TopicObserved& observed);

}  // namespace millrace::plan
