#pragma once

#include <memory>

#include "broker/metadata/image/cluster_image.h"

namespace millrace::sim {

class Cluster;
class GroupTruth;

// Everything that --mirror adds to a run: a second cluster that copies the first one and has faults of its own, the
// checks of the copies, and switches of one topic between both clusters. It must outlive the first cluster's brokers.
class MirrorScenario {
 public:
  MirrorScenario(Cluster& cluster, const GroupTruth& groups);  // the first cluster's brokers must not have started
  ~MirrorScenario();

  void image_changed(const metadata::ImagePointer& now);
  void lose(BrokerId broker, bool silently);

  // Call the following functions between two steps.
  void start();  // the second cluster
  void look();
  void run_with_faults();      // starts the mirror, the switches and the faults, and lets them run for a while
  void see_switches_end();     // ends the random faults first
  void see_copies_complete();  // once the first cluster's clients have ended
  void see_queues_copied(const std::vector<std::string>& groups);  // once they have drained

 private:
  struct Parts;

  Cluster& cluster_;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace millrace::sim
