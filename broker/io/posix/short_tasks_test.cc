#include "broker/io/short_tasks.h"

#include <future>
#include <numeric>

#include <gtest/gtest.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "broker/io/posix/epoll_event_loop.h"

namespace millrace::io::posix {
namespace {

class ShortTasksTest : public ::testing::Test {
 protected:
  void post_short(std::function<void()> task) {
    const ShortTasks tasks;
    loop_->post(std::move(task));
  }
  // Runs `work` on this thread, as soon as the loop has fallen asleep.
  void borrow(const std::function<void()>& work) {
    for (int attempt = 0; attempt < 10'000; ++attempt) {
      const auto borrowed = std::make_shared<std::promise<bool>>();
      {
        const Borrower borrower;
        post_short([&work, borrowed] {
          if (is_borrowing()) work();
          borrowed->set_value(is_borrowing());
        });
      }
      if (borrowed->get_future().get()) return;
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    FAIL() << "the loop was never borrowed";
  }
  std::function<void()> report() {
    return [this] { ran_.set_value(std::this_thread::get_id()); };
  }
  bool has_run_on_own_thread() {
    std::future<std::thread::id> ran = ran_.get_future();
    return ran.wait_for(std::chrono::seconds(20)) == std::future_status::ready &&
           ran.get() != std::this_thread::get_id();
  }

  std::promise<std::thread::id> ran_;
  std::unique_ptr<EpollEventLoop> loop_ = EpollEventLoop::start("test").value();
};

TEST_F(ShortTasksTest, the_poster_runs_the_task_of_a_sleeping_loop) {
  borrow([this, poster = std::this_thread::get_id()] {
    EXPECT_EQ(std::this_thread::get_id(), poster);
    EXPECT_TRUE(loop_->is_current());
  });
  EXPECT_FALSE(loop_->is_current());
}

TEST_F(ShortTasksTest, an_ordinary_task_does_not_wait_for_the_borrower) {
  borrow([] {});
  const Borrower borrower;
  post_short([] {});
  loop_->post(report());
  EXPECT_TRUE(has_run_on_own_thread());
}

TEST_F(ShortTasksTest, a_busy_poster_wakes_the_loop) {
  borrow([] {});
  const Borrower borrower;
  post_short(report());
  release_short_tasks();
  EXPECT_TRUE(has_run_on_own_thread());
}

TEST_F(ShortTasksTest, the_loop_runs_what_a_borrower_has_posted) {
  borrow([this] { post_short(report()); });
  EXPECT_TRUE(has_run_on_own_thread());
}

TEST_F(ShortTasksTest, the_loop_runs_a_timer_that_a_borrower_has_set) {
  borrow([this] { loop_->run_after(std::chrono::milliseconds(1), report()); });
  EXPECT_TRUE(has_run_on_own_thread());
}

TEST_F(ShortTasksTest, a_descriptor_that_a_borrower_has_removed_gets_no_event) {
  struct Unwanted final : Watched {
    void on_events(uint32_t /*events*/) override { ADD_FAILURE() << "its owner may have been destroyed"; }
  } unwanted;
  const int fd = ::eventfd(0, EFD_CLOEXEC);
  loop_->post([&] { EXPECT_TRUE(loop_->watch(fd, EPOLLIN | EPOLLET, unwanted)); });
  borrow([&] {
    ::eventfd_write(fd, 1);
    std::this_thread::sleep_for(std::chrono::milliseconds(20));  // the loop's thread receives the event
    loop_->unwatch(fd, unwanted);
  });
  loop_->stop();
  ::close(fd);
}

TEST_F(ShortTasksTest, a_loop_outlives_the_claim_of_a_borrower) {
  borrow([] {});
  std::future<void> destroyed;
  const Borrower borrower;
  post_short([] {});
  destroyed = std::async(std::launch::async, [this] { loop_.reset(); });
  EXPECT_EQ(destroyed.wait_for(std::chrono::milliseconds(20)), std::future_status::timeout);
}

TEST_F(ShortTasksTest, tasks_of_many_borrowers_run_one_at_a_time_and_in_their_order) {
  constexpr size_t kThreads = 4;
  constexpr int kTasks = 2000;
  std::array<std::vector<int>, kThreads> ran;
  std::atomic<int> running = 0;
  std::array<std::thread, kThreads> threads;
  for (size_t t = 0; t < kThreads; ++t) {
    threads[t] = std::thread([&, t] {
      for (int i = 0; i < kTasks; ++i) {
        if (i % 5 == 0) std::this_thread::sleep_for(std::chrono::microseconds(10));
        const Borrower borrower;
        const ShortTasks tasks(i % 11 != 0);
        loop_->post([&, t, i] {
          EXPECT_EQ(running.fetch_add(1, std::memory_order_relaxed), 0);
          if (i % 50 == 0) std::this_thread::sleep_for(std::chrono::microseconds(10));
          ran[t].push_back(i);
          running.fetch_sub(1, std::memory_order_relaxed);
        });
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  loop_->post(report());
  ASSERT_TRUE(has_run_on_own_thread());
  std::vector<int> expected(kTasks);
  std::iota(expected.begin(), expected.end(), 0);
  for (const std::vector<int>& one : ran) EXPECT_EQ(one, expected);
}

}  // namespace
}  // namespace millrace::io::posix
