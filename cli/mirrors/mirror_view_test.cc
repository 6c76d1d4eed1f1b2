#include "cli/mirrors/mirror_view.h"

#include <nlohmann/json.hpp>
#include <sstream>

#include <gtest/gtest.h>

#include "cli/mirrors/mirror_options.h"

namespace millrace::cli {
namespace {

TEST(MirrorView, WritesTimesInTwoUnits) {
  const std::vector<std::pair<int64_t, std::string>> cases{
      {-1, ""},           {0, "0.0s"},           {9'960, "10s"},       {59'600, "1m"},
      {725'000, "12m5s"}, {12'000'000, "3h20m"}, {187'200'000, "2d4h"}};
  for (const auto& [ms, text] : cases) EXPECT_EQ(time_span_text(ms), text);
}

TEST(MirrorView, ShowsProgressHaltsAndWhatRemainsAtTheSource) {
  MirrorStatus mirror{.name = "old", .state = "Halted", .lag_records = 1, .lag_bytes = 1, .lag_ms = 2500};
  mirror.topics.push_back({.name = "orders",
                           .state = "Halted",
                           .problem = "diverged",
                           .left_out = {"a=1: unknown"},
                           .size_bytes = 1 << 20,
                           .partitions = {{.index = 0, .is_halted = true, .problem = "diverged"},
                                          {.index = 1},
                                          {.index = 2, .is_halted = true, .problem = "diverged"}}});
  mirror.topics.push_back({.name = "bills",
                           .state = "Promoted",
                           .problem = "a producer still writes there",
                           .notes = {"skipped 3 offsets"},
                           .left_out = {"a=1: unknown"},
                           .size_bytes = 1 << 30,
                           .records_at_source = 7});
  mirror.applications.push_back({.kind = "group", .name = "shop\x1b[2J", .topics = {"orders"}});
  mirror.notes = {"a deny rule stays"};
  EXPECT_EQ(mirror_json(mirror).at("notes").at(0), "a deny rule stays");
  std::ostringstream out;
  print_mirror(out, mirror);
  for (const char* part :
       {"99% (1.0 MiB copied", "2.5s (1 record)", "Time left: unknown",
        "Problems:\n  orders, partitions 0,2: halted: diverged\n\n",
        "after the promotion:\n  bills: a producer still writes there",
        "Notes:\n  a deny rule stays\n  bills: skipped 3 offsets", "orders,bills: a=1: unknown", "group  shop"}) {
    EXPECT_NE(out.str().find(part), std::string::npos) << part << " in\n" << out.str();
  }
  EXPECT_EQ(out.str().find('\x1b'), std::string::npos);
}

TEST(MirrorOptions, BecomeProperties) {
  MirrorDefinition definition;
  definition.source = "SSL://kafka:9093";
  definition.topics = "a|b";
  definition.copies_acls = true;
  definition.principals = {"User:CN==>User:"};
  definition.topic_settings = {"retention.ms=-1"};
  const Result<ConfigValues> properties = mirror_properties(definition);
  ASSERT_TRUE(properties);
  EXPECT_EQ(*properties, (ConfigValues{{"acls.enable", "true"},
                                       {"bootstrap.servers", "kafka:9093"},
                                       {"principal.User:CN=", "User:"},
                                       {"topic.retention.ms", "-1"},
                                       {"topics.pattern", "a|b"}}));
  for (const char* rule : {"User:a=", "=>User:a", "User:CN==>Group:"}) {
    definition.principals = {"User:CN==>User:", rule};
    EXPECT_FALSE(mirror_properties(definition)) << rule;
  }
}

}  // namespace
}  // namespace millrace::cli
