#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/metadata/config/mirrored_config.h"
#include "broker/metadata/controller/cluster_test_support.h"
#include "broker/metadata/controller/mirror_decisions.h"

namespace millrace::metadata {
namespace {

class MirrorDecisions : public ::testing::Test {
 protected:
  using Stage = MirroredTopic::Stage;

  MirrorDecisions() {
    cluster_.set_level(kMirrorsLevel);
    EXPECT_EQ(change(SetMirror{"m", std::nullopt, Mirror{.name = "m"}}), "ok");
    EXPECT_EQ(follow({50}, {{"retention.ms", "5"}}), "ok");
  }

  template <class Change>
  std::string change(Change one) {
    return TestCluster::words(cluster_(ChangeMirrors{std::move(one)}));
  }
  std::string follow(const std::vector<int32_t>& epochs, ConfigValues config) {
    FollowTopic command{
        "m", "t", id_, cluster_.image().find_topic("t") == nullptr ? Uuid() : id_, {}, std::move(config), 3};
    for (const int32_t epoch : epochs) command.epochs.emplace_back(epoch);
    return change(std::move(command));
  }
  std::string step(Stage stage, std::map<PartitionIndex, Offset> cuts = {}) {
    MirroredTopic next = entry();
    next.stage = stage;
    next.cuts = std::move(cuts);
    return change(StepTopics{{{entry(), next}}});
  }
  std::string alter(const std::string& name, const std::string& value) {
    return TestCluster::words(cluster_(AlterConfigs{{{{2, "t"}, {{name, 0, value}}}}}).resources[0].second);
  }
  MirroredTopic entry() const { return *find_mirrored(cluster_.image(), id_); }
  const TopicImage& topic() const { return *cluster_.image().find_topic(id_); }

  TestCluster cluster_{3};
  const Uuid id_ = Uuid::from_random(77, 78);
};

TEST_F(MirrorDecisions, a_full_cluster_refuses_a_new_copy_but_follows_the_source_of_an_existing_one) {
  cluster_.static_config["millrace.max.partitions"] = "1";
  EXPECT_THAT(change(FollowTopic{"m", "u", Uuid::from_random(5, 6), Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3}),
              ::testing::HasSubstr("its limit is 1"));
  EXPECT_EQ(follow({500, 0}, {}), "ok");
  EXPECT_EQ(topic().partitions.size(), 2U);
}

TEST_F(MirrorDecisions, a_tenant_cannot_exceed_the_limit_by_adding_partitions_at_its_source) {
  cluster_.static_config["millrace.max.partitions"] = "2";
  FollowTopic command{"m", "t", id_, id_, std::vector<LeaderEpoch>(3, LeaderEpoch{0}), std::nullopt, 3, true};
  EXPECT_THAT(change(command), ::testing::HasSubstr("its limit is 2"));
  command.epochs.pop_back();
  EXPECT_EQ(change(command), "ok");
  EXPECT_EQ(topic().partitions.size(), 2U);
}

TEST_F(MirrorDecisions, a_tenant_does_not_choose_the_id_of_its_copy) {
  const Uuid chosen = Uuid::from_random(5, 6);
  ASSERT_EQ(change(FollowTopic{"m", "u", chosen, Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3, true}), "ok");
  const Uuid id = cluster_.image().find_topic("u")->id;
  EXPECT_NE(id, chosen);
  EXPECT_EQ(find_mirrored(cluster_.image(), id)->source_id, chosen);
  cluster_.state.apply(cluster_.image().applied.next(), RemoveTopicRecord{.id = id});
  ASSERT_EQ(change(FollowTopic{"m", "u", chosen, Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3, true}), "ok");
  EXPECT_EQ(find_mirrored(cluster_.image(), id), nullptr);
}

TEST_F(MirrorDecisions, a_copy_follows_the_partitions_epochs_and_settings_of_its_source) {
  EXPECT_EQ(alter("min.insync.replicas", "2"), "ok");
  EXPECT_THAT(alter("retention.ms", "6"), ::testing::HasSubstr("change it at the source"));
  EXPECT_EQ(follow({500, 0}, {{"cleanup.policy", "compact"}}), "ok");
  EXPECT_GT(cluster_.partition("t").leader_epoch, LeaderEpoch{500});
  EXPECT_EQ(cluster_.partition("t", 1).replicas.size(), 3U);
  EXPECT_EQ(topic().config, (ConfigValues{{"cleanup.policy", "compact"}, {"min.insync.replicas", "2"}}));
  EXPECT_EQ(follow({501, 1}, {{"cleanup.policy", "compact"}}), "ok");
  EXPECT_EQ(cluster_.records_made, 0U);
  EXPECT_FALSE(cluster_(CreatePartitions{{{"t", 5, {}}}}).topics[0].second);
  EXPECT_GE(cluster_.image().next_producer_id, int64_t{1} << 32);
  EXPECT_EQ(mirrors_of(*cluster_.restored()), mirrors_of(cluster_.image()));
}

TEST_F(MirrorDecisions, a_promotion_happens_once_and_ends_the_following) {
  const MirroredTopic before = entry();
  EXPECT_NE(change(SetMirror{"m", *find_mirror(cluster_.image(), "m"), std::nullopt}), "ok");
  EXPECT_EQ(step(Stage::promoted), "ok");
  EXPECT_GT(first_epoch_of(topic()), LeaderEpoch{kPromotionEpochStep});
  EXPECT_EQ(cluster_.partition("t").leader_epoch, first_epoch_of(topic()));
  EXPECT_NE(change(StepTopics{{{before, entry()}}}), "ok");
  EXPECT_NE(follow({50}, {}), "ok");
  EXPECT_EQ(alter("retention.ms", "6"), "ok");
  EXPECT_EQ(change(SetMirror{"m", *find_mirror(cluster_.image(), "m"), std::nullopt}), "ok");
  EXPECT_TRUE(mirrors_of(cluster_.image()).topics.empty());
}

TEST_F(MirrorDecisions, a_replica_that_has_missed_a_truncation_cannot_be_elected) {
  EXPECT_EQ(alter("min.insync.replicas", "3"), "ok");
  const BrokerId absent = cluster_.partition("t").replicas.back();
  cluster_.fence(absent.value());
  EXPECT_TRUE(holds(cluster_.partition("t").elr, absent));
  EXPECT_EQ(step(Stage::truncating, {{PartitionIndex{0}, Offset{4}}}), "ok");
  EXPECT_THAT(step(Stage::promoted), ::testing::HasSubstr("being truncated"));
  EXPECT_EQ(step(Stage::copying), "ok");
  EXPECT_TRUE(cluster_.partition("t").elr.empty());
  EXPECT_TRUE(holds(cluster_.partition("t").last_known_elr, absent));
}

TEST_F(MirrorDecisions, a_mirror_removes_only_the_acls_that_it_has_created) {
  const Acl own{.name = "t", .principal = "User:own", .host = "*"},
      copied{.name = "t", .principal = "User:a", .host = "*"};
  cluster_.state.apply(cluster_.image().applied.next(), AclRecord{own, true});
  EXPECT_EQ(change(FollowAcls{"m", {own, copied}}), "ok");
  EXPECT_EQ(cluster_.image().acls->all.size(), 2U);
  EXPECT_EQ(mirrors_of(*cluster_.restored()), mirrors_of(cluster_.image()));
  EXPECT_EQ(change(FollowAcls{"m", {}}), "ok");
  EXPECT_NE(cluster_.image().acls->all.find(own), nullptr);
  EXPECT_EQ(cluster_.image().acls->all.find(copied), nullptr);
}

TEST_F(MirrorDecisions, a_permission_that_was_revoked_here_returns_only_if_the_source_grants_it_again) {
  const Acl acl{.name = "t", .principal = "User:a", .host = "*"};
  EXPECT_EQ(change(FollowAcls{"m", {acl}}), "ok");
  cluster_.state.apply(cluster_.image().applied.next(), AclRecord{acl, false});
  EXPECT_EQ(change(FollowAcls{"m", {acl}}), "ok");
  EXPECT_EQ(revoked_acls(cluster_.image(), *find_mirror(cluster_.image(), "m")), std::vector{acl});
  EXPECT_EQ(change(FollowAcls{"m", {}}), "ok");
  EXPECT_EQ(change(FollowAcls{"m", {acl}}), "ok");
  EXPECT_NE(cluster_.image().acls->all.find(acl), nullptr);
}

TEST_F(MirrorDecisions, a_copied_permission_that_was_revoked_here_does_not_return_with_another_mirror) {
  const Acl acl{.name = "*", .principal = "User:a", .host = "*"};
  EXPECT_EQ(change(SetMirror{"n", std::nullopt, Mirror{.name = "n"}}), "ok");
  EXPECT_EQ(change(FollowTopic{"n", "u", Uuid::from_random(5, 6), Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3}), "ok");
  for (const char* const mirror : {"m", "n"}) EXPECT_EQ(change(FollowAcls{mirror, {acl}}), "ok");
  cluster_.state.apply(cluster_.image().applied.next(), AclRecord{acl, false});
  for (const FollowAcls& command : {FollowAcls{"n", {acl}}, FollowAcls{"m", {}}, FollowAcls{"n", {acl}}}) {
    EXPECT_EQ(change(command), "ok");
    EXPECT_TRUE(!cluster_.image().acls || cluster_.image().acls->all.find(acl) == nullptr);
  }
}

TEST_F(MirrorDecisions, a_permission_of_a_promoted_mirror_that_was_revoked_here_does_not_return_with_another) {
  const Acl acl{.is_prefix = true, .name = "u", .principal = "Group:audit", .host = "*"};
  EXPECT_EQ(change(SetMirror{"n", std::nullopt, Mirror{.name = "n"}}), "ok");
  EXPECT_EQ(change(FollowTopic{"n", "u", Uuid::from_random(5, 6), Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3}), "ok");
  for (const char* const mirror : {"m", "n"}) EXPECT_EQ(change(FollowAcls{mirror, {acl}}), "ok");
  EXPECT_EQ(step(Stage::promoted), "ok");
  cluster_.state.apply(cluster_.image().applied.next(), AclRecord{acl, false});
  EXPECT_EQ(change(FollowAcls{"n", {acl}}), "ok");
  EXPECT_EQ(change(SetMirror{"m", *find_mirror(cluster_.image(), "m"), std::nullopt}), "ok");
  EXPECT_EQ(change(FollowAcls{"n", {acl}}), "ok");
  EXPECT_TRUE(!cluster_.image().acls || cluster_.image().acls->all.find(acl) == nullptr);
}

TEST_F(MirrorDecisions, a_permission_that_a_source_has_revoked_in_a_primary_can_be_copied_again) {
  const Acl acl{.is_prefix = true, .name = "u", .principal = "Group:audit", .host = "*"};
  EXPECT_EQ(change(SetMirror{"idle", std::nullopt, Mirror{.name = "idle"}}), "ok");
  EXPECT_EQ(change(SetMirror{"n", std::nullopt, Mirror{.name = "n"}}), "ok");
  EXPECT_EQ(change(FollowTopic{"n", "u", Uuid::from_random(5, 6), Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3}), "ok");
  for (const char* const mirror : {"m", "n"}) EXPECT_EQ(change(FollowAcls{mirror, {acl}}), "ok");
  EXPECT_EQ(change(FollowAcls{.mirror = "idle", .created = {acl}, .is_paired = true, .is_from_administrator = true}),
            "ok");
  for (const char* const revoking : {"m", "n"}) {
    EXPECT_EQ(change(FollowAcls{revoking, {}}), "ok");
    EXPECT_EQ(revoked_acls(cluster_.image(), *find_mirror(cluster_.image(), "idle")), std::vector{acl});
    EXPECT_EQ(change(FollowAcls{"n", {acl}}), "ok");
    EXPECT_TRUE(cluster_.image().acls && cluster_.image().acls->all.find(acl) != nullptr) << revoking;
  }
}

TEST_F(MirrorDecisions, a_denial_that_two_sources_have_stays_for_the_topics_of_the_other_mirror) {
  for (const bool is_deleted : {true, false}) {
    const Acl denial{.name = "*", .principal = is_deleted ? "Group:a" : "Group:b", .host = "*", .allows = false};
    EXPECT_EQ(change(SetMirror{"n", std::nullopt, Mirror{.name = "n"}}), "ok");
    const Uuid id = Uuid::from_random(5, is_deleted ? 6 : 7);
    EXPECT_EQ(change(FollowTopic{"n", denial.principal.substr(6), id, Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3}),
              "ok");
    EXPECT_EQ(change(FollowAcls{"m", {denial}}), "ok");
    EXPECT_EQ(change(FollowAcls{"n", {denial}}), "ok");
    if (is_deleted) {
      MirroredTopic promoted = *find_mirrored(cluster_.image(), id);
      promoted.stage = Stage::promoted;
      EXPECT_EQ(change(StepTopics{{{*find_mirrored(cluster_.image(), id), promoted}}}), "ok");
      EXPECT_EQ(change(SetMirror{"n", *find_mirror(cluster_.image(), "n"), std::nullopt}), "ok");
    }
    EXPECT_EQ(change(FollowAcls{"m", {}}), "ok");
    EXPECT_NE(cluster_.image().acls->all.find(denial), nullptr) << is_deleted;
  }
}

TEST_F(MirrorDecisions, a_denial_is_shared_with_a_mirror_that_has_no_topic_yet) {
  const Acl denial{.is_prefix = true, .name = "t", .principal = "Group:temps", .host = "*", .allows = false};
  EXPECT_EQ(change(SetMirror{"n", std::nullopt, Mirror{.name = "n"}}), "ok");
  EXPECT_EQ(change(FollowAcls{.mirror = "n", .created = {denial}, .expects_copies = true}), "ok");
  EXPECT_EQ(change(FollowAcls{"m", {denial}}), "ok");
  EXPECT_EQ(step(Stage::promoted), "ok");
  EXPECT_EQ(change(FollowAcls{.mirror = "n", .created = {}, .expects_copies = true}), "ok");
  EXPECT_TRUE(cluster_.image().acls && cluster_.image().acls->all.find(denial) != nullptr);
}

TEST_F(MirrorDecisions, a_denial_is_not_held_by_a_standby_or_by_a_source_that_could_not_create_it) {
  const Acl denial{.name = "t", .principal = "User:eve", .host = "*", .allows = false};
  EXPECT_EQ(change(SetMirror{"n", std::nullopt, Mirror{.name = "n"}}), "ok");
  const auto is_lifted_beside = [&](FollowAcls other) {
    EXPECT_EQ(change(FollowAcls{"m", {denial}}), "ok");
    EXPECT_EQ(change(std::move(other)), "ok");
    EXPECT_EQ(change(FollowAcls{"m", {}}), "ok");
    EXPECT_TRUE(find_mirror(cluster_.image(), "n")->acls.empty()) << "it could not create the denial again";
    return !cluster_.image().acls || cluster_.image().acls->all.find(denial) == nullptr;
  };
  EXPECT_TRUE(is_lifted_beside(
      {.mirror = "n", .created = {}, .kept = {denial}, .is_paired = true, .is_from_administrator = true}));
  EXPECT_EQ(change(FollowTopic{"n", "u", Uuid::from_random(5, 6), Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3}), "ok");
  EXPECT_EQ(change(FollowAcls{"m", {denial}}), "ok");
  EXPECT_EQ(change(FollowAcls{.mirror = "n", .created = {}, .kept = {denial}}), "ok");
  EXPECT_TRUE(find_mirror(cluster_.image(), "n")->acls.empty());
}

TEST_F(MirrorDecisions, a_switch_does_not_let_the_source_of_a_move_lift_a_denial_that_was_set_here) {
  const Acl denial{.name = "t", .principal = "Group:temps", .host = "*", .allows = false};
  const Uuid id = Uuid::from_random(5, 6);
  cluster_.state.apply(cluster_.image().applied.next(), AclRecord{denial, true});
  EXPECT_EQ(change(SetMirror{"n", std::nullopt, Mirror{.name = "n"}}), "ok");
  EXPECT_EQ(change(FollowTopic{"n", "u", id, Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3}), "ok");
  EXPECT_EQ(change(FollowAcls{.mirror = "n", .created = {denial}, .is_paired = true, .is_from_administrator = true}),
            "ok");
  EXPECT_EQ(change(FollowAcls{"m", {denial}}), "ok");
  MirroredTopic promoted = *find_mirrored(cluster_.image(), id);
  promoted.stage = Stage::promoted;
  promoted.is_followed = true;
  EXPECT_EQ(change(StepTopics{{{*find_mirrored(cluster_.image(), id), promoted}}}), "ok");
  EXPECT_EQ(change(FollowAcls{"m", {}}), "ok");
  EXPECT_TRUE(cluster_.image().acls && cluster_.image().acls->all.find(denial) != nullptr);
}

TEST_F(MirrorDecisions, a_new_primary_lifts_a_denial_that_the_mirror_of_a_second_standby_lists) {
  const Acl denial{.name = "t", .principal = "Group:temps", .host = "*", .allows = false};
  cluster_.state.apply(cluster_.image().applied.next(), AclRecord{denial, true});
  EXPECT_EQ(change(SetMirror{"n", std::nullopt, Mirror{.name = "n"}}), "ok");
  FollowAcls command{.mirror = "n", .created = {denial}, .is_paired = true, .is_from_administrator = true};
  EXPECT_EQ(change(command), "ok");
  command.mirror = "m";
  EXPECT_EQ(change(command), "ok");
  command.created.clear();
  EXPECT_EQ(change(command), "ok");
  EXPECT_TRUE(!cluster_.image().acls || cluster_.image().acls->all.find(denial) == nullptr);
  EXPECT_TRUE(find_mirror(cluster_.image(), "n")->acls.empty());
}

TEST_F(MirrorDecisions, only_an_administrator_can_remove_the_acls_that_were_set_here) {
  const Acl denial{.name = "own", .principal = "User:eve", .host = "*", .allows = false};
  cluster_.state.apply(cluster_.image().applied.next(), AclRecord{denial, true});
  for (const bool is_trusted : {false, true}) {
    EXPECT_EQ(
        change(FollowAcls{.mirror = "m", .created = {denial}, .is_paired = true, .is_from_administrator = is_trusted}),
        "ok");
    EXPECT_EQ(change(FollowAcls{"m", {}}), "ok");
    EXPECT_EQ(cluster_.image().acls && cluster_.image().acls->all.find(denial) != nullptr, !is_trusted);
  }
}

TEST_F(MirrorDecisions, a_former_primary_gets_a_denial_again_that_it_has_lifted) {
  const Acl denial{.name = "t", .principal = "User:eve", .host = "*", .allows = false};
  EXPECT_EQ(change(FollowAcls{"m", {denial}}), "ok");
  cluster_.state.apply(cluster_.image().applied.next(), AclRecord{denial, false});
  for (const int64_t told_at : {0, 1}) {
    MirroredTopic next = entry();
    next.told_at = Offset{told_at};
    EXPECT_EQ(change(StepTopics{{{entry(), next}}}), "ok");
    EXPECT_EQ(change(FollowAcls{"m", {denial}}), "ok");
    EXPECT_EQ(cluster_.image().acls && cluster_.image().acls->all.find(denial) != nullptr, told_at > 0);
  }
}

TEST_F(MirrorDecisions, what_a_standby_has_made_of_a_pattern_does_not_outlive_it) {
  const Acl narrowed{.name = "shop", .principal = "User:a", .host = "*"};
  const auto revoked = [&] { return revoked_acls(cluster_.image(), *find_mirror(cluster_.image(), "m")); };
  for (const std::string name : {"*", "sh"}) {
    const Acl pattern{.is_prefix = name != "*", .name = name, .principal = "User:a", .host = "*"};
    for (const bool exists : {true, false}) {
      cluster_.state.apply(cluster_.image().applied.next(), AclRecord{pattern, exists});
      EXPECT_EQ(change(FollowAcls{.mirror = "m", .created = {narrowed}, .is_paired = true}), "ok");
      EXPECT_EQ(cluster_.image().acls ? cluster_.image().acls->all.find(narrowed) : nullptr, nullptr);
      EXPECT_EQ(revoked().empty(), exists);
    }
    EXPECT_EQ(change(FollowAcls{"m", {}}), "ok");
  }
}

TEST_F(MirrorDecisions, a_permission_that_the_source_cannot_have_made_of_a_pattern_is_created) {
  int users = 0;
  const auto is_created = [&](ResourceType type, const std::string& name, FollowAcls command) {
    Acl acl{.type = type, .name = "*", .principal = "User:" + std::to_string(++users), .host = "*"};
    cluster_.state.apply(cluster_.image().applied.next(), AclRecord{acl, true});
    acl.name = name;
    command.created = {acl};
    EXPECT_EQ(change(std::move(command)), "ok");
    return cluster_.image().acls->all.find(acl) != nullptr;
  };
  const FollowAcls alone{"m", {}}, paired{.mirror = "m", .created = {}, .is_paired = true};
  FollowAcls copying = paired;
  copying.copied_by_source = {"t"};
  EXPECT_TRUE(is_created(ResourceType::topic, "t", alone));
  EXPECT_TRUE(is_created(ResourceType::topic, "absent", alone));
  EXPECT_TRUE(is_created(ResourceType::topic, "t", paired));
  EXPECT_TRUE(is_created(ResourceType::group, "t", copying));
  EXPECT_FALSE(is_created(ResourceType::topic, "t", copying));
  MirroredTopic next = entry();
  next.told_at = Offset{1};
  EXPECT_EQ(change(StepTopics{{{entry(), next}}}), "ok");
  EXPECT_FALSE(is_created(ResourceType::topic, "t", alone));
  EXPECT_FALSE(is_created(ResourceType::topic, "absent", alone));
}

TEST_F(MirrorDecisions, only_a_former_primary_deletes_its_own_permission_that_the_source_has_revoked) {
  const Acl acl{.name = "t", .principal = "User:a", .host = "*"};
  cluster_.state.apply(cluster_.image().applied.next(), AclRecord{acl, true});
  EXPECT_EQ(change(FollowAcls{"m", {}, {}, {acl}, true}), "ok");
  EXPECT_NE(cluster_.image().acls->all.find(acl), nullptr);
  MirroredTopic next = entry();
  next.told_at = Offset{1};
  EXPECT_EQ(change(StepTopics{{{entry(), next}}}), "ok");
  EXPECT_EQ(change(FollowAcls{"m", {}, {}, {acl}, true}), "ok");
  EXPECT_TRUE(!cluster_.image().acls || cluster_.image().acls->all.find(acl) == nullptr);
}

TEST_F(MirrorDecisions, a_quota_that_was_set_here_no_longer_follows_the_source) {
  const QuotaEntity ann{.user = "ann"};
  const auto follow_quota = [&](double rate) {
    EXPECT_EQ(change(FollowQuotas{"m", {{ann, {{QuotaKey::producer_byte_rate, rate}}}}}), "ok");
    return cluster_.image().quotas->entities.find(ann)->at(QuotaKey::producer_byte_rate);
  };
  EXPECT_EQ(follow_quota(5), 5);
  EXPECT_EQ(follow_quota(9), 9);
  EXPECT_TRUE(cluster_(AlterClientQuotas{{{{{"user", "ann"}}, {{"producer_byte_rate", 1.0}}}}}).entities[0]);
  EXPECT_EQ(follow_quota(9), 1);
}

TEST_F(MirrorDecisions, a_quota_that_was_set_after_a_promotion_stays_when_the_mirror_gets_a_new_topic) {
  const QuotaEntity ann{.user = "ann"};
  const FollowQuotas command{"m", {{ann, {{QuotaKey::producer_byte_rate, 9.0}}}}};
  EXPECT_EQ(change(command), "ok");
  EXPECT_EQ(step(Stage::promoted), "ok");
  EXPECT_TRUE(cluster_(AlterClientQuotas{{{{{"user", "ann"}}, {{"producer_byte_rate", 1.0}}}}}).entities[0]);
  EXPECT_EQ(change(FollowTopic{"m", "u", Uuid::from_random(5, 6), Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3}), "ok");
  EXPECT_EQ(change(command), "ok");
  EXPECT_EQ(change(FollowQuotas{"m", {}}), "ok");
  ASSERT_NE(cluster_.image().quotas, nullptr);
  EXPECT_EQ(cluster_.image().quotas->entities.find(ann)->at(QuotaKey::producer_byte_rate), 1);
}

TEST_F(MirrorDecisions, the_quota_of_a_kafka_user_no_longer_follows_the_source) {
  const QuotaEntity ann{.user = "ann"};
  const FollowQuotas follow{"m", {{ann, {{QuotaKey::producer_byte_rate, 9.0}}}}};
  EXPECT_EQ(change(follow), "ok");
  const PutUser user{.name = "ann", .owner = "shop/ann", .quotas = {{QuotaKey::producer_byte_rate, 1.0}}};
  EXPECT_TRUE(cluster_(ChangeAccess{.change = user}).value().items.at(0));
  EXPECT_EQ(change(follow), "ok");
  EXPECT_EQ(cluster_.image().quotas->entities.find(ann)->at(QuotaKey::producer_byte_rate), 1);
}

TEST_F(MirrorDecisions, a_kafka_user_leaves_no_copied_limit_behind) {
  const QuotaEntity ann{.user = "ann"};
  EXPECT_EQ(change(FollowQuotas{"m", {{ann, {{QuotaKey::producer_byte_rate, 9.0}}}}}), "ok");
  PutUser user{.name = "ann", .owner = "shop/ann", .quotas = {{QuotaKey::consumer_byte_rate, 1.0}}};
  EXPECT_TRUE(cluster_(ChangeAccess{.change = user}).value().items.at(0));
  user.intent = PutUser::Intent::remove;
  EXPECT_TRUE(cluster_(ChangeAccess{.change = user}).value().items.at(0));
  EXPECT_EQ(change(FollowQuotas{"m", {}}), "ok");
  EXPECT_EQ(cluster_.image().quotas, nullptr);
}

TEST_F(MirrorDecisions, a_denial_that_a_mirror_removes_loses_its_owner) {
  const Acl denial{.name = "t", .principal = "User:ann", .host = "*", .allows = false};
  EXPECT_EQ(change(FollowAcls{"m", {denial}}), "ok");
  const PutUser user{.name = "ann", .owner = "shop/ann", .acls = {denial.fields()}};
  EXPECT_TRUE(cluster_(ChangeAccess{.change = user}).value().items.at(0));
  EXPECT_EQ(change(FollowAcls{"m", {}}), "ok");
  EXPECT_TRUE(cluster_.image().users->by_name.find("ann")->owned.acls.empty());
}

TEST_F(MirrorDecisions, a_common_quota_is_adopted_only_from_a_source_that_is_an_administrator) {
  const QuotaEntity ann{.user = "ann"};
  EXPECT_TRUE(cluster_(AlterClientQuotas{{{{{"user", "ann"}}, {{"producer_byte_rate", 5.0}}}}}).entities[0]);
  EXPECT_EQ(change(SetMirror{"idle", std::nullopt, Mirror{.name = "idle"}}), "ok");
  FollowQuotas command{"idle", {{ann, {{QuotaKey::producer_byte_rate, 5.0}}}}};
  EXPECT_EQ(change(command), "ok");
  EXPECT_TRUE(find_mirror(cluster_.image(), "idle")->quotas.empty());
  command.is_from_administrator = true;
  EXPECT_EQ(change(command), "ok");
  EXPECT_EQ(find_mirror(cluster_.image(), "idle")->quotas, std::vector<QuotaEntity>{ann});
}

TEST_F(MirrorDecisions, a_tenant_gets_no_ninth_mirror_but_keeps_those_that_it_has) {
  const auto create = [&](const std::string& name, const std::string& owner) {
    return change(SetMirror{name, std::nullopt, Mirror{.name = name, .owner = owner}});
  };
  for (int i = 0; i < 7; ++i) EXPECT_EQ(create("shop_" + std::to_string(i), ""), "ok");  // as if they were released
  EXPECT_EQ(create("shop_a", "shop/a"), "ok");
  EXPECT_THAT(create("shop_b", "shop/b"), ::testing::HasSubstr("a tenant has at most 8 mirrors"));
  EXPECT_EQ(create("shop-eu_b", "shop-eu/b"), "ok");
  EXPECT_EQ(create("b", "shop/b"), "ok") << "this is the cluster's own namespace";
  EXPECT_EQ(create("shop_c", ""), "ok") << "an administrator creates it";
  EXPECT_EQ(change(SetMirror{"shop_c", Mirror{.name = "shop_c"}, Mirror{.name = "shop_c", .owner = "shop/c"}}), "ok");
}

TEST_F(MirrorDecisions, each_copy_of_a_topic_and_each_truncation_can_be_told_from_the_last) {
  const TopicImage first = topic();
  EXPECT_EQ(step(Stage::truncating, {{PartitionIndex{0}, Offset{0}}}), "ok");
  EXPECT_EQ(step(Stage::copying), "ok");
  EXPECT_TRUE(is_copied_again(first, topic()));
  EXPECT_TRUE(copy_id_of(topic()).is_zero());
  cluster_.set_level(kCheckedCopiesLevel);
  const Uuid id = Uuid::from_random(5, 6);
  EXPECT_EQ(change(FollowTopic{"m", "u", id, Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3}), "ok");
  TopicImage second = *cluster_.image().find_topic(id);
  EXPECT_FALSE(copy_id_of(second).is_zero());
  second.id = id_;  // as after a restore under another name
  EXPECT_TRUE(copy_id_of(second).is_zero());
}

TEST_F(MirrorDecisions, a_copy_cannot_be_the_successor_of_a_deleted_topic) {
  const Uuid deleted = Uuid::from_random(3, 4), id = Uuid::from_random(5, 6);
  cluster_.state.apply(cluster_.image().applied.next(),
                       TrashRecord{deleted, TrashedTopic{.id = deleted, .name = "other", .successor = id}});
  EXPECT_THAT(change(FollowTopic{"m", "u", id, Uuid(), {LeaderEpoch{0}}, ConfigValues(), 3}),
              ::testing::HasSubstr("the same ID"));
}

TEST_F(MirrorDecisions, a_cluster_that_has_had_a_mirror_keeps_its_level) {
  const UpdateFeatures down{
      .features = {{std::string(kVersionFeature), kMirrorsLevel - 1, UpdateFeatures::Kind::unsafe_downgrade}}};
  EXPECT_THAT(TestCluster::words(cluster_(down).features[0].second), ::testing::HasSubstr("has had a mirror"));
}

TEST(MirroredConfig, it_has_the_effective_values_that_differ_and_names_the_rest) {
  const ConfigValues defaults{{"retention.ms", "7"}, {"segment.ms", "9"}, {"message.timestamp.before.max.ms", "1"}};
  const MirroredConfig config = mirrored_config({{"retention.ms", "8", false, false},
                                                 {"segment.ms", "9", false, true},
                                                 {"segment.bytes", "100", true, false},
                                                 {"min.insync.replicas", "2", true, false},
                                                 {"vendor.feature", "on", false, true},
                                                 {"message.timestamp.difference.max.ms", "1", false, false}},
                                                defaults);
  EXPECT_EQ(config.values, (ConfigValues{{"retention.ms", "8"}, {"message.timestamp.after.max.ms", "1"}}));
  EXPECT_THAT(config.left_out, ::testing::ElementsAre(::testing::StartsWith("segment.bytes=100: "),
                                                      ::testing::StartsWith("min.insync.replicas=2: ")));
}

}  // namespace
}  // namespace millrace::metadata
