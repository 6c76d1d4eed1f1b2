#include "broker/transactions/host/transaction_host.h"

#include <utility>

#include "broker/base/logger.h"
#include "broker/metadata/image/mirrors.h"

namespace millrace::transactions {
namespace {

const Logger kTransactionHostLog("app");
struct LoadedTransactions final : machine::HostedCoordinator::State {
  void apply(Offset offset, const machine::Record& record) override { transactions.apply(offset, record); }
  Transactions transactions;
};

}  // namespace

class TransactionHost::Coordinator final : public machine::HostedCoordinator {
 public:
  Coordinator(const TransactionHostOptions& options, const EpochDoubt& doubt, MarkerSender& markers,
              machine::Timers& timers, machine::PartitionHost::OnFailed on_failed)
      : doubt_(doubt),
        transactions_({.clock = options.clock,
                       .timers = &timers,
                       .metrics = options.metrics,
                       .markers = &markers,
                       .config = options.config,
                       .take_producer_id = options.take_producer_id,
                       .on_failed = std::move(on_failed),
                       .has_yielded = [images = options.images](std::string_view topic, Timestamp since) {
                         return has_yielded_since(*images->load(), topic, since);
                       }}) {}

  TransactionCoordinator& transactions() { return transactions_; }

  void begin_load(PartitionIndex partition) override { transactions_.begin_load(partition); }
  void let_wait(PartitionIndex partition, bool waits) override { transactions_.let_wait(partition, waits); }
  std::unique_ptr<State> new_state() override { return std::make_unique<LoadedTransactions>(); }
  void unload(PartitionIndex partition) override { transactions_.unload(partition); }
  void stop() override { transactions_.stop(); }

  void finish_load(Loaded loaded) override {
    Transactions& state = static_cast<LoadedTransactions&>(*loaded.state).transactions;
    if (const size_t unreadable = state.unreadable_records(); unreadable > 0) {
      kTransactionHostLog.warn("skipped unknown records in __transaction_state",
                               {{"partition", loaded.partition}, {"records", unreadable}});
    }
    if (doubt_.is_set()) state.doubt_epochs();
    transactions_.finish_load(loaded.partition, std::move(state), loaded.next, std::move(loaded.log),
                              loaded.epoch.value());
  }

 private:
  const EpochDoubt& doubt_;
  TransactionCoordinator transactions_;
};

TransactionHost::TransactionHost(TransactionHostOptions options)
    : doubt_(options.partitions->directory(), *options.clock,
             options.partitions->directory().has_everything() && !options.partitions->has_lost_records()),
      peers_(*options.route),
      markers_({.clock = options.clock, .loop = options.peers_loop, .images = options.images, .peers = &peers_}),
      gate_({.clock = options.clock,
             .loop = options.peers_loop,
             .images = options.images,
             .peers = &peers_,
             .verifies = options.config.verifies_partitions}),
      host_({.topic = metadata::kTransactionsTopic,
             .clock = options.clock,
             .partitions = options.partitions,
             .loop = options.loop,
             .self = options.self,
             .knows_leaders = options.knows_leaders},
            [this, &options](machine::Timers& timers, machine::PartitionHost::OnFailed on_failed) {
              auto made = std::make_shared<Coordinator>(options, doubt_, markers_, timers, std::move(on_failed));
              coordinator_ = made.get();
              return made;
            }) {}

TransactionCoordinator& TransactionHost::coordinator() { return coordinator_->transactions(); }

void TransactionHost::apply(const metadata::ImagePointer& image) {
  doubt_.look(*image);
  if (const std::optional<int32_t> partitions = host_.apply(*image)) {
    coordinator_->transactions().set_partitions(*partitions);
  }
}

}  // namespace millrace::transactions
