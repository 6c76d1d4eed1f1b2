#include "broker/objects/sim/sim_store.h"

#include <optional>

#include <gtest/gtest.h>

#include "broker/objects/source_test_support.h"

namespace millrace::objects {
namespace {

class SimStoreTest : public testing::Test {
 protected:
  template <class T, class Method, class... Arguments>
  Result<T> call(Method method, Arguments... arguments) {
    std::optional<Result<T>> answer;
    (*store_.*method)(arguments..., [&](Result<T> result) { answer = std::move(result); });
    scheduler_.run_until([&] { return answer.has_value(); });
    return answer.value();
  }
  Status put(const char* key, const Content& content = content_of(Bytes::copy_of("hello"))) {
    return call<Unit>(&ObjectStore::put, key, content);
  }
  Result<Bytes> get(const char* key, ByteRange range = {0, 100}) { return call<Bytes>(&ObjectStore::get, key, range); }

  io::sim::SimClock clock_;
  io::sim::SimScheduler scheduler_{clock_, 1};
  SimBucket bucket_{scheduler_};
  std::unique_ptr<ObjectStore> store_ = bucket_.connect();
};

TEST_F(SimStoreTest, an_object_is_its_head_and_tail_and_needs_the_right_checksum) {
  Content content = content_with_tail(std::make_shared<TextSource>("-tail"));
  EXPECT_TRUE(put("a", content).has_value());
  EXPECT_EQ(get("a", {2, 100}).value().text(), "adtail");
  EXPECT_TRUE(get("a", {8, 1}).value().empty());
  ++content.crc32c;
  EXPECT_FALSE(put("b", content).has_value());
  EXPECT_EQ(get("b").error().code, Errc::not_found);
  EXPECT_EQ(bucket_.requests(Operation::get), 3U);
}

TEST_F(SimStoreTest, a_page_continues_after_a_removed_key_and_a_rewrite_is_recorded) {
  for (const char* key : {"a", "b1", "b2", "b\xc3", "c", "c"}) EXPECT_TRUE(put(key).has_value());
  bucket_.page_size = 2;
  const Listing first = call<Listing>(&ObjectStore::list, "b", "").value();
  EXPECT_TRUE(call<Unit>(&ObjectStore::remove, "b2").has_value());
  const Listing second = call<Listing>(&ObjectStore::list, "b", first.next_page).value();
  EXPECT_EQ(second.entries, (std::vector<Listing::Entry>{{"b\xc3", 5}}));
  EXPECT_EQ(second.next_page, "");
  EXPECT_TRUE(put("b2", {}).has_value());
  EXPECT_EQ(bucket_.rewritten_keys, std::set<std::string>{"b2"});
}

TEST_F(SimStoreTest, a_failed_put_takes_effect_never_at_once_or_later) {
  const std::pair<const char*, BucketFaults> cases[] = {{"outage", {.outage = true}},
                                                        {"full", {.full = true}},
                                                        {"error", {.error = 1}},
                                                        {"lost", {.lost_answer = 1}},
                                                        {"late", {.late_effect = 1}}};
  for (const auto& [key, faults] : cases) {
    bucket_.faults = faults;
    EXPECT_EQ(put(key).error().code, faults.full ? Errc::disk_full : Errc::io);
    EXPECT_EQ(bucket_.objects.contains(key), faults.lost_answer > 0) << key;
  }
  scheduler_.run_for(bucket_.faults.lateness_max);
  EXPECT_EQ(bucket_.objects.size(), 2U);
  bucket_.faults = {.flipped_bit = 1};
  EXPECT_NE(get("late").value().text(), "hello");
  EXPECT_EQ(bucket_.objects["late"].text(), "hello");
}

TEST_F(SimStoreTest, connections_fail_and_end_on_their_own) {
  bucket_.set_outage(*store_, true);
  const auto called = std::make_shared<bool>(false);
  bucket_.connect()->put("a", {}, [called](const Status&) { *called = true; });
  EXPECT_EQ(called.use_count(), 1);
  EXPECT_FALSE(put("b").has_value());
  scheduler_.run_for(std::chrono::seconds(1));
  EXPECT_FALSE(*called);
  EXPECT_TRUE(bucket_.objects.contains("a"));
}

}  // namespace
}  // namespace millrace::objects
