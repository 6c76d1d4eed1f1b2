#include "broker/schemas/formats/avro/avro.h"

#include <utility>

#include "broker/schemas/formats/avro/avro_parser.h"
#include "broker/schemas/formats/avro/avro_printer.h"
#include "broker/schemas/formats/common/input.h"

namespace millrace::schemas {
namespace {

class ParsedAvro final : public Schema {
 public:
  explicit ParsedAvro(AvroGraph graph) : graph_(std::move(graph)) {}

  const AvroType& root() const { return *graph_.root; }

  Type type() const override { return Type::avro; }
  std::string text(bool normalizes) const override { return print_avro(root(), {.normalizes = normalizes}); }
  std::string identity(bool normalizes) const override {
    return print_avro(root(), {.normalizes = normalizes, .is_identity = true});
  }
  std::string expanded_identity(bool normalizes) const override {
    return print_avro(root(), {.normalizes = normalizes, .is_identity = true, .expands_references = true});
  }
  std::string expanded_text() const override { return print_avro(root(), {.expands_references = true}); }

  size_t bytes() const override {
    size_t sum = sizeof *this;
    const auto add_extras = [&](const auto& part) {
      sum += part.name.size() + bytes_of(part.aliases);
      for (const JsonNode& attribute : part.attributes)
        sum += sizeof attribute + attribute.key.size() + attribute.text.size();
    };
    for (const auto& type : graph_.types) {
      add_extras(*type);
      sum += sizeof(AvroType) + sizeof(AvroField) * type->fields.size() + bytes_of(type->symbols) +
             sizeof(void*) * (type->children.size() + type->by_name.size() + 4) + type->logical_type.size();
      for (const AvroField& field : type->fields) {
        add_extras(field);
        sum += field.default_json.size();
      }
    }
    return sum;
  }

  std::vector<std::string> record_names() const override {
    if (root().is_named()) return {root().name};
    std::vector<std::string> names;
    for (const AvroType* const child : root().children) {
      if (root().kind == AvroType::Kind::choice && child->is_named()) names.push_back(child->name);
    }
    return names;
  }

 private:
  const AvroGraph graph_;
};

// The printed form is stored, so it must be within the limits too.
Status check_printed_avro(const AvroGraph& graph) {
  const std::string printed = print_avro(*graph.root, {});
  if (printed.size() > kTextBytesMax)
    return Error{Errc::message_too_large,
                 "the printed schema has more than " + std::to_string(kTextBytesMax) + " bytes"};
  NameBudget names;
  names.add_text(printed.size());
  if (!graph.has_forward_references || parse_json_node(printed)) return names.spend(graph.own_name_bytes);
  return invalid_schema("the schema is nested more than " + std::to_string(kJsonDepthMax) +
                        " levels deep when each type is defined at its first use");
}

}  // namespace

Result<SchemaPointer> parse_avro(std::string_view text, const std::vector<Source>& references, Strictness strictness) {
  TRY_ASSIGN(AvroGraph graph, parse_avro_graph(text, references, strictness));
  if (strictness == Strictness::fresh) TRY(check_avro_defaults(graph));
  if (strictness == Strictness::fresh || graph.has_forward_references) TRY(check_printed_avro(graph));
  return SchemaPointer(std::make_shared<ParsedAvro>(std::move(graph)));
}

const AvroType& avro_root(const Schema& schema) {
  ENSURE(schema.type() == Type::avro);
  return static_cast<const ParsedAvro&>(schema).root();
}

}  // namespace millrace::schemas
