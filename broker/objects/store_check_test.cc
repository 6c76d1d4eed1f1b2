#include "broker/objects/store_check.h"

#include <map>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_event_loop.h"

namespace millrace::objects {
namespace {

using std::chrono::seconds;

struct FaultyStore final : ObjectStore {
  void put(std::string key, Content content, Done<Unit> done) override {
    ++puts;
    if (fault == "hang") return;
    if (fault != "put") objects[key] = content.head;
    done(unless("put", Unit()));
  }
  void get(std::string key, ByteRange range, Done<Bytes> done) override {
    if (!objects.contains(key)) return done(fault == "get" ? unless("get", Bytes()) : Errc::not_found);
    done(unless("get", objects.at(key).slice(fault == "range" ? 0 : range.position, range.size)));
  }
  void list(std::string prefix, std::string /*page*/, Done<Listing> done) override {
    Listing listing;
    if (fault != "stale" && objects.contains(prefix)) listing.entries.push_back({prefix, objects.at(prefix).size()});
    done(unless("list", listing));
  }
  void copy(std::string /*from*/, std::string /*to*/, Done<Unit> done) override { done(Errc::io); }
  void remove(std::string key, Done<Unit> done) override {
    if (fault != "remove") removals += static_cast<int>(objects.erase(key));
    done(unless("remove", Unit()));
  }
  bool keeps_versions() const override { return is_versioned; }
  template <class T>
  Result<T> unless(const char* operation, T value) const {
    if (fault == operation) return Error{Errc::permission_denied, fault == "get" ? "\xfc" : "denied"};
    return value;
  }

  std::string fault;
  bool is_versioned = false;
  int puts = 0, removals = 0;
  std::map<std::string, Bytes> objects;
};

class StoreCheckTest : public testing::Test {
 protected:
  io::sim::SimClock clock_;
  io::sim::SimScheduler scheduler_{clock_, 1};
  std::unique_ptr<io::sim::SimEventLoop> loop_ = scheduler_.make_loop();
  FaultyStore store_;
  StoreCheck check_{store_, *loop_, scheduler_.random(), "broker-1", seconds(60)};
};

TEST_F(StoreCheckTest, a_working_store_is_checked_once_in_each_interval_and_keeps_no_object) {
  scheduler_.run_for(seconds(150));
  EXPECT_EQ(check_.problem(), "");
  EXPECT_EQ(store_.puts, 3);
  EXPECT_TRUE(store_.objects.empty());
}

TEST_F(StoreCheckTest, a_store_with_versions_is_changed_once_a_day_and_its_faults_are_still_found) {
  store_.is_versioned = true;
  scheduler_.run_for(std::chrono::hours(23));
  EXPECT_EQ(check_.problem(), "");
  for (const auto& [fault, verb] : {std::pair("get", "cannot read"), std::pair("list", "cannot list")}) {
    store_.fault = fault;
    scheduler_.run_for(seconds(61));
    EXPECT_TRUE(check_.problem()->starts_with(verb));
  }
  EXPECT_EQ(store_.puts, 1);
  EXPECT_EQ(store_.removals, 1);

  store_.fault = "remove";
  scheduler_.run_for(std::chrono::hours(2));
  EXPECT_EQ(check_.problem(), "cannot delete objects: denied");
  EXPECT_EQ(store_.puts, 2);
  store_.fault.clear();
  scheduler_.run_for(StoreCheck::kRetryInterval);
  EXPECT_EQ(check_.problem(), "");
  EXPECT_TRUE(store_.objects.empty());
}

TEST_F(StoreCheckTest, there_is_no_result_and_no_second_check_while_the_store_does_not_answer) {
  store_.fault = "hang";
  scheduler_.run_for(seconds(600));
  EXPECT_EQ(check_.problem(), std::nullopt);
  EXPECT_EQ(store_.puts, 1);
}

TEST_F(StoreCheckTest, each_fault_is_named_leaves_at_most_one_object_and_is_soon_seen_to_be_over) {
  const std::pair<const char*, const char*> cases[] = {
      {"put", "cannot write objects: denied"},
      {"get", "cannot read objects: \\xfc"},
      {"range", "cannot read objects: the store returns other bytes than those that were written"},
      {"list", "cannot list objects: denied"},
      {"stale", "cannot list objects: the listing lacks an object that has just been written"},
      {"remove", "cannot delete objects: denied"}};
  for (const auto& [fault, problem] : cases) {
    store_.fault = fault;
    scheduler_.run_for(seconds(600));
    EXPECT_EQ(check_.problem(), problem);
    EXPECT_LE(store_.objects.size(), 1U);
    store_.fault.clear();
    scheduler_.run_for(StoreCheck::kRetryInterval);
    EXPECT_EQ(check_.problem(), "");
    EXPECT_TRUE(store_.objects.empty());
  }
}

}  // namespace
}  // namespace millrace::objects
