// Measures the planner's CPU time, memory and copied bytes for 100 brokers and 200,000 replicas. Prints a JSON line for
// each case.

#include <cstdio>
#include <ctime>

#include <sys/resource.h>

#include "broker/planner/cluster_test_support.h"

namespace millrace::planner {
namespace {

void measure(const char* change, uint32_t width, Cluster cluster) {
  const std::clock_t begin = std::clock();
  const Plan plan = needs_moves(cluster, Goals()) ? plan_balance(cluster, Goals()) : Plan();
  const double seconds = static_cast<double>(std::clock() - begin) / CLOCKS_PER_SEC;
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  if (plan.moves.empty()) return;
  std::printf(
      "{\"change\": \"%s\", \"partitions_per_topic\": %u, \"replicas\": %zu, \"seconds\": %.3f, \"peak_mib\": %.1f, "
      "\"moves\": %zu, \"bytes_to_bound\": %.3f, \"load_before\": %.3f, \"load_after\": %.3f, \"disk_after\": %.3f}\n",
      change, width, cluster.replicas.size(), seconds, static_cast<double>(usage.ru_maxrss) / 1024, plan.moves.size(),
      plan.copied_bytes / bytes_lower_bound(cluster, plan), peak_ratio(cluster, plan.before, &Totals::load),
      peak_ratio(cluster, plan.after, &Totals::load), peak_ratio(cluster, plan.after, &Totals::bytes));
}

void measure_all() {
  constexpr uint32_t kPartitions = 66'667;
  for (const uint32_t width : {1U, 12U, 200U, 6'667U}) {
    Cluster grown = large_cluster(81, kPartitions, width, 1);
    add_brokers(grown, 19, 3);
    measure("81 to 100 brokers", width, std::move(grown));
    Cluster shrunk = large_cluster(111, kPartitions, width, 1);
    for (Slot broker = 100; broker < 111; ++broker) shrunk.brokers[broker].state = BrokerState::leaving;
    measure("111 to 100 brokers", width, std::move(shrunk));
  }
}

}  // namespace
}  // namespace millrace::planner

int main() { millrace::planner::measure_all(); }
