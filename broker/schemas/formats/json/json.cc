#include "broker/schemas/formats/json/json.h"

#include <utility>

#include "broker/schemas/formats/common/hashes.h"
#include "broker/schemas/formats/common/input.h"
#include "broker/schemas/formats/json/json_parser.h"

namespace millrace::schemas {
namespace {

class ParsedJsonSchema final : public Schema {
 public:
  ParsedJsonSchema(const JsonNode& document, JsonGraph graph)
      : text_(json_text_of(document)), graph_(std::move(graph)) {
    text_.shrink_to_fit();
    if (const std::string* const title = document.find_string("title")) names_.push_back(*title);
  }

  const JsonType& root() const { return *graph_.root; }

  Type type() const override { return Type::json; }
  std::string text(bool normalizes) const override { return normalizes ? printed({.sorts_keys = true}) : text_; }
  std::string identity(bool normalizes) const override { return printed({JsonStyle::Numbers::by_value, normalizes}); }
  std::vector<std::string> record_names() const override { return names_; }

  size_t bytes() const override {
    size_t sum = sizeof *this + text_.size() + bytes_of(names_);
    for (const auto& type : graph_.types) {
      sum += sizeof(JsonType) + sizeof(JsonConstraint) * type->constraints.capacity() +
             sizeof(void*) * (type->children.capacity() + 4);
      for (const JsonConstraint& one : type->constraints)
        sum += bytes_of(one.names) + sizeof(void*) * (one.schemas.capacity() + 2);
    }
    return sum;
  }

 private:
  // The document would take many times the memory of its text.
  std::string printed(JsonStyle style) const { return json_text_of(parse_json_node(text_).value(), style); }

  std::string text_;
  const JsonGraph graph_;
  std::vector<std::string> names_;
};

}  // namespace

Result<SchemaPointer> parse_json(std::string_view text, const std::vector<Source>& references, Strictness strictness) {
  TRY_ASSIGN(const JsonNode document, parse_json_node(text));
  TRY_ASSIGN(JsonGraph graph, parse_json_graph(document, references, strictness));
  return SchemaPointer(std::make_shared<ParsedJsonSchema>(document, std::move(graph)));
}

uint64_t sketch_json(std::string_view text) { return JsonHasher(text).value(); }

const JsonType& json_root(const Schema& schema) {
  ENSURE(schema.type() == Type::json);
  return static_cast<const ParsedJsonSchema&>(schema).root();
}

}  // namespace millrace::schemas
