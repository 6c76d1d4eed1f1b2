#include "operator/desired/recovery.h"

#include "broker/metadata/config/recovery_config.h"
#include "operator/kube/text_hash.h"
#include "operator/kube/time.h"

namespace millrace::desired {

api::Config backup_properties(const api::KafkaCluster& cluster) {
  if (!cluster.object_storage) return {};
  // The retention also determines when a disabled backup is deleted.
  const std::chrono::milliseconds retention = std::chrono::hours(cluster.object_storage->backup.retention_hours);
  return {{std::string(metadata::kBackupEnable.name), cluster.object_storage->backup.enabled ? "true" : "false"},
          {std::string(metadata::kBackupName.name), cluster.name_space + "/" + cluster.name},
          {std::string(metadata::kBackupRetentionMs.name), std::to_string(retention.count())}};
}

api::Config restore_properties(const api::KafkaCluster& cluster) {
  if (!cluster.restore_from) return {};
  const api::RestoreFrom& source = *cluster.restore_from;
  const bool has_name_space = source.cluster.find('/') != std::string::npos;
  const std::string name = has_name_space ? source.cluster : cluster.name_space + "/" + source.cluster;
  const Timestamp time = kube::time_of(source.time.value_or("")).value_or(kNoTimestamp);
  return {{std::string(metadata::kRestoreFrom.name), source.backup_id.empty() ? name : source.backup_id},
          {std::string(metadata::kRestoreTimeMs.name), std::to_string(time)},
          {std::string(metadata::kRestoreInconsistent.name), source.allow_inconsistent ? "true" : "false"}};
}

std::string restore_revision(const api::KafkaCluster& cluster) {
  std::string values;
  for (const auto& [name, value] : restore_properties(cluster)) values.append(value).append(" ");
  return values.empty() ? "" : kube::text_hash(values);
}

std::string recovery_field_of(std::string_view property) {
  for (const ConfigKey* key : {&metadata::kBackupEnable, &metadata::kBackupName, &metadata::kBackupRetentionMs}) {
    if (property == key->name) return "spec.objectStorage.backup";
  }
  for (const ConfigKey* key : {&metadata::kRestoreFrom, &metadata::kRestoreTimeMs, &metadata::kRestoreInconsistent}) {
    if (property == key->name) return "spec.restoreFrom";
  }
  return "";
}

}  // namespace millrace::desired
