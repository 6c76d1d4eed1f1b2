// Loss of volumes that contained the majority of the metadata quorum's logs.

#include <algorithm>
#include <set>
#include <utility>

#include "broker/base/strings.h"
#include "operator/desired/names.h"
#include "operator/desired/quorum.h"
#include "operator/desired/recovery.h"
#include "operator/kube/text_hash.h"
#include "operator/plan/cluster_data.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/cluster_plan.h"

namespace millrace::plan {

std::string remembered(const api::KafkaCluster& cluster, const ClusterObserved& observed, std::string_view name) {
  if (const kube::Object* const map = find_config_map(cluster, observed)) return map->annotation(name);
  const kube::Object* const set = find_stateful_set(cluster, observed);
  if (set == nullptr) return "";
  const std::string own = set->annotation(name);
  return own.empty() ? set->text_at({"spec", "template", "metadata", "annotations", name}) : own;
}

std::string listed(const std::vector<std::string>& items) {
  std::string result;
  for (size_t i = 0; i < items.size(); ++i) {
    result.append(i == 0 ? "" : i + 1 == items.size() ? " and " : ", ").append(items[i]);
  }
  return result;
}

namespace {

std::string claims_of(const std::string& cluster, const std::vector<int32_t>& brokers) {
  std::vector<std::string> names;
  for (const int32_t id : brokers) names.push_back(desired::claim_name(cluster, id));
  return listed(names);
}

// Nothing is left that the newest point of the cluster's own backup could overwrite. Any other source may be a leftover
// in the manifest, and needs the owner's confirmation.
bool restores_by_itself(const api::KafkaCluster& now, const LostVolumes& lost) {
  return !lost.newest && desired::restores_own_backup(now) && now.object_storage->backup.enabled;
}

// What the owner of a cluster without any data can do. `accept` completes a sentence.
std::string ways_to_start_again(const api::KafkaCluster& now, const LostVolumes& lost, const std::string& restore,
                                const std::string& accept) {
  if (restores_by_itself(now, lost)) return "The cluster restores itself from its bucket unless it is paused.";
  if (now.restore_from) return "To confirm that spec.restoreFrom selects the right restore point," + accept;
  const bool has_backup = now.object_storage && now.object_storage->backup.enabled;
  const std::string from_bucket =
      "To restore the cluster from its bucket, add `restoreFrom: {cluster: " + now.name + "}` to its spec";
  return (has_backup ? from_bucket : restore) + ". To start with an empty cluster instead," + accept;
}

// `awaited`: a lost broker whose metadata log others were to follow.
std::string words_of(const api::KafkaCluster& now, const LostVolumes& lost, size_t voters,
                     std::optional<int32_t> awaited) {
  const bool is_one = lost.brokers.size() == 1;
  std::string words =
      (is_one ? "the volume of claim " : "the volumes of claims ") + claims_of(now.name, lost.brokers) +
      (is_one ? " is empty, but the cluster has had data. " : " are empty, but the cluster has had data. ");
  std::string restore = is_one ? "Restore that volume from a backup" : "Restore these volumes from a backup";
  const std::string annotation =
      " set annotation " + std::string(desired::kAcceptLoss) + " of the KafkaCluster to " + lost.name + ".";
  if (!lost.newest) return words + ways_to_start_again(now, lost, restore, annotation);
  std::string votes = voters == 1 ? "No other broker can elect a controller. "
                                  : "Brokers elect a controller once " + std::to_string(voters / 2 + 1) + " of " +
                                        std::to_string(voters) + " voters have their data. ";
  if (awaited) {
    const std::string source = name_of(BrokerId{*awaited});
    votes = "Other brokers wait for the metadata log of " + source + ". ";
    restore = "Do not restore the volume of " + source + " from an old backup, because they would follow its old log";
  }
  if (lost.name.empty()) return words + votes + restore;
  return words + votes + restore + ". To continue with the data of the other brokers, and lose the data that only " +
         (is_one ? "that volume" : "these volumes") + " had," + annotation;
}

bool is_led(const ClusterObserved& observed) { return observed.kafka.is_certain() && !observed.kafka.voters.empty(); }

// True if the brokers elected a controller as usual, because the volumes came back before the recovery began. If the
// source is the only voter, it has carried out the recovery, whatever its pod was told.
bool is_undone(const std::string& from, const ClusterObserved& observed) {
  const std::optional<int32_t> source = desired::log_source(from);
  const PodFacts* const pod = source ? observed.find_pod(*source) : nullptr;
  return pod != nullptr && pod->log_from != from && is_led(observed) &&
         observed.kafka.voters != std::vector<int32_t>{*source};
}

// True if volumes have data of this cluster, for example after somebody deleted and created the KafkaCluster again.
bool is_on_claims(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const std::string id = cluster_id_of(cluster, observed);
  return std::any_of(observed.claims.begin(), observed.claims.end(), [&](const ClaimFacts& claim) {
    return claim.ordinal < cluster.replicas && claim.has_log && claim.cluster_id == id;
  });
}

// The value of annotation kLogFrom for the last recovery; "" if there was none.
std::string last_recovery(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const std::string given = cluster.object.annotation(desired::kLogFrom);
  return given.empty() ? remembered(cluster, observed, desired::kLogFrom) : given;
}

}  // namespace

MetadataLog metadata_log(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  if (cluster.storage.type != api::StorageType::persistent_claim) return MetadataLog::may_be_missing;
  const std::string stored = remembered(cluster, observed, desired::kHasLog);
  if (const std::string recovery = last_recovery(cluster, observed); !recovery.empty()) {
    const bool begins_anew = recovery.starts_with(desired::kNewLog);
    const bool has_ended = is_led(observed) && (begins_anew || ready_count(observed.pods) >= cluster.replicas);
    if (has_ended || is_undone(recovery, observed) || stored == recovery) return MetadataLog::recovered;
    return begins_anew ? MetadataLog::may_be_missing : MetadataLog::exists;
  }
  const bool is_known =
      is_led(observed) || !stored.empty() || !cluster.object.text_at({"status", "clusterId"}).empty() ||
      !cluster.object.annotation(desired::kClusterIdAnnotation).empty() || is_on_claims(cluster, observed);
  return is_known ? MetadataLog::exists : MetadataLog::may_be_missing;
}

std::string metadata_log_annotation(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const MetadataLog log = metadata_log(cluster, observed);
  if (log == MetadataLog::recovered) return last_recovery(cluster, observed);
  return log == MetadataLog::exists ? "exists" : "";
}

std::optional<LostVolumes> lost_volumes(const api::KafkaCluster& now, const ClusterObserved& observed) {
  const std::vector<LogFacts>& logs = observed.kept.logs;
  if (observed.kafka.is_certain() || logs.empty() || !has_log(now, observed)) return std::nullopt;
  LostVolumes lost;
  const LogFacts& newest =
      *std::ranges::max_element(logs, {}, [](const LogFacts& log) { return std::pair(log.last_term, log.last); });
  // Brokers that have set their logs aside for a lost broker have data, but cannot elect a controller.
  std::optional<int32_t> awaited = desired::log_source(remembered(now, observed, desired::kLogFrom));
  const bool is_awaited_lost = std::any_of(logs.begin(), logs.end(),
                                           [&](const LogFacts& log) { return log.broker == awaited && log.last == 0; });
  std::set<int32_t> unable, answered;  // One broker can answer twice, if it has got the former address of another.
  for (const LogFacts& log : logs) {
    if (!answered.insert(log.broker).second) continue;
    if (log.last == 0) lost.brokers.push_back(log.broker);
    if (log.last == 0 || (log.is_aside && is_awaited_lost)) unable.insert(log.broker);
  }
  if (unable.size() == lost.brokers.size()) awaited.reset();
  const std::vector<int32_t>& voters = observed.kept.voters;
  if (newest.last > 0) {
    lost.newest = newest.broker;
    const auto gone = std::count_if(voters.begin(), voters.end(), [&](int32_t id) { return unable.contains(id); });
    if (gone == 0 || 2 * (voters.size() - static_cast<size_t>(gone)) > voters.size()) return std::nullopt;
  } else if (std::ssize(answered) < now.replicas) {
    return std::nullopt;  // a broker that has not answered may have all data
  }
  if (std::ssize(answered) < now.replicas) {
    lost.words =
        words_of(now, lost, voters.size(), awaited) + ". Some brokers have not answered yet, and may have newer data.";
    return lost;
  }
  std::string about = now.uid + " " + std::to_string(newest.last_term) + " " + std::to_string(newest.last) + " " +
                      remembered(now, observed, desired::kLogFrom);
  for (const int32_t id : lost.brokers) about += " " + std::to_string(id);
  lost.name = desired::cluster_id_from(kube::text_hash(about) + kube::text_hash(about + " "));
  lost.words = words_of(now, lost, voters.size(), awaited);
  return lost;
}

std::string log_from(const api::KafkaCluster& now, const ClusterObserved& observed) {
  const std::optional<LostVolumes> lost = lost_volumes(now, observed);
  const bool is_paused = now.object.annotation(desired::kPaused) == "true";
  const bool is_accepted =
      lost && !lost->name.empty() &&
      (now.object.annotation(desired::kAcceptLoss) == lost->name || (restores_by_itself(now, *lost) && !is_paused));
  if (!is_accepted) return remembered(now, observed, desired::kLogFrom);
  if (!lost->newest) return std::string(desired::kNewLog) + lost->name;
  std::string from = std::to_string(*lost->newest) + "@" + lost->name;
  for (size_t i = 0; i < lost->brokers.size(); ++i) from += (i == 0 ? ":" : ",") + std::to_string(lost->brokers[i]);
  return from;
}

std::optional<int32_t> awaited_source(const api::KafkaCluster& now, const ClusterObserved& observed) {
  if (is_led(observed) || metadata_log(now, observed) == MetadataLog::recovered) return std::nullopt;
  return desired::log_source(now.object.annotation(desired::kLogFrom));
}

}  // namespace millrace::plan
