#include "operator/controller/execute/status.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "operator/api/kafka_cluster_status.h"
#include "operator/controller/execute/execute.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/standing.h"

namespace millrace::controller {

using kube::Json;

namespace {

const char* word(plan::ConditionStatus status) {
  if (status == plan::ConditionStatus::unknown) return "Unknown";
  return status == plan::ConditionStatus::yes ? "True" : "False";
}

// `blocked` has the order of plan.blocked_by, or is left from an older plan.
void keep_since(const kube::Object& object, const plan::Plan& plan, Json& blocked, const std::string& now) {
  for (size_t i = 0; i < blocked.size(); ++i) {
    Json& block = blocked[i];
    if (i < plan.blocked_by.size() && plan.blocked_by[i].since_ms >= 0) {
      block["since"] = kube::time_text(plan.blocked_by[i].since_ms);
      continue;
    }
    block["since"] = now;
    for (const Json& old : object.at({"status", "rollout", "blockedBy"})) {
      if (block["rule"] == old.value("rule", "") && block["object"] == old.value("object", "")) {
        block["since"] = old.value("since", now);
      }
    }
  }
}

}  // namespace

Json composed_status(const kube::Object& object, Json fields, const plan::Plan& plan, Timestamp now) {
  const std::string now_text = kube::time_text(now);
  Json list = Json::array();
  const Json* const ready = object.condition(plan::kReady);
  const bool is_seen = ready != nullptr && ready->value("observedGeneration", int64_t{0}) == object.generation();
  const plan::Standing standing = plan::standing_of(plan.conditions, is_seen);
  std::vector<plan::Condition> conditions = plan.conditions;
  if (standing.note) conditions.push_back(*standing.note);
  for (const plan::Condition& condition : conditions) {
    api::Condition made{.type = condition.type,
                        .status = word(condition.status),
                        .reason = condition.reason,
                        .message = condition.message,
                        .last_transition_time = now_text,
                        .observed_generation = object.generation()};
    const Json* const before = object.condition(condition.type);
    if (before != nullptr && before->value("status", "") == made.status) {
      made.last_transition_time = before->value("lastTransitionTime", now_text);
    }
    if (condition.type == plan::kReady && !standing.is_settled) {
      made.observed_generation = before == nullptr ? 0 : before->value("observedGeneration", int64_t{0});
    }
    list.push_back(api::to_json(made));
  }
  fields["conditions"] = std::move(list);
  fields["observedGeneration"] = object.generation();
  if (fields.contains("rollout")) keep_since(object, plan, fields["rollout"]["blockedBy"], now_text);
  return fields;
}

Json with_conditions(Json status, const std::vector<plan::Condition>& conditions, Timestamp now) {
  for (Json& present : status["conditions"]) {
    for (const plan::Condition& condition : conditions) {
      if (present.value("type", "") != condition.type) continue;
      present.update({{"status", word(condition.status)},
                      {"reason", condition.reason},
                      {"message", condition.message},
                      {"lastTransitionTime", kube::time_text(now)}});
    }
  }
  return status;
}

Result<kube::Object> write_status(kube::Client& kube, const kube::Object& object, Json status) {
  if (object.has({"status"}) && object.json()["status"] == status) return object;
  return kube.update_status(object.with_status(std::move(status)));
}

plan::Call record_status(Json fields) {
  fields.erase("conditions");
  return {"record the status",
          [fields = std::move(fields)](const plan::Clients& clients, kube::Object& object) -> Status {
            Json status = object.json().value("status", Json::object());
            status.update(fields);
            // The API server checks the version even if nothing changes.
            TRY_ASSIGN(object, clients.kube.update_status(object.with_status(std::move(status))));
            return ok();
          }};
}

}  // namespace millrace::controller
