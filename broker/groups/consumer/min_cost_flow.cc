#include "broker/groups/consumer/min_cost_flow.h"

#include <algorithm>
#include <deque>

namespace millrace::coordinator {
namespace {

constexpr int64_t kUnreachable = INT64_MAX;

}  // namespace

MinCostFlow::Node MinCostFlow::add_node() {
  leaving_.emplace_back();
  return leaving_.size() - 1;
}

MinCostFlow::Edge MinCostFlow::add_edge(Node from, Node to, size_t capacity, int64_t cost) {
  const Edge edge = arcs_.size();
  arcs_.push_back({to, capacity, cost});
  arcs_.push_back({from, 0, -cost});
  leaving_[from].push_back(edge);
  leaving_[to].push_back(edge ^ 1);
  return edge;
}

// The number of arcs breaks ties between paths of equal cost, so that the shortest paths form no cycle.
int64_t MinCostFlow::length(const Arc& arc) const { return arc.cost * static_cast<int64_t>(leaving_.size()) + 1; }

// Bellman-Ford with a queue, because reverse arcs have negative costs.
void MinCostFlow::measure_distances(int64_t& steps) {
  distances_.assign(leaving_.size(), kUnreachable);
  distances_[kSource] = 0;
  std::vector<bool> is_queued(leaving_.size());
  for (std::deque<Node> queue{kSource}; !queue.empty() && steps >= 0; queue.pop_front()) {
    const Node node = queue.front();
    is_queued[node] = false;
    steps -= static_cast<int64_t>(leaving_[node].size());
    for (const Edge edge : leaving_[node]) {
      const Arc& arc = arcs_[edge];
      if (arc.room == 0 || distances_[node] + length(arc) >= distances_[arc.to]) continue;
      distances_[arc.to] = distances_[node] + length(arc);
      if (!is_queued[arc.to] && arc.to != kSink) queue.push_back(arc.to);
      is_queued[arc.to] = true;
    }
  }
}

size_t MinCostFlow::push(Node node, size_t limit) {
  if (node == kSink) return limit;
  size_t pushed = 0;
  for (size_t& i = exhausted_[node]; i < leaving_[node].size(); ++i) {
    const Edge edge = leaving_[node][i];
    Arc& arc = arcs_[edge];
    if (arc.room == 0 || distances_[node] + length(arc) != distances_[arc.to]) continue;
    const size_t taken = push(arc.to, std::min(limit - pushed, arc.room));
    arc.room -= taken;
    arcs_[edge ^ 1].room += taken;
    pushed += taken;
    if (pushed == limit) break;
  }
  return pushed;
}

bool MinCostFlow::solve(int64_t& steps) {
  while (true) {
    measure_distances(steps);
    if (steps < 0) return false;
    if (distances_[kSink] == kUnreachable) return true;
    exhausted_.assign(leaving_.size(), 0);
    push(kSource, SIZE_MAX);
    steps -= static_cast<int64_t>(arcs_.size());
  }
}

}  // namespace millrace::coordinator
