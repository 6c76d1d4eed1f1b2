#include "operator/plan/cluster/cluster_withdrawal.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "operator/kube/time.h"
#include "operator/plan/cluster/cluster_layout.h"
#include "operator/plan/cluster/cluster_scale.h"

namespace millrace::plan {
namespace {

using std::chrono::milliseconds;

// Parts of status.autoscaling.reason that later passes look for.
constexpr std::string_view kOwn = ", which the autoscaler added,";
constexpr std::string_view kNotStarted = " has not started";
constexpr std::string_view kWithdrawn = "the scale-up was withdrawn, because ";

bool says(const Advice& advice, std::string_view words) { return advice.reason.find(words) != std::string::npos; }

bool has_new_spec(const api::KafkaCluster& cluster) {
  return cluster.object.number_at({"status", "observedGeneration"}) != cluster.object.generation();
}

// Whether spec.replicas is still what it was when `before` was written, or what `before` recommended.
bool is_current(const Advice& before, const api::KafkaCluster& cluster) {
  return before.since_ms >= 0 && (before.replicas == cluster.replicas || !has_new_spec(cluster));
}

// Whether the autoscaler has asked for the brokers that are missing.
bool is_own_scale_up(const Advice& before, const api::KafkaCluster& cluster) {
  if (!is_current(before, cluster) || cluster.autoscaling->mode != "Auto") return false;
  if (says(before, kOwn)) return !is_withdrawal(before) || before.replicas < cluster.replicas;
  return has_new_spec(cluster) && !says(before, kNotStarted) &&
         cluster.object.number_at({"status", "replicas"}) < cluster.replicas;
}

// In ascending order.
std::vector<int32_t> not_started(const api::KafkaCluster& cluster, const KafkaFacts& kafka) {
  std::vector<int32_t> ids;
  bool is_last = true;
  for (int32_t id = cluster.replicas; id-- > 0;) {
    const metadata::BrokerReport* const broker = kafka.find(id);
    is_last = is_last && (broker == nullptr || (broker->fenced && broker->counts.replicas == 0));
    if (broker == nullptr || is_last) ids.push_back(id);
  }
  std::reverse(ids.begin(), ids.end());
  return ids;
}

bool is_overdue(int32_t id, const Advice& before, const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  // The status comes first, because needed_facts() has to ask for the topics before the observation has a time.
  if (is_withdrawal(before) && before.replicas <= id && !has_new_spec(cluster)) return true;
  const metadata::BrokerReport* const broker = observed.kafka.find(id);
  if (broker != nullptr && milliseconds(observed.kafka.now_ms - broker->state_since_ms) < kStartTimeMax) return false;
  std::optional<Timestamp> since;
  if (const PodFacts* const pod = observed.find_pod(id)) {
    since = kube::time_of(pod->created);
  } else if (is_current(before, cluster) && says(before, kNotStarted)) {  // as when a quota refuses the pod
    since = before.since_ms;
  }
  return since && milliseconds(observed.now_ms - *since) >= kStartTimeMax;
}

// Brokers with higher ids have to leave too, and some of them may have started.
std::string why_they_must_stay(int32_t first, const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (!may_shrink_to(first, cluster, observed))
    return "the others would lack disk space or replicas for their own topics";
  return why_less_safe(observed, cluster.replicas, first);
}

int32_t floor_of_own(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const int32_t least = cluster.storage.type == api::StorageType::ephemeral ? 2 : 1;  // see brokers_wanted()
  return std::max(
      {least, cluster.autoscaling->min_replicas.value_or(1), observed.widest ? observed.widest->replicas : 0});
}

Advice withdrawal(int32_t first, const std::string& subject, const ClusterObserved& observed) {
  const PodFacts* const pod = observed.find_pod(first);
  const std::string& cause = pod != nullptr ? pod->trouble : observed.why_no_pod;
  return {.replicas = first,
          .reason = std::string(kWithdrawn) + subject + " did not start within " +
                    std::to_string(kStartTimeMax.count()) + " minutes" + (cause.empty() ? "" : " (" + cause + ")") +
                    "; the autoscaler pauses for " + std::to_string(kPauseAfterWithdrawal.count()) + " minutes"};
}

}  // namespace

Advice advice_before(const api::KafkaCluster& cluster) {
  const kube::Object& object = cluster.object;
  return {.replicas = static_cast<int32_t>(object.number_at({"status", "autoscaling", "replicas"}, cluster.replicas)),
          .reason = object.text_at({"status", "autoscaling", "reason"}),
          .since_ms = kube::time_of(object.text_at({"status", "autoscaling", "since"})).value_or(-1)};
}

std::optional<Advice> advice_on_new_brokers(const api::KafkaCluster& cluster, const ClusterObserved& observed,
                                            int32_t least, bool is_needed) {
  Advice before = advice_before(cluster);
  const int32_t now = cluster.replicas;
  const bool is_auto = cluster.autoscaling->mode == "Auto" && observed.other_autoscaler.empty();
  const bool is_paused = is_auto && is_withdrawal(before) && before.replicas == now &&
                         milliseconds(observed.now_ms - before.since_ms) < kPauseAfterWithdrawal;
  if (is_paused) return before;
  const bool is_own = is_own_scale_up(before, cluster);
  const auto subject = [&](const std::string& name) { return name + std::string(is_own ? kOwn : ""); };
  if (!observed.kafka.is_certain()) {
    if (!is_own) return std::nullopt;
    return Advice{.replicas = now, .reason = subject("a broker") + std::string(kNotStarted)};
  }
  const std::vector<int32_t> missing = not_started(cluster, observed.kafka);
  if (missing.empty()) return std::nullopt;
  const auto first = std::lower_bound(missing.begin(), missing.end(), is_own ? floor_of_own(cluster, observed) : least);
  const std::string name = subject(name_of(BrokerId{first == missing.end() ? missing.front() : *first}));
  Advice waiting{.replicas = now, .reason = name + std::string(kNotStarted)};
  if (!is_auto || first == missing.end()) return waiting;
  if (const std::string why = why_they_must_stay(*first, cluster, observed); !why.empty()) {
    waiting.reason += ", and cannot be withdrawn, because " + why;
    return waiting;
  }
  if (is_overdue(*first, before, cluster, observed)) return withdrawal(*first, name, observed);
  if (is_needed || missing.end() - first < now - *first) return waiting;
  return Advice{.replicas = *first, .reason = waiting.reason + ", and is no longer needed"};
}

bool is_about_new_brokers(const Advice& advice) { return is_withdrawal(advice) || says(advice, kNotStarted); }

bool is_withdrawal(const Advice& advice) { return advice.reason.starts_with(kWithdrawn); }

bool awaits_brokers(const api::KafkaCluster& cluster, const KafkaFacts& kafka) {
  return kafka.is_certain() && !not_started(cluster, kafka).empty();
}

}  // namespace millrace::plan
