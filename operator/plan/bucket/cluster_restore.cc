#include "operator/plan/bucket/cluster_restore.h"

#include <algorithm>
#include <array>

#include "broker/base/printable.h"
#include "operator/desired/names.h"
#include "operator/desired/recovery.h"
#include "operator/kube/time.h"
#include "operator/plan/cluster_data.h"

namespace millrace::plan {
namespace {

struct RestoreStageInfo {
  const char* name;
  bool serves;
  const char* words;
};
// In the order of RestoreStage.
constexpr std::array<RestoreStageInfo, 6> kRestoreStages{{
    {"Completed", true, "the restore has ended, and retention.ms applies again"},
    {"Selecting", false, "the brokers are looking for the restore point that spec.restoreFrom selects"},
    {"Creating", false, "the brokers are restoring topics and settings"},
    {"Downloading", false, "the brokers are downloading the restored records"},
    {"Copying", true, "the restored cluster serves clients, and is copying tiered records within the bucket"},
    {"Holding", true, "all records are restored, and retention.ms is suspended for millrace.restore.hold.ms"},
}};
constexpr const char* kRestorePending = "Pending";
constexpr std::chrono::milliseconds kCheckCopying{5'000};

const RestoreStageInfo& restore_info(const KafkaFacts& kafka) {
  return kRestoreStages.at(static_cast<size_t>(restore_stage(kafka)));
}

std::string restore_problem_words(const std::string& problem) {
  return "the restore is retrying after a problem: " + problem;
}

bool begins_with_restore(const api::KafkaCluster& cluster) {
  return cluster.restore_from && cluster.object.text_at({"status", "clusterId"}).empty();
}

// Whether the brokers have lost all volumes, and have not reported from a new metadata log yet.
bool begins_again_with_restore(const api::KafkaCluster& now, const ClusterObserved& observed) {
  return now.restore_from && now.object.annotation(desired::kLogFrom).starts_with(desired::kNewLog) &&
         !has_log(now, observed);
}

// A second restore with this manifest would discard what the cluster has received since the first.
void warn_of_stale_source(const api::KafkaCluster& cluster, Plan& plan) {
  if (!cluster.restore_from || desired::restores_own_backup(cluster)) return;
  warn("StaleRestoreSource",
       "replace spec.restoreFrom with `{optional: true}`, because a cluster that is created from this manifest again "
       "would not get this cluster's newest restore point",
       plan);
}

void tell_of_no_restore(const api::KafkaCluster& now, Plan& plan) {
  if (!now.restore_from) return;
  if (!now.restore_from->optional) {
    return warn("RestoreIgnored",
                "spec.restoreFrom has no effect, because the cluster or its volumes existed before. Create a cluster "
                "with new volumes, or use `millrace restore topic`",
                plan);
  }
  warn_of_stale_source(now, plan);
  if (!plan.steps.empty() || !api::restore_status_of(now.object)) return;
  plan.notes.push_back({false, "NothingToRestore",
                        "the cluster has started without a restore, because the bucket has no backup with the name in "
                        "spec.restoreFrom, or because the volumes have data"});
}

void note_restore(const kube::Object& cluster, const api::RestoreStatus& status, std::string words, Plan& plan) {
  const api::RestoreStatus written = api::restore_status_of(cluster).value_or(api::RestoreStatus());
  if (status.backup_id && status.point_time)
    words += " (backup " + *status.backup_id + " at " + *status.point_time + ")";
  if (status.stage != written.stage) plan.notes.push_back({false, "Restore" + status.stage, std::move(words)});
  if (status.problem && !written.problem) {
    plan.notes.push_back({true, "RestoreBlocked", restore_problem_words(*status.problem)});
  }
}

}  // namespace

RestoreStage restore_stage(const KafkaFacts& kafka) {
  return kafka.is_certain() && kafka.recovery ? kafka.recovery->restore_stage : RestoreStage::none;
}

bool is_restoring_topics(const KafkaFacts& kafka) {
  return restore_stage(kafka) == RestoreStage::creating || restore_stage(kafka) == RestoreStage::downloading;
}

std::optional<Condition> unavailable_for_restore(const KafkaFacts& kafka) {
  if (!kafka.recovery || restore_info(kafka).serves) return std::nullopt;
  const std::string type(kAvailable);
  const std::string problem = printable(kafka.recovery->restore_problem);
  if (problem.empty()) return Condition{type, ConditionStatus::no, "Restoring", restore_info(kafka).words};
  return Condition{type, ConditionStatus::no, "RestoreBlocked", restore_problem_words(problem)};
}

bool awaits_restore(const api::KafkaCluster& cluster) {
  const std::string stage = cluster.object.text_at({"status", "restore", "stage"});
  if (stage.empty()) return begins_with_restore(cluster);
  return std::none_of(kRestoreStages.begin(), kRestoreStages.end(),
                      [&](const RestoreStageInfo& one) { return one.serves && stage == one.name; });
}

std::string followed_restore_revision(const api::KafkaCluster& now, const ClusterObserved& observed) {
  const bool is_open = (observed.pods.empty() && begins_with_restore(now)) ||
                       begins_again_with_restore(now, observed) ||
                       restore_stage(observed.kafka) == RestoreStage::selecting;
  return is_open ? desired::restore_revision(now) : remembered(now, observed, desired::kRestoreRevision);
}

std::optional<api::RestoreStatus> restore_status(const api::KafkaCluster& now, const ClusterObserved& observed) {
  const KafkaFacts& kafka = observed.kafka;
  std::optional<api::RestoreStatus> written = api::restore_status_of(now.object);
  if (!kafka.is_certain()) {
    const bool is_pending = (!written && begins_with_restore(now)) || begins_again_with_restore(now, observed);
    return is_pending ? api::RestoreStatus{.stage = kRestorePending} : written;
  }
  const RestoreStage stage = restore_stage(kafka);
  api::RestoreStatus status{.stage = restore_info(kafka).name};
  if (!kafka.recovery || stage == RestoreStage::none) {
    if (!written || !written->backup_id) return std::nullopt;
    status.backup_id = written->backup_id;
    status.point_time = written->point_time;
    return status;
  }
  const metadata::RecoveryReport& report = *kafka.recovery;
  if (!report.restored_backup_id.empty()) status.backup_id = report.restored_backup_id;
  if (report.restored_point_ms != kNoTimestamp) status.point_time = kube::milli_time_text(report.restored_point_ms);
  if (!report.restore_problem.empty()) status.problem = printable(report.restore_problem);
  if (report.restore_total_bytes > 0 && (stage == RestoreStage::downloading || stage == RestoreStage::copying)) {
    constexpr uint64_t kStep = 5;  // each change is a write to the API server
    const uint64_t percent = std::min<uint64_t>(100 * report.restore_done_bytes / report.restore_total_bytes, 100);
    status.percent = static_cast<int32_t>(percent / kStep * kStep);
  }
  return status;
}

void tell_of_restore(const api::KafkaCluster& now, const ClusterObserved& observed, Plan& plan) {
  const KafkaFacts& kafka = observed.kafka;
  const std::optional<api::RestoreStatus> status = restore_status(now, observed);
  // The status is written only in a pass without steps.
  if (plan.steps.empty() && begins_again_with_restore(now, observed) && !awaits_restore(now)) {
    plan.notes.push_back(
        {true, "VolumesLost", "all volumes are empty, so the cluster restores itself from its bucket"});
  }
  if (!kafka.is_certain()) return;
  if (!status) return tell_of_no_restore(now, plan);
  // This form is meant for a later loss.
  const bool is_standing = now.restore_from && now.restore_from->optional && desired::restores_own_backup(now);
  if (now.restore_from && !is_standing &&
      desired::restore_revision(now) != now.object.annotation(desired::kRestoreRevision)) {
    warn("RestoreIgnored",
         "the change of spec.restoreFrom has no effect, because the cluster has already selected the restore point in "
         "status.restore",
         plan);
  }
  if (restore_info(kafka).serves) warn_of_stale_source(now, plan);
  if (status->problem && restore_info(kafka).serves)
    warn("RestoreBlocked", restore_problem_words(*status->problem), plan);
  if (restore_stage(kafka) == RestoreStage::copying) plan.check_again = std::min(plan.check_again, kCheckCopying);
  if (plan.steps.empty()) note_restore(now.object, *status, restore_info(kafka).words, plan);
}

}  // namespace millrace::plan
