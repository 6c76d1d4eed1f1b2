#pragma once

#include <optional>
#include <set>

#include "tests/sim/mirror/site.h"

namespace millrace::sim {

class Cluster;
class GroupTruth;

// Compares the copies with their sources: records, log starts and the offsets of groups. It also tries to write to a
// copy, and reads the mirrors' status as an administrator would.
class CopyChecks {
 public:
  CopyChecks(Cluster& cluster, const GroupTruth& groups, Site& first, Site& second);

  void start();  // on World::timers

  void expect_queues(std::vector<std::string> groups) { running_.push_back(compare_queues(std::move(groups))); }
  const std::string& unequal_queue() const { return unequal_queue_; }  // "" once all have been seen equal

  // Call the following functions between two steps.
  void look();
  // Once all writes have ended: what a copy still lacks, or "".
  std::string unfinished();
  void compare_all();  // once nothing is unfinished

 private:
  using Work = PatientClient::Work;
  using Known = std::pair<Uuid, int32_t>;  // names are used repeatedly
  struct Pair {
    Site *source = nullptr, *target = nullptr;
    const metadata::TopicImage* topic = nullptr;  // at the source
    int32_t partition = 0;

    Place place() const { return {topic->name, partition}; }
    Known known() const { return {topic->id, partition}; }
  };

  std::vector<Pair> pairs();  // the partitions that must have a copy
  void look_at(const Pair& pair);
  void compare_sample(const Pair& pair, SimNode& node, replication::Partition& replica);
  std::string unfinished(const Pair& pair);
  void compare(const Pair& pair);
  Work watch_status(Site& site);
  bool has_accident(const std::string& topic, const std::string& problem) const;
  Work watch_offsets();
  void check_offset(const GroupPlace& place, int64_t offset);
  Work try_to_write();
  Work compare_queues(std::vector<std::string> groups);
  io::Task<std::optional<std::map<Place, int64_t>>> queue_starts(Site& site, PatientClient& client, std::string group);

  Cluster& cluster_;
  const GroupTruth& groups_;
  Site &first_, &second_;
  std::map<Known, ReplicaLog> originals_;  // all that the first cluster has ever committed
  std::map<Known, int64_t> starts_;        // the highest log start of any replica of a source
  std::map<Place, int64_t> ends_;          // the highest log end of any replica of a copy
  CommittedOffsets offsets_;               // at the second cluster
  std::map<const Site*, std::string> problems_;
  std::string unequal_queue_ = "no answer";
  std::list<Work> running_;
};

}  // namespace millrace::sim
