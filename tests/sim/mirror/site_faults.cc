#include "tests/sim/mirror/site_faults.h"

#include <algorithm>

namespace millrace::sim {

void SiteFaults::begin() {
  is_active_ = true;
  next();
}

void SiteFaults::next() {
  world_.later(some_ms(world_, 30, 1500), [this] {
    if (!is_active_) return;
    one();
    next();
  });
}

void SiteFaults::keep_running() {
  for (SimNode* const node : second_.nodes()) {
    if (world_.clock.now() >= down_until_[node->id()]) node->start();
  }
  world_.later(std::chrono::milliseconds(50), [this] { keep_running(); });
}

void SiteFaults::one() {
  SimNode &node = second_.any_node(), &other = second_.any_node();
  SimNode* const controller = second_.controller();
  world_.trace.count("mirror: faults of the second cluster");
  switch (world_.random.below(13)) {
    case 0:
      return node.suspend(some_ms(world_, 50, 4000));
    case 1:
      if (world_.random.chance(2)) block(other.id(), node.id());
      return block(node.id(), other.id());
    case 2:
      return world_.peers.break_streams(node.id(), other.id());
    case 3:
      return cut(node.id(), first_.any_node().id(), some_ms(world_, 50, 4000));
    case 4:  // Its copies lag, while the controller goes on reading the offsets of groups.
      for (const SimNode* const source : first_.nodes()) cut(node.id(), source->id(), some_ms(world_, 1500, 4000));
      return;
    case 5:
      if (!node.is_serving()) return;
      node.fill_disk(world_.random.below(2000));
      return world_.later(some_ms(world_, 50, 3000), [&node] { node.empty_disk(); });
    case 6:
      if (controller != nullptr)
        controller->run()->quorum()->host().controller()->elect_leaders({}, [](const auto&) {});
      return;
    case 7:
    case 8:
      if (controller != nullptr) reassign(*controller->run()->quorum()->host().controller());
      return;
    case 9:
      return network_.lose(first_.any_node().id(), false);
    default:
      return go_down(node);
  }
}

// Mostly keeps a majority running.
void SiteFaults::go_down(SimNode& node) {
  const std::vector<SimNode*>& nodes = second_.nodes();
  const bool are_up = std::all_of(nodes.begin(), nodes.end(), [](const SimNode* each) { return each->is_serving(); });
  if (!node.is_running() || (!are_up && !world_.random.chance(4))) return;
  down_until_[node.id()] = world_.clock.now() + some_ms(world_, 50, 3000);
  switch (world_.random.below(4)) {
    case 0:
      return node.stop();
    case 1:
      node.die_at_call(world_.random.below(60));
      return world_.later(std::chrono::seconds(2), [&node] { node.spare(); });
    default:
      return may_lose_power(node) ? node.lose_power() : node.crash("killed");
  }
}

// The topics do not flush, so another machine must have the records of each partition.
bool SiteFaults::may_lose_power(const SimNode& node) {
  for (const SimNode* const each : second_.nodes()) {
    if (each->may_have_lost()) return false;
  }
  const auto has_all = [&](BrokerId id) { return id != node.id() && second_.node(id).is_running(); };
  for (const auto& [name, topic] : second_.image().topics()) {
    for (const metadata::PartitionImage& partition : topic->partitions) {
      if (std::none_of(partition.isr.begin(), partition.isr.end(), has_all)) return false;
    }
  }
  return true;
}

void SiteFaults::kill(SimNode& node) {
  if (!node.is_running()) return;
  node.crash("killed");
  const Duration time = some_ms(world_, 50, 1500);
  down_until_[node.id()] = world_.clock.now() + time;
  world_.later(time, [&node, starts = node.starts()] {
    if (node.starts() == starts) node.start();
  });
}

void SiteFaults::block(BrokerId from, BrokerId to) {
  if (from == to) return;
  world_.trace.line("nothing passes from " + name_of(from) + " to " + name_of(to));
  world_.links.block(from, to);
  world_.peers.block(from, to);
  world_.later(some_ms(world_, 100, 4000), [this, from, to] {
    world_.links.unblock(from, to);
    world_.peers.unblock(from, to);
  });
}

void SiteFaults::cut(BrokerId a, BrokerId b, Duration time) {
  network_.cut(a, b);
  world_.later(time, [this, a, b] { network_.mend(a, b); });
}

void SiteFaults::separate(Duration time) {
  world_.trace.line("the clusters are separated for " + std::to_string(time.count() / 1'000'000) + " ms");
  for (const SimNode* const a : first_.nodes()) {
    for (const SimNode* const b : second_.nodes()) cut(a->id(), b->id(), time);
  }
}

// Gives a partition two or three replicas, so that some replicas begin with an empty log.
void SiteFaults::reassign(metadata::Controller& controller) {
  std::vector<Place> places;
  for (const auto& [name, topic] : second_.image().topics()) {
    for (size_t p = 0; p < topic->partitions.size(); ++p) places.emplace_back(name, static_cast<int32_t>(p));
  }
  if (places.empty()) return;
  const Place& place = places[world_.random.below(places.size())];
  std::vector<BrokerId> replicas;
  for (const SimNode* const node : second_.nodes()) replicas.push_back(node->id());
  std::swap(replicas.front(), replicas[world_.random.below(replicas.size())]);
  if (second_.image().find_partition(place.first, PartitionIndex{place.second})->replicas.size() == replicas.size())
    replicas.pop_back();
  metadata::AlterReassignments command;
  command.partitions.push_back({.partition = {place.first, PartitionIndex{place.second}}, .replicas = replicas});
  controller.alter_reassignments(std::move(command), [](const auto&) {});
}

}  // namespace millrace::sim
