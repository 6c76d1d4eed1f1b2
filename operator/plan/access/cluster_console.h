#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/desired/desired.h"
#include "operator/desired/secret.h"
#include "operator/plan/plan.h"

// The console has a plan of its own, so that none of its problems holds up the brokers. Pure.
namespace millrace::plan {

inline constexpr std::string_view kConsoleReady = "ConsoleReady";

struct ConsoleObserved {
  // `owned` has all objects with the console's name, also those of others. `pods` are the console's.
  ClusterObserved objects{};
  desired::SecretData files{};  // the results of desired::console_files(), if the console has a listener
  std::vector<std::string> problems{};
};

// Also true for an object with the console's labels that has lost its owner, as in a restore of the namespace.
bool is_of_console(const api::KafkaCluster& cluster, const kube::Object& object);

// The candidates for `objects.missing_dependencies`.
std::set<PodDependency> console_rollback_dependencies(const api::KafkaCluster& cluster, const ClusterObserved& objects);

// The steps, and the condition that holds after them. A change whose pod crashes or does not start is rolled back.
// Once a removed console is gone, there is no condition.
Plan plan_console(const api::KafkaCluster& cluster, const ConsoleObserved& observed, const desired::Defaults& defaults);
// The condition after an error of the observation or of a step.
Condition console_failure(const Error& error);
// The condition in the status of a KafkaCluster.
std::optional<Condition> last_console_condition(const kube::Object& cluster);
// Adds the condition to the plan of the cluster. No watch reports the console's pod, so it may bring the next look
// forward.
void add_console_condition(const std::optional<Condition>& condition, Plan& plan);

}  // namespace millrace::plan
