#include "broker/planner/new_partitions.h"

#include <algorithm>
#include <numeric>
#include <span>
#include <tuple>

namespace millrace::planner {
namespace {

double pressure_of(const Pressures& pressures, BrokerId id) {
  const auto found = pressures.find(id);
  return found == pressures.end() ? 0 : found->second.excess;
}

// A pseudo-random sequence that depends only on its seed (splitmix64).
class Sequence {
 public:
  explicit Sequence(uint64_t seed) : state_(seed) {}
  uint64_t next() {
    state_ += 0x9E3779B97F4A7C15u;
    uint64_t mixed = state_;
    mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9u;
    mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EBu;
    return mixed ^ (mixed >> 31);
  }
  template <class Item>
  void shuffle(std::vector<Item>& items) {
    for (size_t left = items.size(); left > 1; --left) std::swap(items[left - 1], items[next() % left]);
  }

 private:
  uint64_t state_;
};

// Returns all brokers in an order that takes racks in turn. Racks must have the same size. Any part of the order that
// is not longer than the number of racks then has different racks, even across the end.
Replicas shuffled_round(Racks racks, Sequence& sequence) {
  for (Replicas& rack : racks) sequence.shuffle(rack);
  sequence.shuffle(racks);
  Replicas order;
  for (size_t i = 0; i < racks.front().size(); ++i) {
    for (const Replicas& rack : racks) order.push_back(rack[i]);
  }
  return order;
}

// Places as many partitions as there are brokers. Each partition takes the next part of the order, so that all brokers
// get the same number of replicas. The first broker of a part leads until the parts repeat, then the second one, and so
// on. So every broker leads once.
std::vector<Replicas> place_round(const Replicas& order, size_t factor) {
  const size_t brokers = order.size();
  const size_t repeats_after = brokers / std::gcd(factor, brokers);
  std::vector<Replicas> placed(brokers);
  for (size_t i = 0; i < brokers; ++i) {
    const size_t leads = i / repeats_after;
    for (size_t k = 0; k < factor; ++k) placed[i].push_back(order[(i * factor + (leads + k) % factor) % brokers]);
  }
  return placed;
}

// The leader counts twice.
double pressure_on(const Pressures& pressures, std::span<const Replicas> placed) {
  double sum = 0;
  for (const Replicas& replicas : placed) {
    sum += pressure_of(pressures, replicas.front());
    for (const BrokerId id : replicas) sum += pressure_of(pressures, id);
  }
  return sum;
}

// Compares several rounds, and takes the one that repeats the fewest pairs of leader and follower. The last round may
// be incomplete, and should then leave out the brokers under pressure.
std::vector<Replicas> place_evenly(const Racks& racks, const Pressures& pressures, size_t count, size_t factor,
                                   uint64_t seed) {
  constexpr int kCandidates = 8;
  Sequence sequence(seed);
  std::map<std::pair<BrokerId, BrokerId>, int> followed;
  std::vector<Replicas> placed;
  while (placed.size() < count) {
    std::vector<Replicas> best;
    std::pair<double, int> best_cost;
    for (int candidate = 0; candidate < kCandidates; ++candidate) {
      std::vector<Replicas> round = place_round(shuffled_round(racks, sequence), factor);
      int repeats = 0;
      if (factor > 1) {
        for (const Replicas& replicas : round) repeats += followed[{replicas[0], replicas[1]}];
      }
      const size_t used = count - placed.size();
      const std::pair cost(used < round.size() ? pressure_on(pressures, std::span(round).first(used)) : 0, repeats);
      if (!best.empty() && cost >= best_cost) continue;
      best = std::move(round);
      best_cost = cost;
      if (cost.first == 0 && repeats == 0) break;
    }
    for (Replicas& replicas : best) {
      if (factor > 1) ++followed[{replicas[0], replicas[1]}];
      placed.push_back(std::move(replicas));
    }
  }
  placed.resize(count);
  return placed;
}

// Places replicas on racks of any size, beside existing partitions. Each replica goes to the broker with the fewest.
class Balance {
 public:
  Balance(const Racks& racks, const Pressures& pressures, const std::vector<Replicas>& existing, uint64_t seed)
      : sequence_(seed) {
    for (const Replicas& rack : racks) {
      for (const BrokerId id : rack) {
        nodes_.push_back({.id = id,
                          .rack = racks_.size(),
                          .replicas = 0,
                          .leaders = 0,
                          .pressure = pressure_of(pressures, id),
                          .tie = sequence_.next()});
      }
      racks_.push_back({.brokers = static_cast<double>(rack.size()), .replicas = 0, .used = 0});
    }
    for (const Replicas& replicas : existing) {
      for (Node& node : nodes_) {
        if (std::find(replicas.begin(), replicas.end(), node.id) == replicas.end()) {
          continue;
        }
        count(node);
        if (replicas.front() == node.id) ++node.leaders;
      }
    }
  }

  Replicas next(size_t factor) {
    std::vector<Node*> chosen;
    for (Rack& rack : racks_) rack.used = 0;
    for (size_t k = 0; k < factor; ++k) {
      Node* best = nullptr;
      for (Node& node : nodes_) {
        const bool taken = std::find(chosen.begin(), chosen.end(), &node) != chosen.end();
        if (!taken && (best == nullptr || key_of(node) < key_of(*best))) best = &node;
      }
      ++racks_[best->rack].used;
      chosen.push_back(best);
    }
    for (Node* node : chosen) {
      count(*node);
      node->tie = sequence_.next();
    }
    const auto leads = std::min_element(chosen.begin(), chosen.end(),
                                        [](const Node* a, const Node* b) { return a->leaders < b->leaders; });
    ++(*leads)->leaders;
    std::iter_swap(chosen.begin(), leads);
    Replicas replicas;
    for (const Node* node : chosen) replicas.push_back(node->id);
    return replicas;
  }

 private:
  struct Node {
    BrokerId id;
    size_t rack;
    int64_t replicas;
    int64_t leaders;
    double pressure;
    uint64_t tie;
  };
  struct Rack {
    double brokers;
    double replicas;
    int used;  // by the partition that is being placed
  };
  void count(Node& node) {
    ++node.replicas;
    ++racks_[node.rack].replicas;
  }
  // The broker with the smallest key is the best.
  std::tuple<int, double, int64_t, double, int64_t, uint64_t> key_of(const Node& node) const {
    const Rack& rack = racks_[node.rack];
    return {rack.used, rack.replicas / rack.brokers, node.replicas, node.pressure, node.leaders, node.tie};
  }
  Sequence sequence_;
  std::vector<Node> nodes_;
  std::vector<Rack> racks_;
};

// Leaves out the brokers with full disks, unless a partition would then lack a broker or a rack.
Racks with_room(const Racks& racks, const Pressures& pressures, size_t factor) {
  Racks left;
  size_t brokers = 0;
  for (Replicas rack : racks) {
    std::erase_if(rack, [&](BrokerId id) { return pressures.contains(id) && pressures.at(id).is_full; });
    brokers += rack.size();
    if (!rack.empty()) left.push_back(std::move(rack));
  }
  return brokers >= factor && left.size() >= std::min(factor, racks.size()) ? left : racks;
}

}  // namespace

std::vector<Replicas> place_new_partitions(const Racks& all, const Pressures& pressures,
                                           const std::vector<Replicas>& existing, size_t count, size_t factor,
                                           uint64_t seed) {
  const Racks racks = with_room(all, pressures, factor);
  const bool even = std::all_of(racks.begin(), racks.end(),
                                [&](const Replicas& rack) { return rack.size() == racks.front().size(); });
  if (even) {
    std::vector<Replicas> placed = place_evenly(racks, pressures, existing.size() + count, factor, seed);
    if (std::equal(existing.begin(), existing.end(), placed.begin())) {
      placed.erase(placed.begin(), placed.begin() + static_cast<std::ptrdiff_t>(existing.size()));
      return placed;
    }
  }
  std::vector<Replicas> placed;
  placed.reserve(count);
  Balance balance(racks, pressures, existing, seed);
  for (size_t i = 0; i < count; ++i) placed.push_back(balance.next(factor));
  return placed;
}

}  // namespace millrace::planner
