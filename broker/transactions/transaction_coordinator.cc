#include "broker/transactions/transaction_coordinator.h"

#include <atomic>
#include <iterator>
#include <utility>

#include "broker/base/mutex.h"
#include "broker/machine/shards/shard_table_functions.h"
#include "broker/transactions/transaction_records.h"
#include "broker/transactions/transaction_shard.h"

template class millrace::machine::ShardTableOf<millrace::transactions::TransactionShard, millrace::protocol::ErrorCode>;

namespace millrace::transactions {
namespace {

using protocol::ErrorCode;
using Shards = machine::ShardTableOf<TransactionShard, protocol::ErrorCode>;

std::string_view id_of(const std::string& id) { return id; }
template <class Command>
std::string_view id_of(const Command& command) {
  return command.id;
}

bool is_valid_id(const std::string& id) { return !id.empty() && id.size() <= kIdBytesMax; }

// Passes a command to the shard of its id, now or once the shard is loaded.
template <class Command, class Reply>
void ask(Shards& shards, Command command, std::function<void(Reply)> done,
         void (TransactionShard::*run)(Command, std::function<void(Reply)>),
         Reply (*refuse)(const Command&, ErrorCode)) {
  const auto [shard, error] = shards.find(id_of(command));
  if (shard != nullptr) return (*shard.*run)(std::move(command), std::move(done));
  if (error != ErrorCode::coordinator_load_in_progress) return done(refuse(command, error));
  const std::string id(id_of(command));
  shards.wait(id, [command = std::move(command), done = std::move(done), run, refuse](
                      const std::shared_ptr<TransactionShard>& loaded, ErrorCode why) {
    if (loaded != nullptr) return (*loaded.*run)(command, done);
    done(refuse(command, why));
  });
}

template <class Command>
ProducerReply refuse_producer(const Command&, ErrorCode error) {
  return {.error = error};
}

// ListTransactions asks every partition. The last answer completes the reply.
struct Listing {
  Mutex mutex;  // released before any call
  ListReply reply GUARDED_BY(mutex);
  std::atomic<size_t> missing{0};
};

}  // namespace

TransactionCoordinator::TransactionCoordinator(TransactionCoordinatorOptions options)
    : options_(std::move(options)), shards_(std::make_shared<Shards>(*options_.clock, *options_.timers, kPatience)) {}
TransactionCoordinator::~TransactionCoordinator() { stop(); }

void TransactionCoordinator::init(InitCommand command, Done<ProducerReply> done) {
  const bool has_producer = command.producer != kNoProducerId;
  const bool has_epoch = command.epoch != kNoProducerEpoch;
  if (!is_valid_id(command.id) || has_producer != has_epoch) {
    return done(refuse_producer(command, ErrorCode::invalid_request));
  }
  if (command.timeout_ms <= 0 || command.timeout_ms > options_.config.timeout_max_ms) {
    return done(refuse_producer(command, ErrorCode::invalid_transaction_timeout));
  }
  ask<InitCommand, ProducerReply>(*shards_, std::move(command), std::move(done), &TransactionShard::init,
                                  refuse_producer<InitCommand>);
}

void TransactionCoordinator::add_partitions(AddPartitionsCommand command, Done<PartitionsReply> done) {
  const auto refuse = [](const AddPartitionsCommand& refused, ErrorCode error) {
    return PartitionsReply(refused.partitions.size(), error);
  };
  if (!is_valid_id(command.id)) return done(refuse(command, ErrorCode::invalid_request));
  if (command.is_of_broker()) {
    const auto [shard, error] = shards_->find(command.id);
    if (shard == nullptr) return done(refuse(command, error));
  }
  ask<AddPartitionsCommand, PartitionsReply>(*shards_, std::move(command), std::move(done),
                                             &TransactionShard::add_partitions, refuse);
}

void TransactionCoordinator::end(EndCommand command, Done<ProducerReply> done) {
  if (!is_valid_id(command.id)) return done(refuse_producer(command, ErrorCode::invalid_request));
  ask<EndCommand, ProducerReply>(*shards_, std::move(command), std::move(done), &TransactionShard::end,
                                 refuse_producer<EndCommand>);
}

void TransactionCoordinator::describe(std::string id, Done<TransactionDescription> done) {
  if (!is_valid_id(id)) return done({.error = ErrorCode::invalid_request, .id = std::move(id), .transaction = {}});
  ask<std::string, TransactionDescription>(*shards_, std::move(id), std::move(done), &TransactionShard::describe,
                                           [](const std::string& refused, ErrorCode error) {
                                             return TransactionDescription{
                                                 .error = error, .id = refused, .transaction = {}};
                                           });
}

void TransactionCoordinator::list(ListCommand command, Done<ListReply> done) {
  const auto shards = shards_->all();
  // Ids that are being loaded cannot be listed, and tools would take an incomplete list for a complete one.
  if (!shards) return done(ListReply{ErrorCode::coordinator_load_in_progress, {}, {}});
  auto listing = std::make_shared<Listing>();
  {
    MutexLock lock(listing->mutex);
    listing->reply.unknown_states = unknown_states(command.states);
  }
  listing->missing = shards->size() + 1;  // one for this function
  const auto add = [listing, done = std::move(done)](ListReply part) {
    {
      MutexLock lock(listing->mutex);
      // If a partition has moved meanwhile, its new coordinator lists the ids.
      if (part.error != ErrorCode::none && part.error != ErrorCode::not_coordinator) listing->reply.error = part.error;
      auto& all = listing->reply.transactions;
      all.insert(all.end(), std::make_move_iterator(part.transactions.begin()),
                 std::make_move_iterator(part.transactions.end()));
    }
    if (listing->missing.fetch_sub(1) != 1) return;
    ListReply reply;
    {
      MutexLock lock(listing->mutex);
      reply = std::move(listing->reply);
    }
    done(std::move(reply));
  };
  for (const auto& shard : *shards) shard->list(command, add);
  add({});
}

void TransactionCoordinator::find(PartitionIndex partition, std::vector<SoughtTransaction> sought,
                                  Done<FatesReply> done) {
  for (const auto& shard : shards_->loaded()) {
    if (shard->partition() == partition) return shard->find(std::move(sought), std::move(done));
  }
  done({.error = ErrorCode::not_coordinator});
}

std::vector<std::shared_ptr<CommitGate>> TransactionCoordinator::gates() const {
  std::vector<std::shared_ptr<CommitGate>> all;
  for (const auto& shard : shards_->loaded()) all.push_back(shard->gate());
  return all;
}

void TransactionCoordinator::set_partitions(int32_t count) { shards_->set_partitions(count); }

void TransactionCoordinator::begin_load(PartitionIndex partition) { end_shard(shards_->begin_load(partition)); }

void TransactionCoordinator::let_wait(PartitionIndex partition, bool waits) { shards_->let_wait(partition, waits); }

void TransactionCoordinator::finish_load(PartitionIndex partition, Transactions state, Offset next,
                                         std::shared_ptr<machine::LogWriter> log, int32_t coordinator_epoch) {
  const auto shard = std::make_shared<TransactionShard>(options_, partition, std::move(state), next, std::move(log),
                                                        coordinator_epoch);
  options_.metrics->partitions_loaded.add(1);
  if (!shards_->finish_load(partition, shard)) return end_shard(shard);  // the partition has moved meanwhile
  shard->start();
}

void TransactionCoordinator::unload(PartitionIndex partition) { end_shard(shards_->remove(partition)); }

void TransactionCoordinator::stop() {
  for (const auto& shard : shards_->stop()) end_shard(shard);
}

void TransactionCoordinator::end_shard(const std::shared_ptr<TransactionShard>& shard) {
  if (shard == nullptr) return;
  options_.metrics->partitions_loaded.add(-1);
  shard->stop();
}

}  // namespace millrace::transactions
