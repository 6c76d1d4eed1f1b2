#include "tests/sim/faults/faults.h"

#include <algorithm>

#include "tests/sim/broker_configs.h"
#include "tests/sim/cluster.h"
#include "tests/sim/faults/bit_rot.h"
#include "tests/sim/sim_operator.h"

namespace millrace::sim {

using std::chrono::milliseconds;

namespace {

// The suspension is long enough for a successor to take commits: members notice after about 4 s. Then the former
// coordinator finds requests for offsets in its sockets.
void suspend_coordinator(Cluster& cluster) {
  const SimTopic& offsets = cluster.topic(std::string(metadata::kOffsetsTopic));
  const auto partition = static_cast<int32_t>(cluster.world().random.below(static_cast<uint64_t>(offsets.partitions)));
  const metadata::PartitionImage* state = cluster.state({offsets.name, partition});
  if (state == nullptr || state->leader == kNoBroker) return;
  cluster.world().trace.count("coordinators suspended until they have a successor");
  cluster.node(state->leader).suspend(cluster.within(4500, 8000));
}

}  // namespace

void Faults::begin() {
  has_begun_ = true;
  next();
  knock();
  if (cluster_.scope().has_tiers) next_of_bucket();
  if (cluster_.scope().changes_settings) next_setting();
  for (const SimTopic& topic : cluster_.topics()) {
    if (topic.is_tiered_later) enable_tiering(topic.name, cluster_.within(2000, 10'000));
  }
}

// Simulates the product's GoneWatch. A machine refuses connections if it runs and its broker's process has died.
// The controller needs a witness that is refused too. Sometimes a firewall refuses all although the broker is well.
void Faults::knock() {
  cluster_.world().later(cluster_.within(20, 80), [this] {
    if (phase_ == Phase::repaired) return;
    tell_who_is_gone();
    knock();
  });
}

void Faults::tell_who_is_gone() {
  World& world = cluster_.world();
  const SimNode* wronged = phase_ == Phase::chaos && world.random.chance(1000) ? &cluster_.any_node() : nullptr;
  const auto reaches = [&world](const SimNode& from, const SimNode& to) {
    return !world.links.is_blocked(from.id(), to.id()) && !world.links.is_blocked(to.id(), from.id());
  };
  const auto has_witness = [&](const SimNode& controller, const SimNode& suspect) {
    return std::any_of(cluster_.nodes().begin(), cluster_.nodes().end(), [&](const auto& one) {
      return one.get() != &controller && one.get() != &suspect && one->is_running() && reaches(controller, *one) &&
             reaches(*one, suspect);
    });
  };
  for (const auto& at : cluster_.nodes()) {
    if (!at->is_running() || at->run()->quorum() == nullptr) continue;
    control::ControllerHost& host = at->run()->quorum()->host();
    const metadata::ImagePointer image = at->run()->image();
    for (const auto& node : cluster_.nodes()) {
      const metadata::BrokerImage* known = image->find_broker(node->id());
      const bool is_refused = !node->is_running() && !node->is_dark() && reaches(*at, *node);
      if (node == at || known == nullptr || known->fenced) continue;
      if (!is_refused && node.get() != wronged) continue;
      at->run()->quorum()->node().note_gone(node->id());
      if (!host.is_active() || !has_witness(*at, *node)) continue;
      world.trace.count(is_refused ? "processes found to be gone" : "brokers said to be gone that were not");
      host.note_gone({.id = node->id(), .epoch = known->epoch}, [] {});
    }
  }
}

void Faults::next() {
  // A consistent restore point and a planned switch need a moment in which all partitions work.
  const Scope& scope = cluster_.scope();
  cluster_.world().later(cluster_.within(30, scope.has_backup || scope.has_mirror ? 1000 : 500), [this] {
    if (phase_ != Phase::chaos) return;
    one();
    next();
  });
}

void Faults::one() {
  World& world = cluster_.world();
  if (cluster_.op() != nullptr && world.random.chance(5)) return cluster_.op()->disturb();
  if (cluster_.scope().has_power_cuts && world.random.chance(20)) return cut_power();
  const Scope& scope = cluster_.scope();
  if ((scope.has_unclean_elections || scope.changes_minimum) && world.random.chance(15)) return strand_leader();
  if (scope.changes_minimum && world.random.chance(8)) return change_minimum();
  if (scope.has_few_replicas && world.random.chance(8)) return reassign();
  SimNode& node = cluster_.any_node();
  SimNode& other = cluster_.any_node();
  if (node.id() == stranded_) return;
  if (scope.has_disk_errors && world.random.chance(12)) return break_disk(node);
  if (scope.loses_pages && world.random.chance(6)) return lose_pages(node);
  if (scope.has_hung_disks && world.random.chance(10)) return hang_disk(node);
  if (scope.has_slow_links && world.random.chance(15)) return slow_links(node);
  if (scope.has_wrong_clock && world.random.chance(10)) return turn_clock(node);
  if (scope.has_few_descriptors && world.random.chance(8)) return take_descriptors(node);
  if (scope.has_unopened_logs && world.random.chance(10)) return refuse_logs(node);
  if (scope.moves_back && world.random.chance(10)) return move_away_and_back(node);
  if (scope.has_lagging_metadata && world.random.chance(5) && node.is_serving()) {
    world.trace.count("brokers whose metadata lags");
    node.run()->hold_metadata(cluster_.within(200, 5000));
    for (const int64_t ms : {0, 100, 200}) {
      world.later(cluster_.within(ms, 2 * ms + 1), [this] {
        if (phase_ == Phase::chaos) make_or_delete_topic();
      });
    }
    return;
  }
  switch (world.random.below(22)) {
    case 0:
    case 1:
    case 2:
    case 3:
      return go_down(node);
    case 4:
    case 5:
      return block(node, other, world.random.chance(2));
    case 6:
      world.trace.count("streams broken");
      return world.peers.break_streams(node.id(), other.id());
    case 7:
      return bad_weather();
    case 8:
      return slow_disk(node);
    case 9:
      return world.random.chance(2) ? suspend_coordinator(cluster_) : node.suspend(cluster_.within(50, 4000));
    case 10:
      return turn_clock(node);
    case 11:
    case 12:
      return move_leaders();
    case 13:
      return reassign();
    case 14:
    case 15:
      return full_disk(node);
    case 16:
      return cut_clients(node);
    case 17:
      return change_voters();
    case 18:
    case 19:
      return cluster_.scope().has_bit_rot ? cluster_.bit_rot().strike() : bad_weather();
    default:
      return make_or_delete_topic();
  }
}

// Mostly keeps a majority of the voters and a replica of each partition running, because a cluster that is down shows
// nothing. Records that are not flushed survive the power loss of one machine. If two in-sync replicas lose power, all
// copies may be gone.
bool Faults::may_go_down(How how, const SimNode& node) {
  const auto& nodes = cluster_.nodes();
  const auto down = std::count_if(nodes.begin(), nodes.end(), [this](const auto& each) {
    return cluster_.is_wanted(*each) && !each->is_serving();
  });
  if (down != 0 && !cluster_.world().random.chance(4)) return false;
  if (how == How::asked) return true;
  if (how != How::power || cluster_.scope().has_power_cuts) return true;
  const auto counts = [this](const auto& each) {  // a broker that has left the cluster does not count
    return each->may_have_lost() && cluster_.image().find_broker(each->id()) != nullptr;
  };
  if (std::any_of(nodes.begin(), nodes.end(), counts)) return false;
  const auto& known = cluster_.topics();
  for (const auto& [name, topic] : cluster_.image().topics()) {
    if (std::any_of(known.begin(), known.end(),
                    [&wanted = name](const auto& at) { return at.name == wanted && at.flushed; }))
      continue;
    for (size_t p = 0; p < topic->partitions.size(); ++p) {
      const Place place{name, static_cast<int32_t>(p)};
      const auto has_all = [&](BrokerId id) {
        return id != node.id() && cluster_.node(id).is_running() && !cluster_.bit_rot().has_struck(id, place);
      };
      const std::vector<BrokerId>& isr = topic->partitions[p].isr;
      if (std::none_of(isr.begin(), isr.end(), has_all)) return false;
    }
  }
  return true;
}

void Faults::go_down(SimNode& node) {
  if (!node.is_running()) return;
  auto& random = cluster_.world().random;
  constexpr How kHow[] = {How::power, How::power, How::killed, How::in_a_call, How::asked};
  const How how = kHow[random.below(std::size(kHow))];
  if (!may_go_down(how, node)) return;
  switch (how) {
    case How::power:
      node.lose_power();
      break;
    case How::killed:
      node.crash("killed");
      break;
    case How::in_a_call:
      node.die_at_call(random.below(60));
      break;
    case How::asked:
      node.stop();
  }
  come_back(node, cluster_.within(50, 4000));
}

// Hits a random number of machines, at least two.
void Faults::cut_power() {
  auto& random = cluster_.world().random;
  std::vector<SimNode*> hit;
  for (const auto& node : cluster_.nodes()) {
    if (node->is_running()) hit.push_back(node.get());
  }
  for (size_t i = hit.size(); i > 1; --i) std::swap(hit[i - 1], hit[random.below(i)]);
  if (hit.size() > 2) hit.resize(2 + random.below(hit.size() - 1));
  cluster_.world().trace.count("times that several machines lost power together");
  for (SimNode* node : hit) node->lose_power();
  for (SimNode* node : hit) come_back(*node, cluster_.within(50, 4000));
}

void Faults::come_back(SimNode& node, Duration after) {
  cluster_.world().later(after, [this, &node, starts = node.starts()] {
    if (phase_ != Phase::chaos || node.starts() != starts) return;
    if (!node.is_running()) return cluster_.revive(node);
    if (node.is_stopping() || node.is_doomed()) come_back(node, milliseconds(500));
  });
}

void Faults::cut(SimNode& from, SimNode& to, bool both) {
  if (&from == &to) return;
  World& world = cluster_.world();
  world.trace.line("nothing passes from " + from.name() + " to " + to.name() + (both ? " and back" : ""));
  world.links.block(from.id(), to.id());
  world.peers.block(from.id(), to.id());
  if (both) {
    world.links.block(to.id(), from.id());
    world.peers.block(to.id(), from.id());
  }
}

void Faults::mend(SimNode& from, SimNode& to) {
  World& world = cluster_.world();
  world.links.unblock(from.id(), to.id());
  world.peers.unblock(from.id(), to.id());
}

void Faults::block(SimNode& from, SimNode& to, bool both) {
  if (&from == &to) return;
  cluster_.world().trace.count("partitions of the network");
  cut(from, to, both);
  mend_later(from, to, both, cluster_.within(100, 4000));
}

void Faults::mend_later(SimNode& from, SimNode& to, bool both, Duration time) {
  cluster_.world().later(time, [this, &from, &to, both] {
    if (phase_ != Phase::chaos) return;
    mend(from, to);
    if (both) mend(to, from);
  });
}

void Faults::bad_weather() {
  World& world = cluster_.world();
  world.trace.count("bad weather");
  const uint64_t lost = 5 + world.random.below(20), doubled = 5 + world.random.below(20);
  world.links.set_weather(lost, doubled, 2 + world.random.below(10));
  world.links.set_delay_max(cluster_.within(1, 200));
  world.peers.set_delay_max(cluster_.within(1, 100));
  world.peers.set_damage(20);
  world.later(cluster_.within(100, 2000), [this, &world] {
    if (phase_ != Phase::chaos) return;
    world.links.set_weather(100, 100, 50);
    world.links.set_delay_max(milliseconds(3));
    world.peers.set_delay_max(milliseconds(3));
    world.peers.set_damage(0);
  });
}

void Faults::slow_links(SimNode& node) {
  World& world = cluster_.world();
  world.trace.count("slow links");
  world.peers.slow_down(node.id(), cluster_.within(100, 5000));
  world.later(cluster_.within(1000, 8000), [this, &world, &node] {
    if (phase_ == Phase::chaos) world.peers.slow_down(node.id(), {});
  });
}

void Faults::cut_clients(SimNode& node) {
  World& world = cluster_.world();
  world.trace.count("clients cut off");
  cluster_.cut_clients(node.id(), world.random.chance(2));
}

void Faults::turn_clock(SimNode& node) {
  World& world = cluster_.world();
  world.trace.count("clock changes");
  constexpr Timestamp kDay = 86'400'000;
  if (cluster_.scope().has_wrong_clock && !cluster_.scope().has_clock_jumps) {
    if (wrong_clock_ == nullptr) wrong_clock_ = &node;
    return wrong_clock_->clock().set_wall_off((static_cast<Timestamp>(world.random.below(7)) - 3) * 15 * kDay);
  }
  // The times of restore points never decrease, so a clock that was far ahead would keep them from expiring.
  const int64_t off_max = cluster_.scope().has_backup ? 2000 : 100'000;
  node.clock().set_wall_off(cluster_.within(-off_max, off_max).count() / 1'000'000);
  if (cluster_.scope().has_clock_jumps) {  // less than the retention of segments and offsets
    node.clock().set_wall_off((static_cast<Timestamp>(world.random.below(13)) - 6) * kDay);
  }
  if (!node.is_running()) node.clock().set_drift(static_cast<int64_t>(world.random.below(40'000)) - 20'000);
}

// Starts brokers that nothing else starts again.
void Faults::keep_running() {
  if (phase_ != Phase::repaired) return;
  for (const auto& node : cluster_.nodes()) cluster_.revive(*node);
  cluster_.world().later(milliseconds(20), [this] { keep_running(); });
}

// Never breaks a single direction, because TCP then works in neither.
bool Faults::fail_one() {
  SimNode* controller = cluster_.controller();
  if (controller == nullptr) return false;
  const raft::NodeStatus quorum = controller->run()->quorum()->node().status();
  // While the voters change, the former ones may still count.
  if (quorum.commit != quorum.last) return false;
  const std::vector<raft::Member>& voters = quorum.configuration.voters;
  std::vector<SimNode*> may_fail;
  for (const auto& node : cluster_.nodes()) {
    const auto others =
        std::count_if(voters.begin(), voters.end(), [&](auto& each) { return each.node != node->id(); });
    // A learner may become a voter in the moment in which it fails, and its vote may then be needed.
    const std::vector<raft::Member>& learners = quorum.configuration.learners;
    const bool learns =
        std::any_of(learners.begin(), learners.end(), [&](auto& each) { return each.node == node->id(); });
    if (2 * static_cast<size_t>(others) > voters.size() && !learns) may_fail.push_back(node.get());
  }
  if (may_fail.empty()) return false;
  World& world = cluster_.world();
  SimNode& node = *may_fail[world.random.below(may_fail.size())];
  SimNode& other = cluster_.any_node();
  world.trace.line("only " + node.name() + " fails");
  phase_ = Phase::one_fails;
  knock();
  if (cluster_.scope().has_unopened_logs && world.random.chance(2)) {
    refuse_new_logs(*controller, node);
    return true;
  }
  if (cluster_.scope().has_hung_disks && !world.random.chance(4)) {
    node.hang_disk(true);
    time_to_notice_ = kDiskTimeout + 2 * storage::DiskProbe::kPause;
    return true;
  }
  const uint64_t how = world.random.below(6);
  if (how < 3 && controller != &node) move_lone_replicas(*controller, node);
  switch (how) {
    case 0:
      node.lose_power();
      break;
    case 1:
      node.crash("killed");
      break;
    case 2:
      node.suspend(std::chrono::hours(1));
      break;
    case 3:
      world.trace.line("the disk of " + node.name() + " is full");
      node.fill_disk(0);
      break;
    case 4:
      cut(node, other, true);
      break;
    default:
      for (const auto& each : cluster_.nodes()) cut(node, *each, true);
  }
  return true;
}

void Faults::end() {
  phase_ = Phase::repaired;
  World& world = cluster_.world();
  world.links.set_weather(0, 0, 0);
  world.links.set_delay_max(milliseconds(3));
  world.peers.set_delay_max(milliseconds(3));
  world.peers.set_damage(0);
  world.peers.set_break(0);
  for (const auto& a : cluster_.nodes()) {
    a->spare();
    a->resume();
    a->clock().set_wall_off(0);
    repair_disk(*a);
    world.peers.slow_down(a->id(), {});
    for (const auto& b : cluster_.nodes()) mend(*a, *b);
  }
  keep_running();
  if (cluster_.scope().has_tiers) repair_bucket();
  if (cluster_.scope().changes_minimum) restore_minimum();
  remove_settings();
}

}  // namespace millrace::sim
