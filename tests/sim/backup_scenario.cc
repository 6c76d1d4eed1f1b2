#include "tests/sim/backup_scenario.h"

#include <list>

#include "tests/sim/backup/point_checks.h"
#include "tests/sim/backup/recovery_client.h"
#include "tests/sim/backup/restored_cluster.h"
#include "tests/sim/cluster.h"

namespace millrace::sim {

struct BackupScenario::Parts {
  Parts(Cluster& cluster, const Ledger& ledger) : points(cluster, ledger) {}

  PointChecks points;
  std::list<RecoveryClient> clients;
  std::optional<RestoredCluster> restored;
  Timestamp ended = 0;  // the newest point when the restores had ended
};

BackupScenario::BackupScenario(Cluster& cluster, const Ledger& ledger)
    : cluster_(cluster), parts_(std::make_unique<Parts>(cluster, ledger)) {
  World& world = cluster.world();
  const auto set = [&](const ConfigKey& key, const std::vector<const char*>& choices) {
    world.bucket_config[std::string(key.name)] = choices[world.random.below(choices.size())];
  };
  set(metadata::kBackupEnable, {"true"});
  set(metadata::kBackupIntervalMs, {"60", "150", "300"});
  set(metadata::kBackupRetentionMs, {"1500", "3000", "6000"});
  set(metadata::kTrashRetentionMs, {"-1"});
  world.backup_object_bytes = uint64_t{4000} << (2 * world.random.below(4));
  for (const char* name : {"restorer", "copier"}) parts_->clients.emplace_back(cluster, parts_->points, name, true);
  parts_->clients.emplace_back(cluster, parts_->points, "undeleter", false);
}

BackupScenario::~BackupScenario() = default;

void BackupScenario::image_changed(const metadata::ClusterImage& now) { parts_->points.image_changed(now); }
void BackupScenario::look() { parts_->points.look(); }
void BackupScenario::restore_cluster() { parts_->restored.emplace(cluster_, parts_->points); }

void BackupScenario::lose(BrokerId broker, bool silently) {
  for (RecoveryClient& client : parts_->clients) client.lose(broker, silently);
}

// Consistent points are rare under faults, so the clients first get some with records.
void BackupScenario::start_clients() {
  cluster_.run_until([] { return false; }, cluster_.within(1000, 4000));
  for (RecoveryClient& client : parts_->clients) cluster_.world().timers->post([&client] { client.start(); });
}

void BackupScenario::see_points_resume() {
  const metadata::BackupState& state = parts_->points.state();
  const Timestamp claimed = state.claimed;
  if (!cluster_.run_until([&] { return state.last_consistent > claimed; }, std::chrono::seconds(20)))
    cluster_.world().trace.violation("restore points resume", state.problem);
}

void BackupScenario::see_restores_end() {
  World& world = cluster_.world();
  const TimePoint deadline = world.clock.now() + std::chrono::seconds(60);
  while (!world.trace.failed_check()) {
    std::string unfinished;
    for (const RecoveryClient& client : parts_->clients) unfinished += client.unfinished();
    unfinished += parts_->restored->unfinished();
    if (unfinished.empty()) break;
    if (world.clock.now() > deadline) world.trace.violation("restores and undeletions end", unfinished);
    cluster_.run_until([] { return false; }, std::chrono::milliseconds(200));
  }
  parts_->ended = parts_->points.state().last;
}

std::string BackupScenario::any_garbage() const {
  const std::string key = parts_->points.any_garbage(parts_->ended);
  return key.empty() ? "" : "the backup still has " + key + "; " + parts_->points.state().problem;
}

}  // namespace millrace::sim
