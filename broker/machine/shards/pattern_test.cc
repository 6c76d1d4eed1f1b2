#include "broker/machine/shards/pattern.h"

#include <gtest/gtest.h>

namespace millrace::machine {
namespace {

TEST(Pattern, a_pattern_matches_whole_names) {
  const auto matches = [](const char* pattern, const char* id) { return Pattern::parse(pattern)->matches(id); };
  EXPECT_TRUE(matches("app", "app"));
  EXPECT_FALSE(matches("app", "app1"));
  EXPECT_FALSE(matches("app", "ap"));
  EXPECT_TRUE(matches("app-.*", "app-"));
  EXPECT_TRUE(matches("app-.*-1", "app-1-2-1"));
  EXPECT_FALSE(matches("app-.*-1", "app-1-2-12"));
  EXPECT_TRUE(matches(".*b.*d", "abcbd"));
  EXPECT_TRUE(matches("a.c",
                      "a\xC3\xA4"
                      "c"))
      << "one character of two bytes";
  EXPECT_FALSE(matches("a\\.c", "abc"));
  EXPECT_TRUE(matches("", ""));
  EXPECT_FALSE(matches("", "a"));
  EXPECT_TRUE(matches(".*", ""));
  EXPECT_TRUE(matches("(^a\\d+)|(^[bc]x?)", "a12"));
  EXPECT_FALSE(matches("a|b", "ab"));
}

TEST(Pattern, malformed_and_oversized_expressions_are_refused) {
  for (const char* bad : {"(a", "a\\", "[b-a]", "(a)\\1", "(?=a)", "*", "(a{1000}){1000}", "\\pL{1000}"}) {
    EXPECT_FALSE(Pattern::parse(bad)) << bad;
  }
  EXPECT_TRUE(Pattern::parse(std::string(4'000, 'a')));
  EXPECT_FALSE(Pattern::parse("(?:.?){1000}(?:.?){1000}"));
  EXPECT_FALSE(Pattern::parse(std::string(Pattern::kBytesMax + 1, 'a')));
}

TEST(Pattern, nested_repetitions_do_not_backtrack) {
  EXPECT_FALSE(Pattern::parse("(a+)+b")->matches(std::string(249, 'a')));
}

}  // namespace
}  // namespace millrace::machine
