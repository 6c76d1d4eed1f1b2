#include "broker/server/login_queue.h"

#include <algorithm>

#include "broker/server/server_test_support.h"

namespace millrace::server {
namespace {

using namespace std::chrono_literals;

// Knows its client after one request, which keeps the loop busy for 100 ms.
class CostlyLogin final : public Login {
 public:
  explicit CostlyLogin(io::sim::SimClock& clock) : clock_(clock) {}
  Status admit(protocol::ApiKey /*api*/) override {
    if (!std::exchange(is_known_, true)) clock_.advance(100ms);
    return ok();
  }
  const Principal* principal() const override { return nullptr; }
  bool is_known() override { return is_known_; }
  bool may_send(size_t /*frame_bytes*/) override { return true; }
  bool has_failed() const override { return false; }
  Status check_credentials() override { return ok(); }
  void note_failure(const std::string& /*why*/) override {}
  Duration failure_delay() const override { return {}; }
  void note_end() override {}
  const std::vector<std::string>& mechanisms() const override { return mechanisms_; }
  LoginAnswer handshake(const std::string& /*mechanism*/, bool /*has_raw_tokens*/) override { return {}; }
  bool expects_raw_token() const override { return false; }
  void authenticate(std::string /*token*/, std::function<void(LoginAnswer)> /*done*/) override {}

 private:
  io::sim::SimClock& clock_;
  const std::vector<std::string> mechanisms_{};
  bool is_known_ = false;
};

class LoginQueueTest : public ServerTest, public ListenerGuard {
 protected:
  static constexpr size_t kCrowd = 100;
  static constexpr std::chrono::seconds kLoginTime{5};  // half of what the crowd needs

  void SetUp() override {
    guard_ = this;
    start({}, 1);
  }
  Duration penalty_of(const std::string& /*host*/) override { return {}; }
  Guarded guard(std::unique_ptr<io::Stream> stream, io::EventLoop& /*loop*/) override {
    return {.stream = std::move(stream),
            .login = std::make_shared<CostlyLogin>(clock_),
            .frame_bytes_max = 1000,
            .time_max = kLoginTime};
  }
  void let_crowd_log_in() {
    const size_t first = clients_.size();
    for (size_t i = 0; i < kCrowd; ++i) connect();
    for (size_t i = first; i < clients_.size(); ++i) clients_[i]->send(request(1, "now"));
  }
};

INSTANTIATE_TEST_SUITE_P(seeds, LoginQueueTest, testing::Range<uint64_t>(1, 6));

TEST_P(LoginQueueTest, a_known_client_does_not_wait_for_a_crowd_of_logins) {
  TestClient& known = connect();
  known.send(request(1, "now") + request(2, "now"));
  ASSERT_TRUE(until([&] { return known.replies().size() == 2; }));
  let_crowd_log_in();
  ASSERT_TRUE(until([&] { return handled_.size() >= 5; }));
  known.send(request(3, "now the bystander"));
  ASSERT_TRUE(until([&] { return handled_.size() == kCrowd + 3; }));
  EXPECT_LT(std::ranges::find(handled_, "now the bystander") - handled_.begin(), kCrowd / 4);
}

TEST_P(LoginQueueTest, only_the_clients_own_delay_counts_against_its_time_for_the_login) {
  const TestClient& silent = connect();
  let_crowd_log_in();
  EXPECT_TRUE(until([&] { return handled_.size() == kCrowd; }));
  EXPECT_TRUE(until([&] { return silent.is_closed(); }));
  EXPECT_EQ(closed(CloseReason::authentication), 1U);
}

TEST_P(LoginQueueTest, a_connection_keeps_its_key_in_the_purgatory_when_its_user_changes) {
  ConnectionInfo before, other;
  EXPECT_NE(watch_key(&before), watch_key(&other));
  before.login = std::make_shared<CostlyLogin>(clock_);
  other.login = std::make_shared<CostlyLogin>(clock_);
  ConnectionInfo after = before;
  after.principal.groups = std::make_shared<const std::vector<std::string>>();
  EXPECT_EQ(watch_key(&before), watch_key(&after));
  EXPECT_NE(watch_key(&before), watch_key(&other));
}

TEST_P(LoginQueueTest, logins_that_have_begun_go_first_but_do_not_starve_new_ones) {
  const auto queue = std::make_shared<LoginQueue>(*client_loop_, clock_);
  std::string order;
  for (int i = 0; i < 3; ++i) queue->add(true, [&] { order += 'F'; });
  for (int i = 0; i < 10; ++i) queue->add(false, [&] { order += 'l'; });
  settle();
  EXPECT_EQ(order, "llllllllFllFF");
}

}  // namespace
}  // namespace millrace::server
