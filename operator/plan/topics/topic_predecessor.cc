#include "operator/plan/topics/topic_predecessor.h"

#include <nlohmann/json.hpp>

#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

namespace {

constexpr const char* kPredecessorInTrash = "PredecessorInTrash";

std::string written_topic_warning(const api::KafkaTopic& topic) {
  const kube::Json* const written = topic.object.condition(kWarning);
  return written == nullptr ? "" : written->value("message", "");
}

std::string predecessor_words(const std::string& name, const admin::DeletedTopic& deleted) {
  return "an earlier topic " + name + " was deleted at " + kube::time_text(deleted.deleted_ms) +
         ". The trash keeps its records until " + kube::time_text(deleted.purged_ms) +
         " at the latest. To get them back, run `millrace topic undelete " + deleted.id.to_string() + " --as NEW_NAME`";
}

}  // namespace

bool needs_predecessor(const api::KafkaTopic& topic, const std::string& topic_id) {
  return !topic.is_deleting &&
         (topic.object.text_at({"status", "topicId"}) != topic_id || !written_topic_warning(topic).empty());
}

void tell_of_predecessor(const api::KafkaTopic& topic, const TopicObserved& observed, Plan& plan) {
  const std::string written = written_topic_warning(topic);
  if (!observed.predecessor) return;
  const std::string words = predecessor_words(topic.topic, *observed.predecessor);
  plan.conditions.push_back({std::string(kWarning), ConditionStatus::yes, kPredecessorInTrash, words});
  // The status is written only in a pass without steps.
  if (plan.steps.empty() && words != written) plan.notes.push_back({true, kPredecessorInTrash, words});
}

}  // namespace millrace::plan
