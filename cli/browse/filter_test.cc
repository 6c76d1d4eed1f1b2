#include "cli/browse/filter.h"

#include <gtest/gtest.h>

namespace millrace::browse {
namespace {

bool field_matches(const std::string& match) {
  Decoder decoder(nullptr, "t", Format::automatic, Format::automatic);
  Notes notes;
  const BytesView value = as_bytes(R"({"id": 9223372036854775807, "a": {"b": [{"c": -0.050}, "x y", null]},
                                      "d.\u0065": "\ud83d\ude00", "text": "10", "zero": -0})");
  return (*make_filter("field", match))({.value = value}, decoder, notes);
}

TEST(FilterTest, fields_are_compared_without_rounding) {
  for (const char* const match :
       {"id = 9223372036854775807", "id>9223372036854775806", "id < 1e19", "a.b[0].c = -5e-2", "a.b[0].c <= -0.0499",
        "a.b[1] = x y", "$.a.b[2] == null", R"(["d.e"] = "😀")", "text > 9", "zero >= 0.0", "a != 1"}) {
    EXPECT_TRUE(field_matches(match)) << match;
  }
  for (const char* const match : {"id = 9223372036854775806", "id > 1e99999999999999999999", "a.b[3] != 1",
                                  "missing != 1", R"(a.b[2] = "null")", R"(text > "9")", "a < 1", "a.b[1] > 1"}) {
    EXPECT_FALSE(field_matches(match)) << match;
  }
}

TEST(FilterTest, comparisons_can_be_joined_and_quoted_as_in_sql_or_c) {
  for (const char* const match :
       {"a.b[1] = 'x y'", "a.b[1] = x y and text > 9", "text>9&&text<11", "text = 1 OR zero = 0",
        "zero = 0 || text = 1 && text = 2", R"(text != "a and b = c" and text != 'd || e')", "text != war and peace",
        "text != it's and zero = 0 and text != it's"}) {
    EXPECT_TRUE(field_matches(match)) << match;
  }
  for (const char* const match : {"text > 9 and text > 10", "text = 1 or text = 2", "a.b[2] = 'null'"}) {
    EXPECT_FALSE(field_matches(match)) << match;
  }
  for (const char* const match :
       {"(a = 1 or a = 2) and b = 1", "a = 1 && b", "a = 1, b = 2", "a = 'b", "a = “b”", "not a = 1", "a = 'b' c"}) {
    EXPECT_FALSE(make_filter("field", match)) << match;
  }
}

TEST(FilterTest, invalid_expressions_are_refused) {
  for (const char* const match :
       {"a", "a =", "= 1", "a..b = 1", "a[ = 1", "a[-1] = 1", "a[1.5] = 1", "a => 1", "a = \"", " "}) {
    EXPECT_FALSE(make_filter("field", match)) << match;
  }
  EXPECT_FALSE(make_filter("regex", "("));
  EXPECT_FALSE(make_filter("regex", "\\pL{1000}"));
}

}  // namespace
}  // namespace millrace::browse
