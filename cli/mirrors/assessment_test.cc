#include "cli/mirrors/assessment.h"

#include <gtest/gtest.h>

#include "broker/base/strings.h"
#include "broker/protocol/batch_header.h"
#include "cli/mirrors/mirror_client.h"
#include "cli/mirrors/proposal.h"
#include "cli/mirrors/record_samples.h"

namespace millrace::cli {
namespace {

class MirrorCheck : public testing::Test {
 protected:
  static constexpr double kMebibyte = 1 << 20, kGibibyte = 1 << 30;

  MirrorCheck() {
    definition_.topics = definition_.groups = ".*";
    source_.topics.push_back(
        {.name = "orders", .partitions = 6, .bytes = 100 * kGibibyte, .bytes_per_second = 10 * kMebibyte});
  }
  MirrorAssessment assess() const { return assess_mirror(definition_, source_, target_); }
  void expect_problems(const std::vector<std::string>& parts) const {
    const std::vector<std::string> problems = assess().problems;
    ASSERT_EQ(problems.size(), parts.size()) << join(problems, "\n");
    for (size_t i = 0; i < parts.size(); ++i) EXPECT_NE(problems[i].find(parts[i]), std::string::npos) << problems[i];
  }

  MirrorDefinition definition_;
  SourceSurvey source_{.cluster_id = "old", .groups = 1, .read_bytes_per_second = 110 * kMebibyte};
  TargetSurvey target_{.cluster_id = "new", .brokers = 3, .feature_level = kMirrorLevel, .free_bytes = 500 * kGibibyte};
};

TEST_F(MirrorCheck, TheTimeAllowsForNewRecordsAndTheLimit) {
  expect_problems({});
  EXPECT_TRUE(assess().warnings.empty());
  EXPECT_EQ(assess().copy_ms, 1'024'000);
  definition_.bytes_per_second = 20 << 20;
  EXPECT_EQ(assess().copy_ms, 10'240'000);
  definition_.bytes_per_second = 10 << 20;
  EXPECT_EQ(assess().copy_ms, -1);
  expect_problems({"never catch up"});
}

TEST_F(MirrorCheck, FindsWhatTheSourceRefuses) {
  source_.topics.push_back({.name = "secret", .may_read = false, .may_describe_configs = false});
  source_.topics.push_back({.name = "ancient", .old_partitions = 1});
  source_.denied_groups = {"audit"};
  source_.may_describe = source_.may_describe_configs = source_.may_alter = false;
  expect_problems({"Read on topic secret", "DescribeConfigs on topic secret", "Describe on group audit",
                   "Describe on the cluster", "topic ancient"});
  EXPECT_TRUE(assess().warnings.empty());
  source_.has_mirrors = true;
  EXPECT_NE(join(assess().warnings, "").find("Alter on the cluster"), std::string::npos);
}

TEST_F(MirrorCheck, FindsWhatTheTargetLacks) {
  definition_.replication_factor = 6;
  target_.feature_level = kMirrorLevel - 1;
  target_.topics.push_back({.name = "orders"});
  expect_problems({"feature level", "too few for 6 replicas", "its own topic orders", "need 600.0 GiB"});
  target_.cluster_id = "old";
  expect_problems({"same cluster ID"});
}

TEST_F(MirrorCheck, KnowsATenantsCopyAlthoughItHasAnotherId) {
  source_.topics.front().id = Uuid::from_random(1, 2);
  target_.topics.push_back({.name = "orders"});
  target_.topics.back().id = Uuid::from_random(3, 4);
  target_.tenants_copies["orders"] = {"shop_move", "old"};
  const auto warnings_for = [&](const std::string& name) {
    const MirrorAssessment result = assess_mirror(definition_, source_, target_, name);
    EXPECT_EQ(join(result.problems, ""), "");
    return join(result.warnings, "");
  };
  EXPECT_EQ(warnings_for("shop_move"), "The target already has a copy of topic orders.");
  EXPECT_EQ(warnings_for("move"),
            "A tenant's KafkaMirror move has already copied topic orders, which a new mirror would skip even with the "
            "same name.");
  expect_problems({"A tenant's mirror has already copied topic orders"});
  target_.tenants_copies["orders"].source_cluster_id = "another";
  expect_problems({"its own topic orders"});
}

TEST_F(MirrorCheck, TheProposalGrowsWithTheLoad) {
  const auto proposed = [&] {
    const ProposedCluster size = propose_cluster(source_, 3);
    return std::vector{size.brokers, size.disk_gib, size.millicores, size.memory_gib};
  };
  SurveyedTopic& topic = source_.topics.front();
  topic.retention_ms = 3'600'000;
  EXPECT_EQ(proposed(), (std::vector<int64_t>{3, 143, 500, 1}));
  topic.batches_per_second = 10'000;
  EXPECT_EQ(proposed(), (std::vector<int64_t>{3, 143, 2500, 1}));
  topic.bytes_per_second = 200 * kMebibyte;
  EXPECT_EQ(proposed(), (std::vector<int64_t>{13, 232, 500, 2}));
  topic = {.name = "many", .partitions = 50'000};
  EXPECT_EQ(proposed(), (std::vector<int64_t>{8, 10, 500, 1}));
}

TEST(RecordSample, CountsWholeBatchesOfAllFormats) {
  std::vector<std::byte> records;
  const auto add = [&](int64_t offset, int8_t magic, size_t size, int32_t last_delta) {
    records.resize(records.size() + size);
    std::byte* const at = records.data() + records.size() - size;
    store_big_endian(at, offset);
    store_big_endian(at + protocol::kLengthAt, static_cast<int32_t>(size - protocol::kLengthExcludes));
    store_big_endian(at + protocol::kMagicAt, magic);
    if (magic == protocol::kMagic) store_big_endian(at + protocol::kLastOffsetDeltaAt, last_delta);
  };
  add(40, 1, 34, 0);
  add(41, 2, 100, 8);
  add(60, 2, 100, 0);
  const RecordSample partial = sample_batches(BytesView(records).first(records.size() - 1));
  EXPECT_EQ((std::vector{partial.batches, partial.bytes, partial.offsets, partial.end}),
            (std::vector<int64_t>{2, 134, 10, 50}));
  EXPECT_TRUE(partial.has_old_format);
  EXPECT_FALSE(sample_batches(BytesView(records).subspan(34)).has_old_format);
  add(7, 2, 100, 0);  // The offsets fall.
  EXPECT_EQ(sample_batches(records).end, 61);
}

}  // namespace
}  // namespace millrace::cli
