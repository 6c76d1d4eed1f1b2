#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/machine/log_writer.h"
#include "broker/machine/shards/timers.h"
#include "broker/transactions/commands.h"
#include "broker/transactions/marker_sender.h"
#include "broker/transactions/transaction_config.h"
#include "broker/transactions/transaction_metrics.h"
#include "broker/transactions/transactions.h"

namespace millrace::machine {
template <class Shard, class Code>
class ShardTableOf;
}

namespace millrace::transactions {

class CommitGate;
class TransactionShard;

struct TransactionCoordinatorOptions {
  const Clock* clock = nullptr;
  machine::Timers* timers = nullptr;
  TransactionMetrics* metrics = nullptr;
  MarkerSender* markers = nullptr;
  TransactionConfig config;
  // Passes on an unused producer id, on any thread (server::ProducerIds).
  std::function<void(std::function<void(Result<ProducerId>)>)> take_producer_id;
  // Called when an append to the partition has failed, on any thread. Waiting requests have been answered, and later
  // ones wait for the next load. The owner must close the writer, replay the log and call finish_load() again, or call
  // unload(). It must not call the coordinator before it returns.
  std::function<void(PartitionIndex, const Error&)> on_failed;
  HasYielded has_yielded{};  // called on any thread; empty: never
};

// The transactional ids in the partitions of __transaction_state that this broker leads. Handlers send commands. The
// owner (host/) reports changes of leadership with begin_load(), finish_load() and unload(). Thread-safe. Calls `done`
// exactly once, on any thread, possibly before the command returns, and only after the decision is committed to the
// partition. `done` must not block.
//
// Commands wait for up to kPatience while their partition is being loaded, and then again for as long until their
// decision is committed. Those that meet a transaction whose markers are on their way wait for these: init() within
// kPatience, others for up to kMarkerPatience. Verifications do not wait for markers.
//
// Errors of all commands: not_coordinator, coordinator_load_in_progress, and coordinator_not_available (the topic is
// gone, too many requests wait, or the log does not take the record). Errors of init(), add_partitions() and end():
// concurrent_transactions after a wait for markers, and invalid_request for an empty id.
class TransactionCoordinator {
 public:
  template <class Reply>
  using Done = std::function<void(Reply)>;

  static constexpr std::chrono::milliseconds kPatience{5'000};
  static constexpr std::chrono::milliseconds kMarkerPatience{1'000};

  explicit TransactionCoordinator(TransactionCoordinatorOptions options);
  ~TransactionCoordinator();
  TransactionCoordinator(const TransactionCoordinator&) = delete;
  TransactionCoordinator& operator=(const TransactionCoordinator&) = delete;

  // Gives a producer its id and epoch. Aborts the open transaction of an earlier producer first. Errors:
  // invalid_transaction_timeout, producer_fenced.
  void init(InitCommand command, Done<ProducerReply> done);
  // Errors: invalid_producer_id_mapping, producer_fenced; transaction_abortable for a partition that a verification
  // does not find.
  void add_partitions(AddPartitionsCommand command, Done<PartitionsReply> done);
  // Answers once the outcome is committed. The markers follow later. Errors: invalid_producer_id_mapping,
  // producer_fenced, invalid_txn_state.
  void end(EndCommand command, Done<ProducerReply> done);
  void describe(std::string id, Done<TransactionDescription> done);  // error: transactional_id_not_found
  void list(ListCommand command, Done<ListReply> done);              // all ids in partitions led here
  // Searches one partition of __transaction_state.
  void find(PartitionIndex partition, std::vector<SoughtTransaction> sought, Done<FatesReply> done);

  // The number of partitions of __transaction_state; 0 until it exists.
  void set_partitions(int32_t count);
  // This broker leads the partition now; requests for it wait.
  void begin_load(PartitionIndex partition);
  // Whether requests wait during a load. Set false if another broker may lead the partition by now: requests then fail
  // with not_coordinator, until the next call or the end of the load.
  void let_wait(PartitionIndex partition, bool waits);
  // Completes a load. `state` has applied every record of the log; `next` is the log's end; `coordinator_epoch` is the
  // partition's leader epoch. Sends the markers of decided transactions again, and serves waiting and later requests.
  void finish_load(PartitionIndex partition, Transactions state, Offset next, std::shared_ptr<machine::LogWriter> log,
                   int32_t coordinator_epoch);
  // This broker no longer leads the partition; waiting requests fail with not_coordinator. Close the log writer first.
  // Do not call from within a reply.
  void unload(PartitionIndex partition);
  // Unloads all partitions for good.
  void stop();

  std::vector<std::shared_ptr<CommitGate>> gates() const;  // of the loaded partitions
  const TransactionConfig& config() const { return options_.config; }

 private:
  using Shards = machine::ShardTableOf<TransactionShard, protocol::ErrorCode>;
  void end_shard(const std::shared_ptr<TransactionShard>& shard);

  const TransactionCoordinatorOptions options_;
  const std::shared_ptr<Shards> shards_;
};

}  // namespace millrace::transactions
