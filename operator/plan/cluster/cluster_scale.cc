// Lets brokers leave the cluster, and keeps those that should stay after all.

#include "operator/plan/cluster/cluster_scale.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <vector>

#include "broker/base/numbers.h"
#include "broker/base/strong_id.h"
#include "operator/desired/metadata.h"
#include "operator/desired/names.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster/cluster_layout.h"
#include "operator/plan/cluster/cluster_restart.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

namespace {

std::string refusal_of(const api::KafkaCluster& cluster, const WidestTopic& topic) {
  return "spec.replicas is " + std::to_string(cluster.replicas) + ", but topic " + topic.name + " has " +
         std::to_string(topic.replicas) +
         " replicas, and each replica needs its own broker. No broker is removed. "
         "Set spec.replicas to " +
         std::to_string(topic.replicas) + " or higher, or reassign the topic to fewer replicas";
}

std::string gib(uint64_t bytes) {
  const uint64_t tenths = (bytes * 10 + (uint64_t{1} << 29)) >> 30;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " GiB";
}

// Why the data of the leaving brokers would fill a disk. Empty if it fits, if sizes are unknown, or if the brokers have
// begun to leave. Replicas are spread by number, so each remaining broker gets about the same amount of data.
std::string lack_of_room(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  constexpr uint64_t kFullPercentMax = 90;
  uint64_t moves = 0;
  uint64_t room = UINT64_MAX;
  int32_t fullest = 0;
  for (const metadata::BrokerReport& broker : observed.kafka.brokers) {
    const uint64_t disk = broker.load.disk_used_bytes + broker.load.disk_free_bytes;
    if (broker.id.value() >= cluster.replicas) {
      if (broker.decommission) return "";
      const auto size = observed.kafka.log_bytes.find(broker.id);
      if (size != observed.kafka.log_bytes.end()) moves += size->second;
    } else if (disk > 0) {
      const uint64_t usable = disk / 100 * kFullPercentMax;
      const uint64_t left = usable - std::min(usable, broker.load.disk_used_bytes);
      if (left < room) fullest = broker.id.value();
      room = std::min(room, left);
    }
  }
  const uint64_t share = moves / static_cast<uint64_t>(cluster.replicas);
  if (share <= room) return "";
  return "spec.replicas is " + std::to_string(cluster.replicas) +
         ", but the remaining brokers have too little disk space: " + gib(moves) + " would move to them, " +
         gib(share) + " to each, and " + name_of(BrokerId{fullest}) + " has room for " + gib(room) +
         " until its disk is " + std::to_string(kFullPercentMax) +
         " % full. No broker is removed. Increase spec.storage.size or shorten the retention of topics first";
}

// Why the failure of a zone would do more harm after the scale-down. Empty if it would not, or if the user accepts
// that.
std::string zone_risk(const api::KafkaCluster& cluster, int32_t now, const ClusterObserved& observed) {
  const std::string wanted = std::to_string(cluster.replicas);
  const std::string why = why_less_safe(observed, now, cluster.replicas);
  if (why.empty() || cluster.object.annotation(desired::kAcceptZoneRisk) == wanted) return "";
  int32_t safe = cluster.replicas + 1;
  while (safe < now && !why_less_safe(observed, now, safe).empty()) ++safe;
  return "spec.replicas is " + wanted + ", but the failure of a zone would then do more harm: " + why +
         ". No broker is removed. Set spec.replicas to " + std::to_string(safe) +
         " or higher, or move the brokers with the lowest ids to different zones by replacing their volumes. To scale "
         "down anyway, set annotation " +
         std::string(desired::kAcceptZoneRisk) + " of the KafkaCluster to " + wanted;
}

using Reports = std::vector<const metadata::BrokerReport*>;

constexpr double kNearlyFull = 0.8;
constexpr double kTooFullForMoves = 0.95;       // the controller cancels its own moves to such a disk
constexpr std::chrono::minutes kRestartMax{1};  // and those to a broker that is down for longer
constexpr const char* kOrCancel = ", or raise spec.replicas to cancel the scale-down";

double share_of_disk(const metadata::BrokerReport& broker) {
  const auto used = static_cast<double>(broker.load.log_bytes.value_or(broker.load.disk_used_bytes));
  if (broker.load.disk_used_bytes == 0) return 0;
  return broker.load.disk_free_bytes == 0 ? 1 : used / (used + static_cast<double>(broker.load.disk_free_bytes));
}

const metadata::BrokerReport* first_down(const Reports& brokers, Timestamp since_ms) {
  const auto found = std::ranges::find_if(brokers, [&](const metadata::BrokerReport* broker) {
    return broker->fenced && broker->state_since_ms <= since_ms;
  });
  return found == brokers.end() ? nullptr : *found;
}

const metadata::BrokerReport* fullest_beyond(const Reports& brokers, double share) {
  const metadata::BrokerReport* found = nullptr;
  for (const metadata::BrokerReport* const broker : brokers) {
    if (broker->fenced || share_of_disk(*broker) <= share) continue;
    found = broker;
    share = share_of_disk(*broker);
  }
  return found;
}

std::string name_and_rack(const metadata::BrokerReport& broker) {
  return name_of(broker.id) + (broker.rack.empty() ? "" : " in rack " + broker.rack);
}

std::string wait_for_return(const metadata::BrokerReport& broker) {
  return "It waits for " + name_and_rack(broker) + ", which is down. Bring that broker back" + kOrCancel;
}

std::string wait_for_room(const metadata::BrokerReport& broker) {
  return "It waits for disk space on " + name_and_rack(broker) +
         ". Increase spec.storage.size, shorten the retention of topics" + kOrCancel;
}

// A replica usually has to stay in its rack, so the brokers there are the most likely cause.
std::string cause_of_stuck(const metadata::BrokerReport& leaving, const Reports& staying, const KafkaFacts& kafka) {
  if (leaving.fenced && kafka.leaderless > 0) {
    return "Partitions without a leader cannot be copied. Bring " + name_of(leaving.id) + " back";
  }
  Reports in_rack = staying;
  std::erase_if(in_rack, [&](const metadata::BrokerReport* broker) { return broker->rack != leaving.rack; });
  for (const Reports* const brokers : {static_cast<const Reports*>(&in_rack), &staying}) {
    if (const auto* const down = first_down(*brokers, INT64_MAX)) return wait_for_return(*down);
    if (const auto* const full = fullest_beyond(*brokers, kNearlyFull)) return wait_for_room(*full);
  }
  const auto* const fullest = fullest_beyond(in_rack.empty() ? staying : in_rack, 0);
  if (fullest == nullptr) return "";
  return "The partitions may be too large for the disk of " + name_and_rack(*fullest) + ". Increase spec.storage.size" +
         kOrCancel;
}

// Names the broker that a decommission waits for, and what the user can do. Empty if nothing is known to hold it up.
// The controller only reports how many replicas cannot move. The state of the other brokers shows why.
std::string what_holds_up(const metadata::BrokerReport& leaving, const KafkaFacts& kafka) {
  Reports staying;
  for (const metadata::BrokerReport& broker : kafka.brokers) {
    if (!broker.decommission) staying.push_back(&broker);
  }
  if (leaving.decommission->stuck > 0) return cause_of_stuck(leaving, staying, kafka);
  if (leaving.decommission->moving == 0) return "";
  // A user's reassignment may lead to such a broker, and a move also waits while too few replicas are in sync.
  const std::string or_cancel = ", or cancel any reassignments to it that you have started";
  if (const auto* const down = first_down(staying, kafka.now_ms - std::chrono::milliseconds(kRestartMax).count())) {
    return "These moves may be waiting for " + name_and_rack(*down) + ", which is down. Bring that broker back" +
           or_cancel;
  }
  if (const auto* const full = fullest_beyond(staying, kTooFullForMoves)) {
    return "These moves may be waiting for " + name_and_rack(*full) +
           ", whose disk is full. Increase spec.storage.size" + or_cancel;
  }
  return "";
}

std::string progress_of(int32_t broker, const metadata::DecommissionProgress& facts) {
  std::string words = name_of(BrokerId{broker}) + " is leaving: " + std::to_string(facts.partitions_left) +
                      " partitions still have a replica on it, " + std::to_string(facts.moving) + " of them are moving";
  if (facts.stuck > 0) {
    words += "; no other broker can take " + (facts.first_stuck ? facts.first_stuck->to_string() : "a partition") +
             (facts.stuck > 1 ? " and " + std::to_string(facts.stuck - 1) + " others" : "");
  } else if (facts.remaining) {
    words += "; " + about(*facts.remaining) + " left";
  }
  return words;
}

// The StatefulSet without its last pod, and without any other change.
kube::Object shrunk(const ClusterObserved& observed, const api::KafkaCluster& now, const desired::Defaults& defaults) {
  kube::Json set = stateful_set_of(wanted_objects(now, observed, defaults)).json();
  set["spec"]["replicas"] = now.replicas - 1;
  return with_applied_hash(kube::Object(std::move(set)));
}

// Plans the departure of brokers, one at a time, from the highest id to the lowest.
class Leaving {
 public:
  Leaving(int32_t wanted, const api::KafkaCluster& now, const ClusterObserved& observed,
          const desired::Defaults& defaults, Plan& plan)
      : wanted_(wanted), now_(now), observed_(observed), defaults_(defaults), plan_(plan) {}

  // All leaving brokers stop taking replicas at once, so that no replica moves twice.
  void decommission(const metadata::BrokerReport& broker) {
    if (broker.decommission) return;
    plan_.steps.push_back(DecommissionBroker{broker.id.value()});
    plan_.notes.push_back(
        {false, "Decommissioning", name_of(broker.id) + " hands off its replicas and then leaves the cluster"});
  }

  // The next step for the broker whose turn it is.
  void go(int32_t id) {
    plan_.check_again = std::min(plan_.check_again, kCheckMoves);
    const metadata::BrokerReport* const broker = observed_.kafka.find(id);
    if (broker != nullptr && !broker->decommission) return;
    if (broker != nullptr && broker->decommission->partitions_left > 0) {
      const std::string cause = what_holds_up(*broker, observed_.kafka);
      return block("Decommission", id, progress_of(id, *broker->decommission) + (cause.empty() ? "" : ". " + cause));
    }
    if (std::ranges::count(observed_.kafka.voters, id) > 0) {
      return block("Quorum", id, name_of(BrokerId{id}) + " leaves when it is no longer a voter of the metadata quorum");
    }
    if (id < now_.replicas) return take_pod(id, broker);
    if (observed_.find_pod(id) != nullptr) return block("OneAtATime", id, name_of(BrokerId{id}) + " is stopping");
    if (broker == nullptr) return;
    if (!broker->fenced)
      return block("OneAtATime", id, "the session of " + name_of(BrokerId{id}) + " has not ended yet");
    if (auto mark = mark_empty_handed(now_, id, observed_)) plan_.steps.emplace_back(*std::move(mark));
    plan_.steps.push_back(UnregisterBroker{id});
    plan_.notes.push_back({false, "BrokerRemoved", name_of(BrokerId{id}) + " has left the cluster"});
  }

 private:
  void block(const std::string& rule, int32_t id, const std::string& message) {
    plan_.blocked_by.push_back({rule, name_of(BrokerId{id}), message});
  }

  // Restarts wait for such a broker, which may never start. So the removals must not wait for restarts.
  bool is_leaving_broker_down() const {
    const auto is_up = [&](const PodFacts& pod) {
      return pod.ordinal >= wanted_ && pod.ordinal < now_.replicas && pod.is_ready;
    };
    return std::ranges::count_if(observed_.pods, is_up) < now_.replicas - wanted_;
  }

  void take_pod(int32_t id, const metadata::BrokerReport* broker) {
    const bool is_busy = plan_.ask || std::ranges::any_of(plan_.steps, is_disruptive);
    if (is_busy || (!plan_.blocked_by.empty() && !is_leaving_broker_down())) return;
    const PodFacts* const own = observed_.find_pod(id);
    // Any other broker takes nothing away, so it need not wait for a pod that may be stuck on a lost node.
    const bool serves = own != nullptr && own->is_ready && broker != nullptr;
    const std::string holder = permit_holder(now_);
    for (const PodFacts& pod : observed_.pods) {
      const metadata::BrokerReport* const facts = observed_.kafka.find(pod.ordinal);
      const bool is_held = facts != nullptr && facts->is_permitted_to(holder);
      if (serves && pod.ordinal != id && (pod.is_deleting || is_held)) {
        return block("OneAtATime", pod.ordinal,
                     name_of(BrokerId{id}) + " leaves when pod " + pod.name + " is ready again");
      }
    }
    // A reconciliation has only one question.
    if (serves && observed_.answer && observed_.answer->question != Question{Question::Kind::may_stop, id}) return;
    if (serves && !ask_to_stop(*own, "removal", observed_, plan_)) return;
    plan_.steps.push_back(RemoveBroker{shrunk(observed_, now_, defaults_), id});
    plan_.notes.push_back(
        {false, "RemovingBroker", name_of(BrokerId{id}) + " is removed, because it has no replicas left"});
  }

  const int32_t wanted_;
  const api::KafkaCluster& now_;
  const ClusterObserved& observed_;
  const desired::Defaults& defaults_;
  Plan& plan_;
};

bool has_to_go(const api::KafkaCluster& cluster, const api::KafkaCluster& now, const ClusterObserved& observed) {
  const auto& brokers = observed.kafka.brokers;
  return cluster.replicas < now.replicas || std::ranges::any_of(brokers, [&](const metadata::BrokerReport& one) {
           return one.id.value() >= now.replicas || one.decommission;
         });
}

// A topic of the brokers with more replicas than the smaller cluster has brokers; empty: none.
std::string_view own_topic_in_the_way(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const auto is_wide = [&cluster](const std::optional<OwnTopicFacts>& topic) {
    return topic && (!topic->replicas || *topic->replicas > cluster.replicas);
  };
  if (is_wide(observed.schemas)) return kSchemasTopic;
  return is_wide(observed.offsets) ? kOffsetsTopic : is_wide(observed.transactions) ? kTransactionsTopic : "";
}

}  // namespace

// Lets brokers leave only if a controller has answered and all topics are known.
std::optional<int32_t> brokers_wanted(const api::KafkaCluster& cluster, const api::KafkaCluster& now,
                                      const ClusterObserved& observed, Plan& plan) {
  if (!has_to_go(cluster, now, observed)) return cluster.replicas;
  const std::string about = "KafkaCluster " + cluster.name;
  if (!observed.kafka.is_certain() || (cluster.replicas < now.replicas && !observed.widest)) {
    const std::string why = observed.kafka.is_certain() ? "topics were not listed" : observed.kafka.trouble();
    plan.blocked_by.push_back(
        {"ScaleDown", about, "it is unknown which replicas are on the brokers that should leave: " + why});
    return std::nullopt;
  }
  if (cluster.replicas >= now.replicas) return cluster.replicas;
  if (is_restoring_topics(observed.kafka)) {
    plan.blocked_by.push_back({"Restore", about, "no broker leaves until the restored records are downloaded"});
    return std::nullopt;
  }
  const auto refuse = [&](const std::string& message) {
    plan.blocked_by.push_back({"ScaleDown", about, message});
    plan.conditions.push_back(stalled(std::string(kCannotScaleDown), message));
    return now.replicas;
  };
  if (cluster.storage.type == api::StorageType::ephemeral && cluster.replicas == 1) {
    return refuse(
        "the last broker would restart for the new size, which empties its ephemeral disk. Keep more brokers, or "
        "create a new cluster");
  }
  WidestTopic widest = *observed.widest;
  if (widest.replicas <= cluster.replicas) {
    if (const std::string why = lack_of_room(cluster, observed); !why.empty()) return refuse(why);
    if (const std::string why = zone_risk(cluster, now.replicas, observed); !why.empty()) return refuse(why);
    const std::string_view own = own_topic_in_the_way(cluster, observed);
    if (own.empty()) return cluster.replicas;
    const int32_t wanted = own_topic_replicas(cluster, own);
    if (wanted <= cluster.replicas) return now.replicas;  // until plan_own_topics() has changed its replicas
    widest = {std::string(own), wanted};
  }
  return refuse(refusal_of(cluster, widest));
}

bool may_shrink_to(int32_t brokers, const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  api::KafkaCluster smaller = cluster;
  smaller.replicas = brokers;
  const std::string_view own = own_topic_in_the_way(smaller, observed);
  return lack_of_room(smaller, observed).empty() &&
         (own.empty() || own_topic_replicas(smaller, own) <= smaller.replicas);
}

void plan_scale(int32_t wanted, const api::KafkaCluster& now, const ClusterObserved& observed,
                const desired::Defaults& defaults, Plan& plan) {
  if (!observed.kafka.is_certain()) return;
  Leaving leaving(wanted, now, observed, defaults, plan);
  int32_t highest = now.replicas - 1;
  for (const metadata::BrokerReport& broker : observed.kafka.brokers) {
    highest = std::max(highest, broker.id.value());
    if (broker.id.value() >= wanted) {
      leaving.decommission(broker);
    } else if (broker.decommission) {
      plan.steps.push_back(CancelDecommission{broker.id.value()});
      plan.notes.push_back({false, "DecommissionCancelled", name_of(broker.id) + " stays in the cluster"});
    }
  }
  if (highest >= wanted) leaving.go(highest);
  delete_left_claims(now, observed, plan);
}

int32_t own_topic_replicas(const api::KafkaCluster& cluster, std::string_view topic) {
  const int32_t usual = desired::replicas_by_default(cluster.replicas);
  const bool is_like_offsets = topic != kTransactionsTopic;
  const auto set = cluster.config.find(is_like_offsets ? "offsets.topic.replication.factor"
                                                       : "transaction.state.log.replication.factor");
  return set == cluster.config.end() ? usual : leading_number<int32_t>(set->second).value_or(usual);
}

void plan_own_topics(const api::KafkaCluster& cluster, const api::KafkaCluster& now, const ClusterObserved& observed,
                     Plan& plan) {
  if (is_restoring_topics(observed.kafka)) return;
  // The topics keep their replicas unless the cluster may shrink.
  const bool is_refused = std::ranges::count(plan.conditions, kCannotScaleDown, &Condition::reason) > 0;
  const bool may_shrink = observed.widest && !is_refused;
  if (cluster.replicas < now.replicas && !may_shrink) return;
  for (const auto& [name, facts] :
       {std::pair(kOffsetsTopic, &observed.offsets), std::pair(kTransactionsTopic, &observed.transactions),
        std::pair(kSchemasTopic, &observed.schemas)}) {
    if (!*facts || !(*facts)->places) continue;
    const ReplicaPlaces& places = *(*facts)->places;
    const int32_t wanted = own_topic_replicas(cluster, name);
    if ((*facts)->replicas == wanted || wanted < 1 || static_cast<size_t>(wanted) > places.brokers.size()) continue;
    const std::string topic(name);
    plan.steps.emplace_back(ChangeReplicas{topic, with_replica_count(places, wanted)});
    plan.notes.push_back({false, "ReplicasChange",
                          "the replication factor of topic " + topic + " changes to " + std::to_string(wanted)});
  }
}

}  // namespace millrace::plan
