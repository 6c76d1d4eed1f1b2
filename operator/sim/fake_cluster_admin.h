#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "operator/admin/cluster_admin.h"

namespace millrace::admin {

// The in-memory brokers of one cluster, for tests of the operator. They decide like the brokers' controller
// (docs/internals/controller.md): permits depend on in-sync replicas and on the quorum's majority,
// decommissions and rebalances take time, and only an empty broker can be unregistered. Thread-safe.
//
// The address of a broker is 127.0.0.1 with the port rpc_port(id).
class FakeClusterAdmin {
 public:
  static uint16_t rpc_port(int32_t id) { return static_cast<uint16_t>(20'000 + id); }

  explicit FakeClusterAdmin(const Clock& clock) : clock_(clock) {}

  // ---- brokers
  // Registers and unfences a broker, or restarts its process. Its replicas are in sync at once, or after sync().
  void start_broker(int32_t id, bool in_sync = true);
  // Ends the broker's process; the controller notices at once.
  void stop_broker(int32_t id);
  void sync(int32_t id);
  void set_rack(int32_t id, std::string rack);  // of a registered broker; it does not affect where replicas go
  // Puts the replicas of partition i on the registered brokers i, i + 1, …. Existing partitions stay unchanged.
  void put_topic(const std::string& name, int32_t partitions, int32_t replicas, int32_t min_insync);
  void remove_topic(const std::string& name);
  // Sets the CPU usage that every broker reports, relative to its limit.
  void set_cpu_permille(int32_t permille);
  // Sets how full the disk of every broker is.
  void set_disk_percent(uint64_t percent);
  // Completes the moves in progress and starts the next ones. Each decommission starts as many as its limit allows.
  void move_on();

  void set_cluster_id(std::string id);

  // ---- the metadata quorum
  void set_voters(std::set<int32_t> voters);
  std::set<int32_t> voters() const;
  Status add_voter(int32_t id);     // like AddRaftVoter
  Status remove_voter(int32_t id);  // like RemoveRaftVoter

  // ---- faults
  void set_reachable(bool reachable);  // while false, all calls fail with connection_refused
  // Sets the reason why there is no controller; "" if there is one. Without a controller, brokers report their last
  // view, and changes fail with timed_out.
  void set_no_controller(const std::string& why);
  void set_log_lost(bool is_lost);  // while true, the brokers report empty metadata logs
  void set_recovery(const metadata::RecoveryReport& report);
  // Makes the next call with this name ("may_stop", …) fail once with this error, before or after it takes effect.
  void fail_next(const std::string& call, Error error, bool after_effect = false);
  // Calls `hook` before and after each change, like FakeCluster::on_change().
  void on_change(std::function<std::optional<Error>(bool is_done)> hook);

  // ---- state
  metadata::ClusterReport state() const;
  std::optional<std::string> holder_of(int32_t id) const;  // holder of a valid permit
  int32_t replicas_on(int32_t id) const;
  // Whether every partition with several replicas has min.insync.replicas in sync, or all its replicas if it has fewer.
  bool is_whole() const;
  // Calls that changed something, in order, such as "decommission 3". Rejected may_stop() calls are not included.
  std::vector<std::string> changes() const;

  std::unique_ptr<ClusterAdminConnector> connector();

 private:
  class FakeClient;
  class FakeConnector;
  struct Broker {
    int64_t epoch = 0;
    bool fenced = true;
    std::string rack;
    std::optional<metadata::StopPermit> permit;
    std::optional<metadata::DecommissionProgress> decommission;
  };
  struct Partition {
    std::vector<int32_t> replicas;  // if the partition is moving: its new replicas
    std::set<int32_t> in_sync;
    std::optional<int32_t> leaves;  // broker that keeps a replica until the move ends
    int32_t min_insync = 1;
    bool has(int32_t id) const;
    int32_t needed() const;
  };
  struct Fault {
    Error error;
    bool after_effect = false;
  };

  Status begin(const std::string& call) REQUIRES(mutex_);
  Status begin_change(const std::string& call) REQUIRES(mutex_);
  Status end_change(const std::string& call, const std::string& words) REQUIRES(mutex_);
  Result<Broker*> find(int32_t id) REQUIRES(mutex_);
  std::optional<metadata::StopPermit> permit_of(int32_t id) const REQUIRES(mutex_);
  bool is_gone(int32_t id) const REQUIRES(mutex_);  // fenced, or has a permit to stop
  int32_t others_of(const std::set<int32_t>& ids, int32_t node) const REQUIRES(mutex_);
  metadata::MayStopReply judge(const metadata::MayStop& question) REQUIRES(mutex_);
  void judge_partitions(const metadata::MayStop& question, metadata::MayStopReply& answer) REQUIRES(mutex_);
  bool takes_replicas(int32_t id) const REQUIRES(mutex_);
  std::optional<int32_t> other_for(const Partition& partition) const REQUIRES(mutex_);
  int32_t count(int32_t id) const REQUIRES(mutex_);
  int32_t moving() const REQUIRES(mutex_);
  metadata::MovePlan planned(std::optional<int32_t> leaving, int32_t moves_max, bool begin) REQUIRES(mutex_);
  std::optional<std::pair<int32_t, int32_t>> uneven(const std::map<int32_t, int32_t>& load) const;
  metadata::BrokerReport broker_state(int32_t id, const Broker& broker) const REQUIRES(mutex_);
  metadata::DecommissionProgress progress(int32_t id, const metadata::DecommissionProgress& so_far) const
      REQUIRES(mutex_);
  metadata::ClusterReport describe() const REQUIRES(mutex_);
  Result<rpc::BrokerSelf> self_at(const io::Endpoint& address) const REQUIRES(mutex_);

  const Clock& clock_;
  mutable Mutex mutex_;  // a leaf
  std::map<int32_t, Broker> brokers_ GUARDED_BY(mutex_);
  std::map<std::pair<std::string, int32_t>, Partition> partitions_ GUARDED_BY(mutex_);
  std::set<int32_t> voters_ GUARDED_BY(mutex_);
  int32_t cpu_permille_ GUARDED_BY(mutex_) = -1;
  std::optional<uint64_t> disk_percent_ GUARDED_BY(mutex_);
  std::string cluster_id_ GUARDED_BY(mutex_) = "fake";
  int64_t next_epoch_ GUARDED_BY(mutex_) = 1;
  bool reachable_ GUARDED_BY(mutex_) = true;
  bool is_log_lost_ GUARDED_BY(mutex_) = false;
  std::optional<metadata::RecoveryReport> recovery_ GUARDED_BY(mutex_);
  std::string no_controller_ GUARDED_BY(mutex_);
  Timestamp no_controller_since_ GUARDED_BY(mutex_) = kNoTimestamp;
  std::map<std::string, Fault> faults_ GUARDED_BY(mutex_);
  std::function<std::optional<Error>(bool is_done)> hook_ GUARDED_BY(mutex_);
  std::vector<std::string> changes_ GUARDED_BY(mutex_);
};

}  // namespace millrace::admin
