#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/scope.h"
#include "tests/sim/sim_node.h"
#include "tests/sim/truth.h"

namespace millrace::sim {

class Archive;
class BackupScenario;
class Clients;
class Faults;
class MirrorScenario;
class QueueScenario;
class RecordAges;
class Checks;
class BitRot;
class SimOperator;
class TierChecks;
class UncleanElections;

// A topic of the run, and what its configuration promises.
struct SimTopic {
  std::string name;
  int32_t partitions = 1;
  int16_t replication = 3;
  int min_insync = 2;
  bool flushed = false;             // flush.messages=1: what is acknowledged survives the loss of power of all
  bool elects_uncleanly = false;    // unclean.leader.election.enable
  bool has_many_producers = false;  // one after another, so only the newest one may repeat a batch
  bool is_compacted = false;
  bool keeps_tombstones = false;  // longer than a run lasts
  int64_t retention_bytes = -1;   // -1: all is kept
  int64_t retention_ms = -1;      // likewise, but for records of the last week
  bool is_trimmed = false;        // a client sends DeleteRecords
  bool is_tiered_later = false;   // when it already has records

  // Acknowledges by all while one machine has failed.
  bool survives_one() const { return replication > std::min<int>(min_insync, replication); }
  bool has_retention() const { return retention_bytes >= 0 || retention_ms >= 0; }
  bool keeps_all() const { return !has_retention() && !is_trimmed; }
  bool can_be_tiered() const { return !is_compacted && !is_internal(); }
  bool is_internal() const { return name == metadata::kOffsetsTopic; }  // groups' records, which no client reads
};

struct Outcome {
  uint64_t seed = 0;
  uint64_t hash = 0;
  Duration virtual_time{};
  std::optional<std::string> failed_check;
  std::string trace;  // when it failed
  std::map<std::string, uint64_t> counters;
};

// One run: a cluster of brokers, clients, what goes wrong, and what must hold, all from one seed.
class Cluster {
 public:
  Cluster(uint64_t seed, bool print, Scope scope);
  ~Cluster();

  Outcome run();

  World& world() { return world_; }
  const Scope& scope() const { return scope_; }
  Truth& truth() { return truth_; }
  std::vector<std::unique_ptr<SimNode>>& nodes() { return nodes_; }
  SimNode& node(BrokerId id) { return *nodes_.at(static_cast<size_t>(id.value() - nodes_.front()->id().value())); }
  SimNode& node_at(uint16_t port, uint16_t first_port) { return node(BrokerId{(port - first_port) / kPortStride}); }
  SimNode& any_node() { return *nodes_[world_.random.below(nodes_.size())]; }
  const std::vector<SimTopic>& topics() const { return topics_; }
  const SimTopic& topic(const std::string& name) const {
    return *std::find_if(topics_.begin(), topics_.end(), [&](const SimTopic& each) { return each.name == name; });
  }
  // The newest image that any broker has seen.
  const metadata::ClusterImage& image() const { return *newest_; }
  const metadata::PartitionImage* state(const Place& place) const {
    return newest_->find_partition(place.first, PartitionIndex{place.second});
  }
  // Whether that broker leads the partition in the newest leader epoch that there is; one that has been deposed and
  // does not know it may lack anything.
  bool leads_now(BrokerId broker, const Place& place);
  // The leader epoch in which the record at `offset` was written, as `acknowledger` or else an in-sync replica knows.
  LeaderEpoch epoch_of(const Place& place, Offset offset, BrokerId acknowledger);
  bool coordinates_now(BrokerId broker, const std::string& group);  // leads the group's records
  BrokerId coordinator_of(const std::string& group);                // as clients see it; see broker_for()
  // Whom a client asks: mostly the leader; now and then anybody, as a client with old metadata does, until the cluster
  // is healed.
  BrokerId broker_for(const Place& place);
  // Whom a reader asks: the same, or any replica.
  BrokerId replica_for(const Place& place);
  // The broker that is the controller, if one is.
  SimNode* controller();
  void cut_clients(BrokerId broker, bool silently);  // off that broker
  Faults& faults() { return *faults_; }
  Archive& archive() { return *archive_; }
  BitRot& bit_rot() { return *bit_rot_; }
  QueueScenario* queues() { return queues_.get(); }  // null in a run without share groups
  // The machine of a broker works again; whoever runs the brokers starts it.
  void revive(SimNode& node);
  // An operator is about to restart this broker.
  void check_permit(SimNode& node);
  // Where an operator runs the brokers it may want fewer of them than there are machines.
  bool is_wanted(const SimNode& node) const;
  // Null where brokers are started by hand.
  SimOperator* op() { return operator_.get(); }
  // The next thing that happens, for those who wait for something within one.
  bool step(Duration ahead = std::chrono::seconds(1));
  bool run_until(const std::function<bool()>& done, Duration limit);  // false if the time is up
  bool is_healed() const { return is_healed_; }
  bool is_draining() const { return is_draining_; }  // producers end what they have begun
  Duration within(int64_t from_ms, int64_t to_ms) {
    return std::chrono::milliseconds(from_ms +
                                     static_cast<int64_t>(world_.random.below(static_cast<uint64_t>(to_ms - from_ms))));
  }

 private:
  void see(BrokerId broker, const metadata::ImagePointer& image);
  void add_tiers();
  void see_balancer_rest();
  void see_bucket_settle();
  void see_slow_link_deliver();
  void see_full_follower_delete();
  void see_service_go_on();  // while one machine has failed
  void newest_changes(const metadata::ImagePointer& image);
  void note_moves(const metadata::ClusterImage& now);
  bool is_whole();    // every machine serves, every replica is in sync
  bool is_settled();  // and all that was written is everywhere and has been read
  std::string describe();
  static std::string describe(SimNode& node);  // its place in the quorum

  World world_;
  Truth truth_{world_.trace};
  const uint64_t seed_;
  const Scope scope_;
  std::vector<SimTopic> topics_;
  metadata::ImagePointer newest_ = std::make_shared<metadata::ClusterImage>();
  TimePoint moved_at_{};  // when a leader that was well last gave a partition to another one
  std::unique_ptr<Clients> clients_;
  std::unique_ptr<Checks> checks_;
  std::unique_ptr<Faults> faults_;
  std::unique_ptr<UncleanElections> unclean_elections_;
  std::unique_ptr<BitRot> bit_rot_;
  std::unique_ptr<RecordAges> record_ages_;
  std::unique_ptr<Archive> archive_;
  std::unique_ptr<TierChecks> tier_checks_;  // null in a run without tiers
  std::unique_ptr<MirrorScenario> mirror_;   // null in a run without a mirror
  std::vector<std::unique_ptr<SimNode>> nodes_;
  std::unique_ptr<SimOperator> operator_;
  std::unique_ptr<BackupScenario> backup_;  // null in a run without a backup
  std::unique_ptr<QueueScenario> queues_;
  bool is_healed_ = false, is_draining_ = false;
};

}  // namespace millrace::sim
