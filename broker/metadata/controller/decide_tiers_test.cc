#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/metadata/controller/tier_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/records/image_builder.h"

namespace millrace::metadata {
namespace {

class TierDecisions : public ::testing::Test {
 protected:
  TierDecisions() {
    put(FeatureRecord{std::string(kVersionFeature), kTieringLevel});
    put(RegisterBrokerRecord{.id = BrokerId{1}, .epoch = 5, .fenced = false, .features = own_features()});
  }
  const ClusterImage& image() const { return builder_.current(); }
  void put(const MetadataRecord& record) { builder_.apply(image().applied.next(), record); }
  template <class Reply>
  Reply apply(Decision<Reply> decision) {
    for (const machine::Record& record : decision.records) builder_.apply(image().applied.next(), record);
    return decision.reply;
  }
  // These return the reason for a refusal, or "".
  std::string create(const std::string& name, const ConfigValues& config = {}) {
    const CreateTopics command{.topics = {{.name = name, .config = {config.begin(), config.end()}}}};
    const auto made = apply(decide(image(), command, context_)).topics[0].second;
    return made ? "" : made.error().context;
  }
  std::string replace_config(const ConfigValues& config) {
    AlterConfigs command{.resources = {{.resource = {2, "t"}}}, .replace = true};
    for (const auto& [name, value] : config) command.resources[0].changes.push_back({.name = name, .value = value});
    const Status altered = apply(decide(image(), command, context_)).resources[0].second;
    return altered ? "" : altered.error().context;
  }
  Uuid tier(const std::string& topic = "t") const { return tier_id_of(image().find_topic(topic)->config); }
  CommitRemoteLog first_commit() const {
    return {BrokerId{1},    5, image().find_topic("t")->id,
            LeaderEpoch{0}, 0, {.id = {tier()}, .sequence = 1, .all = {.end = Offset{9}}}};
  }

  ImageBuilder builder_;
  ConfigValues file_{{"remote.log.storage.system.enable", "true"}, {"millrace.tiering.new.topics", "true"}};
  uint64_t ids_ = 0;
  DecisionContext context_{.config = {.static_values = &file_},
                           .new_uuid = [this] { return Uuid::from_random(7, ++ids_); }};
};

TEST_F(TierDecisions, new_topics_are_tiered_by_default_where_that_is_possible) {
  EXPECT_EQ(create("t") + create("off", {{"remote.storage.enable", "false"}}) +
                create("keys", {{"cleanup.policy", "compact"}}),
            "");
  EXPECT_TRUE(effective_topic_bool(image(), image().find_topic("t")->config, context_.config, "remote.storage.enable"));
  put(FeatureRecord{std::string(kVersionFeature), kTieringLevel - 1});
  EXPECT_EQ(create("early"), "");
  for (const char* name : {"off", "keys", "early"}) EXPECT_TRUE(tier(name).is_zero()) << name;
  EXPECT_THAT(create("u", {{"remote.storage.enable", "true"}}), ::testing::HasSubstr("level 6"));
}

TEST_F(TierDecisions, contradictory_settings_are_refused) {
  EXPECT_THAT(create("t", {{"local.retention.ms", "11"}, {"retention.ms", "10"}}),
              ::testing::HasSubstr("must not exceed"));
  EXPECT_THAT(create("t", {{"local.retention.bytes", "1"}, {"remote.log.copy.disable", "true"}}),
              ::testing::HasSubstr("must be -2"));
  EXPECT_THAT(create("t", {{std::string(kTierId), "x"}}), ::testing::HasSubstr("unknown"));
}

TEST_F(TierDecisions, records_in_the_bucket_are_given_up_only_on_explicit_request) {
  create("t", {{"remote.storage.enable", "true"}});
  const CommitRemoteLog commit = first_commit();
  ASSERT_TRUE(apply(decide(image(), commit)));
  EXPECT_EQ(replace_config({}), "");
  EXPECT_NE(replace_config({{"remote.storage.enable", "false"}}), "");
  EXPECT_EQ(replace_config({{"cleanup.policy", "compact"}, {"remote.log.delete.on.disable", "true"}}), "");
  EXPECT_EQ(tier(), commit.log.id.tier);

  EXPECT_EQ(replace_config({{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}}), "");
  EXPECT_TRUE(tiers_of(image()).logs.empty());
  EXPECT_NE(tiers_of(image()).retired.find(commit.log.id.tier), nullptr);
  EXPECT_EQ(replace_config({{"remote.storage.enable", "true"}}), "");
  EXPECT_FALSE(apply(decide(image(), commit)));
}

TEST_F(TierDecisions, a_compacted_topic_can_be_tiered_only_from_its_creation) {
  const ConfigValues both{{"remote.storage.enable", "true"}, {"cleanup.policy", "compact,delete"}};
  EXPECT_EQ(create("new", both) + create("t", {{"cleanup.policy", "compact"}}), "");
  EXPECT_FALSE(tier("new").is_zero());
  EXPECT_THAT(replace_config(both), ::testing::HasSubstr("compacted"));
}

TEST_F(TierDecisions, a_topic_without_uploads_can_become_compacted) {
  create("t");
  EXPECT_EQ(replace_config({{"cleanup.policy", "compact"}}), "");
  EXPECT_TRUE(tier().is_zero());
}

TEST_F(TierDecisions, only_the_current_leader_commits_and_a_repetition_succeeds) {
  create("t");
  std::vector<CommitRemoteLog> stale(4, first_commit());
  stale[0].broker_epoch = 4;
  stale[1].leader_epoch = LeaderEpoch{1};
  stale[2].replaces = 1;
  stale[3].log.id.partition = PartitionIndex{1};
  for (const CommitRemoteLog& commit : stale) EXPECT_FALSE(apply(decide(image(), commit)));
  CommitRemoteLog commit = first_commit();
  EXPECT_TRUE(apply(decide(image(), commit)));
  EXPECT_TRUE(apply(decide(image(), commit)));
  commit.log.manifest.random = 1;
  EXPECT_FALSE(apply(decide(image(), commit)));
}

TEST_F(TierDecisions, a_snapshot_has_remote_logs_and_deleted_topics_and_the_level_cannot_be_lowered) {
  create("t");
  create("gone");
  ASSERT_TRUE(apply(decide(image(), first_commit())));
  apply(decide(image(), DeleteTopics{{std::string("gone")}}, context_));
  ImageBuilder copy;
  for (const MetadataRecord& record : snapshot_of(image()))
    ASSERT_TRUE(copy.apply_encoded(image().applied, encode(record).view()));
  EXPECT_TRUE(copy.current() == image());
  EXPECT_EQ(tiers_of(copy.current()).retired.size(), 1U);
  const UpdateFeatures lower{{{std::string(kVersionFeature), 5, UpdateFeatures::Kind::unsafe_downgrade}}};
  EXPECT_THAT(apply(decide(image(), lower)).features[0].second.error().context, ::testing::HasSubstr("tiered storage"));
}

}  // namespace
}  // namespace millrace::metadata
