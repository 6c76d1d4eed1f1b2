#include "operator/plan/cluster/cluster_crashes.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "operator/desired/names.h"
#include "operator/kube/time.h"

namespace millrace::plan {

namespace {

using kube::Json;

constexpr int64_t kCrashToldMs = 3'600'000;
constexpr int kCrashesNamedMax = 3;

std::optional<api::CrashStatus> crash_in_status(const api::KafkaCluster& cluster, int32_t id) {
  for (const Json& one : cluster.object.at({"status", "brokers"})) {
    if (!one.contains("lastCrash") || one.value("id", -1) != id) continue;
    const kube::Object crash(one["lastCrash"]);
    return api::CrashStatus{crash.text_at({"time"}), crash.text_at({"cause"})};
  }
  return std::nullopt;
}

std::string many_words(int crashes) { return std::to_string(crashes) + " brokers crashed in the last hour"; }

// Older CRDs drop status.brokers[].lastCrash, but keep the Warning condition, which names or counts the crashes.
bool is_in_warning(const api::KafkaCluster& cluster, const std::string& words, int number, int pods) {
  const std::string message = cluster.object.condition_text(kWarning, "message");
  if (message.find(words) != std::string::npos) return true;
  for (int counted = number; number > kCrashesNamedMax && counted <= pods; ++counted) {
    if (message.find(many_words(counted)) != std::string::npos) return true;
  }
  return false;
}

}  // namespace

std::optional<api::CrashStatus> last_crash(const api::KafkaCluster& cluster, const PodFacts& pod) {
  if (!pod.crash) return crash_in_status(cluster, pod.ordinal);
  return api::CrashStatus{kube::time_text(pod.crash->at_ms), pod.crash->cause};
}

void keep_crashes_without_pod(const api::KafkaCluster& cluster, std::vector<api::BrokerStatus>& rows) {
  for (int32_t id = 0; id < std::min(cluster.replicas, kBrokersMax); ++id) {
    const auto next = std::ranges::find_if(rows, [&](const auto& row) { return row.id >= id; });
    if (next != rows.end() && next->id == id) continue;
    if (std::optional<api::CrashStatus> crash = crash_in_status(cluster, id)) {
      rows.insert(next, {.id = id, .pod = desired::pod_name(cluster.name, id), .last_crash = std::move(crash)});
    }
  }
}

std::optional<Json> status_with_crashes(const kube::Object& object, const std::vector<PodFacts>& pods) {
  if (!object.has({"status", "brokers"})) return std::nullopt;
  Json status = object.json()["status"];
  Json& rows = status["brokers"];
  for (const PodFacts& pod : pods) {
    if (!pod.crash) continue;
    auto row = std::ranges::find_if(rows, [&](const Json& one) { return one.value("id", -1) >= pod.ordinal; });
    if (row == rows.end() || row->value("id", -1) != pod.ordinal) {
      row = rows.insert(row, Json{{"id", pod.ordinal}, {"pod", pod.name}, {"ready", pod.is_ready}});
    }
    (*row)["lastCrash"] = {{"time", kube::time_text(pod.crash->at_ms)}, {"cause", pod.crash->cause}};
  }
  if (status == object.json()["status"]) return std::nullopt;
  return std::optional<Json>(std::in_place, std::move(status));
}

void tell_of_crashes(const api::KafkaCluster& cluster, const ClusterObserved& observed, Plan& plan) {
  int recent = 0;
  for (const PodFacts& pod : observed.pods) {
    const std::optional<api::CrashStatus> crash = last_crash(cluster, pod);
    if (!crash || observed.now_ms - kube::time_of(crash->time).value_or(0) > kCrashToldMs) continue;
    const std::string words = "pod " + pod.name + " crashed at " + crash->time + " (" + crash->cause + ")";
    if (++recent <= kCrashesNamedMax) warn("BrokerCrashed", words, plan);
    const std::optional<api::CrashStatus> told = crash_in_status(cluster, pod.ordinal);
    const bool is_told = told ? told->time == crash->time
                              : is_in_warning(cluster, words, recent, static_cast<int>(observed.pods.size()));
    if (!is_told) plan.notes.push_back({true, "BrokerCrashed", words});
  }
  if (recent > kCrashesNamedMax) warn("BrokerCrashed", many_words(recent), plan);
}

}  // namespace millrace::plan
