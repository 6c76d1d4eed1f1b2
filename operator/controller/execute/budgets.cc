#include "operator/controller/execute/budgets.h"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace millrace::controller {

using kube::Json;

namespace {

bool meets(const Json& requirement, const Json& labels) {
  const auto label = labels.find(requirement.value("key", ""));
  const bool is_there = label != labels.end();
  const std::string wanted = requirement.value("operator", "");
  if (wanted == "Exists") return is_there;
  if (wanted == "DoesNotExist") return !is_there;
  const Json values = requirement.value("values", Json::array());
  const bool is_listed = is_there && std::find(values.begin(), values.end(), *label) != values.end();
  return wanted == "NotIn" ? !is_listed : is_listed;
}

}  // namespace

bool selects(const Json& selector, const Json& labels) {
  for (const auto& [name, value] : kube::value_at(selector, {"matchLabels"}).items()) {
    if (kube::value_at(labels, {name}) != value) return false;
  }
  const Json& rules = kube::value_at(selector, {"matchExpressions"});
  return std::all_of(rules.begin(), rules.end(), [&](const Json& rule) { return meets(rule, labels); });
}

Result<std::vector<kube::Object>> budgets_of(kube::Client& kube, const kube::ObjectKey& pod) {
  TRY_ASSIGN(const kube::Object selected, kube.get(pod));
  TRY_ASSIGN(std::vector<kube::Object> budgets, kube.list("PodDisruptionBudget", pod.name_space, {}));
  const Json& labels = selected.at({"metadata", "labels"});
  std::erase_if(budgets, [&](const kube::Object& budget) {  // one without a selector selects nothing
    return !budget.has({"spec", "selector"}) || !selects(budget.at({"spec", "selector"}), labels);
  });
  return budgets;
}

}  // namespace millrace::controller
