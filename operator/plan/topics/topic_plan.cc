#include "operator/plan/topics/topic_plan.h"

#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "broker/protocol/mirror_api.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/managed_config.h"

namespace millrace::plan {

namespace {

using kube::Json;

// A topic that cannot be as specified until the user changes something.
Plan refused(std::string reason, std::string message) {
  return {.conditions = {stalled(std::move(reason), std::move(message))}, .check_again = kResync};
}

Plan delayed(std::string reason, std::string message, std::chrono::milliseconds check_again) {
  return {.conditions = {waiting(std::move(reason), std::move(message))}, .check_again = check_again};
}

// Topics that Kafka creates for itself, also those that Millrace does not have yet.
bool is_internal(std::string_view topic, const TopicObserved& observed) {
  return topic == kOffsetsTopic || topic == "__transaction_state" || topic == "__cluster_metadata" ||
         topic == "__share_group_state" || (topic == kSchemasTopic && observed.has_schema_registry);
}

std::optional<int32_t> last_known(const api::KafkaTopic& topic, std::string_view field) {
  if (!topic.object.has({"status", field})) return std::nullopt;
  return static_cast<int32_t>(topic.object.number_at({"status", field}));
}

bool is_ours(const api::KafkaTopic& topic, const TopicFacts& facts) {
  return topic.object.text_at({"status", "topicId"}) == facts.id;
}

bool is_foreign(const api::KafkaTopic& topic, const TopicObserved& observed) {
  return !may_manage(topic.name_space, observed.known_owner(), topic.cluster);
}

bool has_shape(const api::KafkaTopic& topic, const TopicFacts& facts) {
  return facts.partitions == topic.partitions && (!topic.replicas || facts.replicas == topic.replicas);
}

std::string shape(int32_t partitions, std::optional<int32_t> replicas) {
  return std::to_string(partitions) + (partitions == 1 ? " partition" : " partitions") +
         (replicas ? " and replication factor " + std::to_string(*replicas) : " of differing replication factors");
}

Plan plan_deletion(const api::KafkaTopic& topic, const TopicObserved& observed) {
  Plan plan{.check_again = kResync};
  const auto retain = [&](const std::string& why) {
    plan.notes.push_back({false, "Retained", "topic " + topic.topic + ": kept, because " + why});
    return plan;
  };
  if (topic.deletion_policy == api::DeletionPolicy::retain) return retain("deletionPolicy is Retain");
  if (!observed.rival.empty()) return retain("KafkaTopic " + observed.rival + " also describes it");
  if (!observed.topic) {
    plan.notes.push_back({false, "Deleted", "topic " + topic.topic + ": already deleted"});
    return plan;
  }
  if (is_foreign(topic, observed)) return retain("it belongs to another namespace");
  if (observed.mirror) return retain("it belongs to mirror " + observed.mirror->name);
  // Without a recorded id, a topic that matches the specification belongs to this object. The operator may have created
  // or adopted it just before the object was deleted.
  const bool is_unrecorded = !topic.object.has({"status", "topicId"}) && has_shape(topic, *observed.topic);
  const bool is_own = is_ours(topic, *observed.topic) || is_unrecorded;
  if (!is_own || is_internal(topic.topic, observed)) return retain("this KafkaTopic did not create it");
  if (is_protected(topic) && observed.topic->has_records) {
    return retain("it has records and annotation " + std::string(desired::kProtect) + " is true");
  }
  plan.steps.push_back(DeleteTopic{topic.topic, observed.topic->id});
  plan.notes.push_back({false, "Deleted", "topic " + topic.topic + " was deleted with its KafkaTopic"});
  return plan;
}

void plan_config(const api::KafkaTopic& topic, const TopicFacts& facts, Plan& plan) {
  AlterTopicConfig step{.name = topic.topic, .changes = changes_to_config(topic.object, topic.config, facts.config)};
  if (step.changes.empty()) return;
  plan.notes.push_back({false, "ConfigChanged", "topic " + topic.topic + ": " + key_list(step.changes)});
  plan.steps.push_back(std::move(step));
}

// A plan that refuses or waits if there are too few brokers for the replicas.
std::optional<Plan> lacks_brokers(const api::KafkaTopic& topic, const TopicObserved& observed) {
  const int32_t replicas = topic.replicas.value_or(desired::replicas_by_default(observed.brokers));
  if (replicas > observed.brokers) {
    return refused("TooFewBrokers", "spec.replicas is " + std::to_string(replicas) + ", but KafkaCluster " +
                                        topic.cluster.name + " has " + std::to_string(observed.brokers) +
                                        (observed.brokers == 1 ? " broker" : " brokers") +
                                        ", and each replica needs its own broker: set spec.replicas to " +
                                        std::to_string(observed.brokers) + " or lower");
  }
  const int32_t up = observed.places ? static_cast<int32_t>(observed.places->brokers.size()) : observed.ready_brokers;
  if (replicas <= up) return std::nullopt;
  return delayed("WaitingForBrokers",
                 "the topic needs " + std::to_string(replicas) + " ready brokers for its replicas, and " +
                     std::to_string(up) + (up == 1 ? " is ready" : " are ready"),
                 kCheckSoon);
}

Condition readiness_of(const std::string& name, const TopicFacts& facts) {
  const std::string of_all = " of " + std::to_string(facts.partitions) + " partitions ";
  if (facts.leaderless > 0) {
    return waiting("PartitionsWithoutLeader",
                   std::to_string(facts.leaderless) + of_all + "of topic " + name + " have no leader");
  }
  if (facts.changing == 0) return ready("TopicReady");
  return ready("ReplicasChange", std::to_string(facts.partitions - facts.changing) + of_all +
                                     "have the new number of replicas; the others are changing");
}

Plan leave_to_mirror(const api::KafkaTopic& topic, const TopicObserved& observed, const TopicMirror& mirror) {
  constexpr std::chrono::milliseconds kCheckCopy{2'000}, kCheckPromotion{10'000};
  if (!observed.topic) {
    const std::string why = mirror.state.empty() ? " selects it and has not listed the topics of its source yet"
                                                 : " has it in state " + mirror.state;
    return delayed("WaitingForMirror",
                   "topic " + topic.topic + " is not created, because mirror " + mirror.name + why +
                       ". To create the topic here, exclude it from the mirror or pause the mirror",
                   kCheckCopy);
  }
  const bool is_source = mirror.state == protocol::mirror_state::kReadOnly;
  const std::string words = "topic " + topic.topic + " is read-only and belongs to mirror " + mirror.name +
                            ". This KafkaTopic takes effect when the topic is writable";
  return {.conditions = {ready(is_source ? "ReadOnly" : "Mirrored", words)}, .check_again = kCheckPromotion};
}

Plan plan_changes(const api::KafkaTopic& topic, const TopicObserved& observed) {
  if (topic.is_deleting) return plan_deletion(topic, observed);
  if (is_internal(topic.topic, observed)) {
    return refused("InternalTopic", "topic " + topic.topic +
                                        " is internal: the brokers create it, and spec.config of the KafkaCluster "
                                        "configures it. Delete this KafkaTopic");
  }
  if (topic.config.contains("millrace.owner.namespace")) {
    return refused("InvalidSpec",
                   "spec.config sets millrace.owner.namespace, which only the operator may set: remove it");
  }
  if (is_foreign(topic, observed)) {
    return refused(
        "TopicOfOtherNamespace",
        "topic " + topic.topic + " belongs to namespace " + observed.known_owner() +
            ". Only KafkaTopics there or in the namespace of the cluster can manage it: choose another name");
  }
  if (!observed.rival.empty()) {
    return refused("TopicNameTaken", "topic " + topic.topic + " of cluster " + topic.cluster.name +
                                         " already belongs to KafkaTopic " + observed.rival +
                                         ". Delete one of the two KafkaTopics; the topic is kept");
  }
  if (observed.mirror) return leave_to_mirror(topic, observed, *observed.mirror);
  Plan plan{.check_again = kResync};
  if (!observed.topic) {
    if (std::optional<Plan> refusal = lacks_brokers(topic, observed)) return *std::move(refusal);
    plan.has_finalizer = topic.deletion_policy == api::DeletionPolicy::remove;
    plan.steps.push_back(
        CreateTopic{topic.topic, topic.partitions, topic.replicas.value_or(kReplicasOfCluster), topic.config});
    if (topic.object.has({"status", "topicId"})) {
      plan.notes.push_back(
          {true, "MadeAgain",
           "topic " + topic.topic + " was deleted outside the operator, which creates it again without records"});
    }
    plan.conditions.push_back(waiting("Creating", "the topic does not exist yet"));
    return plan;
  }
  const TopicFacts& facts = *observed.topic;
  if (!is_ours(topic, facts) && !has_shape(topic, facts)) {
    return refused("TopicExists", "topic " + topic.topic + " exists with " + shape(facts.partitions, facts.replicas) +
                                      ", and this KafkaTopic did not create it. To adopt it, specify the same numbers");
  }
  if (observed.owner && *observed.owner != topic.name_space && !observed.is_paused) {
    plan.steps.push_back(SetTopicOwner{topic.topic, topic.name_space});
    return plan;  // before any refusal, which would leave the topic without an owner
  }
  if (facts.partitions > topic.partitions) {
    return refused("PartitionsCannotShrink", "topic " + topic.topic + " has " + std::to_string(facts.partitions) +
                                                 " partitions, but spec.partitions is " +
                                                 std::to_string(topic.partitions) +
                                                 ". Partitions cannot be removed: set spec.partitions to " +
                                                 std::to_string(facts.partitions) + " or higher");
  }
  if (topic.replicas && facts.replicas != topic.replicas) {
    if (std::optional<Plan> refusal = lacks_brokers(topic, observed)) return *std::move(refusal);
    plan.steps.push_back(ChangeReplicas{topic.topic, with_replica_count(*observed.places, *topic.replicas)});
    plan.notes.push_back({false, "ReplicasChange",
                          "topic " + topic.topic + " had " + shape(facts.partitions, facts.replicas) +
                              "; its replication factor changes to " + std::to_string(*topic.replicas)});
    return plan;
  }
  plan.has_finalizer = topic.deletion_policy == api::DeletionPolicy::remove;
  if (facts.partitions < topic.partitions) {
    plan.steps.push_back(GrowTopic{topic.topic, topic.partitions});
    plan.notes.push_back({false, "Grown",
                          "topic " + topic.topic + " grows from " + std::to_string(facts.partitions) + " to " +
                              std::to_string(topic.partitions) + " partitions"});
  }
  plan_config(topic, facts, plan);
  if (facts.changing > 0) plan.check_again = kCheckMoves;
  if (facts.leaderless > 0) plan.check_again = kCheckSoon;
  plan.conditions.push_back(readiness_of(topic.topic, facts));
  return plan;
}

constexpr const char* kPredecessorInTrash = "PredecessorInTrash";

std::string predecessor_words(const std::string& name, const admin::DeletedTopic& deleted) {
  return "an earlier topic " + name + " was deleted at " + kube::time_text(deleted.deleted_ms) +
         ". The trash keeps its records until " + kube::time_text(deleted.purged_ms) +
         " at the latest. To get them back, run `millrace topic undelete " + deleted.id.to_string() + " --as NEW_NAME`";
}

// Warns while the trash has a deleted topic with the same name as this one. A user who deletes a KafkaTopic by
// mistake and applies it again gets an empty topic, and has only the trash's retention to notice that.
void tell_of_predecessor(const api::KafkaTopic& topic, const TopicObserved& observed, Plan& plan) {
  if (!observed.predecessor) return;
  const std::string words = predecessor_words(topic.topic, *observed.predecessor);
  plan.conditions.push_back({std::string(kWarning), ConditionStatus::yes, kPredecessorInTrash, words});
  // The status is written only in a pass without steps.
  const bool is_new = words != topic.object.condition_text(kWarning, "message");
  if (plan.steps.empty() && is_new) plan.notes.push_back({true, kPredecessorInTrash, words});
}

}  // namespace

bool is_protected(const api::KafkaTopic& topic) { return topic.object.annotation(desired::kProtect) == "true"; }

bool needs_predecessor(const api::KafkaTopic& topic, const std::string& topic_id) {
  const bool has_warning = !topic.object.condition_text(kWarning, "message").empty();
  return !topic.is_deleting && (topic.object.text_at({"status", "topicId"}) != topic_id || has_warning);
}

bool may_manage(const std::string& name_space, const std::string& owner, const kube::ObjectKey& cluster) {
  return owner.empty() || name_space == owner || name_space == cluster.name_space;
}

Plan plan_topic(const api::KafkaTopic& topic, const TopicObserved& observed) {
  Plan plan = plan_changes(topic, observed);
  if (!observed.mirrors_trouble.empty() && !plan.steps.empty()) {
    plan = delayed("WaitingForCluster",
                   "KafkaCluster " + topic.cluster.name + " does not list its mirrors: " + observed.mirrors_trouble,
                   kCheckSoon);
  }
  if (!is_foreign(topic, observed)) tell_of_predecessor(topic, observed, plan);
  return plan;
}

Json topic_status(const api::KafkaTopic& topic, const TopicObserved& observed) {
  api::KafkaTopicStatus status;
  const bool visible = observed.topic && observed.rival.empty() && !is_foreign(topic, observed);
  const bool same_shape = visible && has_shape(topic, *observed.topic);
  std::set<std::string> keys = applied_keys(topic.object);
  if (visible && (is_ours(topic, *observed.topic) || same_shape)) {
    status.topic_id = observed.topic->id;
    status.partitions = observed.topic->partitions;
    status.replicas = observed.topic->changing == 0 ? observed.topic->replicas : last_known(topic, "replicas");
    keys = managed_keys(topic.object, topic.config, observed.topic->config);
  }
  if (!keys.empty()) status.config_keys.emplace(keys.begin(), keys.end());
  return api::to_json(status);
}

}  // namespace millrace::plan
