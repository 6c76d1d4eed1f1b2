// Random histories of one transactional id: clients of both kinds that replace each other, lost and repeated requests,
// crashes of the coordinator, and markers that are late or written twice.

#include <random>
#include <set>

#include "broker/transactions/transaction_test_support.h"

namespace millrace::transactions {
namespace {

using E = protocol::ErrorCode;

// A log whose appends become durable one after the other. A crash keeps some of those that were not reported.
class CrashingLog final : public machine::LogWriter {
 public:
  explicit CrashingLog(std::vector<machine::Record>& durable) : durable_(durable) {}
  void append(std::vector<machine::Record> records, Committed committed) override {
    if (is_down_) return committed(Errc::not_leader);
    pending_.push_back({std::move(records), std::move(committed)});
  }
  bool is_current() const override { return !is_down_; }
  bool commit_one() {
    if (pending_.empty()) return false;
    auto [records, committed] = std::move(pending_.front());
    pending_.pop_front();
    durable_.insert(durable_.end(), records.begin(), records.end());
    committed(Offset{static_cast<int64_t>(durable_.size()) - 1});
    return true;
  }
  void crash(size_t kept) {
    is_down_ = true;
    for (auto& [records, committed] : std::exchange(pending_, {})) {
      if (kept > 0) {
        --kept;
        durable_.insert(durable_.end(), records.begin(), records.end());
      }
      committed(Errc::outcome_unknown);
    }
  }

 private:
  std::vector<machine::Record>& durable_;
  std::deque<std::pair<std::vector<machine::Record>, Committed>> pending_;
  bool is_down_ = false;
};

bool is_temporary(E error) {
  return error == E::concurrent_transactions || error == E::coordinator_load_in_progress ||
         error == E::coordinator_not_available || error == E::not_coordinator;
}

class History {
 public:
  explicit History(uint32_t seed) : random_(seed), clients_{{.is_new = true}, {.is_new = false}, {.is_new = true}} {
    open();
  }
  ~History() { transactions_->stop(); }

  void run(int steps) {
    for (int step = 0; step < steps; ++step) {
      switch (pick(12)) {
        case 0:
        case 1:
        case 2:
          log_->commit_one();
          break;
        case 3:
          deliver_markers();
          break;
        case 4:
          if (pick(8) == 0) restart();
          break;
        case 5:
          advance(std::chrono::milliseconds(pick(40) == 0 ? 70'000 : pick(800)));
          break;
        case 6:
          // A request of a new client that arrives a second time. Epochs do not protect old clients from those.
          if (!sent_.empty()) sent_[pick(sent_.size())]();
          break;
        default:
          // Mostly one client, because each new producer ends the work of the others.
          if (pick(100) == 0) busy_ = pick(clients_.size());
          act(clients_[pick(60) == 0 ? pick(clients_.size()) : busy_]);
      }
    }
  }

  // Lets everything end that has begun, and checks the history.
  void finish() {
    for (int round = 0; round < 200; ++round) {
      while (log_->commit_one()) {
      }
      while (!markers_.sent.empty()) deliver_markers(true);
      advance(std::chrono::seconds(1));
    }
    const Transactions state = replay();
    const Transaction* last = state.find(kId);
    if (last != nullptr) {
      EXPECT_FALSE(is_prepared(last->state)) << "an end that never completes";
      EXPECT_NE(last->state, TransactionState::ongoing) << "a transaction that never ends";
    }
    std::map<std::string, bool> decided;  // topic -> commits
    for (size_t i = 0; i < durable_.size(); ++i) {
      const auto record = read_transaction_record(durable_[i]);
      ASSERT_TRUE(record && record->value);
      if (!is_prepared(record->value->state)) continue;
      const bool commits = record->value->state == TransactionState::prepare_commit;
      for (const auto& [topic, partitions] : record->value->partitions) {
        EXPECT_TRUE(decided.emplace(topic, commits).second) << topic << " was in two transactions";
        const size_t fence = owners_.at(topic);
        if (commits && fence < fences_.size()) {
          EXPECT_LT(i, fences_[fence].log_length) << topic << " committed after a later producer had its epoch";
        }
        EXPECT_EQ(written_[topic], std::set{commits}) << topic << ": its markers";
      }
    }
    for (const auto& [topic, commits] : answered_) {
      ASSERT_TRUE(decided.contains(topic)) << topic;
      EXPECT_EQ(decided.at(topic), commits) << topic << ": the client was told otherwise";
      ++outcomes[commits ? 1 : 0];
    }
  }
  std::array<int, 2> outcomes{};  // answered aborts and commits

 private:
  static constexpr auto kId = "t";
  enum class Step { init, begin, end };
  struct Client {
    bool is_new;  // uses EndTxn 5
    Step step = Step::init;
    ProducerReply producer{};
    size_t fence = 0;   // see fence_of()
    std::string topic;  // of the current transaction
    bool commits = false;
    uint64_t request = 0;  // only its answer counts
    bool waits = false;
  };

  size_t pick(size_t below) { return static_cast<size_t>(random_()) % below; }

  Transactions replay() const {
    Transactions state;
    for (const machine::Record& record : durable_) state.apply(Offset{0}, record);
    return state;
  }
  void open() {
    transactions_ = std::make_unique<TransactionCoordinator>(
        TransactionCoordinatorOptions{.clock = &clock_,
                                      .timers = &timers_,
                                      .metrics = &metrics_,
                                      .markers = &markers_,
                                      .config = {},
                                      .take_producer_id =
                                          [this](const std::function<void(Result<ProducerId>)>& taken) {
                                            if (pick(4) == 0) return taken(Errc::timed_out);
                                            taken(ProducerId{++producer_ids_});
                                          },
                                      .on_failed = [](PartitionIndex, const Error&) {}});
    transactions_->set_partitions(1);
    transactions_->begin_load(PartitionIndex{0});
    log_ = std::make_shared<CrashingLog>(durable_);
    transactions_->finish_load(PartitionIndex{0}, replay(), Offset{static_cast<int64_t>(durable_.size())}, log_,
                               ++terms_);
  }
  void restart() {
    log_->crash(pick(3));
    transactions_->stop();
    open();
  }
  void advance(std::chrono::milliseconds by) {
    const TimePoint until = clock_.now() + by;
    for (auto next = timers_.next(); next && *next <= until; next = timers_.next()) {
      if (*next > clock_.now()) clock_.advance(*next - clock_.now());
      timers_.run_due(clock_.now());
    }
    clock_.advance(until - clock_.now());
  }

  // Partitions write a marker also if its coordinator has been replaced meanwhile, or does not get their answer.
  void deliver_markers(bool answers = false) {
    if (markers_.sent.empty()) return;
    const size_t which = pick(markers_.sent.size());
    const HeldMarkers::Sent marker = markers_.sent[which];
    for (const auto& [topic, partition] : marker.partitions) written_[topic].insert(marker.end.marker.commits);
    if (!answers && marker.is_wanted() && pick(4) == 0) return;  // sent again later
    markers_.sent.erase(markers_.sent.begin() + static_cast<std::ptrdiff_t>(which));
    if (marker.is_wanted()) marker.done();
  }

  // The number of epochs that InitProducerId has given out, up to this one. A repeated request gets the same epoch
  // again.
  size_t fence_of(const ProducerReply& producer) {
    for (size_t i = fences_.size(); i > 0; --i) {
      if (fences_[i - 1].producer == producer) return i;
    }
    fences_.push_back({producer, durable_.size()});
    return fences_.size();
  }

  void act(Client& client) {
    if (client.waits && pick(6) != 0) return;  // otherwise the answer is lost
    if (pick(30) == 0) restart_client(client);
    const uint64_t request = ++client.request;
    client.waits = true;
    const auto is_current = [&client, request] {
      if (client.request != request) return false;
      client.waits = false;
      return true;
    };
    switch (client.step) {
      case Step::init: {
        InitCommand command{.id = kId, .timeout_ms = 60'000};
        if (client.producer.producer != kNoProducerId && pick(2) == 0) {
          command.producer = client.producer.producer;
          command.epoch = client.producer.epoch;
        }
        return transactions_->init(command, [this, &client, is_current](ProducerReply reply) {
          const size_t fence = reply.error == E::none ? fence_of(reply) : 0;
          if (!is_current() || is_temporary(reply.error)) return;
          client.producer = reply;
          if (reply.error != E::none) client.producer = {};
          client.fence = fence;
          if (reply.error == E::none) client.step = Step::begin;
        });
      }
      case Step::begin: {
        if (client.topic.empty()) {
          client.topic = "x" + std::to_string(owners_.size());
          owners_[client.topic] = client.fence;
        }
        const AddPartitionsCommand command{.id = kId,
                                           .producer = client.producer.producer,
                                           .epoch = client.producer.epoch,
                                           .partitions = {{client.topic, PartitionIndex{0}}},
                                           .raises_epoch = client.is_new};
        if (client.is_new) {
          sent_.push_back([this, command] { transactions_->add_partitions(command, [](const PartitionsReply&) {}); });
        }
        return transactions_->add_partitions(command, [this, &client, is_current](const PartitionsReply& reply) {
          if (!is_current() || is_temporary(reply[0])) return;
          client.commits = pick(3) != 0;
          if (reply[0] == E::none) {
            client.step = Step::end;
          } else {
            restart_client(client);
          }
        });
      }
      case Step::end: {
        const EndCommand command{.id = kId,
                                 .producer = client.producer.producer,
                                 .epoch = client.producer.epoch,
                                 .commits = client.commits,
                                 .raises_epoch = client.is_new};
        if (client.is_new) {
          sent_.push_back([this, command] { transactions_->end(command, [](const ProducerReply&) {}); });
        }
        return transactions_->end(command, [this, &client, is_current](ProducerReply reply) {
          if (!is_current() || is_temporary(reply.error)) return;
          if (reply.error != E::none) return restart_client(client);
          answered_[client.topic] = client.commits;
          client.topic.clear();
          client.step = Step::begin;
          if (client.is_new) client.producer = reply;
        });
      }
    }
  }
  static void restart_client(Client& client) {
    client.step = Step::init;
    client.topic.clear();
  }

  std::mt19937 random_;
  io::sim::SimClock clock_;
  machine::TestTimers timers_;
  TransactionMetrics metrics_;
  HeldMarkers markers_;
  std::vector<machine::Record> durable_;
  std::shared_ptr<CrashingLog> log_;
  std::unique_ptr<TransactionCoordinator> transactions_;
  int64_t producer_ids_ = 0;
  int32_t terms_ = 0;
  std::vector<Client> clients_;
  size_t busy_ = 0;
  std::vector<std::function<void()>> sent_;
  struct Fence {
    ProducerReply producer;
    size_t log_length;  // when the producer got its epoch
  };
  std::vector<Fence> fences_;
  std::map<std::string, size_t> owners_;           // topic of each transaction -> Client::fence
  std::map<std::string, bool> answered_;           // topic -> the client was told: committed
  std::map<std::string, std::set<bool>> written_;  // topic -> markers in its partition
};

TEST(TransactionHistory, a_transaction_has_one_outcome_and_a_fenced_producer_commits_nothing) {
  std::array<int, 2> outcomes{};
  for (uint32_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    History history(seed);
    history.run(800);
    history.finish();
    outcomes[0] += history.outcomes[0];
    outcomes[1] += history.outcomes[1];
    if (testing::Test::HasFailure()) return;
  }
  EXPECT_GT(outcomes[0], 1'000);
  EXPECT_GT(outcomes[1], 1'000);
}

}  // namespace
}  // namespace millrace::transactions
