#include "operator/plan/access/cluster_console.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "operator/desired/console.h"
#include "operator/desired/names.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {
namespace {

constexpr std::chrono::milliseconds kCheckConsole{2'000};
constexpr const char *kConsoleStarts = "PodNotReady", *kConsoleFailed = "StepFailed";

Condition console_not_ready(std::string reason, std::string message) {
  return {std::string(kConsoleReady), ConditionStatus::no, std::move(reason), std::move(message)};
}

std::optional<Condition> console_refusal(const api::KafkaCluster& cluster, const ClusterObserved& objects) {
  if (const auto listener = desired::console_listener(cluster); !listener) {
    return console_not_ready("NoLoginListener", listener.error().context);
  }
  for (const kube::Object& object : objects.owned) {
    if (is_of_console(cluster, object)) continue;
    return console_not_ready(
        "NameTaken",
        object.key().to_string() + " does not belong to this cluster; the console starts when the name is free");
  }
  return std::nullopt;
}

// A console that is still specified keeps its Service, and with it the address of a load balancer.
void remove_console(const api::KafkaCluster& cluster, const ClusterObserved& objects, Plan& plan) {
  for (auto object = objects.owned.rbegin(); object != objects.owned.rend(); ++object) {
    if (!is_of_console(cluster, *object) || object->is_deleting()) continue;
    if (cluster.console && object->kind() == "Service") continue;
    plan.steps.emplace_back(DeleteObject{object->key(), object->uid()});
  }
}

Condition console_state(const api::KafkaCluster& cluster, const kube::Object& deployment,
                        const ConsoleObserved& observed) {
  if (!observed.problems.empty()) return console_not_ready("InvalidSecret", observed.problems.front());
  std::string why = "the console's pod is starting";
  if (const kube::Object* const present = find_owned(observed.objects, deployment.key())) {
    if (const kube::Json* const failure = present->condition("ReplicaFailure")) why = failure->value("message", why);
  }
  for (const PodFacts& pod : observed.objects.pods) {
    if (pod.is_deleting || pod.template_hash != desired::template_hash_of(deployment)) continue;
    if (pod.is_ready) {
      return {std::string(kConsoleReady), ConditionStatus::yes, "Serving",
              "the console is at " + desired::console_url(cluster)};
    }
    if (!pod.trouble.empty()) why = std::string("pod ").append(pod.name).append(": ").append(pod.trouble);
  }
  return console_not_ready(kConsoleStarts, why);
}

}  // namespace

bool is_of_console(const api::KafkaCluster& cluster, const kube::Object& object) {
  const kube::Json owners = object.json()["metadata"].value("ownerReferences", kube::Json::array());
  if (owners.empty()) {
    return object.label(desired::kClusterLabel) == cluster.name &&
           object.label(desired::kComponentLabel) == desired::kConsole &&
           !object.annotation(desired::kSettings).empty();
  }
  return std::any_of(owners.begin(), owners.end(),
                     [&](const kube::Json& owner) { return owner.value("uid", "") == cluster.uid; });
}

Plan plan_console(const api::KafkaCluster& cluster, const ConsoleObserved& observed,
                  const desired::Defaults& defaults) {
  Plan plan;
  if (!cluster.console) {
    remove_console(cluster, observed.objects, plan);
  } else if (const std::optional<Condition> refusal = console_refusal(cluster, observed.objects)) {
    remove_console(cluster, observed.objects, plan);
    plan.conditions.push_back(*refusal);
  } else {
    const std::vector<kube::Object> wanted =
        desired::console_objects(cluster, defaults, observed.files, observed.objects.missing_kinds);
    for (const kube::Object& object : wanted) {
      plan_apply(object, observed.objects, plan);
    }
    plan.conditions.push_back(console_state(cluster, wanted.back(), observed));
  }
  if (!plan.steps.empty() && cluster.object.annotation(desired::kPaused) == "true") {
    plan.steps.clear();
    plan.conditions = {
        console_not_ready(std::string(kPaused), "the console does not change while the cluster is paused")};
  }
  return plan;
}

Condition console_failure(const Error& error) {
  if (error.code != Errc::permission_denied) return console_not_ready(kConsoleFailed, error.to_string());
  return console_not_ready("Forbidden", error.context + "; check that the operator has the RBAC rules of its release");
}

std::optional<Condition> last_console_condition(const kube::Object& cluster) {
  const kube::Json* const last = cluster.condition(kConsoleReady);
  if (last == nullptr) return std::nullopt;
  return Condition{std::string(kConsoleReady),
                   last->value("status", "") == "True" ? ConditionStatus::yes : ConditionStatus::no,
                   last->value("reason", ""), last->value("message", "")};
}

void add_console_condition(const std::optional<Condition>& condition, Plan& plan) {
  if (!condition) return;
  plan.conditions.push_back(*condition);
  if (condition->reason == kConsoleStarts || condition->reason == kConsoleFailed) {
    plan.check_again = std::min(plan.check_again, kCheckConsole);
  }
}

}  // namespace millrace::plan
