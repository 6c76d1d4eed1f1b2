#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/machine/runner.h"
#include "broker/transactions/commit_gate.h"
#include "broker/transactions/decisions.h"
#include "broker/transactions/pending_command.h"
#include "broker/transactions/transaction_coordinator.h"

namespace millrace::transactions {

// The state machine of one partition of __transaction_state, with the commands that wait for markers. Thread-safe.
// TransactionCoordinator and commands in progress own it; timers and the sender of markers refer to it weakly.
class TransactionShard : public std::enable_shared_from_this<TransactionShard> {
 public:
  template <class Reply>
  using Done = std::function<void(Reply)>;

  // Commands that wait for markers at the same time. Further ones are refused with concurrent_transactions.
  static constexpr size_t kParkedMax = 10'000;

  TransactionShard(const TransactionCoordinatorOptions& options, PartitionIndex partition, Transactions state,
                   Offset next, std::shared_ptr<machine::LogWriter> log, int32_t coordinator_epoch);
  ~TransactionShard();
  void start();  // sends the markers of decided transactions again, and starts the timers

  void init(InitCommand command, Done<ProducerReply> done);
  void add_partitions(AddPartitionsCommand command, Done<PartitionsReply> done);
  void end(EndCommand command, Done<ProducerReply> done);
  void describe(std::string id, Done<TransactionDescription> done);
  void list(ListCommand command, Done<ListReply> done);
  void find(std::vector<SoughtTransaction> sought, Done<FatesReply> done);
  PartitionIndex partition() const { return partition_; }

  const std::shared_ptr<CommitGate>& gate() const { return gate_; }
  bool failed() const { return runner_.failed(); }
  // Answers all waiting commands with not_coordinator. Returns when no thread uses the machine.
  void stop();

 private:
  using Pointer = std::shared_ptr<TransactionShard>;
  template <class Reply>
  using Decide = std::function<TransactionDecision<Reply>(const Transactions&, machine::Now, ProducerId unused)>;
  enum class Wait { never, brief, patient };  // for markers
  template <class Reply>
  struct Command;

  template <class Reply>
  void run(std::string id, Decide<Reply> decide, std::function<Reply(protocol::ErrorCode)> refuse, Done<Reply> done,
           Wait wait = Wait::brief);
  template <class Reply>
  void submit(std::shared_ptr<Command<Reply>> command);
  template <class Reply>
  void take_producer_id(std::shared_ptr<Command<Reply>> command);
  void park(const std::shared_ptr<PendingCommand>& command);
  void release(const std::string& id);
  void close(protocol::ErrorCode error);
  bool is_closed();

  void send_markers(Decided decided);
  void send_markers(Decided decided, std::optional<TimePoint> passed_gate);
  void complete(std::string id, uint64_t change);
  void repeat(Duration interval, void (TransactionShard::*task)());
  void abort_timed_out();
  void abort_timed_out(const std::string& id);
  void expire();
  void record_doubt();

  const TransactionCoordinatorOptions& options_;
  const PartitionIndex partition_;
  const std::shared_ptr<machine::LogWriter> log_;
  const int32_t coordinator_epoch_;
  std::vector<Decided> unfinished_;  // at the end of the load; emptied by start()
  const bool has_unrecorded_doubt_;  // at the end of the load
  const std::shared_ptr<CommitGate> gate_;
  const std::shared_ptr<WaitLimit> patience_;
  const std::shared_ptr<WaitLimit> marker_patience_;  // for all commands except init()

  Mutex mutex_;                                                   // no function is called while it is held
  std::optional<protocol::ErrorCode> closed_ GUARDED_BY(mutex_);  // once set, no command waits
  std::unordered_map<std::string, std::vector<std::shared_ptr<PendingCommand>>> parked_ GUARDED_BY(mutex_);
  size_t parked_count_ GUARDED_BY(mutex_) = 0;  // including answered ones that are still in parked_

  machine::Runner<Transactions> runner_;
};

}  // namespace millrace::transactions
