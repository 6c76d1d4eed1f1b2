#pragma once

#include <memory>
#include <string>

#include "broker/metadata/image/cluster_image.h"

namespace millrace::sim {

class Cluster;
class Ledger;

// Everything that --backup adds to a run: the checks of restore points, clients that restore and undelete topics, and a
// second cluster that restores itself from the backup.
class BackupScenario {
 public:
  BackupScenario(Cluster& cluster, const Ledger& ledger);  // configures the brokers, which must not have started
  ~BackupScenario();

  void image_changed(const metadata::ClusterImage& now);
  void lose(BrokerId broker, bool silently);

  // Call the following functions between two steps.
  void start_clients();
  void look();
  void see_points_resume();  // runs the repaired cluster until it has a new consistent point
  void restore_cluster();
  void see_restores_end();
  // Describes an object of the backup that the brokers have yet to delete, or returns "".
  std::string any_garbage() const;

 private:
  struct Parts;

  Cluster& cluster_;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace millrace::sim
