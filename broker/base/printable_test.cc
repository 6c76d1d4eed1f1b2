#include "broker/base/printable.h"

#include <gtest/gtest.h>

#include "broker/base/logger.h"
#include "broker/base/text_file.h"

namespace millrace {
namespace {

TEST(Printable, a_line_of_the_log_has_no_control_character_and_is_utf8) {
  std::string line;
  Logger::redirect([&line](std::string_view written) { line = written; });
  for (const LogFormat format : {LogFormat::json, LogFormat::text}) {
    Logger::configure(LogLevel::info, format);
    Logger("test").info("about \x1b[2J", {{"name", std::string_view("m\xfcn \x7f \xc2\x9b gr\xc3\xbcn")}});
    EXPECT_EQ(printable(line), line);
    EXPECT_NE(line.find("m\\ufffdn \\u007f \\u009b gr\xc3\xbcn"), std::string::npos) << line;
  }
  Logger::redirect({});
}

TEST(Printable, lines_stay_lines) { EXPECT_EQ(printable_lines("a\x1b\nb\xff"), "a\\x1b\nb\\xff"); }

TEST(YamlHint, names_the_first_line_with_a_cause_that_people_overlook) {
  EXPECT_EQ(yaml_hint("a:\n  b: \"c\td\xc2\xa0\"\n\t# comment\n"), "");
  EXPECT_EQ(yaml_hint("a:\n\tb: c"), "; line 2 is indented with a tab: use spaces");
  EXPECT_EQ(yaml_hint("```yaml\na: b\n```"), "; line 1 is a Markdown fence: remove it");
  EXPECT_TRUE(yaml_hint("a:\n\xc2\xa0 b: c").starts_with("; line 2 has a non-breaking space"));
  EXPECT_TRUE(yaml_hint("a:\xc2\xa0z").starts_with("; line 1 has a non-breaking space"));
}

}  // namespace
}  // namespace millrace
