#include "operator/controller/engine/queue.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"

namespace millrace::controller {
namespace {

using namespace std::chrono_literals;

class QueueTest : public testing::Test {
 protected:
  kube::ObjectKey key(const std::string& name) { return {"KafkaTopic", "shop", name}; }
  std::string take() {
    const auto taken = queue_.take_due();
    return taken ? taken->name : "-";
  }
  io::sim::SimClock clock_;
  Queue queue_{clock_};
};

TEST_F(QueueTest, a_key_asked_for_twice_comes_once) {
  queue_.add(key("a"), Priority::dependent);
  queue_.add(key("a"), Priority::dependent);
  EXPECT_EQ(take(), "a");
  EXPECT_EQ(take(), "-");
}

TEST_F(QueueTest, the_earlier_time_holds) {
  queue_.add(key("a"), Priority::dependent, 10s);
  queue_.add(key("a"), Priority::dependent, 1s);
  queue_.add(key("a"), Priority::dependent, 20s);
  EXPECT_EQ(take(), "-");
  clock_.advance(1s);
  EXPECT_EQ(take(), "a");
}

TEST_F(QueueTest, a_key_asked_for_while_it_is_worked_on_comes_again_and_not_at_the_same_time) {
  queue_.add(key("a"), Priority::dependent);
  EXPECT_EQ(take(), "a");
  queue_.add(key("a"), Priority::dependent);
  EXPECT_EQ(take(), "-");
  queue_.done(key("a"));
  EXPECT_EQ(take(), "a");
}

TEST_F(QueueTest, a_cluster_waits_neither_for_queued_topics_nor_for_workers_that_hang) {
  for (int i = 0; i < 10'000; ++i) queue_.add(key(std::to_string(i)), Priority::dependent);
  clock_.advance(1s);
  queue_.add(key("first"), Priority::cluster);
  EXPECT_EQ(take(), "first");
  size_t hanging = 0;
  while (take() != "-") ++hanging;
  EXPECT_EQ(hanging, kWorkersMax[static_cast<size_t>(Priority::dependent)]);
  queue_.add(key("second"), Priority::cluster);
  queue_.add(key("mirror"), Priority::mirror);
  EXPECT_EQ(take(), "second");
  EXPECT_EQ(take(), "mirror");
}

TEST_F(QueueTest, a_full_queue_says_so) {
  for (size_t i = 0; i < Queue::kKeysMax; ++i) ASSERT_TRUE(queue_.add(key(std::to_string(i)), Priority::dependent));
  EXPECT_FALSE(queue_.add(key("one more"), Priority::dependent));
  EXPECT_TRUE(queue_.add(key("7"), Priority::dependent));
}

TEST_F(QueueTest, closing_ends_the_wait) {
  queue_.close();
  EXPECT_FALSE(queue_.take().has_value());
}

}  // namespace
}  // namespace millrace::controller
