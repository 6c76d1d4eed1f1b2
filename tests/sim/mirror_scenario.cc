#include "tests/sim/mirror_scenario.h"

#include <algorithm>

#include "tests/sim/broker_configs.h"
#include "tests/sim/cluster.h"
#include "tests/sim/mirror/copy_checks.h"
#include "tests/sim/mirror/switches.h"

namespace millrace::sim {

using std::chrono::seconds;

struct MirrorScenario::Parts {
  Parts(Cluster& cluster, const GroupTruth& groups)
      : network(cluster.world()),
        first(cluster.world(), "first"),
        second(cluster.world(), "second"),
        faults(first, second, network),
        checks(cluster, groups, first, second),
        switches(first, second, faults) {}

  void second_image_seen(const metadata::ImagePointer& image) {
    if (image->applied <= second.image().applied) return;
    second.image_changed(image);
    switches.images_changed();
    for (const auto& node : nodes) {
      const metadata::BrokerImage* const known = image->find_broker(node->id());
      if (node->is_running() && known != nullptr && known->incarnation == node->run()->incarnation())
        node->is_known_again(known->fenced);
    }
  }

  WideNetwork network;
  Site first, second;
  SiteFaults faults;
  CopyChecks checks;
  Switches switches;
  std::vector<std::unique_ptr<SimNode>> nodes;  // of the second cluster
};

MirrorScenario::MirrorScenario(Cluster& cluster, const GroupTruth& groups)
    : cluster_(cluster), parts_(std::make_unique<Parts>(cluster, groups)) {
  World& world = cluster.world();
  world.flush_interval = std::chrono::milliseconds(10);  // saves steps, because the run has up to eight brokers
  world.has_registry_and_acls = true;
  const std::vector<BrokerId> voters{BrokerId{21}, BrokerId{22}, BrokerId{23}};
  SimNode::Events events;
  events.on_image = [this](BrokerId /*broker*/, const auto& image) { parts_->second_image_seen(image); };
  events.on_gone = [this](BrokerId broker, bool silently) { lose(broker, silently); };
  for (const BrokerId id : voters) {
    SimNode& node = *parts_->nodes.emplace_back(
        std::make_unique<SimNode>(world, id, voters, ConfigValues(), world.random.next(), events));
    node.configure("standby-in-simulation-", voters, broker_config());
    node.do_without_bucket();
    node.use_network(parts_->network.of(id));
    parts_->second.add(node);
  }
  for (const auto& node : cluster.nodes()) {
    node->use_network(parts_->network.of(node->id()));
    parts_->first.add(*node);
  }
}

MirrorScenario::~MirrorScenario() = default;

void MirrorScenario::image_changed(const metadata::ImagePointer& now) {
  parts_->first.image_changed(now);
  parts_->switches.images_changed();
}

void MirrorScenario::lose(BrokerId broker, bool silently) {
  parts_->first.lose(broker, silently);
  parts_->second.lose(broker, silently);
  parts_->network.lose(broker, silently);
}

void MirrorScenario::start() { parts_->faults.keep_running(); }
void MirrorScenario::look() { parts_->checks.look(); }

void MirrorScenario::run_with_faults() {
  cluster_.world().timers->post([this] {
    parts_->switches.start();
    parts_->checks.start();
  });
  parts_->faults.begin();
  cluster_.run_until([] { return false; }, seconds(5));
}

void MirrorScenario::see_switches_end() {
  constexpr Duration kStepMax = seconds(70);  // An abandoned switch expires after half a minute.
  World& world = cluster_.world();
  parts_->faults.end();
  const TimePoint repaired = world.clock.now();
  while (!world.trace.failed_check() && !parts_->switches.unfinished().empty()) {
    if (world.clock.now() > std::max(repaired, parts_->switches.progressed()) + kStepMax)
      world.trace.violation("switches end", parts_->switches.unfinished());
    cluster_.run_until([] { return false; }, std::chrono::milliseconds(200));
  }
}

void MirrorScenario::see_copies_complete() {
  World& world = cluster_.world();
  const TimePoint deadline = world.clock.now() + seconds(90);
  while (!world.trace.failed_check()) {
    look();
    const std::string unfinished = parts_->checks.unfinished();
    if (unfinished.empty()) {
      parts_->checks.compare_all();
      return parts_->switches.compare();
    }
    if (world.clock.now() > deadline) world.trace.violation("copies catch up", unfinished);
    cluster_.run_until([] { return false; }, std::chrono::milliseconds(200));
  }
}

void MirrorScenario::see_queues_copied(const std::vector<std::string>& groups) {
  World& world = cluster_.world();
  world.timers->post([this, groups] { parts_->checks.expect_queues(groups); });
  cluster_.run_until([] { return false; }, std::chrono::milliseconds(1));
  if (!cluster_.run_until([this] { return parts_->checks.unequal_queue().empty(); }, seconds(30)))
    world.trace.violation("a queue's progress is copied", parts_->checks.unequal_queue());
}

}  // namespace millrace::sim
