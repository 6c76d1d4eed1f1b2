// What a round of ACLs and quotas tells the controller and the status.
#include <string>
#include <variant>
#include <vector>

#include <gmock/gmock.h>

#include "broker/mirror/control/control_test_support.h"
#include "broker/protocol/messages/describe_configs.h"

namespace millrace::mirror {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// The topic t is promoted, and has a copied denial. The topic u is a copy.
class FollowedAccess : public ControlTest {
 protected:
  FollowedAccess() {
    create("t", id_, 1);
    put({.id = id_, .name = "t", .mirror = "m", .stage = Stage::promoted});
    create("u", copy_.id, 1);
    put(copy_);
    copy_access({denial_});
    context_.change_metadata = [this](const metadata::ChangeMirrors& command, const auto& done) {
      if (const auto* const quotas = std::get_if<metadata::FollowQuotas>(&command.change))
        trusts_.push_back(quotas->is_from_administrator);
      done(ok());
    };
  }

  Response::MirrorStatus round() {
    EXPECT_TRUE(run(watch_.prepare(source_)));
    EXPECT_TRUE(run(follow_access(watch_, source_)));
    return status_of(watch_, *context_.image(), false);
  }

  std::vector<std::string> created_names() {
    std::vector<std::string> names;
    context_.change_metadata = [&](const metadata::ChangeMirrors& command, const auto& done) {
      if (const auto* const acls = std::get_if<metadata::FollowAcls>(&command.change)) {
        for (const metadata::Acl& acl : acls->created) names.push_back(acl.name);
      }
      done(ok());
    };
    round();
    return names;
  }

  const metadata::Acl denial_{.name = "t", .principal = "User:eve", .host = "*", .allows = false};
  MirroredTopic copy_{.id = Uuid::from_random(3, 4), .name = "u", .mirror = "m"};
  std::vector<bool> trusts_;
};

TEST_F(FollowedAccess, a_lifted_denial_is_a_note_and_no_problem_for_as_long_as_it_stays) {
  acls_at_source_ = {denial_};
  EXPECT_THAT(round().notes, IsEmpty());
  acls_at_source_.clear();
  const Response::MirrorStatus status = round();
  EXPECT_THAT(status.notes, ElementsAre(HasSubstr(denial_.to_string())));
  EXPECT_THAT(status.problems, IsEmpty());
  copy_.stage = Stage::promoted;
  put(copy_);
  EXPECT_EQ(round().notes, status.notes);
  record(metadata::AclRecord{denial_, false});
  EXPECT_THAT(round().notes, IsEmpty());
}

TEST_F(FollowedAccess, quotas_count_as_an_administrators_only_once_the_source_has_proved_to_be_one) {
  round();
  watch_.is_source_administrator = true;
  round();
  EXPECT_EQ(trusts_, (std::vector<bool>{false, true}));
}

TEST_F(FollowedAccess, a_new_topic_is_copied_only_after_the_acls_that_the_source_had_by_then) {
  copy_access({{.name = "*", .principal = "Group:dev", .host = "*"}});
  show_at_source("secret", Uuid::from_random(5, 6));
  server_.serve<protocol::DescribeConfigsRequest>([](const auto&) {
    protocol::DescribeConfigsResponse response;
    response.results.emplace_back().resource_name = "secret";
    response.results.back().configs.emplace_back();
    return response;
  });
  std::string changes;
  Status of_acls = Error{Errc::io, "no quorum"};
  context_.change_metadata = [&](const metadata::ChangeMirrors& command, const auto& done) {
    const bool is_acls = std::holds_alternative<metadata::FollowAcls>(command.change);
    EXPECT_TRUE(!is_acls || std::get<metadata::FollowAcls>(command.change).expects_copies);
    changes += is_acls ? "ACLs " : "topic ";
    done(is_acls ? of_acls : Status(Errc::conflict));
  };
  const auto follow = [&] {
    changes.clear();
    EXPECT_TRUE(run(watch_.prepare(source_)));
    const SourceView view = run(source_.view(std::nullopt)).value();
    EXPECT_TRUE(run(follow_topics(watch_, source_, view, false)));
    return changes;
  };
  EXPECT_EQ(follow(), "ACLs ");
  EXPECT_THAT(watch_.skipped["secret"], HasSubstr("no quorum"));
  copy_access();
  EXPECT_EQ(follow(), "ACLs ") << "also while no ACL has been copied";
  of_acls = ok();
  EXPECT_EQ(follow(), "ACLs topic ");
  EXPECT_EQ(follow(), "topic ");
}

TEST_F(FollowedAccess, a_copy_of_saved_records_gets_its_part_of_a_wide_denial) {
  const MirroredTopic saved{.id = Uuid::from_random(5, 6), .name = "old.diverged.1798829169", .mirror = "m"};
  create(saved.name, saved.id, 1);
  put(saved);
  acls_at_source_ = {{.name = "*", .principal = "Group:interns", .host = "*", .allows = false}};
  EXPECT_THAT(created_names(), ElementsAre("old", saved.name, "u"));
  MirroredTopic promoted = saved;
  promoted.stage = Stage::promoted;
  put(promoted);
  EXPECT_THAT(created_names(), ElementsAre("old", saved.name, "u"));
}

TEST_F(FollowedAccess, saved_records_keep_their_part_of_a_wide_denial_after_their_topic_is_gone) {
  create("old.diverged.1798829169", Uuid::from_random(5, 6), 1);
  acls_at_source_ = {{.name = "*", .principal = "Group:interns", .host = "*", .allows = false}};
  EXPECT_THAT(created_names(), ElementsAre("old", "old.diverged.1798829169", "u"));
}

TEST_F(FollowedAccess, an_exact_name_opens_no_saved_records_of_this_cluster) {
  uint64_t id = 6;
  create(std::string(238, 'x'), Uuid::from_random(5, id), 1);
  for (const std::string& name :
       {std::string("_schemas.diverged.1798829169"), std::string(229, 'x') + ".diverged.1798829169"}) {
    create(name, Uuid::from_random(5, ++id), 1);
    acls_at_source_.push_back({.name = name, .principal = "Group:dev", .host = "*"});
  }
  EXPECT_THAT(created_names(), IsEmpty());
}

TEST_F(FollowedAccess, a_revocation_arrives_although_the_whole_change_is_refused) {
  const metadata::Acl revoked{.name = "u", .principal = "Group:audit", .host = "*"},
      kept{.name = "u", .principal = "User:a", .host = "*"};
  const metadata::Acl lifted{.name = "u", .principal = "User:eve", .host = "*", .allows = false};
  copy_access({revoked, kept, lifted});
  acls_at_source_ = {kept, {.name = "u", .principal = "User:new", .host = "*"}};
  std::vector<metadata::Acl> remaining;
  context_.change_metadata = [&](const metadata::ChangeMirrors& command, const auto& done) {
    const auto* const acls = std::get_if<metadata::FollowAcls>(&command.change);
    if (acls != nullptr && !acls->created.empty()) return done(Errc::message_too_large);
    if (acls != nullptr) remaining = acls->kept;
    done(ok());
  };
  EXPECT_TRUE(run(watch_.prepare(source_)));
  EXPECT_FALSE(run(follow_access(watch_, source_)));
  EXPECT_THAT(remaining, ::testing::UnorderedElementsAre(kept, lifted));
}

TEST_F(FollowedAccess, the_steps_of_many_long_names_are_split_into_commands) {
  std::vector<metadata::StepTopics::Step> steps;
  for (uint64_t i = 1; i <= 10'000; ++i)
    steps.push_back({std::nullopt, MirroredTopic{.id = Uuid::from_random(9, i), .name = std::string(249, 't')}});
  size_t largest = 0;
  context_.change_metadata = [&](const metadata::ChangeMirrors& command, const auto& done) {
    const auto& some = std::get<metadata::StepTopics>(command.change).steps;
    largest = std::max(largest, some.size());
    put(some.front().next.value_or(MirroredTopic()));
    done(ok());
  };
  EXPECT_TRUE(run(context_.step_topics(steps)));
  EXPECT_LT(largest, 3'000U);
}

TEST_F(FollowedAccess, a_response_that_a_later_reading_has_overtaken_is_not_applied) {
  bool is_first = true;
  server_.serve<protocol::DescribeAclsRequest>([&](const auto&) {
    protocol::DescribeAclsResponse response;
    if (!std::exchange(is_first, false)) return response;
    watch_.acl_readings.may_apply(watch_.acl_readings.begin());
    response.resources.push_back({2, "u", 3, {{"Group:former", "*", 3, 3}}});
    return response;
  });
  EXPECT_THAT(created_names(), IsEmpty());
}

TEST_F(FollowedAccess, an_older_view_keeps_the_coming_copies_of_a_promotion) {
  watch_.is_promoting = true;
  watch_.coming_copies = {{"secret", Uuid::from_random(5, 6)}};
  EXPECT_TRUE(run(watch_.prepare(source_)));
  EXPECT_TRUE(run(follow_topics(watch_, source_, SourceView(), false)));
  EXPECT_EQ(watch_.coming_copies.size(), 1U);
}

TEST_F(FollowedAccess, a_source_that_has_no_acls_holds_up_nothing) {
  copy_access();
  for (const auto code : {protocol::ErrorCode::security_disabled, protocol::ErrorCode::unsupported_version,
                          protocol::ErrorCode::unknown_server_error}) {
    server_.serve<protocol::DescribeAclsRequest>([code](const auto&) {
      protocol::DescribeAclsResponse response;
      response.error_code = protocol::wire(code);
      return response;
    });
    EXPECT_TRUE(run(watch_.prepare(source_)));
    const Status copied = run(follow_acls(watch_, source_));
    EXPECT_EQ(may_lack_acls(*find_mirror(*context_.image(), "m"), copied),
              code == protocol::ErrorCode::unknown_server_error);
  }
}

using SelectedNames = ControlTest;

// Each reading takes 3 ms, like a costly match.
class SlowClock : public Clock {
 public:
  TimePoint now() const override { return now_ += std::chrono::milliseconds(3); }
  Timestamp wall_ms() const override { return 0; }

 private:
  mutable TimePoint now_{};
};

TEST_F(SelectedNames, a_tenants_costly_pattern_leaves_the_loop_to_others) {
  SlowClock clock;
  context_.clock = &clock;
  const Spec spec =
      Spec::parse({{"bootstrap.servers", "old:9092"}, {"topics.pattern", "a."}, {"tenant.prefixes", "a"}}).value();
  SourceView view;
  for (const char* name : {"a1", "a22", "b1", "a2"}) view.topics[name] = {};
  auto selecting = selected_topics(context_, spec, view);
  EXPECT_FALSE(selecting.await_ready());
  EXPECT_THAT(run(std::move(selecting)), ElementsAre("a1", "a2"));
}

}  // namespace
}  // namespace millrace::mirror
