// Chooses the broker to restart next, asks for its permit, and reports why others wait.

#include "operator/plan/cluster/cluster_restart.h"

#include <algorithm>

#include "broker/base/strong_id.h"
#include "operator/desired/names.h"
#include "operator/desired/quorum.h"
#include "operator/plan/cluster/broker_maintenance.h"
#include "operator/plan/cluster/cluster_health.h"
#include "operator/plan/cluster/restart_group.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_plan.h"
#include "operator/plan/volumes/cluster_growth.h"

namespace millrace::plan {

namespace {

// After a loss: the broker whose metadata log all others take over, see awaited_source(), and the annotation for it.
struct Source {
  std::optional<int32_t> awaited;
  std::string log_from;
  // True if `pod` must not restart before `awaited` is the controller. The broker of a pod with the annotation
  // has set its own log aside.
  bool is_waited_for_by(const PodFacts& pod) const {
    return awaited && pod.ordinal != *awaited && pod.log_from != log_from;
  }
};

constexpr int kWaits = 6;  // rank of pods that must not restart now

bool lags(const metadata::BrokerReport& broker, const KafkaFacts& kafka) {
  return broker.out_of_sync() > 0 && has_lagging_replicas(kafka);
}

bool is_due(const PodFacts& pod, const std::string& wanted_hash, const ClusterObserved& observed) {
  return pod.is_outdated(wanted_hash) || claim_to_restart_for(pod, observed) != nullptr;
}

// The lowest rank restarts first. Order: brokers that serve nobody, brokers that may have come back since they were
// observed, the broker with our permit from an earlier pass or with replicas that lag, and the others. The controller
// follows, because its restart needs an election. Demoted brokers are last: without load, they would prove no change.
int rank_of(const PodFacts& pod, const api::KafkaCluster& cluster, const Source& source,
            const ClusterObserved& observed) {
  const KafkaFacts& kafka = observed.kafka;
  if (source.is_waited_for_by(pod)) return kWaits;
  const metadata::BrokerReport* const broker = kafka.find(pod.ordinal);
  if (!pod.is_ready) return broker == nullptr || broker->fenced ? 0 : 1;
  if (broker != nullptr && (broker->is_permitted_to(permit_holder(cluster)) || lags(*broker, kafka))) return 2;
  if (brokers_named_by(cluster.object, desired::kDemotedBrokers).contains(pod.ordinal)) return 5;
  return pod.ordinal == kafka.controller ? 4 : 3;
}

const PodFacts* next_outdated(const std::string& wanted_hash, const api::KafkaCluster& cluster, const Source& source,
                              const RestartGroup& group, const ClusterObserved& observed) {
  const PodFacts* chosen = nullptr;
  int lowest = 0;
  for (const PodFacts& pod : observed.pods) {
    if (!is_due(pod, wanted_hash, observed) || pod.is_deleting || observed.going_claims.contains(pod.ordinal)) continue;
    const bool is_far = group.is_open() && !group.is_near(pod.ordinal, observed);
    const int rank = 2 * rank_of(pod, cluster, source, observed) + (is_far ? 1 : 0);
    if (chosen != nullptr && rank >= lowest) continue;
    chosen = &pod;
    lowest = rank;
  }
  return chosen;
}

// A pod that is not ready serves nobody, and the change may repair it. So it waits only for pods that are being
// replaced, which may not be back yet, and not for all that are not ready.
void wait_for_pods(const api::KafkaCluster& cluster, const PodFacts& chosen, const ClusterObserved& observed,
                   Plan& plan) {
  const auto wait_for = [&](const std::string& pod, const std::string& trouble) {
    plan.blocked_by.push_back({"OneAtATime", "pod " + pod,
                               "pod " + chosen.name + " waits for its restart until pod " + pod + " is ready" +
                                   (trouble.empty() ? "" : "; pod " + pod + ": " + trouble)});
  };
  for (const PodFacts& pod : observed.pods) {
    const bool is_away = chosen.is_ready ? pod.is_deleting || !pod.is_ready : pod.is_deleting && !pod.is_held;
    if (&pod != &chosen && is_away) wait_for(pod.name, pod.trouble);
  }
  for (int32_t ordinal = 0; ordinal < cluster.replicas; ++ordinal) {
    if (observed.find_pod(ordinal) == nullptr) wait_for(desired::pod_name(cluster.name, ordinal), "");
  }
}

// A restart would wait for that pod, and the removal for the restart. So the removal comes first.
bool is_pending_pod_leaving(int32_t staying, const ClusterObserved& observed) {
  return staying > 0 && std::any_of(observed.pods.begin(), observed.pods.end(), [&](const PodFacts& pod) {
           return pod.ordinal >= staying && pod.obstacle == Obstacle::no_node;
         });
}

// Handles our permits, except that of `chosen`. Releases those of recovered brokers, and waits for the other brokers.
// Brokers from `staying` on leave the cluster, the last one first and under its permit. The rest of these only give
// back permits of restarts, and no restart waits for them.
void look_at_permits(const std::string& holder, int32_t staying, int32_t brokers, const PodFacts* chosen,
                     const ClusterObserved& observed, Plan& plan) {
  for (const metadata::BrokerReport& broker : observed.kafka.brokers) {
    const int32_t id = broker.id.value();
    const bool leaves = id >= staying;
    if (leaves && id + 1 >= brokers) continue;
    if (!broker.is_permitted_to(holder) || (chosen != nullptr && chosen->ordinal == id)) continue;
    const std::string why = not_back(broker, observed.find_pod(id), observed.kafka);
    if (why.empty()) {
      plan.steps.push_back(ReleasePermit{id, holder});
    } else if (!leaves && chosen != nullptr && chosen->is_ready) {
      plan.blocked_by.push_back(
          {"InSync", name_of(broker.id), "pod " + chosen->name + " waits for its restart: " + why});
    }
    plan.check_again = std::min(plan.check_again, kCheckSoon);
  }
}

// Waits for brokers that lag without our permit: it has expired, or something else has restarted them. Brokers that are
// due for a restart themselves do not count, because they may need it to catch up.
void wait_for_replicas(const std::string& holder, int32_t staying, const std::string& wanted_hash,
                       const PodFacts& chosen, const ClusterObserved& observed, Plan& plan) {
  for (const metadata::BrokerReport& broker : observed.kafka.brokers) {
    const PodFacts* const pod = observed.find_pod(broker.id.value());
    if (pod == nullptr || !pod->is_ready || pod->ordinal >= staying || is_due(*pod, wanted_hash, observed)) continue;
    if (broker.is_permitted_to(holder) || !lags(broker, observed.kafka)) continue;
    plan.blocked_by.push_back(
        {"InSync", name_of(broker.id), "pod " + chosen.name + " waits for its restart: " + lag_words(broker)});
  }
}

void wait_for_source(const PodFacts& chosen, int32_t source, Plan& plan) {
  const std::string name = name_of(BrokerId{source});
  plan.blocked_by.push_back({"MetadataLog", name,
                             "pod " + chosen.name + " waits for its restart until " + name +
                                 " is the controller, with the metadata log that the cluster continues with"});
}

// Reports pods whose claims somebody has deleted. Kubernetes keeps these claims until the pods end. Only the user knows
// whether the volumes may be lost.
void tell_deleted_claims(const api::KafkaCluster& cluster, const std::string& wanted_hash,
                         const ClusterObserved& observed, Plan& plan) {
  for (const PodFacts& pod : observed.pods) {
    const bool is_outdated = pod.is_outdated(wanted_hash) && !pod.is_deleting;
    if (!is_outdated || !observed.going_claims.contains(pod.ordinal)) continue;
    const std::string claim = desired::claim_name(cluster.name, pod.ordinal);
    plan.blocked_by.push_back({"ClaimDeleted", "claim " + claim,
                               "pod " + pod.name + " keeps running as it is: claim " + claim +
                                   " was deleted, and its volume goes with the pod. To give the broker an empty "
                                   "volume, delete the pod; to keep the data, copy it first"});
  }
}

// Why the disk of a broker that is not ready may have the last copy of some data; "" if it has none.
std::string why_last_copy(const PodFacts& chosen, const ClusterObserved& observed) {
  const KafkaFacts& kafka = observed.kafka;
  const metadata::BrokerReport* const broker = kafka.find(chosen.ordinal);
  // A partition without a leader may wait for a replica that is no longer in its in-sync set.
  if (kafka.is_certain() && (broker == nullptr || (broker->counts.in_sync == 0 && kafka.leaderless == 0))) return "";
  return "the disk may have the last copy of some data. To give that data up, delete the pod";
}

// The answer about stopping this broker. Null if the controller has to be asked first.
const ControllerReply* answer_about(const PodFacts& pod, bool replaces_volume, const ClusterObserved& observed,
                                    Plan& plan) {
  const Question question{Question::Kind::may_stop, pod.ordinal, replaces_volume};
  if (observed.answer && observed.answer->question == question) return &*observed.answer;
  plan.ask = question;
  return nullptr;
}

void wait_for_permit(const PodFacts& pod, const std::string& what_for, const ControllerReply& answer, Plan& plan) {
  const std::string waits = "pod " + pod.name + " waits for its " + what_for + ": ";
  if (!answer.error.empty()) plan.blocked_by.push_back({"Permit", "pod " + pod.name, waits + answer.error});
  for (const Refusal& refusal : answer.refusals) {
    const std::string object =
        refusal.partition.empty() ? name_of(BrokerId{pod.ordinal}) : "partition " + refusal.partition;
    plan.blocked_by.push_back({refusal.rule, object, waits + refusal.words, refusal.since_ms});
  }
}

// Asks for a permit, because the broker may have come back since its pod was observed. The controller never refuses to
// stop a broker that is down. Without an answer the pod may restart, unless its broker was part of the cluster.
bool may_stop_unready(const PodFacts& pod, const std::string& what_for, const ClusterObserved& observed, Plan& plan) {
  const ControllerReply* const answer = answer_about(pod, false, observed, plan);
  if (answer == nullptr || answer->is_granted) return answer != nullptr;
  const metadata::BrokerReport* const broker = observed.kafka.find(pod.ordinal);
  const bool was_there = observed.kafka.is_certain() && broker != nullptr && !broker->fenced;
  if (answer->refusals.empty() && !was_there && !answer->is_here) return true;
  wait_for_permit(pod, what_for, *answer, plan);
  return false;
}

}  // namespace

std::string permit_holder(const api::KafkaCluster& cluster) {
  return "the operator of KafkaCluster " + cluster.name_space + "/" + cluster.name;
}

bool has_served(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  return !cluster.object.text_at({"status", "clusterId"}).empty() || ready_count(observed.pods) > 0;
}

std::string why_no_refill(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const KafkaFacts& kafka = observed.kafka;
  const auto voters = static_cast<size_t>(desired::voters_of(cluster.replicas));
  if (voters == 1) return "only one broker votes on metadata. Raise spec.replicas to 3";
  for (const metadata::BrokerReport& broker : kafka.brokers) {
    if (std::string why = not_back(broker, observed.find_pod(broker.id.value()), kafka); !why.empty()) return why;
  }
  const bool is_whole = kafka.voters.size() >= std::min<size_t>(voters, 3) && kafka.silent_voters.empty();
  return is_whole ? "" : "not all voters have the metadata log yet";
}

bool restarts_need_refill(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  return cluster.storage.type == api::StorageType::ephemeral && cluster.replicas > 1 && has_served(cluster, observed);
}

std::string not_back(const metadata::BrokerReport& broker, const PodFacts* pod, const KafkaFacts& kafka) {
  const std::string name = name_of(broker.id);
  if (pod == nullptr || pod->is_deleting || !pod->is_ready) return name + " is not ready yet";
  if (!kafka.no_controller.empty()) return "it is unknown whether " + name + " is in sync: " + kafka.no_controller;
  if (broker.fenced) return name + " is not part of the cluster yet";
  return broker.out_of_sync() == 0 ? "" : lag_words(broker);
}

bool ask_to_stop(const PodFacts& pod, const std::string& what_for, const ClusterObserved& observed, Plan& plan,
                 bool replaces_volume) {
  if (!observed.kafka.is_certain()) {
    wait_for_permit(pod, what_for, {.error = "it is unknown whether its broker may stop: " + observed.kafka.trouble()},
                    plan);
    return false;
  }
  const ControllerReply* const answer = answer_about(pod, replaces_volume, observed, plan);
  if (answer == nullptr) return false;
  if (!answer->is_granted) wait_for_permit(pod, what_for, *answer, plan);
  return answer->is_granted;
}

bool may_stop(const api::KafkaCluster& cluster, const PodFacts& pod, const std::string& what_for,
              const ClusterObserved& observed, Plan& plan) {
  const bool needs_refill = restarts_need_refill(cluster, observed);
  const std::string why = !needs_refill  ? ""
                          : pod.is_ready ? why_no_refill(cluster, observed)
                                         : why_last_copy(pod, observed);
  if (!why.empty()) {
    plan.blocked_by.push_back(
        {"EphemeralStorage", "pod " + pod.name,
         "pod " + pod.name + " waits for its " + what_for + ", which empties its ephemeral disk: " + why});
    return false;
  }
  const bool needs_permit = pod.is_ready || (needs_refill && observed.kafka.find(pod.ordinal) != nullptr);
  return needs_permit ? ask_to_stop(pod, what_for, observed, plan) : may_stop_unready(pod, what_for, observed, plan);
}

void plan_restart(const api::KafkaCluster& cluster, int32_t staying, const std::string& wanted_hash,
                  const ClusterObserved& observed, Plan& plan, const std::optional<Block>& canary) {
  tell_deleted_claims(cluster, wanted_hash, observed, plan);
  const size_t others = plan.blocked_by.size();  // reasons that do not delay a restart
  const std::string holder = permit_holder(cluster);
  const Source source{awaited_source(cluster, observed), cluster.object.annotation(desired::kLogFrom)};
  const RestartGroup group(cluster, wanted_hash, holder, observed);
  const PodFacts* chosen = next_outdated(wanted_hash, cluster, source, group, observed);
  if (chosen != nullptr && chosen->is_ready && is_pending_pod_leaving(staying, observed)) chosen = nullptr;
  const bool joins =
      chosen != nullptr && chosen->is_ready && group.is_open() && group.is_near(chosen->ordinal, observed);
  if (chosen != nullptr) wait_for_pods(cluster, *chosen, observed, plan);
  if (chosen != nullptr && source.is_waited_for_by(*chosen)) wait_for_source(*chosen, *source.awaited, plan);
  look_at_permits(holder, staying, cluster.replicas, chosen, observed, plan);
  if (chosen != nullptr && chosen->is_ready) wait_for_replicas(holder, staying, wanted_hash, *chosen, observed, plan);
  if (joins) plan.blocked_by.resize(others);  // it need not wait for those that are away
  if (canary && chosen != nullptr && chosen->is_ready) plan.blocked_by.push_back(*canary);
  if (chosen == nullptr || plan.blocked_by.size() > others || !may_stop(cluster, *chosen, "restart", observed, plan))
    return;
  const ClaimFacts* const claim = claim_to_restart_for(*chosen, observed);
  if (claim != nullptr && claim->waits == Waits::for_detach) plan.steps.push_back(HoldPod{chosen->name, chosen->uid});
  plan.steps.push_back(RestartPod{chosen->name, chosen->uid, chosen->is_ready, {chosen->ordinal, holder}, joins});
  if (claim != nullptr) plan.steps.push_back(NoteRestart{claim->name, claim->uid, desired::kRestartedFor, claim->size});
  const std::string why = claim == nullptr ? " because its template or configuration has changed"
                                           : " so that its volume can grow to " + claim->size;
  plan.notes.push_back({false, "RestartingPod", "pod " + chosen->name + " restarts" + why});
}

}  // namespace millrace::plan
