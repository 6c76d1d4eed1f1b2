#include "broker/io/sim/sim_random.h"
#include "broker/queues/share_test_support.h"

namespace millrace::queues {

namespace {

// Members, failovers, compaction and retention in a random order, against a model of the records that are open.
class RandomShareTest : public ShareTest, public testing::WithParamInterface<uint64_t> {
 protected:
  struct Open {
    std::string key;
    Timestamp due = 0;
    std::string holder{};
    bool is_removed = false;
  };

  int64_t below(uint64_t bound) { return static_cast<int64_t>(random_.below(bound)); }

  void write() {
    std::vector<TestRecord> records;
    for (int64_t i = 0, count = 1 + below(60); i < count; ++i) {
      const Open& one = open_[log_.end.value() + i] = {std::to_string(below(40)), now_.wall_ms + below(3) * below(50)};
      records.push_back({one.key, std::to_string(one.due)});
    }
    produce(records);
  }

  void take(const std::string& member) {
    for (const int64_t offset : fetch(member, {1 + below(100), below(4000), below(2) == 0})) {
      const auto at = open_.find(offset);
      ASSERT_NE(at, open_.end()) << offset << " came again";
      Open& record = at->second;
      EXPECT_EQ(std::exchange(record.holder, member), "");
      EXPECT_FALSE(record.is_removed);
      EXPECT_TRUE(config_->scheduling.delay_header.empty() || record.due <= now_.wall_ms);
      const auto is_before = [&](const auto& one) {
        return one.second.key == record.key && (!one.second.is_removed || !one.second.holder.empty());
      };
      EXPECT_FALSE(config_->scheduling.orders_by_key && std::any_of(open_.begin(), at, is_before)) << offset;
    }
  }

  void answer(const std::string& member) {
    for (auto next = open_.begin(); next != open_.end();) {
      const auto at = next++;
      if (at->second.holder != member) continue;
      const Type type = below(2) == 0 ? Type::accept : static_cast<Type>(1 + below(4));
      ASSERT_EQ(acknowledge({at->first}, type, member), Code::none);
      if (type != Type::renew) at->second.holder.clear();
      if (type == Type::accept) open_.erase(at);
    }
  }

  void write_letters() {
    for (const DeadRecord& dead : share_->dead()) EXPECT_EQ(open_.erase(dead.offset.value()), 1U);
    share_->finish_dead(share_->dead().size(), now_);
  }

  void remove_records() {
    if (log_.start == log_.end) return;
    const int64_t victim = log_.start.value() + below(static_cast<uint64_t>(log_.end.value() - log_.start.value()));
    Offsets kept = offsets_from(victim - 60, victim + 60);
    std::erase(kept, victim);
    log_.compact(victim, kept);
    share_->clear_cache();
    EXPECT_EQ(cached_bytes_, 0);
    log_.start = std::min(log_.end, log_.start.next(below(30)));
    for (auto& [offset, record] : open_) record.is_removed |= offset == victim || offset < log_.start.value();
  }

  void disturb() {
    if (below(2) == 0) {
      fail_over();
    } else {
      pass(config_->lock_duration.count());
    }
    for (auto& [offset, record] : open_) record.holder.clear();
  }

  io::sim::SimRandom random_{GetParam()};
  std::map<int64_t, Open> open_;
};

TEST_P(RandomShareTest, no_record_is_lost_repeated_early_or_out_of_order) {
  *config_ = {
      .locks_max = 100,
      .backoff_ms = below(2) * 10,
      .waiting_max = 10 + below(500),
      .dead_letter_topic = "dlq.g",
      .scheduling = {
          .orders_by_key = below(2) == 0, .delay_ms = below(2) * 20, .delay_header = below(2) == 0 ? "due" : ""}};
  for (int step = 0; step < 300 && !HasFailure(); ++step) {
    pass(below(10));
    if (below(5) == 0) write();
    take(std::to_string(below(3)));
    answer(std::to_string(below(3)));
    if (below(3) == 0) store();
    if (below(5) == 0) write_letters();
    if (below(8) == 0) remove_records();
    if (below(30) == 0) disturb();
  }
  store();
  for (int step = 0; step < 5000 && head_.start != log_.end && !HasFailure(); ++step) {
    disturb();
    take("0");
    answer("0");
    write_letters();
    store();
  }
  EXPECT_EQ(head_.start, log_.end);
  EXPECT_TRUE(pages_.empty());
  for (const auto& [offset, record] : open_) EXPECT_TRUE(record.is_removed) << offset << " is lost";
}

INSTANTIATE_TEST_SUITE_P(RandomSeeds, RandomShareTest, testing::Range<uint64_t>(0, 24));

}  // namespace

}  // namespace millrace::queues
