#include "operator/plan/standing.h"

#include <algorithm>

#include "operator/plan/cluster/cluster_health.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

Standing standing_of(const std::vector<Condition>& conditions, bool is_seen) {
  const auto find = [&](std::string_view type) {
    const auto at = std::ranges::find(conditions, type, &Condition::type);
    return at == conditions.end() ? nullptr : &*at;
  };
  const auto as = [](std::string_view type, const Condition& why) {
    return Standing{.note = Condition{std::string(type), ConditionStatus::yes, why.reason, why.message}};
  };
  const Condition* const ready = find(kReady);
  const Condition* const progress = find(kProgressing);
  if (ready == nullptr) return {};
  const bool is_ready = ready->status == ConditionStatus::yes;
  if (!is_ready && ready->needs_user) return {.note = as(kStalled, *ready).note, .is_settled = true};
  if (progress != nullptr && progress->reason == kPaused) {
    return is_seen ? Standing{.note = {}, .is_settled = true} : as(kReconciling, *progress);
  }
  // The brokers serve as specified while replicas move or catch up, which can take hours.
  const bool is_changing = progress != nullptr && progress->status == ConditionStatus::yes &&
                           progress->reason != kRebalancing && progress->reason != kCatchingUp;
  if (is_changing) return as(kReconciling, is_ready || ready->message.empty() ? *progress : *ready);
  if (!is_ready) return as(kReconciling, *ready);
  return {.is_settled = true};
}

}  // namespace millrace::plan
