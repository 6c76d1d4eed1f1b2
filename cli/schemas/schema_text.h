#pragma once

#include <iosfwd>
#include <string>
#include <string_view>
#include <vector>

// Lays out and compares the texts of schemas.
namespace millrace::cli {

// Registries store JSON on one line. This gives each member a line, and returns any other text unchanged.
std::string indented_schema(const std::string& text, bool sorts_keys = false);

struct SchemaLine {
  char change = ' ';  // or '-' or '+'
  std::string_view text;
};
// All lines of both texts. The changes are minimal unless they span thousands of lines.
std::vector<SchemaLine> compare_schema_lines(std::string_view before, std::string_view after);
// Prints the changed lines with the three lines around them.
void print_schema_changes(std::ostream& out, const std::vector<SchemaLine>& lines);

// Like printable_lines(), but tabs become spaces.
std::string printable_schema(std::string_view text);

}  // namespace millrace::cli
