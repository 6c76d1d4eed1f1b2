// The verb `cluster health`.

#include <ostream>

#include "cli/base/cli11.h"
#include "cli/base/quantities.h"
#include "cli/cluster/health.h"
#include "cli/cluster/verbs.h"
#include "cli/output/outcomes.h"
#include "cli/output/text.h"
#include "cli/session/admin_verb.h"

namespace millrace::cli {

namespace {

using nlohmann::json;

json cluster_health_json(const ClusterHealth& health) {
  json brokers = json::array(), problems = json::array();
  for (const auto& [id, one] : health.brokers) {
    brokers.push_back({{"id", id.value()},
                       {"state", one.state},
                       {"address", one.address},
                       {"rack", one.rack},
                       {"leaders", one.leaders},
                       {"replicas", one.replicas}});
  }
  for (const HealthProblem& problem : health.problems) {
    json partitions = json::array();
    for (const auto& one : problem.partitions)
      partitions.push_back({{"topic", one.topic}, {"partition", one.index.value()}});
    problems.push_back({{"kind", problem.kind}, {"message", problem.message}, {"partitions", std::move(partitions)}});
  }
  return {{"healthy", health.problems.empty()},
          {"clusterId", health.cluster_id},
          {"controller", health.controller ? json(*health.controller) : json()},
          {"topics", health.topics},
          {"partitions", health.partitions},
          {"brokers", std::move(brokers)},
          {"problems", std::move(problems)},
          {"unchecked", health.unchecked}};
}

void print_cluster_health(std::ostream& out, const ClusterHealth& health) {
  constexpr size_t kNamedPartitionsMax = 5;
  out << "Healthy:     " << yes_no(health.problems.empty()) << "\nCluster:     " << printable(health.cluster_id)
      << "\nController:  " << (health.controller ? std::to_string(*health.controller) : "unknown")
      << "\nTopics:      " << health.topics << "\nPartitions:  " << health.partitions << "\n";
  Table table({"BROKER", "STATE", "LEADERS", "REPLICAS", "ADDRESS", "RACK"});
  for (const auto& [id, one] : health.brokers) {
    table.add({std::to_string(id.value()), one.state, std::to_string(one.leaders), std::to_string(one.replicas),
               one.address, one.rack});
  }
  table.drop_empty_columns();
  table.print(out, "  ");
  for (const auto& [kind, message, partitions] : health.problems) {
    out << "Problem:     " << printable(message);
    for (size_t i = 0; i < std::min(partitions.size(), kNamedPartitionsMax); ++i) {
      out << (i == 0 ? ": " : ", ") << printable(partitions[i].topic) << "-" << partitions[i].index.value();
    }
    if (partitions.size() > kNamedPartitionsMax) out << " and " << partitions.size() - kNamedPartitionsMax << " more";
    out << "\n";
  }
  for (const std::string& subject : health.unchecked) out << "Not checked: " << printable(subject) << "\n";
}

Status run_cluster_health(Session& session, const Duration& patience) {
  const Clock& clock = session.world().clock;
  const TimePoint deadline = clock.now() + patience;
  Result<ClusterHealth> health = examine_cluster(session.cluster());
  while ((health ? !health->problems.empty() : health.error().code != Errc::permission_denied) &&
         clock.now() < deadline) {
    for (const TimePoint next = clock.now() + std::chrono::milliseconds(500); clock.now() < next;) {
      TRY(session.cluster().transport().waiter->pause());
    }
    health = examine_cluster(session.cluster());
  }
  TRY(health);
  if (session.is_json()) {
    print_json(session.world().out, cluster_health_json(*health));
  } else {
    print_cluster_health(session.world().out, *health);
  }
  return health->problems.empty() ? ok() : Status(Error{Errc::conflict, "the cluster is not healthy"});
}

}  // namespace

void add_health_verb(CLI::App& cluster, ClusterCommand& command) {
  const auto patience = std::make_shared<Duration>();
  CLI::App* const verb = add_admin_verb(cluster, command, patience, "health",
                                        "Check the brokers, the controller and all partitions", &run_cluster_health);
  add_time_option(verb, "--wait", "Wait at most so long for the cluster to become healthy, such as 5m",
                  {.bare = std::chrono::seconds(1)}, [patience](Duration time) { *patience = time; });
}

}  // namespace millrace::cli
