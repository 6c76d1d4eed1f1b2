// TransactionShard: markers, the commands that wait for them, and upkeep.

#include <utility>

#include "broker/base/logger.h"
#include "broker/transactions/transaction_shard.h"

namespace millrace::transactions {
namespace {

using protocol::ErrorCode;

const Logger kUpkeepLog("transactions");
constexpr std::chrono::milliseconds kCompleteAgainAfter{100};
constexpr size_t kTimeoutsPerCheck = 5'000;  // the next check aborts the others

}  // namespace

void TransactionShard::park(const std::shared_ptr<PendingCommand>& command) {
  command->wait_with(ErrorCode::concurrent_transactions);
  // Meeting a second end means that the client has gone on without this answer. Epochs of old clients do not change at
  // an end, so the command would enter a transaction that it does not belong to.
  if (!command->may_wait()) return command->refuse(ErrorCode::concurrent_transactions);
  std::optional<ErrorCode> refusal;
  {
    MutexLock lock(mutex_);
    if (parked_count_ >= kParkedMax) {
      parked_count_ = 0;
      for (auto& [id, commands] : parked_) {
        std::erase_if(commands, [](const auto& waiting) { return waiting->is_answered(); });
        parked_count_ += commands.size();
      }
      std::erase_if(parked_, [](const auto& entry) { return entry.second.empty(); });
    }
    if (closed_ || parked_count_ >= kParkedMax) {
      refusal = closed_.value_or(ErrorCode::concurrent_transactions);
    } else {
      parked_[command->id].push_back(command);
      ++parked_count_;
    }
  }
  if (refusal) return command->refuse(*refusal);
  if (!command->is_patient()) marker_patience_->watch(command);
}

void TransactionShard::release(const std::string& id) {
  std::vector<std::shared_ptr<PendingCommand>> commands;
  {
    MutexLock lock(mutex_);
    const auto at = parked_.find(id);
    if (at == parked_.end()) return;
    commands = std::move(at->second);
    parked_.erase(at);
    parked_count_ -= commands.size();
  }
  for (const auto& command : commands) {
    if (!command->is_answered()) command->decide_again();
  }
}

void TransactionShard::close(ErrorCode error) {
  gate_->close();
  std::unordered_map<std::string, std::vector<std::shared_ptr<PendingCommand>>> parked;
  {
    MutexLock lock(mutex_);
    if (!closed_) closed_ = error;
    parked.swap(parked_);
    parked_count_ = 0;
  }
  for (const auto& [id, commands] : parked) {
    for (const auto& command : commands) command->refuse(error);
  }
}

bool TransactionShard::is_closed() {
  MutexLock lock(mutex_);
  return closed_.has_value();
}

void TransactionShard::send_markers(Decided decided) {
  if (decided.transaction.state != TransactionState::prepare_commit)
    return send_markers(std::move(decided), std::nullopt);
  gate_->pass([weak = weak_from_this(), decided = std::move(decided)](TimePoint began) mutable {
    if (const Pointer self = weak.lock()) self->send_markers(std::move(decided), began);
  });
}

void TransactionShard::send_markers(Decided decided, std::optional<TimePoint> passed_gate) {
  const Transaction& transaction = decided.transaction;
  const bool commits = transaction.state == TransactionState::prepare_commit;
  std::vector<std::pair<std::string, PartitionIndex>> partitions;
  for (const auto& [topic, indexes] : transaction.partitions) {
    for (const PartitionIndex index : indexes) partitions.emplace_back(topic, index);
  }
  auto done = [weak = weak_from_this(), id = std::move(decided.id), change = decided.change, passed_gate] {
    const Pointer self = weak.lock();
    if (self == nullptr) return;
    if (passed_gate) self->gate_->end(*passed_gate);
    self->complete(id, change);
  };
  if (partitions.empty()) return done();
  options_.markers->send(
      {.producer = transaction.producer,
       .epoch = transaction.epoch,
       .marker = {.commits = commits, .coordinator_epoch = coordinator_epoch_},
       .has_own_epoch = transaction.client_version >= kRaisesEpoch},
      std::move(partitions),
      [weak = weak_from_this()] {
        const Pointer self = weak.lock();
        return self != nullptr && !self->is_closed();
      },
      std::move(done));
}

// Tries again for as long as this shard coordinates the transaction. Later, the next coordinator sends all markers
// again.
void TransactionShard::complete(std::string id, uint64_t change) {
  runner_.submit(
      [id, change](const Transactions& state, machine::Now now) { return decide_complete(state, id, change, now); },
      [self = shared_from_this(), id, change](const Result<Outcome<Unit>>& completed) {
        if (completed) return self->release(id);
        if (self->failed() || self->is_closed()) return;
        self->options_.timers->run_at(self->options_.clock->now() + kCompleteAgainAfter,
                                      [weak = self->weak_from_this(), id, change] {
                                        if (const Pointer shard = weak.lock()) shard->complete(id, change);
                                      });
      });
}

void TransactionShard::repeat(Duration interval, void (TransactionShard::*task)()) {
  options_.timers->run_at(options_.clock->now() + interval, [weak = weak_from_this(), interval, task] {
    const Pointer self = weak.lock();
    if (!self || self->is_closed()) return;
    (*self.*task)();
    self->repeat(interval, task);
  });
}

void TransactionShard::abort_timed_out() {
  using Ids = std::vector<std::string>;
  const auto decide = [](const Transactions& state, machine::Now now) {
    return just(state.timed_out(now.wall_ms, kTimeoutsPerCheck));
  };
  runner_.submit(decide, [self = shared_from_this()](const Result<Outcome<Ids>>& found) {
    if (!found) return;
    for (const std::string& id : found->reply) self->abort_timed_out(id);
  });
}

// Later coordinators must know of the loss, too. The log refuses the records until enough replicas are in sync.
void TransactionShard::record_doubt() {
  const auto decide = [this](const Transactions& state, machine::Now) {
    return decide_doubts(state, log_->batch_bytes_max());
  };
  runner_.submit(decide, [self = shared_from_this()](const Result<Outcome<bool>>& outcome) {
    if ((outcome && !outcome->reply) || self->is_closed()) return;
    constexpr Duration kPause = std::chrono::milliseconds(50);
    self->options_.timers->run_at(self->options_.clock->now() + kPause, [weak = self->weak_from_this()] {
      if (const Pointer alive = weak.lock(); alive && !alive->is_closed()) alive->record_doubt();
    });
  });
}

void TransactionShard::expire() {
  const auto decide = [this](const Transactions& state, machine::Now now) {
    return decide_expiry(state, options_.config, now);
  };
  runner_.submit(decide, [self = shared_from_this()](const Result<Outcome<ExpiryStep>>& outcome) {
    if (!outcome || outcome->reply.ids == 0) return;
    self->options_.metrics->ids_expired.add(outcome->reply.ids);
    kUpkeepLog.info("transactional ids expired", {{"partition", self->partition_}, {"ids", outcome->reply.ids}});
    if (outcome->reply.more) self->expire();
  });
}

}  // namespace millrace::transactions
