#pragma once

#include "broker/backup/catalog.h"
#include "broker/backup/erasure.h"
#include "broker/backup/writer.h"
#include "broker/replication/manager/partition_scan.h"

namespace millrace::backup {

// A broker's part in the rounds of the backup. Between rounds it remembers only rewrites, because the
// controller's broker sends the state of all partitions each time. Step lists the steps of a round. A problem with one
// partition fails no step, but makes the point inconsistent.
class Agent {
 public:
  static constexpr Duration kHoldMax = std::chrono::milliseconds(500);

  explicit Agent(const Context& context) : context_(context), catalog_(context) {}

  // Step::prepare ends the previous round. The other steps fail with conflict unless their round is the prepared one.
  // Step::upload waits for a second, and then answers with `has_work` if the upload is still running.
  Task<Result<RoundResponse>> serve(Step step, RoundRequest request);
  void drop_abandoned();  // call it at intervals; it closes the files of a round that has not been continued

  uint64_t activity();  // see Step::activity

 private:
  // The state of one round. Destroying it cancels the upload and closes the files.
  struct Work {
    RoundRequest request;
    std::vector<PartitionPlan> plans;
    std::vector<std::shared_ptr<transactions::CommitGate>> gates;
    RoundResponse response;
    size_t memory_budget = 16 << 20;
    bool is_prepared = false;
    int running_cuts = 0;
    std::optional<Status> uploaded;
    std::optional<Task<Done>> uploading;
  };
  // A new archive of one partition, which takes as many rounds as it needs.
  struct Rewrite {
    PartitionPlan plan;
    Timestamp since = 0;
    std::optional<Status> outcome{};
    std::optional<Task<Done>> writing{};
  };

  // Waits for a second until this broker has the controller's metadata. Afterwards, each partition has a plan with
  // open files, or the response says why it has none.
  Task<Status> prepare(Work& work);
  // Reads the key from time to time, so that nothing is uploaded to another bucket than the controller's.
  Task<Status> check_bucket(std::string probe_key);
  // Plans one partition. A rewrite that has finished takes the place of its archive.
  Task<Status> add_plan(Work& work, const PartitionId& id, const RoundRequest::Partition& asked, int64_t interval_ms,
                        size_t& file_budget);
  // Keeps the gates of the transaction coordinators that the controller expects on this broker.
  void find_gates(Work& work);
  // Closes the gates, and waits until no commit marker is under way. They open again after kHoldMax at the latest.
  Task<Done> hold(Work& work);
  // Extends the plans of __consumer_offsets, or all others, to their high watermarks. It waits only for the disk.
  // A request that names partitions applies only to those.
  Task<Done> cut(Work& work, bool of_offsets, const RoundRequest& request);
  // Waits for all puts, and sets `uploaded`. If that is a success, the bucket has all that the response names.
  Task<Done> upload(Work& work);
  // Begins at most one rewrite, preferably of an archive that has deleted keys.
  Task<Done> plan_rewrite(Work& work);
  // With `must_save`, it begins only if that halves the bytes or the objects. It sets `rewriting_since` in the plan,
  // which keeps the pruner from deleting the new objects.
  Task<Done> begin_rewrite(const Work& work, PartitionPlan& plan, bool must_save);
  // Uploads the whole log, and sets `outcome`. No point names the objects before add_plan() has adopted them.
  Task<Done> write_archive(Rewrite& rewrite, Uuid backup);
  // Makes the point inconsistent. The first reason stays.
  void note(Work& work, const PartitionId& id, const std::string& why) const;

  const Context& context_;
  Catalog catalog_;
  Erasure erasure_{context_};
  std::optional<TimePoint> checked_at_;
  TimePoint asked_at_{};
  std::unique_ptr<Rewrite> rewrite_;
  std::shared_ptr<Work> work_;
  replication::PartitionScan scan_;
  uint64_t activity_ = 0;
};

}  // namespace millrace::backup
