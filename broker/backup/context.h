#pragma once

#include "broker/backup/backup_metrics.h"
#include "broker/backup/messages.h"
#include "broker/backup/pipeline.h"
#include "broker/base/logger.h"
#include "broker/metadata/config/recovery_config.h"
#include "broker/tiering/collector.h"
#include "broker/tiering/store_identity.h"
#include "broker/transactions/commit_gate.h"

namespace millrace::backup {

inline const Logger kLog("backup");

// What backups use of their broker. All their work runs on the loop of uploads.
struct Context : tiering::Context {
  tiering::StoreIdentity* identity = nullptr;
  const tiering::Collector* collector = nullptr;
  BackupMetrics* counted = nullptr;
  uint64_t object_bytes = 8 << 20;  // of an archive's objects; packs have half of that

  std::function<void(BrokerId, Step, Bytes, Duration timeout, std::function<void(Result<Bytes>)>)> call_broker;
  std::function<void(metadata::ChangeRecovery, std::function<void(Status)>)> change_metadata;  // on this broker
  std::function<std::vector<std::shared_ptr<transactions::CommitGate>>()> commit_gates;
  std::function<void(Duration)> hold_topics{};  // see LocalController::hold_topics()

  std::string text(const ConfigKey& key) const { return effective_broker_config(*images->load(), key, config); }
  int64_t intervals_ms(int64_t count) const { return count * setting(metadata::kBackupIntervalMs); }
  std::string backup_name() const;  // that the cluster's backup has, or will have
  metadata::BackupState backup() const { return recovery_of(*images->load()).backup; }

  Completion<Done> sleep(Duration time) const { return io::after(*uploads, time); }
  Completion<Result<Bytes>> call(BrokerId broker, Step step, Bytes body) const;
  // Polls with growing pauses. Returns whether the condition was met in time.
  Task<bool> wait_until(std::function<bool()> is_met, Duration limit) const;

  // These two also wait until this broker's image has the change.
  Task<Status> set_backup(metadata::BackupState expected, metadata::BackupState next) const;
  Task<Status> set_restore(metadata::Restore restore, bool begins = false) const;
  Task<Status> change(metadata::ChangeRecovery command,
                      std::function<bool(const metadata::ClusterImage&)> is_applied = {}) const;
};

}  // namespace millrace::backup
