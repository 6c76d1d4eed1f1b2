#pragma once

#include <optional>

#include "broker/base/clock.h"
#include "operator/controller/execute/execute.h"
#include "operator/desired/desired.h"
#include "operator/kube/client.h"
#include "operator/plan/plan.h"

namespace millrace::controller {

// When something that no watch reports was last found in order.
struct LastLook {
  static constexpr std::chrono::minutes kPause{10};

  std::string facts;  // on which it depends; other facts end the pause
  TimePoint at;

  bool is_recent(const std::string& present, TimePoint now) const { return facts == present && now < at + kPause; }
};

struct ConsolePass {
  kube::Client& kube;
  AppliedObjects& applied;
  LastLook& look;  // that has found no console
  const Clock& clock;
  const desired::Defaults& defaults;
};

// Creates, changes or deletes the objects for spec.console. Returns the condition ConsoleReady, which also reports all
// errors; none if the cluster has no console. Such a cluster needs none of the rights that only the console needs.
std::optional<plan::Condition> reconcile_console(const ConsolePass& pass, const api::KafkaCluster& cluster);

}  // namespace millrace::controller
