#include "broker/mirror/control/access_rules.h"

#include <algorithm>
#include <random>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace millrace::mirror {
namespace {

using metadata::Acl;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

// A name that ends with ">" is a prefix.
Acl allow(const std::string& user, std::string name, bool allows = true) {
  const bool is_prefix = name.ends_with('>');
  if (is_prefix) name.pop_back();
  return {.is_prefix = is_prefix,
          .name = name,
          .principal = user.starts_with("Group:") ? user : "User:" + user,
          .host = "*",
          .allows = allows};
}
Acl deny(const std::string& user, const std::string& name) { return allow(user, name, false); }

class AccessRules : public ::testing::Test {
 protected:
  AclChoice choose(const SourceAcls& source) const { return choose_acls(spec_, source, here_); }

  const Spec spec_ = Spec::parse({{"bootstrap.servers", "old:9092"}, {"topics.pattern", "orders|shop.*"}}).value();
  AccessHere here_{.copies = {"orders", "shop"}};
};

TEST_F(AccessRules, a_pattern_comes_with_the_denials_that_limit_it) {
  EXPECT_THAT(choose({{allow("ann", "*"), deny("ann", "pay>"), deny("*", "hr"), deny("bob", "payroll")}}).created,
              UnorderedElementsAre(allow("ann", "*"), deny("ann", "pay>"), deny("*", "hr")));
}

TEST_F(AccessRules, a_part_that_was_deleted_here_stays_listed_while_its_topic_is_gone) {
  here_.own_topics = {"private"};
  here_.copied = here_.deleted = {allow("ann", "purged")};
  EXPECT_THAT(choose({{allow("ann", "*")}}).kept, ::testing::Contains(allow("ann", "purged")));
  EXPECT_THAT(choose({}).kept, IsEmpty());
}

TEST_F(AccessRules, permissions_that_a_team_keeps_replacing_do_not_fill_the_list) {
  for (int i = 0; i < 1000; ++i) here_.deleted.insert(allow("ann", "shop" + std::to_string(i)));
  here_.copied = here_.deleted;
  here_.own_topics = {"shop-private"};
  EXPECT_LE(choose({{allow("ann", "shop>")}}).kept.size(), 201U);
  here_.copied.insert(allow("ann", "shop>"));
  EXPECT_THAT(choose({{allow("ann", "shop>")}}).kept, ::testing::ElementsAre(allow("ann", "shop>")));
}

TEST_F(AccessRules, a_coming_copy_gets_its_part_of_a_wide_denial) {
  here_.own_topics = {"private"};
  here_.coming = {"shop2"};
  EXPECT_THAT(choose({{deny("bob", "*")}}).created,
              UnorderedElementsAre(deny("bob", "orders"), deny("bob", "shop"), deny("bob", "shop2")));
  here_.coming = {"_schemas"};
  EXPECT_THAT(choose({{deny("bob", "_schemas")}}).created, UnorderedElementsAre(deny("bob", "_schemas")));
}

TEST_F(AccessRules, a_denial_without_room_names_the_copies_that_an_own_permission_leaves_open) {
  here_.coming = {"shop2"};
  here_.copied = {allow("ann", "orders")};
  here_.room = 1;
  const SourceAcls source{{allow("ann", "orders"), deny("bob", "sh>")}};
  EXPECT_THAT(choose(source).exposed, IsEmpty());
  here_.own = {allow("Group:dev", "s>")};
  EXPECT_THAT(choose(source).exposed, UnorderedElementsAre("shop", "shop2"));
  here_.own.insert(deny("bob", "*"));
  EXPECT_THAT(choose(source).exposed, IsEmpty());
}

TEST_F(AccessRules, a_pattern_that_covers_a_topic_of_this_cluster_is_narrowed_to_the_copies) {
  here_.own_topics = {"private"};
  const AclChoice choice = choose({{allow("ann", "*"), allow("bob", "sh>")}});
  EXPECT_THAT(choice.created, UnorderedElementsAre(allow("ann", "orders"), allow("ann", "shop"), allow("bob", "sh>")));
  EXPECT_EQ(choice.narrowed, here_.copies);
}

TEST_F(AccessRules, a_denial_of_a_topic_of_this_cluster_does_not_come_with_a_narrowed_pattern) {
  here_.own_topics = {"private"};
  EXPECT_THAT(choose({{allow("ann", "*"), deny("ann", "private")}}).created,
              UnorderedElementsAre(allow("ann", "orders"), allow("ann", "shop")));
}

TEST_F(AccessRules, the_groups_and_transactions_of_a_cluster_with_topics_of_its_own_stay_closed) {
  const auto on = [](metadata::ResourceType type, const std::string& name) {
    Acl acl = allow("ann", name);
    acl.type = type;
    return acl;
  };
  using enum metadata::ResourceType;
  const Spec spec =
      Spec::parse(
          {{"bootstrap.servers", "old:9092"}, {"topics.pattern", "shop"}, {"groups.pattern", "a, b|^(web|shop).*$"}})
          .value();
  const SourceAcls source{{allow("ann", "shop"), on(group, "*"), on(group, "shop>"), on(transactional_id, "*"),
                           on(transactional_id, "shop>")}};
  here_.groups = {"shop-web"};
  EXPECT_EQ(choose_acls(spec, source, here_).created.size(), source.valid.size());
  here_.own_topics = {"private"};
  const AclChoice choice = choose_acls(spec, source, here_);
  EXPECT_THAT(choice.created,
              UnorderedElementsAre(allow("ann", "shop"), on(group, "shop>"), on(transactional_id, "shop>")));
  EXPECT_THAT(choice.problem, HasSubstr("transactional IDs"));
  for (const ConfigValues& selection : {ConfigValues{{"groups.names", "shop"}},
                                        {{"groups.pattern", "shop|web"}},
                                        {{"groups.pattern", "[^.]*"}},
                                        {{"groups.pattern", "|shop|[^s].*|shop[^-].*"}},
                                        {{"groups.pattern", "shop\\.*"}},
                                        {{"groups.pattern", "shop$.*"}},
                                        {{"groups.pattern", ".*"}, {"groups.exclude", "shop-bank"}}}) {
    ConfigValues properties = selection;
    properties.insert({{"bootstrap.servers", "old:9092"}, {"topics.pattern", "shop"}});
    const AclChoice limited =
        choose_acls(Spec::parse(properties).value(), {{on(group, "*"), on(group, "shop>")}}, here_);
    EXPECT_THAT(limited.created, IsEmpty());
    EXPECT_THAT(limited.problem, HasSubstr("groups"));
  }
}

TEST_F(AccessRules, the_schemas_and_saved_records_of_this_cluster_stay_closed) {
  const Spec spec = Spec::parse({{"bootstrap.servers", "old:9092"}, {"topics.pattern", ".*"}}).value();
  const SourceAcls source{{allow("registry", "_schemas"), allow("registry", "_>"), allow("eve", "private.diverged.7")}};
  here_.own_topics = {"private"};
  EXPECT_THAT(choose_acls(spec, source, here_).created, IsEmpty());
  here_.copies.insert("_schemas");
  EXPECT_THAT(choose_acls(spec, source, here_).created, UnorderedElementsAre(allow("registry", "_schemas")));
  EXPECT_THAT(choose_acls(spec, {{allow("ann", "*")}}, here_).created,
              UnorderedElementsAre(allow("ann", "orders"), allow("ann", "shop")));
}

TEST_F(AccessRules, the_trash_of_this_cluster_stays_closed_also_if_a_copy_has_the_same_name) {
  here_.trashed = {"shop"};
  const AclChoice choice = choose({{allow("ann", "*"), allow("bob", "shop"), deny("eve", "shop")}});
  EXPECT_THAT(choice.created, UnorderedElementsAre(allow("ann", "orders"), deny("eve", "shop")));
  EXPECT_THAT(choice.problem, HasSubstr("deleted topic shop"));
  here_.copied = {deny("eve", "shop"), deny("eve", "orders")};
  EXPECT_THAT(choose({}).kept, IsEmpty());
  here_.copied.insert(allow("eve", "*"));
  EXPECT_THAT(choose({{allow("eve", "*")}}).kept, UnorderedElementsAre(allow("eve", "*"), deny("eve", "shop")));
}

TEST_F(AccessRules, a_copy_is_closed_only_if_the_trash_costs_it_a_permission) {
  Acl read = allow("ann", "sh>");
  read.operation = acl::Operation::read;
  here_.trashed = {"shop-old"};
  EXPECT_THAT(choose({{read, allow("bob", "shop-old")}}).closed, IsEmpty());
  here_.trashed = {"orders", "shop"};
  EXPECT_THAT(choose({{read, deny("eve", "orders")}}).closed, UnorderedElementsAre("shop"));
  here_.own = {allow("bob", "shop"), allow("ann", "orders"), deny("ann", "shop")};
  EXPECT_THAT(choose({{read}}).closed, UnorderedElementsAre("shop"));
  here_.own = {allow("ann", "*")};
  EXPECT_THAT(choose({{read}}).closed, IsEmpty());
  here_.copied = std::exchange(here_.own, {});
  EXPECT_THAT(choose({{read, allow("ann", "*")}}).closed, IsEmpty());
  EXPECT_THAT(choose({{read}}).closed, UnorderedElementsAre("shop")) << "the wildcard is about to be removed";
}

TEST_F(AccessRules, a_kept_denial_counts_as_lifted_unless_the_source_has_it_or_its_pattern) {
  here_ = {.copies = {"orders"}, .promoted = {"shop"}, .own_topics = {"shop"}, .trashed = {"old"}};
  here_.copied = {allow("eve", "*"), deny("eve", "old"), deny("eve", "orders"), deny("bob", "shop"),
                  deny("kim", "shop")};
  EXPECT_THAT(choose({{allow("eve", "*"), deny("eve", "old"), deny("bob", "*"), deny("kim", "shop")}}).lifted,
              IsEmpty());
  EXPECT_THAT(choose({{allow("eve", "*"), deny("bob", "o>"), deny("kim", "sh>")}}).lifted,
              UnorderedElementsAre(deny("eve", "old"), deny("bob", "shop")));
}

TEST_F(AccessRules, a_team_with_many_topics_leaves_room_for_the_acls_of_others) {
  here_.own_topics = {"shop.own"};
  for (int i = 0; i < 12'000; ++i) here_.copies.insert("shop." + std::to_string(i));
  SourceAcls source;
  for (const char* const user : {"shop.c", "shop.b", "shop.a"}) {
    source.valid.insert(source.valid.begin(), {allow(user, "shop.>"), deny(std::string(user) + "2", "shop.>")});
    const AclChoice choice = choose(source);
    here_.copied = {choice.created.begin(), choice.created.end()};
  }
  source.valid.insert(source.valid.end(), {allow("ann", "orders"), deny("bob", "*")});
  const AclChoice choice = choose(source);
  EXPECT_EQ(std::ranges::count(choice.created, allow("ann", "orders")), 1);
  EXPECT_EQ(std::ranges::count(choice.created, deny("bob", "*")), 1);
  EXPECT_THAT(choice.exposed, IsEmpty());
}

// The team never has more than 1,000 ACLs at the source, but changes them in each round.
TEST_F(AccessRules, no_sequence_of_a_teams_changes_keeps_the_acls_of_others_out) {
  here_.own_topics = {"shop.own"};
  for (int i = 0; i < 60; ++i) here_.copies.insert("shop." + std::to_string(i));
  std::mt19937 random(1);
  SourceAcls source;
  for (int round = 0; round < 14; ++round) {
    std::erase_if(source.valid, [](const Acl& acl) { return !acl.is_prefix; });
    for (int i = 0; i < 15; ++i) {
      const std::string user = "shop." + std::to_string(round * 15 + i);
      const bool allows = random() % 8 != 0, has_topics = random() % 2 == 0;
      source.valid.push_back(allow(user, "shop.>", allows));
      for (int topic = 0; topic < 50; ++topic)
        source.valid.push_back(allow(user, (has_topics ? "shop." : "shop.x") + std::to_string(topic), allows));
    }
    AclChoice choice = choose(source);
    std::erase_if(choice.kept, [&](const Acl& acl) { return !here_.copied.contains(acl); });
    here_.copied = {choice.created.begin(), choice.created.end()};
    here_.copied.insert(choice.kept.begin(), choice.kept.end());
    ASSERT_LE(here_.copied.size(), 6'000U) << "round " << round;
  }
  Acl permission = allow("carl", "pay"), denial = deny("Group:interns", "*");
  permission.type = denial.type = metadata::ResourceType::transactional_id;
  source.valid.insert(source.valid.end(), {allow("carl", "orders"), permission, denial});
  const AclChoice choice = choose(source);
  EXPECT_EQ(std::ranges::count(choice.created, permission), 1);
  EXPECT_EQ(std::ranges::count(choice.created, denial), 1);
}

TEST_F(AccessRules, lifted_denials_neither_fill_the_mirror_nor_displace_those_of_other_topics) {
  here_.own_topics = here_.promoted = {"shop.old", "shopping"};
  here_.copied = {deny("bob", "shopping"), deny("carl", "shopping")};
  for (int i = 0; i < 3'000; ++i) here_.copied.insert(deny("a" + std::to_string(i), "shop.old"));
  const AclChoice choice = choose({});
  EXPECT_EQ(choice.kept.size(), 1'000U);
  EXPECT_EQ(std::ranges::count(choice.kept, "shopping", &Acl::name), 2);
  EXPECT_THAT(choice.problem, HasSubstr("on shop.old"));
}

TEST_F(AccessRules, a_lifted_pattern_stays_only_on_the_promoted_topics_and_no_team_displaces_it_there) {
  here_.own_topics = here_.promoted = {"shop.acme", "shop.pay"};
  here_.copied = {deny("zoe", "sh>")};
  EXPECT_THAT(choose({}).created, UnorderedElementsAre(deny("zoe", "shop.acme"), deny("zoe", "shop.pay")));
  EXPECT_THAT(choose({}).kept, IsEmpty());
  for (int i = 0; i < 3'000; ++i) here_.copied.insert(deny("acme" + std::to_string(i), "shop.acme"));
  EXPECT_THAT(choose({}).created, UnorderedElementsAre(deny("zoe", "shop.pay")));
}

TEST_F(AccessRules, a_denial_that_the_source_still_has_stays_on_any_number_of_promoted_topics) {
  for (const int topics : {1'500, 6'000}) {
    for (int i = 0; i < topics; ++i) {
      here_.copied.insert(deny("eve", *here_.promoted.insert("shop." + std::to_string(i)).first));
    }
    here_.own_topics = here_.promoted;
    AclChoice choice = choose({{deny("eve", "*")}});
    const bool is_whole = std::ranges::count(choice.created, deny("eve", "*")) == 1;
    std::erase_if(choice.kept, [&](const Acl& acl) { return !here_.copied.contains(acl); });
    EXPECT_EQ(is_whole, topics == 6'000);
    EXPECT_TRUE(is_whole || choice.kept.size() == here_.copied.size());
  }
}

TEST_F(AccessRules, a_standby_narrows_only_permissions_and_only_for_topics_that_it_does_not_select) {
  here_.own_topics = {"shop.stray", "shop.stray.diverged.1"};
  here_.is_source_administrator = true;
  const SourceAcls source{{allow("ann", "*"), deny("bob", "*"), allow("carl", "shop.stray")}};
  EXPECT_THAT(choose(source).created, UnorderedElementsAre(allow("ann", "*"), deny("bob", "*")));
  here_.own_topics.insert("private");
  EXPECT_THAT(choose(source).created,
              UnorderedElementsAre(allow("ann", "orders"), allow("ann", "shop"), deny("bob", "*")));
}

TEST_F(AccessRules, a_denial_of_the_source_stays_on_a_copy_that_is_deleted_and_undeleted) {
  here_.own_topics = {"private"};
  here_.copies = {"orders"};
  here_.trashed = {"shop"};
  here_.copied = {deny("bob", "shop")};
  EXPECT_THAT(choose({{deny("bob", "*")}}).kept, testing::Contains(deny("bob", "shop")));
  here_.own_topics.merge(here_.trashed);
  EXPECT_THAT(choose({{deny("bob", "*")}}).kept, testing::Contains(deny("bob", "shop")));
}

TEST_F(AccessRules, a_part_that_was_deleted_here_does_not_return_with_the_whole_pattern) {
  here_.copied = {allow("ann", "orders"), allow("ann", "shop")};
  here_.deleted = {allow("ann", "shop")};
  const AclChoice choice = choose({{allow("ann", "*")}});
  EXPECT_THAT(choice.created, IsEmpty());
  EXPECT_THAT(choice.kept, testing::IsSupersetOf(here_.copied));
  EXPECT_THAT(choice.problem, HasSubstr("its part for shop was deleted here"));
}

TEST_F(AccessRules, long_names_use_up_the_room_without_delaying_a_revocation) {
  SourceAcls source{{allow("bob", "orders")}};
  for (int i = 0; i < 4000; ++i)
    source.valid.push_back(allow("ann", "shop" + std::to_string(i) + std::string(1000, 'x')));
  here_.copied = {allow("bob", "orders"), allow("gone", "orders")};
  const AclChoice choice = choose(source);
  size_t bytes = 0;
  for (const Acl& acl : choice.created) bytes += metadata::text_bytes(acl);
  EXPECT_LE(bytes, metadata::kMirroredAclBytesMax);
  EXPECT_THAT(choice.created, ::testing::Contains(allow("bob", "orders")));
  EXPECT_THAT(choice.problem, HasSubstr("2 MiB"));
}

TEST_F(AccessRules, a_permission_that_was_deleted_here_lets_no_denial_in) {
  here_.own_topics = {"private"};
  here_.copied = here_.deleted = {allow("ann", "*")};
  EXPECT_THAT(choose({{allow("ann", "*"), deny("*", "*")}}).created,
              UnorderedElementsAre(deny("*", "orders"), deny("*", "shop")));
}

TEST_F(AccessRules, a_wide_denial_is_narrowed_to_the_copies_and_the_permissions_that_it_limits) {
  const auto on_group = [](Acl acl) {
    acl.type = metadata::ResourceType::group;
    return acl;
  };
  const Spec spec =
      Spec::parse({{"bootstrap.servers", "old:9092"}, {"topics.pattern", "shop"}, {"groups.pattern", "shop.*"}})
          .value();
  here_ = {.copies = {"shop"}, .own_topics = {"private"}};
  const AclChoice choice =
      choose_acls(spec, {{deny("*", "*"), on_group(deny("*", "*")), on_group(allow("ann", "shop>"))}}, here_);
  EXPECT_THAT(choice.created,
              UnorderedElementsAre(deny("*", "shop"), on_group(deny("*", "shop>")), on_group(allow("ann", "shop>"))));
}

TEST_F(AccessRules, renaming_neither_makes_a_wildcard_nor_ends_a_denial_for_everyone) {
  const Spec spec = Spec::parse({{"bootstrap.servers", "old:9092"},
                                 {"topics.pattern", ".*"},
                                 {"principal.User:", "User:shop."},
                                 {"principal.User:CN=", "User:"},
                                 {"principal.User:ANONYMOUS", "User:*"}})
                        .value();
  EXPECT_EQ(principal_of_acl(spec, "User:*", /*allows=*/false), "User:*");
  EXPECT_NE(principal_of_acl(spec, "User:*", /*allows=*/true), "User:*");
  EXPECT_EQ(principal_of_acl(spec, "User:CN=*", /*allows=*/true), "User:CN=*");
  EXPECT_EQ(principal_of_acl(spec, "User:ANONYMOUS", /*allows=*/true), "User:*");
}

TEST_F(AccessRules, a_promoted_topic_keeps_its_acls_and_gets_no_new_permission) {
  here_ = {.copies = {"orders"}, .promoted = {"shop"}, .own_topics = {"shop"}};
  here_.copied = {allow("ann", "*"), deny("eve", "shop"), deny("eve", "orders")};
  const AclChoice choice = choose({{allow("ann", "*"), allow("bob", "shop")}});
  EXPECT_THAT(choice.created, IsEmpty());
  EXPECT_THAT(choice.kept, UnorderedElementsAre(allow("ann", "*"), allow("bob", "shop"), deny("eve", "shop")));
  here_.deleted = {deny("eve", "shop")};
  EXPECT_THAT(choose({}).kept, IsEmpty());
}

TEST_F(AccessRules, a_primary_that_copies_a_topic_of_its_standby_keeps_the_denials_of_its_own_topics) {
  here_.own_topics = {"private"};
  here_.copied = {deny("eve", "private"), deny("eve", "shop")};
  here_.is_copied_by_source = true;
  EXPECT_THAT(choose({}).kept, UnorderedElementsAre(deny("eve", "private")));
}

TEST_F(AccessRules, an_invalid_denial_removes_only_the_permissions_that_it_limits) {
  here_.copied = {allow("ann", "orders"), allow("gone", "orders")};
  const AclChoice choice =
      choose({{allow("ann", "orders"), allow("ann", "shop"), allow("bob", "orders")}, {deny("ann", "ord>")}});
  EXPECT_THAT(choice.created, UnorderedElementsAre(allow("ann", "shop"), allow("bob", "orders")));
  EXPECT_THAT(choice.kept, IsEmpty());
  EXPECT_THAT(choice.problem, HasSubstr("User:ann"));
}

TEST_F(AccessRules, a_permission_that_was_deleted_here_stays_listed_while_an_invalid_denial_limits_it) {
  for (const Acl& deleted : {allow("ann", "*"), allow("ann", "shop")}) {
    here_.copied = here_.deleted = {deleted};
    const AclChoice choice = choose({{allow("ann", "*")}, {deny("ann", "shop")}});
    EXPECT_THAT(choice.created, IsEmpty());
    EXPECT_THAT(choice.kept, UnorderedElementsAre(deleted));
  }
}

TEST_F(AccessRules, at_the_limit_a_permission_yields_only_to_a_denial_that_limits_it) {
  here_.room = 2;
  here_.copied = {allow("bob", "orders")};
  const AclChoice choice =
      choose({{allow("ann", "orders"), allow("bob", "orders"), deny("eve", "orders"), deny("eve", "shop")}});
  EXPECT_THAT(choice.created, UnorderedElementsAre(allow("ann", "orders"), allow("bob", "orders")));
  EXPECT_THAT(choice.problem, HasSubstr("only 2"));
  here_.copied.insert(allow("ann", "orders"));
  EXPECT_THAT(choose({{allow("ann", "orders"), allow("bob", "orders"), deny("ann", "o>")}}).created,
              UnorderedElementsAre(allow("bob", "orders")));
}

bool permits(const std::vector<Acl>& acls, const std::string& user, const std::string& topic) {
  bool is_allowed = false;
  for (const Acl& acl : acls) {
    const bool covers = acl.is_prefix ? topic.starts_with(acl.name) : acl.name == "*" || acl.name == topic;
    const bool is_member = acl.principal == "Group:all" || (acl.principal == "Group:dev" && user == "ann");
    if (!covers || (acl.principal != "User:*" && acl.principal != "User:" + user && !is_member)) continue;
    if (!acl.allows) return false;
    is_allowed = true;
  }
  return is_allowed;
}

TEST_F(AccessRules, random_acls_permit_nothing_that_the_source_denies_and_change_nothing_on_own_topics) {
  const std::vector<std::string> topics{"orders", "shop", "shop2", "other", "pay"},
      users{"ann", "bob", "*", "Group:all", "Group:dev"};
  const std::vector<std::string> names{"*", "o>", "or>", "orders", "sh>", "shop", "shop2", "other", "p>", "pay"};
  std::mt19937 random(1);
  for (int round = 0; round < 3000; ++round) {
    SourceAcls source;
    std::vector<Acl> all;
    for (int i = 0; i < 6; ++i) {
      const Acl& acl =
          all.emplace_back(allow(users[random() % users.size()], names[random() % names.size()], random() % 3 != 0));
      (!acl.allows && random() % 8 == 0 ? source.invalid_denials : source.valid).push_back(acl);
    }
    here_.own_topics = random() % 2 == 0 ? Names{} : Names{topics[2 + random() % 3]};
    here_.room = random() % 4 == 0 ? random() % 5 : 100;
    here_.copied = {};
    // Some of the ACLs have been copied before.
    const AclChoice first = choose({{source.valid.begin(), source.valid.begin() + std::ssize(source.valid) / 2}});
    here_.copied = {first.created.begin(), first.created.end()};
    AclChoice choice = choose(source);
    std::erase_if(choice.kept, [&](const Acl& acl) { return !here_.copied.contains(acl); });
    choice.created.insert(choice.created.end(), choice.kept.begin(), choice.kept.end());
    ASSERT_LE(choice.created.size(), here_.room);
    for (const Acl& acl : here_.copied) {
      const auto is_limit = [&](const Acl& other) {
        return !other.allows && (other.name == "*" || acl.name == "*" || other.name.starts_with(acl.name) ||
                                 acl.name.starts_with(other.name));
      };
      if (acl.allows && source.invalid_denials.empty() && std::ranges::none_of(all, is_limit)) {
        ASSERT_EQ(std::ranges::count(choice.created, acl), 1) << "round " << round << " has displaced " << acl.name;
      }
    }
    for (const std::string& topic : topics) {
      for (const char* const user : {"ann", "bob"}) {
        const bool may = permits(all, user, topic) && !here_.own_topics.contains(topic);
        const bool must = may && here_.copies.contains(topic) && choice.problem.empty();
        const bool does = permits(choice.created, user, topic);
        ASSERT_TRUE(does ? may : !must) << "round " << round << ": " << user << " on " << topic;
        std::vector<Acl> with_own = choice.created;
        with_own.push_back(allow(user, topic));
        ASSERT_TRUE(!here_.own_topics.contains(topic) || here_.room < 100 || permits(with_own, user, topic))
            << "round " << round << ": " << user << " is locked out of " << topic;
      }
    }
  }
}

}  // namespace
}  // namespace millrace::mirror
