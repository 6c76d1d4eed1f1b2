#include "broker/handlers/admin/admin_test_support.h"
#include "broker/handlers/records/data_plane_test_support.h"
#include "broker/protocol/messages/create_partitions.h"
#include "broker/protocol/messages/create_topics.h"
#include "broker/protocol/messages/delete_topics.h"
#include "broker/protocol/messages/fetch.h"
#include "broker/protocol/messages/metadata.h"
#include "broker/server/quota_bucket.h"

namespace millrace::server::handlers {
namespace {

std::shared_ptr<QuotaBucket> bucket_with(const Clock& clock, double rate) {
  return std::make_shared<QuotaBucket>(clock, BucketLimits{.rate = rate, .burst = 10 * rate},
                                       std::make_shared<ThrottleMetrics>());
}

struct FetchQuotaTest : testing::DataPlaneTest {
  FetchQuotaTest() {
    quota_ = std::make_shared<ClientBuckets>(ClientBuckets{.fetched_bytes = bucket_with(machine_.clock, 1000)});
    create("t");
  }
  protocol::FetchResponse fetch(int64_t offset, int32_t session = 0, int32_t epoch = 0) {
    protocol::FetchRequest request;
    request.session_id = session;
    request.session_epoch = epoch;
    request.topics.emplace_back().topic = "t";
    request.topics[0].partitions.push_back({.fetch_offset = offset, .partition_max_bytes = 1 << 20});
    return send<protocol::FetchResponse>(&run_fetch, protocol::ApiKey::fetch, 12, true, request).response();
  }
  static size_t bytes(const protocol::FetchResponse& response) {
    return response.responses.at(0).partitions.at(0).records.size();
  }
};

TEST_F(FetchQuotaTest, a_fetch_is_cut_to_the_savings) {
  for (int i = 0; i < 30; ++i) append("t", {std::string(1000, 'v')});
  EXPECT_NEAR(static_cast<double>(bytes(fetch(0))), 9500, 500);
}

TEST_F(FetchQuotaTest, a_batch_beyond_the_burst_passes_and_the_next_fetch_is_empty_and_free) {
  append("t", {std::string(30'000, 'v')});
  const auto first = fetch(0);
  EXPECT_GT(bytes(first), 30'000u);
  append("t", {"next"});
  const auto throttled = fetch(2, first.session_id, 1);
  EXPECT_TRUE(throttled.responses.empty());
  EXPECT_NEAR(throttled.throttle_time_ms, 20'100, 100);
  EXPECT_EQ(throttled.session_id, first.session_id);
  machine_.clock.advance(std::chrono::milliseconds(throttled.throttle_time_ms + 1));
  EXPECT_GE(quota_->fetched_bytes->state().tokens, 0);
  EXPECT_EQ(fetch(2, first.session_id, 2).responses.at(0).partitions.at(0).high_watermark, 2)
      << "the session must not count it as sent";
}

TEST_F(FetchQuotaTest, a_consumer_that_has_paused_is_served_although_others_keep_the_bucket_empty) {
  append("t", {"a"});
  quota_->fetched_bytes->take(20'000);
  machine_.clock.advance(std::chrono::milliseconds(fetch(0).throttle_time_ms));
  quota_->fetched_bytes->take(1000);
  EXPECT_GT(bytes(fetch(0)), 0u);
  EXPECT_TRUE(fetch(0).responses.empty());
}

TEST_F(FetchQuotaTest, a_throttled_full_fetch_leaves_no_session) {
  quota_->fetched_bytes->take(20'000);
  EXPECT_EQ(fetch(0).session_id, 0);
  EXPECT_EQ(sessions_.metrics().sessions.value(), 0);
}

struct MutationQuotaTest : AdminTest {
  static constexpr int16_t kThrottled = 89;
  MutationQuotaTest() { quota = std::make_shared<ClientBuckets>(ClientBuckets{.mutations = bucket_with(clock, 1)}); }
  static protocol::CreateTopicsRequest topics(const std::vector<std::string>& names, int32_t partitions) {
    protocol::CreateTopicsRequest request;
    for (const std::string& name : names)
      request.topics.push_back({.name = name, .num_partitions = partitions, .replication_factor = 1});
    return request;
  }
  double tokens() const { return quota->mutations->state().tokens; }
  bool exists(std::string_view name) const { return images.load()->find_topic(name) != nullptr; }
};

TEST_F(MutationQuotaTest, one_topic_may_overdraw_and_the_next_is_refused_until_the_debt_is_paid) {
  const auto response = call(run_create_topics, topics({"a", "b"}, 15), 6);
  EXPECT_EQ(response.topics.at(0).error_code, 0);
  EXPECT_EQ(response.topics.at(1).error_code, kThrottled);
  EXPECT_EQ(response.throttle_time_ms, 5000);
  EXPECT_FALSE(exists("b"));
  clock.advance(std::chrono::seconds(5));
  EXPECT_EQ(call(run_create_topics, topics({"b"}, 15), 6).topics.at(0).error_code, 0);
}

TEST_F(MutationQuotaTest, an_old_client_is_served_and_pauses) {
  EXPECT_EQ(call(run_create_topics, topics({"a", "b"}, 15), 5).throttle_time_ms, 20'000);
  EXPECT_TRUE(exists("b"));
}

TEST_F(MutationQuotaTest, requests_that_change_nothing_cost_nothing) {
  create("there");
  call(run_create_topics, topics({"there", "no good", "twice", "twice"}, 8), 6);
  auto request = topics({"a"}, 15);
  request.validate_only = true;
  call(run_create_topics, request, 6);
  EXPECT_EQ(tokens(), 10);
  EXPECT_FALSE(exists("twice"));
}

TEST_F(MutationQuotaTest, added_and_deleted_partitions_count) {
  create("a", 4);
  create("b");
  protocol::CreatePartitionsRequest grow;
  grow.topics.push_back({.name = "a", .count = 9, .assignments = std::nullopt});
  call(run_create_partitions, grow, 3);
  EXPECT_EQ(tokens(), 5);
  protocol::DeleteTopicsRequest remove;
  remove.topic_names = {"a", "b"};
  EXPECT_EQ(call(run_delete_topics, remove, 5).responses.at(1).error_code, kThrottled);
  EXPECT_EQ(tokens(), -4);
  EXPECT_TRUE(exists("b"));
  grow.topics[0].name = "b";
  EXPECT_EQ(call(run_create_partitions, grow, 3).results.at(0).error_code, kThrottled);
}

TEST_F(MutationQuotaTest, automatic_creation_obeys_the_quota) {
  quota->mutations->take(10);
  protocol::MetadataRequest request;
  request.topics.emplace().push_back({.name = "a"});
  request.topics->push_back({.name = "b"});
  call(run_metadata, request, 9);
  EXPECT_TRUE(exists("a"));
  EXPECT_FALSE(exists("b"));
}

}  // namespace
}  // namespace millrace::server::handlers
