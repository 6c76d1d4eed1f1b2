#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/machine/shards/memory_log_test_support.h"
#include "broker/transactions/transaction_coordinator.h"
#include "broker/transactions/transaction_records.h"

namespace millrace::transactions {

// Keeps calls until the test ends them.
class HeldMarkers final : public MarkerSender {
 public:
  struct Sent {
    protocol::TransactionEnd end;
    std::vector<std::pair<std::string, PartitionIndex>> partitions;
    std::function<bool()> is_wanted;
    std::function<void()> done;
  };
  std::deque<Sent> sent;
  bool at_once = false;

  void send(protocol::TransactionEnd end, std::vector<std::pair<std::string, PartitionIndex>> partitions,
            std::function<bool()> is_wanted, std::function<void()> done) override {
    if (at_once) return done();
    sent.push_back({end, std::move(partitions), std::move(is_wanted), std::move(done)});
  }
  void finish_one() {
    const Sent first = std::move(sent.front());
    sent.pop_front();
    if (first.is_wanted()) first.done();
  }
  void finish() {
    while (!sent.empty()) finish_one();
  }
};

// Refuses records while it is closed, as the log of a partition does while too few replicas are in sync.
class GuardedLog final : public machine::LogWriter {
 public:
  explicit GuardedLog(std::shared_ptr<machine::MemoryLog> inner) : log(std::move(inner)) {}
  void append(std::vector<machine::Record> records, Committed committed) override {
    log->append(std::move(records), std::move(committed));
  }
  Status check_open() const override { return is_open ? ok() : Status(Errc::not_enough_replicas); }
  size_t batch_bytes_max() const override { return log->batch_bytes_max(); }
  bool is_current() const override { return log->is_current(); }
  const std::shared_ptr<machine::MemoryLog> log;
  bool is_open = true;
};

// A coordinator with one partition in virtual time, and short functions for its commands.
class TransactionTest : public testing::Test {
 protected:
  static constexpr auto kId = "t";
  using Code = protocol::ErrorCode;
  template <class Reply>
  using Pending = machine::Pending<Reply>;
  io::sim::SimClock clock;
  machine::TestTimers timers;
  TransactionMetrics metrics;
  TransactionConfig config;
  HeldMarkers markers;
  std::shared_ptr<machine::MemoryLog> log = std::make_shared<machine::MemoryLog>();
  std::shared_ptr<GuardedLog> writer;
  std::unique_ptr<TransactionCoordinator> transactions;
  int64_t producer_ids = 0;
  bool has_producer_ids = true;
  bool may_lack_records = false;
  std::optional<std::function<void()>> held_producer_id;  // passes on the id; set by a test that wants to hold it
  int32_t terms = 0;

  void SetUp() override { open(); }
  void TearDown() override {
    if (transactions) transactions->stop();
  }
  void open() {
    transactions = std::make_unique<TransactionCoordinator>(
        TransactionCoordinatorOptions{.clock = &clock,
                                      .timers = &timers,
                                      .metrics = &metrics,
                                      .markers = &markers,
                                      .config = config,
                                      .take_producer_id =
                                          [this](const std::function<void(Result<ProducerId>)>& taken) {
                                            if (!has_producer_ids) return taken(Errc::timed_out);
                                            const auto take = [this, taken] { taken(ProducerId{++producer_ids}); };
                                            if (!held_producer_id) return take();
                                            held_producer_id = take;
                                          },
                                      .on_failed = [](PartitionIndex, const Error&) {}});
    transactions->set_partitions(1);
    load();
  }
  Transactions replay() const {
    Transactions state;
    for (size_t i = 0; i < log->records.size(); ++i) state.apply(Offset{static_cast<int64_t>(i)}, log->records[i]);
    if (may_lack_records) state.doubt_epochs();
    return state;
  }
  void load() {
    transactions->begin_load(PartitionIndex{0});
    writer = std::make_shared<GuardedLog>(log);
    transactions->finish_load(PartitionIndex{0}, replay(), log->end(), writer, ++terms);
  }
  void restart() {
    transactions->stop();
    open();
  }
  void advance(std::chrono::milliseconds by) {
    const TimePoint until = clock.now() + by;
    for (auto next = timers.next(); next && *next <= until; next = timers.next()) {
      if (*next > clock.now()) clock.advance(*next - clock.now());
      timers.run_due(clock.now());
    }
    clock.advance(until - clock.now());
  }

  template <class Reply, class Ask>
  static Pending<Reply> ask(Ask ask_with) {
    auto pending = std::make_shared<std::optional<Reply>>();
    ask_with([pending](Reply reply) {
      EXPECT_FALSE(pending->has_value()) << "answered twice";
      *pending = std::move(reply);
    });
    return pending;
  }
  template <class Reply>
  static Reply now(const Pending<Reply>& pending) {
    EXPECT_TRUE(pending->has_value()) << "no reply yet";
    return pending->value_or(Reply{});
  }

  Pending<ProducerReply> begin_init(ProducerReply as = {}, int32_t timeout_ms = 60'000, const std::string& id = kId) {
    return ask<ProducerReply>([&](auto done) {
      transactions->init({.id = id, .timeout_ms = timeout_ms, .producer = as.producer, .epoch = as.epoch}, done);
    });
  }
  ProducerReply init(ProducerReply as = {}) { return now(begin_init(as)); }
  static AddPartitionsCommand partitions_of(ProducerReply as, std::vector<std::string> topics, bool verifies = false) {
    AddPartitionsCommand command{
        .id = kId, .producer = as.producer, .epoch = as.epoch, .partitions = {}, .only_verifies = verifies};
    for (std::string& topic : topics) command.partitions.emplace_back(std::move(topic), PartitionIndex{0});
    return command;
  }
  Pending<PartitionsReply> begin_add(ProducerReply as, std::vector<std::string> topics = {"a"}) {
    return ask<PartitionsReply>(
        [&](auto done) { transactions->add_partitions(partitions_of(as, std::move(topics)), done); });
  }
  Code add(ProducerReply as, std::vector<std::string> topics = {"a"}) {
    const PartitionsReply reply = now(begin_add(as, std::move(topics)));
    return reply.empty() ? Code::unknown_server_error : reply.front();
  }
  PartitionsReply verify(ProducerReply as, std::vector<std::string> topics = {"a"}) {
    return now(ask<PartitionsReply>(
        [&](auto done) { transactions->add_partitions(partitions_of(as, std::move(topics), true), done); }));
  }
  enum Outcome { commit, abort };
  // With EndTxn 5, or an earlier version.
  Pending<ProducerReply> begin_end(ProducerReply as, Outcome outcome, bool raises_epoch = true) {
    return ask<ProducerReply>([&](auto done) {
      transactions->end({.id = kId,
                         .producer = as.producer,
                         .epoch = as.epoch,
                         .commits = outcome == commit,
                         .raises_epoch = raises_epoch},
                        done);
    });
  }
  ProducerReply end(ProducerReply as, Outcome outcome) { return now(begin_end(as, outcome)); }
  Code end_old(ProducerReply as, Outcome outcome) { return now(begin_end(as, outcome, false)).error; }
  Transaction describe() {
    return now(ask<TransactionDescription>([&](auto done) { transactions->describe(kId, done); })).transaction;
  }
  std::string state() { return std::string(to_string(describe().state)); }
  // Writes a record as if an earlier coordinator had.
  void write(const Transaction& transaction) {
    transactions->stop();
    log->records.push_back(transaction_record(kId, transaction));
    open();
  }
};

inline bool operator==(const ProducerReply& a, const ProducerReply& b) {
  return a.error == b.error && a.producer == b.producer && a.epoch == b.epoch;
}
inline std::ostream& operator<<(std::ostream& to, const ProducerReply& reply) {
  return to << name(reply.error) << " " << reply.producer.value() << "/" << reply.epoch.value();
}

}  // namespace millrace::transactions
