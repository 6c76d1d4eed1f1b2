// When a mirror deletes the offsets that it has copied, and how often it searches for them.
#include <gmock/gmock.h>

#include "broker/mirror/control/control_test_support.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/list_groups.h"
#include "broker/protocol/messages/offset_fetch.h"

namespace millrace::mirror {
namespace {

// The source has no topic IDs. The groups g and h have offsets in both partitions of t, there and here.
class DeletedOffsets : public ControlTest {
 protected:
  using Offsets = std::set<std::pair<std::string, int32_t>>;  // groups and partitions

  DeletedOffsets() {
    create(std::string(metadata::kOffsetsTopic), Uuid::from_random(3, 4), 1);
    create("t", id_, 2);
    put({.id = id_, .name = "t", .mirror = "m"});
    show_at_source("t", Uuid());
    report_.leader_epoch = LeaderEpoch{0};
    report_.high_watermark = report_.log_end = report_.source_end = Offset{9};
    report_.is_checked = true;
    server_.serve<protocol::FindCoordinatorRequest>([](const auto&) { return protocol::FindCoordinatorResponse(); });
    server_.serve<protocol::ListGroupsRequest>([this](const auto&) {
      protocol::ListGroupsResponse response;
      for (const auto& each : there_) {
        if (response.groups.empty() || response.groups.back().group_id != each.first)
          response.groups.emplace_back().group_id = each.first;
      }
      return response;
    });
    server_.serve<protocol::OffsetFetchRequest>([this](const auto& request) { return fetch(request); });
    context_.call_broker = [this](BrokerId, Step step, const Bytes& body, Duration, const auto& done) {
      done(take(step, body));
    };
  }

  protocol::OffsetFetchResponse fetch(const protocol::OffsetFetchRequest& request) const {
    protocol::OffsetFetchResponse response;
    for (const auto& asked : request.groups) {
      response.groups.emplace_back().group_id = asked.group_id;
      auto& topic = response.groups.back().topics.emplace_back();
      topic.name = "t";
      for (const auto& [group, partition] : there_) {
        if (group == asked.group_id) topic.partitions.push_back({.partition_index = partition, .committed_offset = 5});
      }
    }
    return response;
  }

  Result<Bytes> take(Step step, const Bytes& body) {
    if (step == Step::survey) {
      SurveyResponse response;
      response.topics[id_] = {{PartitionIndex{0}, report_}, {PartitionIndex{1}, report_}};
      return metadata::encode_value(response);
    }
    if (step == Step::list_offsets) {
      ++searches_;
      if (fails_searches_) return Error{Errc::io, "too many offsets"};
      std::vector<GroupHere> groups;
      for (const auto& [group, partition] : here_) {
        if (groups.empty() || groups.back().group != group) groups.push_back({.group = group, .topic = id_});
        groups.back().positions[PartitionIndex{partition}] = {Offset{5}, true};
      }
      return metadata::encode_value(groups);
    }
    const auto groups = metadata::decode_value<std::vector<GroupCopy>>(body.view()).value();
    for (const GroupCopy& group : groups) {
      if (step == Step::commit) committed_ += group.group;
      for (const GroupCopy::Item& item : group.items) {
        if (step == Step::forget && !have_moved_) here_.erase({group.group, item.partition.value()});
      }
    }
    return metadata::encode_value(std::vector(groups.size(), CommitOutcome::done));
  }

  // Returns the number of searches.
  int follow(int rounds, const std::set<Uuid>& final = {}) {
    searches_ = 0;
    for (; rounds > 0; --rounds) {
      const SourceView view = run(source_.view(std::nullopt)).value();
      const Status followed = run(follow_groups(watch_, source_, view, final));
      EXPECT_TRUE(followed) << followed.error().to_string();
      scheduler_.run_for(std::chrono::seconds(1));
    }
    return searches_;
  }

  const Offsets all_{{"g", 0}, {"g", 1}, {"h", 0}, {"h", 1}};
  Offsets there_ = all_, here_ = all_;
  PartitionReport report_;
  bool have_moved_ = false, fails_searches_ = false;
  int searches_ = 0;
  std::string committed_;  // the names of the groups
};

// The mirror belongs to a tenant, whose source is slow or fails.
class TenantOffsets : public DeletedOffsets {
 protected:
  void define(const std::string& prefixes, bool is_paused) {
    Mirror mirror = *find_mirror(*context_.image(), "m");
    mirror.properties[std::string(protocol::mirror_property::kTenantPrefixes)] = prefixes;
    mirror.is_paused = is_paused;
    record(metadata::MirrorRecord{"m", std::make_shared<const Mirror>(mirror)});
  }
  std::string commits() {
    committed_.clear();
    EXPECT_TRUE(run(watch_.prepare(source_)));
    const SourceView view = run(source_.view(std::nullopt)).value();
    outcome_ = run(follow_groups(watch_, source_, view, {}));
    return committed_;
  }

  Status outcome_ = ok();
};

TEST_F(TenantOffsets, an_answer_that_arrives_after_the_loss_of_a_prefix_is_not_committed) {
  define("t,g,h", false);
  server_.serve<protocol::OffsetFetchRequest>([this](const auto& request) {
    define("t", false);
    return fetch(request);
  });
  EXPECT_EQ(commits(), "");
  EXPECT_FALSE(outcome_);
}

TEST_F(TenantOffsets, the_answers_of_the_source_take_limited_memory) {
  define("t,g,h", false);
  server_.serve<protocol::OffsetFetchRequest>([this](const auto& request) {
    protocol::OffsetFetchResponse response = fetch(request);
    for (int32_t index = 2; index < 1200; ++index) {
      response.groups.at(0).topics.at(0).partitions.push_back(
          {.partition_index = index, .committed_offset = 5, .metadata = std::string(30'000, 'm')});
    }
    return response;
  });
  commits();
  ASSERT_FALSE(outcome_);
  EXPECT_THAT(outcome_.error().context, ::testing::HasSubstr("at most 32 MiB"));
}

TEST_F(TenantOffsets, the_groups_of_failed_readings_do_not_pile_up) {
  define("t,g,h", false);
  for (int i = 0; i < 70; ++i)
    watch_.groups["g" + std::to_string(i)].positions[{id_, PartitionIndex{0}}].at_source.metadata.resize(1 << 20);
  server_.serve<protocol::ListGroupsRequest>([](const auto&) {
    protocol::ListGroupsResponse response;
    response.error_code = protocol::wire(protocol::ErrorCode::coordinator_not_available);
    return response;
  });
  commits();
  EXPECT_EQ(watch_.groups.size(), 0U);
}

TEST_F(TenantOffsets, a_mirror_that_was_paused_before_it_had_its_settings_commits_nothing) {
  define("t,g,h", true);
  EXPECT_EQ(commits(), "");
}

TEST_F(TenantOffsets, a_group_of_a_lost_prefix_is_forgotten_although_the_source_lists_no_groups) {
  define("t,g,h", false);
  EXPECT_EQ(commits(), "gh");
  define("t,g", false);
  server_.serve<protocol::ListGroupsRequest>([](const auto&) {
    protocol::ListGroupsResponse response;
    response.error_code = protocol::wire(protocol::ErrorCode::unknown_server_error);
    return response;
  });
  for (auto& group : watch_.groups) {
    for (auto& position : group.second.positions) position.second.copied.reset();
  }
  EXPECT_EQ(commits(), "g");
}

// The source has named its broker, and the mirror is then replaced.
class ReplacedMirror : public DeletedOffsets {
 protected:
  void replace(const std::string& property, const std::string& value) {
    view_ = run(source_.view(std::nullopt)).value();
    Mirror mirror = *find_mirror(*context_.image(), "m");
    mirror.properties[property] = value;
    record(metadata::MirrorRecord{"m", std::make_shared<const Mirror>(mirror)});
    EXPECT_TRUE(run(watch_.prepare(source_)));
  }

  SourceView view_;
};

TEST_F(ReplacedMirror, it_does_not_connect_to_the_brokers_of_its_former_address) {
  replace("bootstrap.servers", "elsewhere:1");
  const size_t connections = server_.connections();
  EXPECT_FALSE(run(source_.view(std::nullopt)));
  EXPECT_FALSE(run(follow_groups(watch_, source_, view_, {})));
  EXPECT_EQ(server_.connections(), connections);
}

TEST_F(ReplacedMirror, it_keeps_the_brokers_if_the_address_stays) {
  replace("topics.pattern", "t");
  EXPECT_TRUE(run(source_.connect(BrokerId{0})));
  EXPECT_TRUE(run(follow_groups(watch_, source_, view_, {})));
}

TEST_F(DeletedOffsets, a_topic_that_is_created_again_at_the_source_does_not_take_them_with_it) {
  follow(2);
  there_.clear();
  report_.is_checked = false;
  follow(5);
  EXPECT_EQ(here_, all_);
  report_.halt = Halt::diverged;
  watch_.looks_for_deleted_groups = true;
  follow(5);
  follow(1, {id_});
  EXPECT_EQ(here_, all_);
}

TEST_F(DeletedOffsets, a_promotion_deletes_none_in_a_copy_that_is_not_checked) {
  there_.clear();
  report_.is_checked = false;
  follow(1, {id_});
  EXPECT_EQ(here_, all_);
  report_.is_checked = true;
  follow(1, {id_});
  EXPECT_THAT(here_, ::testing::IsEmpty());
}

TEST_F(DeletedOffsets, the_search_rests_until_the_copy_is_checked) {
  there_ = {{"h", 0}, {"h", 1}};
  report_.is_checked = false;
  EXPECT_EQ(follow(20), 2);
  report_.is_checked = true;
  follow(3);
  EXPECT_EQ(here_, there_);
}

TEST_F(DeletedOffsets, the_search_ends_although_groups_that_have_moved_keep_them) {
  have_moved_ = true;
  follow(1);
  there_ = {{"h", 0}, {"h", 1}};
  follow(2);  // The first search has missed g, and the second one will miss h, too.
  there_.clear();
  follow(5);
  EXPECT_EQ(follow(20), 0);
}

TEST_F(DeletedOffsets, a_search_that_fails_is_repeated_after_a_pause) {
  there_.clear();
  fails_searches_ = true;
  EXPECT_EQ(follow(20), 4);
  fails_searches_ = false;
  follow(7);
  EXPECT_THAT(here_, ::testing::IsEmpty());
}

TEST_F(DeletedOffsets, two_searches_must_agree_on_each_partition) {
  there_.erase({"g", 0});
  follow(1);
  there_.clear();  // The topic is deleted, and one broker still shows it.
  follow(1);
  show_at_source("t", Uuid(), protocol::ErrorCode::unknown_topic_or_partition);
  follow(3);
  EXPECT_EQ(here_, (Offsets{{"g", 1}, {"h", 0}, {"h", 1}}));
}

TEST_F(DeletedOffsets, a_former_primary_deletes_only_those_that_it_has_seen_at_the_source) {
  put({.id = id_, .name = "t", .mirror = "m", .told_at = Offset{1}});
  there_ = {{"g", 0}};
  follow(3);
  there_.clear();
  follow(5);
  EXPECT_EQ(here_, (Offsets{{"g", 1}, {"h", 0}, {"h", 1}}));
}

}  // namespace
}  // namespace millrace::mirror
