#include "operator/plan/bucket/cluster_backup.h"

#include "broker/base/printable.h"
#include "broker/metadata/state/recovery_report.h"
#include "operator/desired/names.h"
#include "operator/kube/time.h"

namespace millrace::plan {
namespace {

constexpr const char* kEarlierBackupReason = "EarlierBackup";
constexpr int64_t kBackupStatusStepMs = 30'000;
constexpr int64_t kBackupProblemGraceMs = 30'000;  // an election or a restart can spoil a few restore points

// A disabled backup can fail to delete itself, and a dynamic configuration can enable one.
bool has_backup_condition(const api::KafkaCluster& cluster, const KafkaFacts& kafka) {
  const bool is_wanted = cluster.object_storage && cluster.object_storage->backup.enabled;
  return is_wanted || (kafka.is_certain() && kafka.recovery && !kafka.recovery->backup_problem.empty());
}

Condition backup_condition(const KafkaFacts& kafka) {
  const std::string type(kBackupReady);
  if (!kafka.is_certain()) return {type, ConditionStatus::unknown, "NoReport", "the brokers' reports are unavailable"};
  if (!kafka.recovery || (!kafka.recovery->is_backup_enabled && kafka.recovery->backup_problem.empty())) {
    return {type, ConditionStatus::no, "BackupNotRunning",
            "the brokers run without a backup. Unless they are about to restart, set annotation " +
                std::string(desired::kRestart) +
                " to a new value, and check that no dynamic configuration overrides millrace.backup.enable"};
  }
  const metadata::RecoveryReport& report = *kafka.recovery;
  const bool has_point = report.last_ms != kNoTimestamp;
  const int64_t age_ms = kafka.now_ms - report.last_ms;
  const bool may_pass =
      report.backup_problem.starts_with(metadata::kNoPointProblem) && has_point && age_ms <= kBackupProblemGraceMs;
  if (!report.backup_problem.empty() && !may_pass) {
    return {type, ConditionStatus::no, "BackupFailing",
            "the backup has a problem: " + printable(report.backup_problem)};
  }
  if (!has_point && kafka.partitions == 0) {
    return {type, ConditionStatus::yes, "NothingToBackUp", "the backup begins with the first topic"};
  }
  if (!has_point) return {type, ConditionStatus::unknown, "NoRestorePoint", "the backup has no restore point yet"};
  if (age_ms > report.point_age_max_ms) {
    return {type, ConditionStatus::no, "BackupLate",
            "the backup has no consistent restore point after " + kube::time_text(report.last_ms)};
  }
  return {type, ConditionStatus::yes, "UpToDate", "the backup has a recent restore point"};
}

std::string earlier_backup_words(const KafkaFacts& kafka) {
  if (!kafka.is_certain() || !kafka.recovery || kafka.recovery->earlier_backup_id.empty()) return "";
  const std::string id = printable(kafka.recovery->earlier_backup_id);
  return "the bucket has another backup with this cluster's name, and this cluster lacks its records. It has a restore "
         "point of " +
         kube::time_text(kafka.recovery->earlier_point_ms) +
         ". If it belongs to a lost cluster that this one should replace, create this cluster again on new volumes "
         "with `restoreFrom: {backupId: \"" +
         id + "\"}`. If nobody needs it, run `millrace backup delete " + id + " --cluster-is-gone`";
}

bool has_told_of_earlier_backup(const api::KafkaCluster& cluster) {
  return cluster.object.condition_text(kWarning, "reason") == kEarlierBackupReason;
}

}  // namespace

void tell_of_earlier_backup(const api::KafkaCluster& cluster, const KafkaFacts& kafka, Plan& plan) {
  const std::string words = earlier_backup_words(kafka);
  if (words.empty()) return;
  warn(kEarlierBackupReason, words, plan);
  plan.warning->reason = kEarlierBackupReason;  // No other warning may hide it, because an alert selects it.
  if (plan.steps.empty() && !has_told_of_earlier_backup(cluster))
    plan.notes.push_back({true, kEarlierBackupReason, words});
}

bool has_earlier_backup_news(const api::KafkaCluster& cluster, const KafkaFacts& kafka) {
  return kafka.is_certain() && earlier_backup_words(kafka).empty() == has_told_of_earlier_backup(cluster);
}

void tell_of_backup(const api::KafkaCluster& cluster, const KafkaFacts& kafka, Plan& plan) {
  if (!has_backup_condition(cluster, kafka)) return;
  const Condition condition = backup_condition(kafka);
  const bool is_failing = condition.status == ConditionStatus::no;
  plan.conditions.push_back(condition);
  if (is_failing) warn(condition.reason, condition.message, plan);
  // The status is written only in a pass without steps.
  if (!plan.steps.empty() || !has_backup_news(cluster, kafka)) return;
  if (is_failing) {
    plan.notes.push_back({true, condition.reason, condition.message});
  } else if (condition.status == ConditionStatus::yes &&
             cluster.object.condition_text(kBackupReady, "status") == "False") {
    plan.notes.push_back({false, "BackupResumed", condition.message});
  }
}

std::optional<api::BackupStatus> backup_status(const kube::Object& cluster, const KafkaFacts& kafka) {
  std::optional<api::BackupStatus> written = api::backup_status_of(cluster);
  if (!kafka.is_certain() || !kafka.recovery) return written;  // users need it most when the brokers are lost
  const metadata::RecoveryReport& report = *kafka.recovery;
  if (report.backup_id.empty()) return std::nullopt;
  if (written && written->id == report.backup_id) {
    const std::optional<Timestamp> last = kube::time_of(written->last_time.value_or(""));
    if (last && *last <= report.last_ms && kafka.now_ms - *last < kBackupStatusStepMs) return written;
  }
  api::BackupStatus status{.id = report.backup_id};
  if (report.first_ms != kNoTimestamp) status.first_time = kube::milli_time_text(report.first_ms);
  if (report.last_ms != kNoTimestamp) status.last_time = kube::milli_time_text(report.last_ms);
  return status;
}

bool has_backup_news(const api::KafkaCluster& cluster, const KafkaFacts& kafka) {
  const std::string reason = has_backup_condition(cluster, kafka) ? backup_condition(kafka).reason : "";
  return reason != cluster.object.condition_text(kBackupReady, "reason");
}

}  // namespace millrace::plan
