#include "cli/schemas/schema_text.h"

#include <sstream>

#include <gtest/gtest.h>

namespace millrace::cli {
namespace {

TEST(SchemaText, indenting_keeps_the_order_the_strings_and_the_numbers) {
  const std::string text = R"({"z":[ ],"a":[1.0E10,"x\"{, :\\"]})";
  EXPECT_EQ(indented_schema(text), "{\n  \"z\": [],\n  \"a\": [\n    1.0E10,\n    \"x\\\"{, :\\\\\"\n  ]\n}");
  EXPECT_TRUE(indented_schema(text, /*sorts_keys=*/true).starts_with("{\n  \"a\""));
}

TEST(SchemaText, other_texts_stay_as_they_are) {
  const std::string deep = std::string(20'000, '[') + std::string(20'000, ']');
  for (const std::string& text : {std::string("message A { }"), std::string("1\0]\"", 4), deep}) {
    EXPECT_EQ(indented_schema(text, /*sorts_keys=*/true), text);
  }
}

TEST(SchemaText, only_changes_and_their_neighbours_are_printed) {
  std::ostringstream out;
  print_schema_changes(out, compare_schema_lines("1\r\n2\n3\n4\n5\nold\n6\n7\n", "1\n2\n3\n4\n5\n6\n\tnew\x1b\n7"));
  EXPECT_EQ(out.str(), "...\n 3\n 4\n 5\n-old\n 6\n+  new\\x1b\n 7\n");
}

TEST(SchemaText, a_comparison_of_any_size_contains_both_texts) {
  for (const int count : {1, 2, 50, 20'000}) {
    std::string before, after, shown_before, shown_after;
    for (int i = 0; i < count; ++i) {
      before += std::to_string(i % 7) + "\n";
      after += std::to_string(i % 5) + (i % 9 == 1 ? "\nx\n" : "\n");
    }
    for (const SchemaLine& line : compare_schema_lines(before, after)) {
      if (line.change != '+') shown_before.append(line.text).append("\n");
      if (line.change != '-') shown_after.append(line.text).append("\n");
    }
    EXPECT_TRUE(shown_before == before && shown_after == after) << count;
  }
}

}  // namespace
}  // namespace millrace::cli
