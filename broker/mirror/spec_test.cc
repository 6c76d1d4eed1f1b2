#include "broker/mirror/spec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/mirror/control/watch.h"

namespace millrace::mirror {
namespace {

Result<Spec> spec_with(ConfigValues more) {
  more.insert({{"bootstrap.servers", "a:1, [::1]:2"}, {"topics.pattern", ".*"}});
  return Spec::parse(more);
}

TEST(Spec, a_pattern_selects_no_reserved_topic_but_a_name_does) {
  const Result<Spec> spec = spec_with({{"topics.names", "__own,__consumer_offsets"}, {"topics.exclude", "tmp-.*"}});
  ASSERT_TRUE(spec);
  EXPECT_EQ(spec->addresses.size(), 2U);
  for (const char* name : {"orders", "_schemas", "__own"}) EXPECT_TRUE(spec->has_topic(name)) << name;
  for (const char* name : {"tmp-1", "__other", "__consumer_offsets"}) EXPECT_FALSE(spec->has_topic(name)) << name;
  EXPECT_FALSE(spec->has_group("g"));
}

TEST(Spec, a_pattern_can_be_a_list_of_mirror_maker) {
  const Result<Spec> spec = spec_with({{"topics.pattern", "orders,pay.* , x{1,2},[,y]z,"},
                                       {"topics.exclude", "pay1.*, pay2.*"},
                                       {"groups.pattern", "a,b"}});
  ASSERT_TRUE(spec);
  for (const char* name : {"orders", "pay3", "xx", "yz"}) EXPECT_TRUE(spec->has_topic(name)) << name;
  for (const char* name : {"pay1", "pay2", "xxx", "z"}) EXPECT_FALSE(spec->has_topic(name)) << name;
  for (const char* name : {"a", "b", "a,b"}) EXPECT_TRUE(spec->has_group(name)) << name;
  EXPECT_FALSE(spec_with({{"topics.pattern", "a),(b"}}));
}

TEST(Spec, a_tenant_selects_no_group_with_a_very_long_name) {
  const Result<Spec> spec = spec_with({{"tenant.prefixes", "a"}, {"groups.pattern", ".*"}});
  EXPECT_TRUE(spec->has_group(std::string(1024, 'a')));
  EXPECT_FALSE(spec->has_group(std::string(1025, 'a')));
}

TEST(Spec, a_tenant_brings_no_schemas) {
  const Result<Spec> spec = spec_with({{"tenant.prefixes", "_"}, {"topics.names", "_schemas"}});
  EXPECT_TRUE(spec->has_topic("_own"));
  EXPECT_FALSE(spec->has_topic("_schemas"));
  EXPECT_FALSE(spec_with({{"tenant.prefixes", "a"}, {"schemas.url", "http://a"}}));
}

TEST(Spec, an_import_of_schemas_replaces_their_topic) {
  EXPECT_FALSE(spec_with({{"schemas.url", "http://a"}, {"schemas.context", "old"}})->has_topic("_schemas"));
  for (const char* url : {"", "a:1", "http://user:secret@a"}) EXPECT_FALSE(spec_with({{"schemas.url", url}})) << url;
  for (const char* context : {"", "a:b", "a.b", "__GLOBAL"})
    EXPECT_FALSE(spec_with({{"schemas.url", "http://a"}, {"schemas.context", context}})) << context;
  EXPECT_FALSE(spec_with({{"schemas.context", "old"}}));
}

TEST(Spec, a_tenant_reaches_only_its_prefixes) {
  const Result<Spec> spec =
      spec_with({{"tenant.prefixes", "a-,b-"}, {"groups.pattern", ".*"}, {"topics.names", "c-1"}});
  ASSERT_TRUE(spec);
  EXPECT_TRUE(spec->has_topic("b-1") && spec->has_group("a-1"));
  EXPECT_FALSE(spec->has_topic("c-1") || spec->has_group("c-1"));
  EXPECT_TRUE(spec->has_topic("a-1.diverged.7"));
  EXPECT_FALSE(spec_with({{"tenant.prefixes", "hr."}})->has_topic("hr.diverged.7"));
  EXPECT_FALSE(spec_with({{"tenant.prefixes", ""}})->has_topic("a"));
  EXPECT_FALSE(spec_with({{"tenant.prefixes", "a-"}, {"acls.enable", "true"}}));
}

TEST(Spec, the_longest_beginning_of_a_principal_counts) {
  const Result<Spec> spec = spec_with({{"principal.User:CN=", "User:"}, {"principal.User:CN=admin", "User:old-admin"}});
  EXPECT_EQ(spec->principal_here("User:CN=anna"), "User:anna");
  EXPECT_EQ(spec->principal_here("User:CN=admin"), "User:old-admin");
  EXPECT_EQ(spec->principal_here("User:*"), "User:*");
}

TEST(Spec, a_refusal_names_the_property) {
  const ConfigValues wrong{{"bootstrap.servers", "kafka"},
                           {"bytes.per.second", "1MB"},
                           {"replication.factor", "0"},
                           {"acls.enable", "yes"},
                           {"topics.patern", "a"}};
  for (const auto& [name, value] : wrong)
    EXPECT_THAT(spec_with({{name, value}}).error().context, ::testing::StartsWith(name));
  EXPECT_THAT(spec_with({{"topics.pattern", "(a"}}).error().context, ::testing::HasSubstr("'(a'"));
  EXPECT_THAT(spec_with({{"topic.retention.ms", "x"}}).error().context, ::testing::HasSubstr("retention.ms"));
}

TEST(RateLimit, idle_brokers_leave_their_share_to_busy_ones) {
  const auto shares =
      share_rate(2400, {{BrokerId{0}, {800, true}}, {BrokerId{1}, {0, false}}, {BrokerId{2}, {200, false}}});
  EXPECT_EQ(shares, (std::map<BrokerId, int64_t>{{BrokerId{0}, 2000}, {BrokerId{1}, 100}, {BrokerId{2}, 300}}));
}

}  // namespace
}  // namespace millrace::mirror
