#pragma once

#include "tests/sim/backup/patient_client.h"
#include "tests/sim/backup/point_checks.h"
#include "tests/sim/sim_node.h"

namespace millrace::sim {

// Three new brokers that restore the newest point of the original cluster, which keeps running and pruning. They crash
// several times meanwhile. A client then compares their records and offsets with the point.
class RestoredCluster {
 public:
  RestoredCluster(Cluster& original, PointChecks& points);  // starts the brokers; between two steps

  std::string unfinished() const { return running_ && running_->await_ready() ? "" : client_.describe(); }

 private:
  void disturb(uint64_t times);
  PatientClient::Work run();
  PatientClient::Work reach(metadata::Restore::Stage stage);
  void read_point();

  Cluster& original_;
  PointChecks& points_;
  metadata::ImagePointer image_ = std::make_shared<metadata::ClusterImage>();
  PatientClient client_;
  std::vector<std::unique_ptr<SimNode>> nodes_;
  PointContents expected_;
  std::optional<PatientClient::Work> running_;
};

}  // namespace millrace::sim
