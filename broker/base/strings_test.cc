#include "broker/base/strings.h"

#include <gtest/gtest.h>

namespace millrace {
namespace {

TEST(Strings, only_ascii_letters_change_their_case) {
  EXPECT_EQ(to_lower("@AZ[`az{_1\xc3\x84"), "@az[`az{_1\xc3\x84");
  EXPECT_EQ(to_upper("@AZ[`az{_1\xc3\xa4"), "@AZ[`AZ{_1\xc3\xa4");
  EXPECT_TRUE(equal_ignoring_case("Stable", "sTABLE"));
  EXPECT_FALSE(equal_ignoring_case("Stable", "stables"));
  EXPECT_FALSE(equal_ignoring_case("[", "{"));
}

TEST(Strings, trim_removes_only_the_given_blanks_at_the_ends) {
  EXPECT_EQ(trim(" \t\r\na b\r\n"), "a b");
  EXPECT_EQ(trim(" \ra\r ", " "), "\ra\r");
  EXPECT_EQ(trim_start(" a "), "a ");
  EXPECT_EQ(trim_end(" a "), " a");
  EXPECT_EQ(trim_end(" \t"), "");
  EXPECT_EQ(trim(" \t"), "");
  EXPECT_EQ(trim(""), "");
}

TEST(Strings, split_keeps_empty_parts) {
  EXPECT_EQ(split(",a,, b,", ','), (std::vector<std::string_view>{"", "a", "", " b", ""}));
  EXPECT_EQ(split("a", ','), std::vector<std::string_view>{"a"});
  EXPECT_EQ(split("", ','), std::vector<std::string_view>{""});
}

TEST(Strings, join_puts_the_separator_between_all_items) {
  EXPECT_EQ(join(std::vector<std::string>{}, ", "), "");
  EXPECT_EQ(join(split(",a,,b", ','), ", "), ", a, , b");
  EXPECT_EQ(join(std::vector{1, 2}, "+", [](int number) { return std::to_string(number); }), "1+2");
}

TEST(Strings, hex_has_two_digits_for_each_byte) {
  const std::string bytes{'\x00', '\x1f', '\xab'};
  EXPECT_EQ(to_hex(bytes), "001fab");
  EXPECT_EQ(from_hex("001fAB"), bytes);
  EXPECT_EQ(from_hex(""), "");
  for (const char* text : {"0", "0g", "-1", " 1", "0x"}) EXPECT_FALSE(from_hex(text)) << text;
}

}  // namespace
}  // namespace millrace
