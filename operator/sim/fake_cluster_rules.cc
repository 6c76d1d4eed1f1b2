// The decisions of FakeClusterAdmin's controller.

#include <algorithm>

#include "broker/base/uuid.h"
#include "operator/sim/fake_cluster_admin.h"

namespace millrace::admin {

bool FakeClusterAdmin::Partition::has(int32_t id) const {
  return leaves == id || std::find(replicas.begin(), replicas.end(), id) != replicas.end();
}

int32_t FakeClusterAdmin::Partition::needed() const {
  return std::min(min_insync, static_cast<int32_t>(replicas.size()));
}

std::optional<metadata::StopPermit> FakeClusterAdmin::permit_of(int32_t id) const {
  const auto found = brokers_.find(id);
  if (found == brokers_.end() || !found->second.permit) return std::nullopt;
  return found->second.permit->expires_ms <= clock_.wall_ms() ? std::nullopt : found->second.permit;
}

bool FakeClusterAdmin::is_gone(int32_t id) const {
  const auto found = brokers_.find(id);
  return found == brokers_.end() || found->second.fenced || permit_of(id).has_value();
}

// Counts `ids` without `node` and without brokers that are gone.
int32_t FakeClusterAdmin::others_of(const std::set<int32_t>& ids, int32_t node) const {
  int32_t count = 0;
  for (const int32_t id : ids) count += id != node && !is_gone(id) ? 1 : 0;
  return count;
}

metadata::MayStopReply FakeClusterAdmin::judge(const metadata::MayStop& question) {
  const int32_t node = question.node.value();
  const std::optional<metadata::StopPermit> held = permit_of(node);
  const bool down = brokers_.at(node).fenced;
  metadata::MayStopReply answer;
  if (held && held->holder != question.holder) {
    answer.refusals.push_back({.rule = metadata::StopRule::other_permit,
                               .since_ms = held->granted_ms,
                               .words = held->holder + " holds the permit to stop " + name_of(BrokerId{node})});
  } else if (!(held && down)) {
    const auto majority = static_cast<int64_t>(voters_.size() / 2 + 1);
    const int32_t remaining = others_of(voters_, node);
    const bool is_alone = voters_.size() == 1 && question.accept_single_replicas;
    if (voters_.contains(node) && !down && !is_alone && remaining < majority) {
      answer.refusals.push_back({.rule = metadata::StopRule::quorum_majority,
                                 .words = "the metadata quorum needs " + std::to_string(majority) + " of its " +
                                          std::to_string(voters_.size()) + " members and would have " +
                                          std::to_string(remaining) + " without " + name_of(BrokerId{node})});
    }
    if (!down) judge_partitions(question, answer);
  }
  answer.refusals_total = static_cast<int32_t>(answer.refusals.size());
  return answer;
}

void FakeClusterAdmin::judge_partitions(const metadata::MayStop& question, metadata::MayStopReply& answer) {
  const int32_t node = question.node.value();
  for (const auto& [name, partition] : partitions_) {
    if (!partition.in_sync.contains(node)) continue;
    if (question.accept_single_replicas && partition.replicas.size() == 1) continue;
    const int32_t remaining = others_of(partition.in_sync, node);
    if (remaining >= partition.needed()) continue;
    const metadata::PartitionName named{name.first, PartitionIndex{name.second}};
    answer.refusals.push_back(
        {.rule = remaining == 0 ? metadata::StopRule::no_other_leader : metadata::StopRule::min_insync,
         .partition = named,
         .words = "partition " + named.to_string() + " needs " + std::to_string(partition.needed()) +
                  " in-sync replicas and would have " + std::to_string(remaining) + " without " +
                  name_of(BrokerId{node})});
  }
}

bool FakeClusterAdmin::takes_replicas(int32_t id) const {
  const auto found = brokers_.find(id);
  return found != brokers_.end() && !found->second.fenced && !found->second.decommission;
}

int32_t FakeClusterAdmin::count(int32_t id) const {
  return static_cast<int32_t>(
      std::count_if(partitions_.begin(), partitions_.end(), [&](const auto& entry) { return entry.second.has(id); }));
}

int32_t FakeClusterAdmin::moving() const {
  return static_cast<int32_t>(std::count_if(partitions_.begin(), partitions_.end(),
                                            [](const auto& entry) { return entry.second.leaves.has_value(); }));
}

// The broker with the fewest replicas among those that have none of the partition.
std::optional<int32_t> FakeClusterAdmin::other_for(const Partition& partition) const {
  std::optional<int32_t> best;
  for (const auto& [id, broker] : brokers_) {
    if (!takes_replicas(id) || partition.has(id)) continue;
    if (!best || count(id) < count(*best)) best = id;
  }
  return best;
}

// The brokers with the most and the fewest replicas, if they differ by two or more.
std::optional<std::pair<int32_t, int32_t>> FakeClusterAdmin::uneven(const std::map<int32_t, int32_t>& load) const {
  const auto less = [](const auto& a, const auto& b) { return a.second < b.second; };
  const auto [low, high] = std::minmax_element(load.begin(), load.end(), less);
  if (load.empty() || high->second - low->second < 2) return std::nullopt;
  return std::pair(high->first, low->first);
}

// Plans moves that empty the broker `leaving`, or without one, moves that spread replicas evenly. With `begin` it
// starts them, but only until `moves_max` are in progress.
metadata::MovePlan FakeClusterAdmin::planned(std::optional<int32_t> leaving, int32_t moves_max, bool begin) {
  metadata::MovePlan result{.moving = moving()};
  std::map<int32_t, int32_t> load;
  for (const auto& [id, broker] : brokers_) {
    if (!takes_replicas(id)) continue;
    load[id] = static_cast<int32_t>(std::count_if(
        partitions_.begin(), partitions_.end(),
        [&, broker_id = id](const auto& one) { return one.second.has(broker_id) && one.second.leaves != broker_id; }));
  }
  for (auto& [name, partition] : partitions_) {
    std::optional<int32_t> from = leaving;
    std::optional<int32_t> to;
    if (partition.leaves) continue;
    if (leaving) {
      if (!partition.has(*leaving)) continue;
      to = other_for(partition);
      if (!to) ++result.stuck;
    } else if (const auto pair = uneven(load); pair && partition.has(pair->first) && !partition.has(pair->second)) {
      from = pair->first;
      to = pair->second;
      --load[*from];
      ++load[*to];
    }
    if (!to) continue;
    if (begin && result.moving + result.total() >= moves_max) {
      ++result.left;
      continue;
    }
    metadata::PlannedMove move{.partition = {name.first, PartitionIndex{name.second}}};
    for (const int32_t id : partition.replicas) move.before.emplace_back(id);
    std::vector<int32_t> after = partition.replicas;
    std::replace(after.begin(), after.end(), *from, *to);
    for (const int32_t id : after) move.after.emplace_back(id);
    result.moves.push_back(std::move(move));
    if (!begin) continue;
    partition.replicas = std::move(after);
    partition.leaves = from;
  }
  return result;
}

metadata::DecommissionProgress FakeClusterAdmin::progress(int32_t id,
                                                          const metadata::DecommissionProgress& so_far) const {
  metadata::DecommissionProgress result = so_far;
  for (const auto& [name, partition] : partitions_) {
    if (!partition.has(id)) continue;
    ++result.partitions_left;
    if (partition.leaves) {
      ++result.moving;
    } else if (!other_for(partition) && result.stuck++ == 0) {
      result.first_stuck = metadata::PartitionName{name.first, PartitionIndex{name.second}};
    }
  }
  return result;
}

metadata::BrokerReport FakeClusterAdmin::broker_state(int32_t id, const Broker& broker) const {
  metadata::BrokerReport result{.id = BrokerId(id), .epoch = broker.epoch, .fenced = broker.fenced};
  result.directory_id = Uuid::from_random(1, static_cast<uint64_t>(id) + 1);
  result.rack = broker.rack;
  result.rpc = {"127.0.0.1", rpc_port(id)};
  result.listeners = {{"plain", "127.0.0.1", static_cast<uint16_t>(9092 + id)}};
  result.load.cpu_permille = cpu_permille_;
  if (disk_percent_) {
    result.load.disk_used_bytes = *disk_percent_;
    result.load.disk_free_bytes = 100 - *disk_percent_;
  }
  result.permit = permit_of(id);
  if (broker.decommission) result.decommission = progress(id, *broker.decommission);
  for (const auto& [name, partition] : partitions_) {
    result.counts.replicas += partition.has(id) ? 1 : 0;
    result.counts.in_sync += partition.has(id) && partition.in_sync.contains(id) ? 1 : 0;
    result.counts.leaders += !partition.in_sync.empty() && *partition.in_sync.begin() == id ? 1 : 0;
  }
  return result;
}

metadata::ClusterReport FakeClusterAdmin::describe() const {
  metadata::ClusterReport result{
      .cluster_id = cluster_id_, .no_controller = no_controller_, .now_ms = clock_.wall_ms()};
  result.replicas_being_added = moving();
  for (const auto& [id, broker] : brokers_) {
    result.brokers.push_back(broker_state(id, broker));
    if (!broker.fenced && result.controller == kNoBroker && voters_.contains(id)) result.controller = BrokerId(id);
  }
  if (!no_controller_.empty()) {
    result.controller = kNoBroker;
    return result;
  }
  result.recovery = recovery_;
  for (const int32_t id : voters_) {
    const auto found = brokers_.find(id);
    result.voters.push_back({BrokerId(id), found != brokers_.end() && !found->second.fenced});
  }
  return result;
}

Result<rpc::BrokerSelf> FakeClusterAdmin::self_at(const io::Endpoint& address) const {
  const int32_t id = address.port - rpc_port(0);
  const auto found = brokers_.find(id);
  if (!reachable_ || found == brokers_.end() || found->second.fenced) {
    return Error{Errc::connection_refused, address.to_string()};
  }
  rpc::BrokerSelf result{.id = BrokerId(id), .cluster_id = cluster_id_, .version = "0.1.0", .fenced = false};
  result.quorum.last = result.quorum.last_term = is_log_lost_ ? 0 : 1;
  result.isolated = !no_controller_.empty();
  result.isolated_since_ms = no_controller_since_;
  result.now_ms = clock_.wall_ms();
  if (is_log_lost_) return result;
  for (const int32_t voter : voters_) {
    result.quorum.voters.push_back(
        {BrokerId(voter), Uuid::from_random(1, static_cast<uint64_t>(voter) + 1), {"127.0.0.1", rpc_port(voter)}});
  }
  return result;
}

}  // namespace millrace::admin
