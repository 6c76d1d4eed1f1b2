// Lets test suites compare the formats with other software. Each line of the input is a JSON array with the type, a
// reader's text, a writer's text, and the name and text of each reference. Each line of the output has the verdict,
// whether the schemas are equal, and both printed forms.
#include <iostream>

#include "broker/schemas/formats/common/json_node.h"
#include "broker/schemas/formats/schema.h"

namespace millrace::schemas {
namespace {

Result<std::string> judge_pair(const std::vector<JsonNode>& words) {
  const Type type = type_named(words.at(0).text).value();
  std::vector<Source> references;
  for (size_t i = 3; i + 1 < words.size(); i += 2) references.push_back({words[i].text, words[i + 1].text});
  TRY_ASSIGN(const SchemaPointer reader, parse(type, words.at(1).text, references, Strictness::fresh));
  TRY_ASSIGN(const SchemaPointer writer, parse(type, words.at(2).text, references, Strictness::fresh));
  int64_t steps = kComparisonStepsMax;
  TRY_ASSIGN(const std::vector<Finding> findings, compare(*reader, *writer, {}, steps));
  const bool is_equal =
      sketch(type, words[1].text) == sketch(type, words[2].text) && reader->identity(false) == writer->identity(false);
  std::string line =
      findings.empty() || findings[0].is_warning ? R"({"verdict":"compatible")" : R"({"verdict":"incompatible")";
  line += is_equal ? R"(,"equal":true)" : R"(,"equal":false)";
  append_json_string(reader->text(false), line += R"(,"reader":)");
  append_json_string(writer->text(false), line += R"(,"writer":)");
  return line;
}

}  // namespace
}  // namespace millrace::schemas

int main() {
  namespace schemas = millrace::schemas;
  std::ios::sync_with_stdio(false);
  std::cin.tie(nullptr);
  for (std::string line; std::getline(std::cin, line);) {
    const auto judged = schemas::judge_pair(schemas::parse_json_node(line).value().items);
    line = judged ? *judged : R"({"verdict":"invalid","error":)";
    if (!judged) schemas::append_json_string(judged.error().context, line);
    std::cout << line << "}\n";
  }
}
