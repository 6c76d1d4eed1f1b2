// Tests of what a transaction's coordinator must refuse so that every transaction ends whole.

#include "broker/transactions/transaction_test_support.h"

namespace millrace::transactions {
namespace {

using TransactionLimitsTest = TransactionTest;

TEST_F(TransactionLimitsTest, a_replaced_producer_does_not_get_the_epoch_of_a_successor_that_keeps_its_epoch) {
  markers.at_once = true;
  const ProducerReply replaced = init();
  const ProducerReply successor = init();
  ASSERT_EQ(add(successor), Code::none);
  ASSERT_EQ(end_old(successor, abort), Code::none);
  EXPECT_EQ(end(replaced, abort).error, Code::producer_fenced);
  restart();
  EXPECT_EQ(end(replaced, abort).error, Code::producer_fenced);
}

TEST_F(TransactionLimitsTest, a_transaction_that_has_filled_its_record_can_end) {
  markers.at_once = true;
  ProducerReply producer = init();
  for (size_t limit = 200; limit < 230; ++limit) {
    log->bytes_max = limit;
    size_t topics = 0;
    while (add(producer, {"t" + std::to_string(topics)}) == Code::none) ++topics;
    ASSERT_GT(topics, 0u);
    ASSERT_EQ(end(producer, commit).error, Code::none) << limit;
    producer = init();  // without a last epoch, the record of the end is longer than those before it
  }
}

}  // namespace
}  // namespace millrace::transactions
