// Tests of the keys of offsets that are committed in transactions.

#include <set>

#include "broker/groups/offsets/group_transactions_test_support.h"

namespace millrace::coordinator {
namespace {

class TransactionKeysTest : public TransactionsTest {
 protected:
  void write_with(bool repeats_keys, int64_t offset, int16_t epoch) {
    TransactionalCommitCommand command = in_transaction({{"t", offset}}, epoch);
    command.repeats_keys = repeats_keys;
    ASSERT_EQ(write(std::move(command)), GroupErrc::none);
  }
  size_t pending_after_compaction() const { return log->replay_compacted(config).pending_offsets().size(); }
};

TEST_F(TransactionKeysTest, repeat_although_each_transaction_has_its_own_epoch) {
  for (int16_t epoch = 0; epoch < 50; ++epoch) {
    write_with(true, epoch, epoch);
    if (epoch % 7 == 0) restart();
    EXPECT_EQ(end(own_end_of(true, epoch)), GroupErrc::none) << "a repeated end of the transaction before";
    EXPECT_EQ(pending_after_compaction(), 1u);
    EXPECT_EQ(end(own_end_of(true, static_cast<int16_t>(epoch + 1))), GroupErrc::none);
    EXPECT_EQ(stable_offset("t"), epoch);
  }
  std::set<std::string> keys;
  for (const machine::Record& record : log->records) keys.emplace(record.key->text());
  EXPECT_EQ(keys.size(), 3u) << "the offset, the pending one, and that of ends without offsets";
  EXPECT_EQ(pending_after_compaction(), 0u);
}

TEST_F(TransactionKeysTest, leave_nothing_behind_if_the_feature_level_changes_during_a_transaction) {
  int16_t epoch = 0;
  for (const bool first : {false, true}) {
    write_with(first, 1, epoch);
    write_with(!first, 2 + epoch, epoch);
    restart();
    EXPECT_EQ(end(own_end_of(true, ++epoch)), GroupErrc::none);
    EXPECT_EQ(stable_offset("t"), 1 + epoch);
    EXPECT_EQ(pending_after_compaction(), 0u);
  }
}

}  // namespace
}  // namespace millrace::coordinator
