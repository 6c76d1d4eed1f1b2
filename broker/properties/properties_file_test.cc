#include "broker/properties/properties_file.h"

#include <gtest/gtest.h>

namespace millrace::properties {
namespace {

TEST(PropertiesFileTest, escapes_of_unicode_become_utf8) {
  const auto read = parse_properties("f", "a=\\u0041\\u00e4\\u20AC\\ud83d\\ude00!\nb=\\\\u0041");
  ASSERT_TRUE(read.has_value()) << read.error().context;
  EXPECT_EQ(read->at(0).value, "A\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80!");
  EXPECT_EQ(read->at(1).value, "\\u0041");
}

TEST(PropertiesFileTest, a_broken_escape_is_refused_with_its_line) {
  for (const std::string value : {"\\u", "\\u12", "\\users", "\\u-123", "\\ud83d", "\\ude00", "\\ud83d\\u0041"}) {
    const auto read = parse_properties("f", "# comment\na=" + value);
    ASSERT_FALSE(read.has_value()) << value;
    EXPECT_EQ(read.error().context, "f:2: \\u needs a character in four hexadecimal digits");
  }
}

}  // namespace
}  // namespace millrace::properties
