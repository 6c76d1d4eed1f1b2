// The phases of a run: the cluster forms, suffers faults, is repaired, and settles.
#include <algorithm>
#include <utility>

#include "tests/sim/archive.h"
#include "tests/sim/backup_scenario.h"
#include "tests/sim/checks.h"
#include "tests/sim/clients/clients.h"
#include "tests/sim/cluster.h"
#include "tests/sim/faults/emptied_bucket.h"
#include "tests/sim/faults/faults.h"
#include "tests/sim/mirror_scenario.h"
#include "tests/sim/queue_scenario.h"
#include "tests/sim/record_ages.h"
#include "tests/sim/sim_operator.h"
#include "tests/sim/tier_checks.h"

#include "broker/replication/links/link_liveness.h"

namespace millrace::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kFormingMax = seconds(60);   // until a new cluster has its topics
constexpr Duration kSettlingMax = seconds(60);  // from the repair until the cluster is whole
constexpr size_t kAckedAfterHealMin = 100;
// After one machine fails, the others serve each partition again within this time. They elect a leader of the quorum,
// which gives each broker a session (broker.session.timeout.ms). Or, if only its leader cannot reach a follower, the
// follower leaves the in-sync set after two sessions (replication::LagLimits). Clients repeat requests that time out.
constexpr Duration kLeavingMax = seconds(4), kPatienceOfClients = seconds(2);
constexpr Duration kOutageMax = seconds(2) + kLeavingMax + kPatienceOfClients;
constexpr Duration kFormingAnewMax = seconds(5);  // for a group whose members wait for each other and an answer
constexpr Duration kMissedCompaction = seconds(16);
// After the repair, until an operator has applied the newest manifest. It restarts and moves brokers one after another.
constexpr Duration kReconcilingMax = seconds(600);

}  // namespace

Outcome Cluster::run() {
  Trace& trace = world_.trace;
  if (operator_) {
    operator_->start();
  } else {
    for (const auto& node : nodes_) node->start();
  }
  if (mirror_) mirror_->start();
  clients_->start();
  const std::function<void()> look = [this, &look] {
    checks_->look();
    record_ages_->look();
    if (tier_checks_) tier_checks_->look();
    if (backup_) backup_->look();
    if (mirror_) mirror_->look();
    if (queues_) queues_->look();
    world_.later(within(5, mirror_ ? 80 : 20), look);
  };
  look();
  if (!run_until([this] { return clients_->has_topics(); }, kFormingMax)) {
    trace.violation("a new cluster forms", "no topics after a minute");
  }
  if (queues_) queues_->start();
  if (backup_) backup_->start_clients();
  world_.links.set_weather(100, 100, 50);
  if (scope().has_late_writes) world_.links.set_late_answers(4);
  world_.peers.set_break(3000);
  faults_->begin();
  if (backup_) run_until([] { return false; }, seconds(15));  // Its faults are further apart.
  if (mirror_) mirror_->run_with_faults();
  run_until([] { return false; }, seconds(10 + static_cast<int64_t>(world_.random.below(15))));
  trace.line("everything is repaired");
  is_healed_ = true;
  faults_->end();
  if (operator_) operator_->calm_down();
  if (mirror_) mirror_->see_switches_end();
  const size_t acked = truth_.acked();
  if (operator_ && !run_until([this] { return operator_->is_settled(); }, kReconcilingMax)) {
    trace.violation("a manifest becomes true", operator_->describe() + describe());
  }
  // Unrepaired damage of a replica would add a second failure to the one that follows.
  const auto is_well = [&] {
    return truth_.acked() >= acked + kAckedAfterHealMin && is_whole() && checks_->are_mended();
  };
  if (!run_until(is_well, kSettlingMax)) {
    trace.violation("progress after repair", describe());
  }
  if (!trace.failed_check() && backup_) backup_->see_points_resume();
  if (!trace.failed_check() && queues_) queues_->see_stuck_record_passed();
  // These two schedules take long and leave traces only if nothing else happens, so random faults rarely complete them.
  if (!trace.failed_check() && scope_.moves_back && !operator_) {
    faults_->miss_compaction(kMissedCompaction);
    run_until([] { return false; }, kMissedCompaction);
    faults_->end();
    if (!run_until(is_well, kSettlingMax)) trace.violation("progress after repair", describe());
  }
  if (!trace.failed_check() && scope_.has_remade_topics && scope_.has_lagging_metadata) {
    const Duration lag = within(500, 4000);
    faults_->remake_topics_behind_one_broker(lag);
    run_until([] { return false; }, lag + kPatienceOfClients);
    if (!run_until(is_well, kSettlingMax)) trace.violation("progress after repair", describe());
  }
  if (!trace.failed_check() && scope_.has_slow_links) {
    see_slow_link_deliver();
    if (!run_until(is_well, kSettlingMax)) trace.violation("progress after repair", describe());
  }
  if (!trace.failed_check() && scope_.has_full_followers) {
    see_full_follower_delete();
    if (!run_until(is_well, kSettlingMax)) trace.violation("progress after repair", describe());
  }
  if (!trace.failed_check() && scope_.has_balancer) see_balancer_rest();
  if (!trace.failed_check() && backup_) backup_->restore_cluster();
  if (!trace.failed_check() && faults_->fail_one()) {
    see_service_go_on();
    faults_->end();
  }
  is_draining_ = true;
  if (!trace.failed_check() && backup_) backup_->see_restores_end();
  const TimePoint healed = world_.clock.now();
  const auto has_settled = [this, next = healed]() mutable {
    if (world_.clock.now() < next) return false;  // a check after every step would take most of the run's time
    next = world_.clock.now() + milliseconds(10);
    return is_settled() && checks_->are_mended();
  };
  if (!run_until(has_settled, kSettlingMax)) trace.violation("progress after repair", describe());
  if (!trace.failed_check()) {
    trace.line("settled after " + std::to_string((world_.clock.now() - healed).count() / 1'000'000) + " ms");
    checks_->compare_replicas();
    clients_->compare_newest();
  }
  if (!trace.failed_check() && mirror_) mirror_->see_copies_complete();
  if (!trace.failed_check() && queues_) queues_->see_drain();
  if (!trace.failed_check() && queues_ && mirror_) mirror_->see_queues_copied(queues_->groups());
  if (!trace.failed_check() && tier_checks_) see_bucket_settle();
  if (!trace.failed_check() && tier_checks_ && !backup_ && !operator_) see_moves_with_emptied_bucket(*this);
  trace.count("records acknowledged by all", truth_.acked());
  trace.line("the end, " + std::to_string(world_.scheduler.random().next()));
  return {.seed = seed_,
          .hash = trace.hash(),
          .virtual_time = world_.clock.now().time_since_epoch(),
          .failed_check = trace.failed_check(),
          .trace = trace.failed_check() ? trace.tail() : "",
          .counters = trace.counters()};
}

// Clients go on meanwhile. The rest must last for several cooldowns, so that the cooldown alone does not explain it.
void Cluster::see_balancer_rest() {
  constexpr Duration kRest = seconds(15), kBalancingMax = seconds(180);
  const TimePoint deadline = world_.clock.now() + kBalancingMax;
  const auto latest = std::make_shared<metadata::BalancerReport>();
  TimePoint active = world_.clock.now();
  uint64_t moves = 0;
  while (world_.clock.now() - active < kRest && !world_.trace.failed_check()) {
    if (world_.clock.now() > deadline) {
      return world_.trace.violation("the balancer comes to rest", std::to_string(moves) + " moves; " + latest->words);
    }
    if (SimNode* const node = controller()) {
      node->run()->quorum()->host().controller()->describe_cluster(
          [latest](const Result<metadata::ClusterReport>& report) {
            if (report && report->balancer) *latest = *report->balancer;
          });
    }
    run_until([] { return false; }, seconds(1));
    const uint64_t now = latest->leader_moves + latest->replica_moves;
    const bool has_moved = std::exchange(moves, now) != now;
    const bool is_judging =
        latest->phase == metadata::BalancerPhase::balanced || latest->phase == metadata::BalancerPhase::imbalanced;
    if (has_moved || !is_judging) active = world_.clock.now();
  }
  world_.trace.count("moves of the last balancer", moves);
}

// A change of leaders ends a subscription together with its messages, so the follower gets several attempts.
void Cluster::see_slow_link_deliver() {
  constexpr Duration kPerMessage = replication::kLinkTimeout + seconds(1);
  const metadata::PartitionImage& paid = *state({"paid", 0});
  SimNode& follower = node(paid.replicas.front() == paid.leader ? paid.replicas.back() : paid.replicas.front());
  const auto received = [&] {
    return follower.is_running() ? follower.run()->replication_metrics().received_bytes.value() : 0;
  };
  world_.peers.slow_down(follower.id(), kPerMessage);
  run_until([] { return false; }, milliseconds(100));
  const uint64_t before = received();
  if (!run_until([&] { return received() != before; }, kSettlingMax))
    world_.trace.violation("records arrive over a slow link", follower.name());
  world_.peers.slow_down(follower.id(), {});
}

// The follower keeps some of its records, so it has no reason to start over.
void Cluster::see_full_follower_delete() {
  constexpr Duration kDeletionMax = seconds(10);
  const Place place{"trimmed", 0};
  const metadata::PartitionImage& trimmed = *state(place);
  SimNode& follower =
      node(trimmed.replicas.front() == trimmed.leader ? trimmed.replicas.back() : trimmed.replicas.front());
  const auto offsets = [&] {
    const auto replica = follower.find(place.first, place.second);
    return replica ? replica->offsets_of_log() : Errc::not_found;
  };
  follower.fill_disk(0);
  run_until([] { return false; }, within(500, 3000));
  const BrokerId leader = state(place)->leader;
  const auto leading = leader == kNoBroker ? nullptr : node(leader).find(place.first, place.second);
  if (const auto at = offsets(); at && leading != nullptr && at->high_watermark > at->log_start) {
    const Offset to = at->high_watermark.previous();
    truth_.allow_deletion(place, to.value());
    const auto has_deleted = [&] { return !offsets() || offsets()->log_start >= to; };  // It may have moved away.
    if (leading->delete_records(to)) {
      world_.trace.count("full followers");
      if (!run_until(has_deleted, kDeletionMax))
        world_.trace.violation("what the leader has deleted leaves every replica", follower.name());
    }
  }
  follower.empty_disk();
  revive(follower);
}

void Cluster::see_bucket_settle() {
  const TimePoint deadline = world_.clock.now() + kSettlingMax;
  while (!world_.trace.failed_check()) {
    std::string unfinished = backup_ ? backup_->any_garbage() : "";
    if (unfinished.empty()) unfinished = tier_checks_->unfinished();
    if (unfinished.empty()) return archive_->verify();
    if (world_.clock.now() > deadline) return world_.trace.violation("uploads and deletions catch up", unfinished);
    run_until([] { return false; }, milliseconds(500));
  }
}

void Cluster::see_service_go_on() {
  const TimePoint failed = world_.clock.now();
  const auto are_served = [&] { return clients_->waiting_since(failed).empty(); };
  bool is_over = !run_until(are_served, kOutageMax + faults_->time_to_notice());
  if (is_over && moved_at_ > failed) {
    // Leaders were balanced meanwhile, which happens every few seconds here. New leaders have to notice missing
    // followers.
    is_over = !run_until(are_served, moved_at_ + kLeavingMax + kPatienceOfClients - world_.clock.now());
  }
  const std::vector<std::string> waiting = clients_->waiting_since(failed);
  const bool only_groups =
      std::all_of(waiting.begin(), waiting.end(), [](auto& one) { return one.starts_with("group"); });
  if (is_over && only_groups) is_over = !run_until(are_served, kFormingAnewMax);
  if (is_over) {
    std::string who;
    for (const std::string& one : clients_->waiting_since(failed)) who += " " + one;
    world_.trace.violation("one failure stops nothing for long",
                           "nothing is acknowledged for" + who + "; " + describe());
  }
  const int64_t ms = (world_.clock.now() - failed).count() / 1'000'000;
  world_.trace.line("all are served after " + std::to_string(ms) + " ms");
}

}  // namespace millrace::sim
