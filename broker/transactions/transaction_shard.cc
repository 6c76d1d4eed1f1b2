#include "broker/transactions/transaction_shard.h"

#include <utility>

#include "broker/base/logger.h"
#include "broker/machine/shards/log_errors.h"

namespace millrace::transactions {
namespace {

using protocol::ErrorCode;

const Logger kShardLog("transactions");

ErrorCode error_of(const Error& error) { return machine::client_error_of<ErrorCode>(error); }

ProducerReply refused_producer(ErrorCode error) { return {.error = error}; }

std::vector<Decided> unfinished_in(const Transactions& state) {
  std::vector<Decided> found;
  for (const auto& [id, entry] : state.all()) {
    if (is_prepared(entry.transaction.state)) found.push_back({id, entry.change, entry.transaction});
  }
  return found;
}

}  // namespace

template <class Reply>
struct TransactionShard::Command final : PendingCommand, std::enable_shared_from_this<Command<Reply>> {
  Command(std::string of, Wait wait, const Pointer& with, Decide<Reply> how, std::function<Reply(ErrorCode)> refusal,
          Done<Reply> then)
      : PendingCommand(std::move(of), wait == Wait::patient, wait != Wait::never),
        shard(with),
        decide(std::move(how)),
        refused(std::move(refusal)),
        done(std::move(then)) {}
  void decide_again() override {
    if (const Pointer alive = shard.lock()) return alive->submit(this->shared_from_this());
    refuse(ErrorCode::not_coordinator);
  }
  void refuse(ErrorCode error) override {
    if (take()) std::exchange(done, nullptr)(refused(error));
  }
  void answer(Reply reply) {
    if (take()) std::exchange(done, nullptr)(std::move(reply));
  }
  const std::weak_ptr<TransactionShard> shard;
  const Decide<Reply> decide;
  const std::function<Reply(ErrorCode)> refused;
  Done<Reply> done;
  ProducerId unused = kNoProducerId;  // changes only between two decisions
};

TransactionShard::TransactionShard(const TransactionCoordinatorOptions& options, PartitionIndex partition,
                                   Transactions state, Offset next, std::shared_ptr<machine::LogWriter> log,
                                   int32_t coordinator_epoch)
    : options_(options),
      partition_(partition),
      log_(std::move(log)),
      coordinator_epoch_(coordinator_epoch),
      unfinished_(unfinished_in(state)),
      has_unrecorded_doubt_(!state.unrecorded_doubts().empty()),
      gate_(
          std::make_shared<CommitGate>(partition, LeaderEpoch{coordinator_epoch}, *options.clock, unfinished_.size())),
      patience_(std::make_shared<WaitLimit>(*options.clock, *options.timers, TransactionCoordinator::kPatience,
                                            [](PendingCommand& command) { command.refuse(command.late()); })),
      marker_patience_(std::make_shared<WaitLimit>(*options.clock, *options.timers,
                                                   TransactionCoordinator::kMarkerPatience,
                                                   [](PendingCommand& command) {
                                                     if (command.late() == ErrorCode::concurrent_transactions)
                                                       command.refuse(command.late());
                                                   })),
      runner_(machine::RunnerOptions<Transactions>{.log = log_.get(),
                                                   .clock = options.clock,
                                                   .limits = {.batch_bytes_max = SIZE_MAX},  // the log's limit applies
                                                   .state = std::move(state),
                                                   .next = next,
                                                   .on_failed = [this](const Error& error) {
                                                     options_.metrics->append_failures.add();
                                                     close(error_of(error));
                                                     options_.on_failed(partition_, error);
                                                   }}) {}

TransactionShard::~TransactionShard() { close(ErrorCode::not_coordinator); }

void TransactionShard::start() {
  if (has_unrecorded_doubt_) record_doubt();
  for (Decided& decided : std::exchange(unfinished_, {})) send_markers(std::move(decided), CommitGate::kRecovered);
  repeat(options_.config.abort_check_interval, &TransactionShard::abort_timed_out);
  repeat(options_.config.expiry_check_interval, &TransactionShard::expire);
}

void TransactionShard::stop() {
  close(ErrorCode::not_coordinator);
  runner_.stop();
}

// Refuses to answer if another broker coordinates the transaction by now: the state here may be old.
template <class Reply>
void TransactionShard::run(std::string id, Decide<Reply> decide, std::function<Reply(ErrorCode)> refuse,
                           Done<Reply> done, Wait wait) {
  if (!log_->is_current()) return done(refuse(ErrorCode::not_coordinator));
  const auto command = std::make_shared<Command<Reply>>(std::move(id), wait, shared_from_this(), std::move(decide),
                                                        std::move(refuse), std::move(done));
  submit(command);
  if (!command->is_answered()) patience_->watch(command);
}

template <class Reply>
void TransactionShard::submit(std::shared_ptr<Command<Reply>> command) {
  command->wait_with(ErrorCode::coordinator_not_available);
  runner_.submit(
      [command](const Transactions& state, machine::Now now) {
        // The client has been told to try again, so this attempt must have no effect.
        if (command->is_answered()) return just(Reply{});
        return command->decide(state, now, command->unused);
      },
      [self = shared_from_this(), command](Result<Outcome<Reply>> outcome) {
        if (!outcome) return command->refuse(error_of(outcome.error()));
        if (outcome->next == Next::take_producer_id) return self->take_producer_id(command);
        if (outcome->next == Next::wait_for_markers) self->park(command);
        if (outcome->next == Next::answer) command->answer(std::move(outcome->reply));
        if (!outcome->decided) return;
        const bool commits = outcome->decided->transaction.state == TransactionState::prepare_commit;
        (commits ? self->options_.metrics->committed : self->options_.metrics->aborted).add();
        self->send_markers(std::move(*outcome->decided));
      });
}

template <class Reply>
void TransactionShard::take_producer_id(std::shared_ptr<Command<Reply>> command) {
  // All causes of a failure are temporary. Clients retry after this error, while others end some of them.
  command->wait_with(ErrorCode::coordinator_load_in_progress);
  options_.take_producer_id([command](Result<ProducerId> taken) {
    if (!taken) return command->refuse(ErrorCode::coordinator_load_in_progress);
    command->unused = *taken;
    command->decide_again();
  });
}

void TransactionShard::init(InitCommand command, Done<ProducerReply> done) {
  std::string id = command.id;
  run<ProducerReply>(
      std::move(id),
      [command = std::move(command)](const Transactions& state, machine::Now now, ProducerId unused) {
        return decide_init(state, command, now, unused);
      },
      refused_producer, std::move(done), Wait::patient);
}

void TransactionShard::add_partitions(AddPartitionsCommand command, Done<PartitionsReply> done) {
  std::string id = command.id;
  const size_t count = command.partitions.size();
  const Wait wait = command.is_of_broker() ? Wait::never : Wait::brief;
  run<PartitionsReply>(
      std::move(id),
      [command = std::move(command), bytes_max = log_->batch_bytes_max()](const Transactions& state, machine::Now now,
                                                                          ProducerId) {
        return command.only_verifies ? decide_verify(state, command) : decide_add(state, command, now, bytes_max);
      },
      [count](ErrorCode error) { return PartitionsReply(count, error); }, std::move(done), wait);
}

void TransactionShard::end(EndCommand command, Done<ProducerReply> done) {
  std::string id = command.id;
  run<ProducerReply>(
      std::move(id),
      [command = std::move(command), &has_yielded = options_.has_yielded](const Transactions& state, machine::Now now,
                                                                          ProducerId unused) {
        return decide_end(state, command, now, unused, has_yielded);
      },
      refused_producer, std::move(done));
}

void TransactionShard::describe(std::string id, Done<TransactionDescription> done) {
  run<TransactionDescription>(
      id, [id](const Transactions& state, machine::Now, ProducerId) { return decide_describe(state, id); },
      [id](ErrorCode error) { return TransactionDescription{.error = error, .id = id, .transaction = {}}; },
      std::move(done));
}

void TransactionShard::list(ListCommand command, Done<ListReply> done) {
  run<ListReply>(
      {},
      [command = std::move(command)](const Transactions& state, machine::Now now, ProducerId) {
        return decide_list(state, command, now);
      },
      [](ErrorCode error) { return ListReply{.error = error, .unknown_states = {}, .transactions = {}}; },
      std::move(done));
}

void TransactionShard::find(std::vector<SoughtTransaction> sought, Done<FatesReply> done) {
  run<FatesReply>(
      {},
      [sought = std::move(sought)](const Transactions& state, machine::Now, ProducerId) {
        return decide_fates(state, sought);
      },
      [](ErrorCode error) { return FatesReply{.error = error}; }, std::move(done));
}

void TransactionShard::abort_timed_out(const std::string& id) {
  run<bool>(
      id,
      [id](const Transactions& state, machine::Now now, ProducerId unused) {
        return decide_timeout(state, id, now, unused);
      },
      [](ErrorCode) { return false; },
      [self = shared_from_this(), id](bool aborted) {
        if (!aborted) return;
        self->options_.metrics->timed_out.add();
        kShardLog.info("aborted a transaction after its timeout", {{"transactional_id", id}});
      });
}

}  // namespace millrace::transactions
