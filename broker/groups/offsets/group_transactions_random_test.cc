// Random histories of transactions, plain commits, failures and reloads, compared with a model.

#include <map>
#include <random>

#include "tests/unit/sample.h"

#include "broker/groups/offsets/group_transactions_test_support.h"

namespace millrace::coordinator {
namespace {

using E = GroupErrc;

// A committed offset, and its place in the order of the clients' commits.
struct Committed {
  int64_t offset = -1;
  int order = -1;
};
using OffsetsByTopic = std::map<std::string, Committed>;

// A producer of either kind: those of the new kind end each transaction with the next epoch (KIP-890).
struct ModelProducer {
  ProducerId id;
  bool has_own_ends = false;
  int16_t epoch = 0;
  OffsetsByTopic open;                          // what the transaction has committed so far
  std::optional<protocol::TransactionEnd> end;  // decided, but not answered with success yet
  std::optional<protocol::TransactionEnd> last_end;
};

struct RandomTransactionsTest : TransactionsTest {
  static constexpr size_t kTopics = 6;
  std::mt19937 random;
  std::vector<ModelProducer> producers;
  OffsetsByTopic model;
  int orders = 0;

  size_t pick(size_t below) { return static_cast<size_t>(random()) % below; }
  static std::string topic(size_t index) { return "t" + std::to_string(index); }

  void begin_history(uint32_t seed) {
    groups->stop();
    log = std::make_shared<MemoryLog>();
    log->bytes_max = 400 + seed % 4 * 300;  // many ends need several steps
    open();
    random.seed(seed);
    producers = {{.id = ProducerId{1}}, {.id = ProducerId{2}, .has_own_ends = true}, {.id = ProducerId{3}}};
    model.clear();
  }

  void write_some(ModelProducer& producer) {
    if (producer.end) return;
    std::vector<std::pair<std::string, int64_t>> offsets;
    for (size_t i = 0; i < kTopics; ++i) {
      if (pick(2) == 0) offsets.emplace_back(topic(i), static_cast<int64_t>(pick(1'000'000)));
    }
    if (offsets.empty()) return;
    const auto written = now(begin(in_transaction(offsets, producer.epoch, producer.id)));
    if (written.items.at(0) != E::none) return;
    for (const auto& [name, offset] : offsets) producer.open[name] = {offset, orders++};
  }

  void end_or_try_again(ModelProducer& producer) {
    if (!producer.end) {
      const auto epoch = static_cast<int16_t>(producer.epoch + (producer.has_own_ends ? 1 : 0));
      producer.end = end_of(pick(3) != 0, epoch, producer.id);
      producer.end->has_own_epoch = producer.has_own_ends;
    }
    if (end(*producer.end) != E::none) return;
    for (const auto& [name, written] : std::exchange(producer.open, {})) {
      if (producer.end->marker.commits && model[name].order < written.order) model[name] = written;
    }
    producer.epoch = producer.end->epoch.value();
    producer.last_end = std::exchange(producer.end, std::nullopt);
  }

  void commit_plainly() {
    const std::string name = topic(pick(kTopics));
    const auto offset = static_cast<int64_t>(pick(1'000'000));
    if (commit(name, offset) == E::none) model[name] = {offset, orders++};
  }

  void step() {
    ModelProducer& producer = producers[pick(producers.size())];
    switch (pick(8)) {
      case 0:
        return commit_plainly();
      case 1:
      case 2:
        return write_some(producer);
      case 3:
      case 4:
        return end_or_try_again(producer);
      case 5:  // an end that was sent twice; only the new kind can tell it from the next one
        if (producer.last_end && producer.has_own_ends) {
          EXPECT_EQ(end(*producer.last_end), E::none);
        }
        return;
      case 6:
        return restart();
      default:  // the log fails during an end
        log->appends_until_failure = pick(3);
        end_or_try_again(producer);
        log->appends_until_failure.reset();
        load();
    }
  }

  // Offsets of a transaction whose end was interrupted may be committed or not until the end is repeated.
  bool is_open(const std::string& name, bool is_ending) const {
    return std::any_of(producers.begin(), producers.end(), [&](const ModelProducer& producer) {
      return producer.open.contains(name) && (!is_ending || producer.end);
    });
  }

  void compare() {
    for (size_t i = 0; i < kTopics; ++i) {
      const std::string name = topic(i);
      const int64_t expected = model.contains(name) ? model[name].offset : -1;
      if (is_open(name, true)) continue;
      EXPECT_EQ(committed(name), expected);
      EXPECT_EQ(stable_offset(name), is_open(name, false) ? std::nullopt : std::optional(expected));
    }
    const Groups whole = log->replay(config), compacted = log->replay_compacted(config);
    EXPECT_EQ(whole.unreadable_records(), 0u);
    EXPECT_TRUE(whole.pending_offsets() == compacted.pending_offsets());
    const GroupOffsets none;
    const auto offsets = [&](const Groups& from) { return from.offsets(kG) != nullptr ? *from.offsets(kG) : none; };
    EXPECT_TRUE(offsets(whole) == offsets(compacted));
  }
};

TEST_F(RandomTransactionsTest, all_offsets_of_a_transaction_count_after_its_commit_and_none_after_its_abort) {
  for (uint32_t seed = 1; seed <= 60 && !HasFailure(); seed += sample_step()) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    begin_history(seed);
    for (int steps = 0; steps < 200 && !HasFailure(); ++steps) {
      SCOPED_TRACE("step " + std::to_string(steps));
      step();
      compare();
    }
    for (ModelProducer& producer : producers) end_or_try_again(producer);
    compare();
    EXPECT_TRUE(log->replay(config).pending_offsets().by_producer().empty());
  }
}

}  // namespace
}  // namespace millrace::coordinator
