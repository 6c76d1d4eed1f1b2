#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace millrace::coordinator {

// Finds the cheapest of the maximum flows from kSource to kSink. Each phase saturates all shortest paths, so networks
// with few different costs need few phases. Recursion is as deep as a shortest path is long. Deterministic.
class MinCostFlow {
 public:
  using Node = size_t;
  using Edge = size_t;
  static constexpr Node kSource = 0, kSink = 1;

  Node add_node();
  Edge add_edge(Node from, Node to, size_t capacity, int64_t cost);  // the cost of one unit, not negative
  // Subtracts from `steps` for each edge that it looks at. Returns false if they run out.
  bool solve(int64_t& steps);
  size_t flow(Edge edge) const { return arcs_[edge ^ 1].room; }

 private:
  struct Arc {
    Node to = 0;
    size_t room = 0;
    int64_t cost = 0;
  };
  int64_t length(const Arc& arc) const;
  void measure_distances(int64_t& steps);
  size_t push(Node node, size_t limit);

  std::vector<Arc> arcs_;  // each edge is followed by its reverse
  std::vector<std::vector<Edge>> leaving_{kSink + 1};
  std::vector<int64_t> distances_;
  std::vector<size_t> exhausted_;  // by node: how many of its arcs take no more flow in this phase
};

}  // namespace millrace::coordinator
