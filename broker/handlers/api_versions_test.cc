#include "broker/protocol/messages/api_versions.h"

#include <gtest/gtest.h>

#include "broker/base/endian.h"
#include "broker/handlers/handlers.h"
#include "broker/io/sim/sim_clock.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/api_key.h"
#include "broker/protocol/writer.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::ApiVersionsRequest;
using protocol::ApiVersionsResponse;

class Collected final : public ReplySink {
 public:
  void complete(uint64_t, Outcome outcome, OutputChain frame, std::chrono::milliseconds) override {
    EXPECT_EQ(outcome, Outcome::reply);
    for (const OutputChain::Piece& piece : frame.pieces()) bytes += std::get<Bytes>(piece).text();
  }
  bool is_open() const override { return true; }
  void refuse(uint64_t, CloseReason reason, std::string_view) override { refused = reason; }

  std::string bytes;
  std::optional<CloseReason> refused;
};

class ApiVersionsTest : public ::testing::Test {
 protected:
  // Returns the response, decoded as `answer_version`; nothing if the connection was closed.
  std::optional<ApiVersionsResponse> ask(int16_t version, Bytes body, int16_t answer_version) {
    auto sink = std::make_shared<Collected>();
    Services services;
    services.handlers = handlers_;
    services.images = &images_;
    services.broker = &broker_;
    RequestContext context{.api = protocol::ApiKey::api_versions, .version = version, .correlation_id = 7};
    run_api_versions({services, context, std::move(body),
                      ReplySlot(sink, 0, protocol::ApiKey::api_versions, version, context.correlation_id)});
    refused_ = sink->refused;
    if (refused_) return std::nullopt;
    const Bytes reply = Bytes::copy_of(sink->bytes);
    EXPECT_EQ(static_cast<size_t>(load_big_endian<int32_t>(reply.data())), reply.size() - 4);
    EXPECT_EQ(load_big_endian<int32_t>(reply.data() + 4), 7);
    return ApiVersionsResponse::decode(reply.slice(8, reply.size() - 8), answer_version).value();
  }
  Bytes body(int16_t version, std::string name = "test-client", std::string software_version = "1.0.2",
             std::optional<std::string> cluster_id = std::nullopt, int32_t node_id = -1) {
    ApiVersionsRequest request;
    request.cluster_id = std::move(cluster_id);
    request.node_id = node_id;
    request.client_software_name = std::move(name);
    request.client_software_version = std::move(software_version);
    protocol::Writer writer;
    request.encode(writer, version);
    return writer.take_bytes();
  }
  void set_level(int16_t level, bool has_subscription = false) {
    metadata::ClusterImage image;
    if (has_subscription) image.metric_subscriptions = std::make_shared<metadata::MetricSubscriptions>();
    image.features["millrace.version"] = level;
    images_.publish(std::make_shared<const metadata::ClusterImage>(std::move(image)));
  }
  std::span<const Handler> handlers_ = table();
  metadata::ImageStore images_;
  metadata::BrokerConfigView broker_{.keys = {}, .static_values = nullptr, .self = BrokerId{1}};
  std::optional<CloseReason> refused_;
};

TEST_F(ApiVersionsTest, every_version_lists_the_table_without_the_private_apis) {
  set_level(7, true);
  for (int16_t version = 0; version <= 5; ++version) {
    const ApiVersionsResponse response = *ask(version, body(version), version);
    EXPECT_EQ(response.error_code, 0);
    ASSERT_EQ(table()[table().size() - 6].api, protocol::ApiKey::measure_lag);
    ASSERT_EQ(response.api_keys.size(), table().size() - 6);
    for (size_t row = 0; row < response.api_keys.size(); ++row) {
      EXPECT_EQ(response.api_keys[row].api_key, static_cast<int16_t>(table()[row].api));
      EXPECT_EQ(response.api_keys[row].min_version, table()[row].advertised_min);
      EXPECT_EQ(response.api_keys[row].max_version, table()[row].version_max);
    }
  }
}

TEST_F(ApiVersionsTest, the_table_is_sorted_and_within_the_versions_of_its_schemas) {
  for (size_t row = 0; row < table().size(); ++row) {
    const Handler& handler = table()[row];
    if (row > 0) {
      EXPECT_LT(table()[row - 1].api, handler.api);
    }
    const protocol::ApiInfo* info = protocol::find_api(static_cast<int16_t>(handler.api));
    ASSERT_NE(info, nullptr);
    EXPECT_GE(handler.version_min, info->version_min) << info->name;
    EXPECT_LE(handler.version_max, info->version_max) << info->name;
    EXPECT_LE(handler.advertised_min, handler.version_min) << info->name;
    EXPECT_NE(handler.run, nullptr);
  }
}

TEST_F(ApiVersionsTest, the_ranges_hold_every_version_that_a_supported_client_depends_on) {
  using enum protocol::ApiKey;
  struct Needed {
    protocol::ApiKey api;
    int16_t from, to;
  };
  // The versions that Java, librdkafka, kafkajs, kafka-python and sarama need, in old and new releases.
  constexpr std::array kNeeded{Needed{produce, 0, 12},
                               Needed{fetch, 4, 16},
                               Needed{list_offsets, 1, 10},
                               Needed{metadata, 0, 13},
                               Needed{offset_commit, 1, 9},
                               Needed{offset_fetch, 1, 9},
                               Needed{find_coordinator, 0, 6},
                               Needed{join_group, 0, 9},
                               Needed{heartbeat, 0, 4},
                               Needed{leave_group, 0, 5},
                               Needed{sync_group, 0, 5},
                               Needed{describe_groups, 0, 6},
                               Needed{list_groups, 0, 5},
                               Needed{api_versions, 0, 4},
                               Needed{create_topics, 0, 7},
                               Needed{delete_topics, 0, 6},
                               Needed{init_producer_id, 0, 5},
                               Needed{offset_for_leader_epoch, 0, 4},
                               Needed{describe_configs, 0, 4},
                               Needed{alter_configs, 0, 2},
                               Needed{describe_log_dirs, 0, 4},
                               Needed{create_partitions, 0, 3},
                               Needed{delete_groups, 0, 2},
                               Needed{elect_leaders, 0, 2},
                               Needed{incremental_alter_configs, 0, 1},
                               Needed{describe_quorum, 0, 2},
                               Needed{update_features, 0, 2},
                               Needed{describe_cluster, 0, 2}};
  for (const Needed& needed : kNeeded) {
    const auto row =
        std::find_if(table().begin(), table().end(), [&](const Handler& h) { return h.api == needed.api; });
    ASSERT_NE(row, table().end()) << static_cast<int>(needed.api);
    EXPECT_LE(row->advertised_min, needed.from) << static_cast<int>(needed.api);
    EXPECT_GE(row->version_max, needed.to) << static_cast<int>(needed.api);
  }
}

TEST_F(ApiVersionsTest, a_version_from_the_future_is_answered_in_version_0_and_its_body_is_not_read) {
  const ApiVersionsResponse response = *ask(6, Bytes::copy_of("\xff\xff\xff"), 0);
  EXPECT_EQ(response.error_code, 35);
  ASSERT_EQ(response.api_keys.size(), 1u);
  EXPECT_EQ(response.api_keys[0].api_key, 18);
  EXPECT_EQ(response.api_keys[0].max_version, 5);
}

TEST_F(ApiVersionsTest, a_software_name_that_is_none_is_an_invalid_request) {
  for (const char* name : {"", "-x", "x-", "a b", "a\n", "\xc3\xa9"}) {
    EXPECT_EQ(ask(3, body(3, name), 3)->error_code, 42) << name;
    EXPECT_EQ(ask(3, body(3, "x", name), 3)->error_code, 42) << name;
    EXPECT_EQ(ask(2, body(2, name), 2)->error_code, 0) << "not sent before version 3";
  }
  EXPECT_EQ(ask(3, body(3, "a"), 3)->error_code, 0);
}

TEST_F(ApiVersionsTest, a_client_that_looks_for_another_cluster_or_broker_is_told_to_begin_anew) {
  metadata::ClusterImage image;
  image.cluster_id = "ours";
  images_.publish(std::make_shared<const metadata::ClusterImage>(std::move(image)));
  const auto code = [&](std::optional<std::string> cluster, int32_t node, int16_t version = 5) {
    return ask(version, body(version, "x", "1", std::move(cluster), node), version)->error_code;
  };
  EXPECT_EQ(code("ours", 1), 0);
  EXPECT_EQ(code(std::nullopt, -1), 0) << "it does not know yet";
  EXPECT_EQ(code("theirs", 1), 129);
  EXPECT_EQ(code("ours", 2), 129);
  EXPECT_EQ(code("theirs", 2, 4), 0) << "not sent before version 5";
}

TEST_F(ApiVersionsTest, features_of_this_build_are_named_and_the_clusters_levels_with_a_known_epoch) {
  EXPECT_EQ(ask(4, body(4), 4)->finalized_features_epoch, 0);
  metadata::ClusterImage image;
  image.applied = Offset(30);
  image.features["millrace.version"] = 2;
  images_.publish(std::make_shared<const metadata::ClusterImage>(std::move(image)));
  const ApiVersionsResponse response = *ask(4, body(4), 4);
  EXPECT_EQ(response.finalized_features_epoch, 30);
  ASSERT_EQ(response.supported_features.size(), 6u);
  EXPECT_EQ(response.supported_features[3].name, "group.version");
  EXPECT_EQ(response.supported_features[0].name, "millrace.version");
  EXPECT_EQ(response.supported_features[0].min_version, 1);
  EXPECT_EQ(response.supported_features[0].max_version, 11);
  EXPECT_EQ(response.supported_features[2].name, "transaction.version");
  EXPECT_EQ(response.supported_features[2].max_version, 2);
  ASSERT_EQ(response.finalized_features.size(), 3u);
  EXPECT_EQ(response.finalized_features[0].name, "metadata.version") << "by which consoles know Kafka's version";
  EXPECT_EQ(response.finalized_features[0].max_version_level, 25);
  EXPECT_EQ(response.finalized_features[1].name, "transaction.version");
  EXPECT_EQ(response.finalized_features[1].max_version_level, 2);
  EXPECT_EQ(response.finalized_features[2].name, "millrace.version");
  EXPECT_EQ(response.finalized_features[2].max_version_level, 2);
}

TEST_F(ApiVersionsTest, older_clients_get_no_feature_whose_range_begins_at_zero) {
  const ApiVersionsResponse response = *ask(3, body(3), 3);
  ASSERT_FALSE(response.supported_features.empty());
  for (const auto& feature : response.supported_features) EXPECT_GE(feature.min_version, 1) << feature.name;
}

TEST_F(ApiVersionsTest, a_cluster_at_the_first_level_announces_no_transactions) {
  const std::array rows{Handler{.api = protocol::ApiKey::end_txn, .version_max = 5, .level_min = 2}};
  handlers_ = rows;
  set_level(1);
  const ApiVersionsResponse without = *ask(4, body(4), 4);
  EXPECT_TRUE(without.api_keys.empty());
  EXPECT_EQ(without.finalized_features.size(), 2u);
  set_level(2);
  const ApiVersionsResponse with = *ask(4, body(4), 4);
  EXPECT_EQ(with.api_keys.size(), 1u);
  EXPECT_EQ(with.finalized_features.size(), 3u);
}

TEST_F(ApiVersionsTest, level_7_has_kafkas_features_of_share_groups_and_streams_groups) {
  const auto finalized = [&](std::string_view name) -> int {
    const ApiVersionsResponse response = *ask(4, body(4), 4);
    for (const auto& feature : response.finalized_features) {
      if (feature.name == name) return feature.max_version_level;
    }
    return 0;
  };
  set_level(6);
  EXPECT_EQ(finalized("share.version"), 0);
  EXPECT_EQ(finalized("streams.version"), 0);
  set_level(7);
  EXPECT_EQ(finalized("share.version"), 2);
  EXPECT_EQ(finalized("streams.version"), 1);
}

TEST_F(ApiVersionsTest, a_body_that_ends_too_early_ends_the_connection) {
  EXPECT_FALSE(ask(3, Bytes::copy_of("\x05x"), 3).has_value());
  EXPECT_EQ(refused_, CloseReason::malformed);
}

}  // namespace
}  // namespace millrace::server::handlers
