#include "tests/sim/cluster.h"

#include <algorithm>

#include "tests/sim/archive.h"
#include "tests/sim/backup_scenario.h"
#include "tests/sim/bit_rot.h"
#include "tests/sim/broker_configs.h"
#include "tests/sim/checks.h"
#include "tests/sim/clients.h"
#include "tests/sim/faults.h"
#include "tests/sim/queue_scenario.h"
#include "tests/sim/record_ages.h"
#include "tests/sim/sim_operator.h"
#include "tests/sim/tier_checks.h"
#include "tests/sim/unclean_elections.h"

#include "broker/protocol/hash.h"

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
constexpr int32_t kBrokersMax = 5;
// After the repair, until an operator has applied the newest manifest. It restarts and moves brokers one after another.
constexpr Duration kReconcilingMax = seconds(600);

}  // namespace

Cluster::Cluster(uint64_t seed, bool print, Scope scope) : world_(seed, print), seed_(seed), scope_(scope) {
  // "pair" acknowledges with one in-sync replica. If that one loses power, it keeps only flushed records.
  topics_ = {{.name = "paid", .partitions = 2, .flushed = true},
             {.name = "plain", .partitions = 2},
             {.name = "pair", .partitions = 1, .replication = 2, .min_insync = 1, .flushed = true},
             {.name = "latest", .partitions = 1, .is_compacted = true, .keeps_tombstones = world_.random.chance(2)},
             {.name = "recent", .partitions = 1, .retention_bytes = 4000},
             {.name = std::string(metadata::kOffsetsTopic), .partitions = 2}};
  if (scope.has_few_replicas) {
    topics_.push_back({.name = "lone", .partitions = 2, .replication = 1, .flushed = true});
    topics_.push_back({.name = "few", .partitions = 1, .replication = 2, .min_insync = 3, .flushed = true});
  }
  if (scope.has_clock_jumps) topics_.push_back({.name = "brief", .partitions = 1, .retention_ms = 5000});
  if (scope.has_many_producers) topics_.push_back({.name = "crowd", .partitions = 1, .has_many_producers = true});
  if (scope.has_unclean_elections) {
    SimTopic& plain = topics_.at(1);
    plain.min_insync = 1;
    plain.elects_uncleanly = true;
  }
  archive_ = std::make_unique<Archive>(*this);
  if (scope.has_tiers) add_tiers();
  const int32_t first = scope.is_operated ? 0 : 1;  // pods count from 0
  const int32_t count = scope.is_operated ? kBrokersMax : static_cast<int32_t>(3 + world_.random.below(3));
  std::vector<BrokerId> voters;
  for (int32_t id = first; id < first + 3; ++id) voters.emplace_back(id);
  clients_ = std::make_unique<Clients>(*this);
  checks_ = std::make_unique<Checks>(*this);
  faults_ = std::make_unique<Faults>(*this);
  unclean_elections_ = std::make_unique<UncleanElections>(*this, *checks_, *clients_);
  bit_rot_ = std::make_unique<BitRot>(*this);
  record_ages_ = std::make_unique<RecordAges>(*this);
  for (int32_t id = first; id < first + count; ++id) {
    ConfigValues values = scope.has_own_files ? own_broker_config(world_.random) : broker_config();
    if (scope.has_balancer)
      values.insert({{"millrace.balancing.mode", "auto"}, {"millrace.balancing.after.seconds", "2"}});
    // Compacts the state of share groups. The checks could not tell what a compacted log has lost in an election.
    if (scope.has_queues && !scope.has_unclean_elections && !scope.has_power_cuts)
      values["offsets.topic.segment.bytes"] = "30000";
    nodes_.push_back(std::make_unique<SimNode>(
        world_, BrokerId{id}, voters, values, seed * 16 + 5 + static_cast<uint64_t>(id),
        SimNode::Events{.on_image = [this](BrokerId broker, const auto& image) { see(broker, image); },
                        .on_gone = [this](BrokerId broker, bool silently) { cut_clients(broker, silently); }}));
    nodes_.back()->clock().set_drift(static_cast<int64_t>(world_.random.below(20'000)) - 10'000);
  }
  if (scope.is_operated) operator_ = std::make_unique<SimOperator>(*this, seed * 16 + 15);
  if (scope.has_backup) backup_ = std::make_unique<BackupScenario>(*this, clients_->ledger());
  if (scope.has_queues) queues_ = std::make_unique<QueueScenario>(*this, *clients_);
}

Cluster::~Cluster() = default;

// The brokers tier every new topic that is not compacted, including those of the other scenarios.
void Cluster::add_tiers() {
  world_.bucket = std::make_unique<objects::SimBucket>(world_.scheduler);
  world_.bucket->page_size = 20;
  world_.bucket_config = tiers_config(world_.random);
  tier_checks_ = std::make_unique<TierChecks>(*this);
  topics_.push_back({.name = "trimmed", .partitions = 1, .is_trimmed = true});
  for (SimTopic& topic : topics_) {
    topic.is_tiered_later = topic.can_be_tiered() && world_.random.chance(4);
    // With the lower limit, retention overtakes the uploads. With the higher one, it removes pages of the manifest.
    if (topic.retention_bytes >= 0 && !world_.random.chance(3)) topic.retention_bytes *= 10;
  }
}

void Cluster::see(BrokerId broker, const metadata::ImagePointer& image) {
  checks_->image_seen(broker, *image);
  if (queues_) queues_->image_seen(broker, *image);
  if (image->applied > newest_->applied) newest_changes(image);
  unclean_elections_->taken_by(node(broker));
}

void Cluster::newest_changes(const metadata::ImagePointer& image) {
  note_moves(*image);
  if (scope_.has_tiers) archive_->image_changed(*newest_, *image);
  unclean_elections_->image_changed(*newest_, *image);
  if (backup_) backup_->image_changed(*image);
  newest_ = image;
  for (const auto& node : nodes_) {
    const metadata::BrokerImage* known = image->find_broker(node->id());
    if (node->is_running() && known != nullptr && known->incarnation == node->run()->incarnation()) {
      node->is_known_again();
    }
  }
}

void Cluster::note_moves(const metadata::ClusterImage& now) {
  for (const SimTopic& topic : topics_) {
    for (int32_t p = 0; p < topic.partitions; ++p) {
      const metadata::PartitionImage* before = state({topic.name, p});
      const metadata::PartitionImage* after = now.find_partition(topic.name, PartitionIndex{p});
      if (before == nullptr || after == nullptr || before->leader == after->leader) continue;
      const bool is_well = std::count(after->isr.begin(), after->isr.end(), before->leader) != 0;
      if (is_well) moved_at_ = world_.clock.now();
    }
  }
}

void Cluster::cut_clients(BrokerId broker, bool silently) {
  clients_->lose(broker, silently);
  if (backup_) backup_->lose(broker, silently);
  if (queues_) queues_->lose(broker, silently);
}

BrokerId Cluster::broker_for(const Place& place) {
  const metadata::PartitionImage* now = state(place);
  const bool is_misled = !is_healed_ && world_.random.chance(12);
  return now == nullptr || now->leader == kNoBroker || is_misled ? any_node().id() : now->leader;
}

BrokerId Cluster::replica_for(const Place& place) {
  const metadata::PartitionImage* now = state(place);
  if (!scope_.reads_followers || is_draining_ || now == nullptr || world_.random.chance(2)) return broker_for(place);
  return now->replicas[world_.random.below(now->replicas.size())];
}

bool Cluster::leads_now(BrokerId broker, const Place& place) {
  const metadata::PartitionImage* now = state(place);
  const auto partition = node(broker).find(place.first, place.second);
  return now != nullptr && partition != nullptr && now->leader == broker &&
         partition->leader_epoch() == now->leader_epoch;
}

// By the time of the answer, the broker that acknowledged the record may have lost its replica.
LeaderEpoch Cluster::epoch_of(const Place& place, Offset offset, BrokerId acknowledger) {
  const metadata::PartitionImage& now = *state(place);
  std::vector<BrokerId> brokers = now.isr;
  brokers.insert(brokers.begin(), acknowledger);
  for (const BrokerId id : brokers) {
    const auto replica = node(id).find(place.first, place.second);
    const auto at = replica ? replica->offsets_of_log() : Errc::not_found;
    if (at && at->log_start <= offset && offset < at->log_end) return replica->epoch_at(offset);
  }
  // A deposed leader may have acknowledged the record and cut its log before the answer arrived.
  if (truth_.histories(place) > 0) return kNoLeaderEpoch;
  return now.leader_epoch;
}

bool Cluster::coordinates_now(BrokerId broker, const std::string& group) {
  const std::string offsets(metadata::kOffsetsTopic);
  return leads_now(broker, {offsets, protocol::coordinator_partition(group, topic(offsets).partitions)});
}

BrokerId Cluster::coordinator_of(const std::string& group) {
  const std::string offsets(metadata::kOffsetsTopic);
  return broker_for({offsets, protocol::coordinator_partition(group, topic(offsets).partitions)});
}

SimNode* Cluster::controller() {
  for (const auto& node : nodes_) {
    if (node->is_running() && node->run()->quorum() != nullptr && node->run()->quorum()->host().controller()) {
      return node.get();
    }
  }
  return nullptr;
}

// An operator finds out itself that a broker has failed.
void Cluster::revive(SimNode& node) {
  if (operator_) return node.power_on();
  if (!node.is_running()) node.start();
}

bool Cluster::is_wanted(const SimNode& node) const { return operator_ == nullptr || operator_->wants(node.id()); }

// A rolling restart needs the controller's permit to stop a broker that serves.
void Cluster::check_permit(SimNode& node) {
  const metadata::BrokerImage* known = newest_->find_broker(node.id());
  if (!node.is_serving() || known == nullptr || known->fenced || newest_->permits.contains(node.id())) return;
  // A new broker has no replicas, and can have no permit before it is registered.
  const auto counts_on_it = [&](const metadata::PartitionImage& partition) {
    return std::count(partition.isr.begin(), partition.isr.end(), node.id()) != 0;
  };
  const bool is_needed = std::any_of(newest_->topics().begin(), newest_->topics().end(), [&](const auto& topic) {
    return std::any_of(topic.second->partitions.begin(), topic.second->partitions.end(), counts_on_it);
  });
  if (!is_needed) return;
  world_.trace.violation("no broker is restarted without a permit", node.name());
}

bool Cluster::step(Duration ahead) {
  if (!world_.scheduler.step(ahead)) return false;
  while (!world_.between.empty()) {
    const std::function<void()> action = std::move(world_.between.front());
    world_.between.pop_front();
    action();
  }
  return true;
}

bool Cluster::run_until(const std::function<bool()>& done, Duration limit) {
  const TimePoint end = world_.clock.now() + limit;
  while (!done() && !world_.trace.failed_check()) {
    if (world_.clock.now() > end || !step(end - world_.clock.now())) return done();
  }
  return true;
}

Outcome Cluster::run() {
  Trace& trace = world_.trace;
  if (operator_) {
    operator_->start();
  } else {
    for (const auto& node : nodes_) node->start();
  }
  clients_->start();
  const std::function<void()> look = [this, &look] {
    checks_->look();
    record_ages_->look();
    if (tier_checks_) tier_checks_->look();
    if (backup_) backup_->look();
    if (queues_) queues_->look();
    world_.later(within(5, 20), look);
  };
  look();
  if (!run_until([this] { return clients_->has_topics(); }, kFormingMax)) {
    trace.violation("a new cluster forms", "no topics after a minute");
  }
  if (queues_) queues_->start();
  if (backup_) backup_->start_clients();
  world_.links.set_weather(100, 100, 50);
  world_.peers.set_break(3000);
  faults_->begin();
  if (backup_) run_until([] { return false; }, seconds(15));  // Its faults are further apart.
  run_until([] { return false; }, seconds(10 + static_cast<int64_t>(world_.random.below(15))));
  trace.line("everything is repaired");
  is_healed_ = true;
  faults_->end();
  if (operator_) operator_->calm_down();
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
  if (!trace.failed_check() && queues_) queues_->see_drain();
  if (!trace.failed_check() && tier_checks_) see_bucket_settle();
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
  bool is_over = !run_until(are_served, kOutageMax);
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

bool Cluster::is_whole() {
  for (const auto& node : nodes_) {
    const bool is_there = node->is_serving() && !node->is_stopping() && !node->may_have_lost();
    if (is_wanted(*node) && !is_there) return false;
  }
  for (const SimTopic& topic : topics_) {
    for (int32_t p = 0; p < topic.partitions; ++p) {
      const metadata::PartitionImage* now = state({topic.name, p});
      if (now->leader == kNoBroker || now->isr.size() != now->replicas.size() || now->reassigning()) return false;
    }
  }
  return true;
}

bool Cluster::is_settled() {
  if (!clients_->are_done() || !is_whole() || !clients_->unfinished_checks().empty()) return false;
  if (!checks_->incomplete_partitions().empty()) return false;
  for (const SimTopic& topic : topics_) {
    for (int32_t p = 0; p < topic.partitions; ++p) {
      const metadata::PartitionImage* now = state({topic.name, p});
      const auto leader = node(now->leader).find(topic.name, p);
      for (const BrokerId id : now->replicas) {
        const auto replica = node(id).find(topic.name, p);
        if (leader == nullptr || replica == nullptr || replica->leader_epoch() != now->leader_epoch) return false;
        const auto at = replica->offsets_of_log();
        const auto led = leader->offsets_of_log();
        if (!at || !led || at->high_watermark != led->log_end) return false;
      }
      if (!clients_->who_lacks({topic.name, p}, leader->offsets_of_log()->log_end).empty()) return false;
    }
  }
  return true;
}

std::string Cluster::describe(SimNode& node) {
  const raft::NodeStatus status = node.run()->quorum()->node().status();
  std::string text = node.name() + (status.state.role == raft::Role::leader ? " leads" : "") + " in term " +
                     std::to_string(status.state.term.value()) + ", leader " +
                     (status.state.leader ? std::to_string(status.state.leader->node.value()) : "unknown") +
                     ", committed " + std::to_string(status.commit.value()) + " of " +
                     std::to_string(status.last.value()) + ", voters";
  for (const raft::Member& voter : status.configuration.voters) text += " " + std::to_string(voter.node.value());
  return text;
}

std::string Cluster::describe() {
  std::string text = "acknowledged " + std::to_string(truth_.acked()) + (clients_->are_done() ? "" : ", clients wait");
  if (const std::string wrong = clients_->unfinished_checks(); !wrong.empty()) text += "\n  " + wrong;
  if (const std::string wrong = checks_->incomplete_partitions(); !wrong.empty()) text += "\n " + wrong;
  for (const auto& node : nodes_) {
    if (node->is_running() && node->run()->quorum() != nullptr) text += "\n  " + describe(*node);
  }
  for (const SimTopic& topic : topics_) {
    for (int32_t p = 0; p < topic.partitions; ++p) {
      const metadata::PartitionImage* now = state({topic.name, p});
      if (now == nullptr) continue;
      text += "\n  " + topic.name + "-" + std::to_string(p) + " led by " + std::to_string(now->leader.value()) +
              " in epoch " + std::to_string(now->leader_epoch.value()) + ", in sync " +
              std::to_string(now->isr.size()) + " of " + std::to_string(now->replicas.size());
      for (const BrokerId id : now->replicas) {
        const auto replica = node(id).find(topic.name, p);
        const auto at = replica ? replica->offsets_of_log() : Errc::not_found;
        text += "; broker " + std::to_string(id.value());
        text += at ? " high watermark " + std::to_string(at->high_watermark.value()) + " end " +
                         std::to_string(at->log_end.value()) + " flushed " + std::to_string(at->flushed.value())
                   : " " + at.error().to_string();
        if (id != now->leader || !at) continue;
        if (const std::string who = clients_->who_lacks({topic.name, p}, at->log_end); !who.empty()) text += "; " + who;
      }
    }
  }
  return text;
}

}  // namespace millrace::sim
