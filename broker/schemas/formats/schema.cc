#include "broker/schemas/formats/schema.h"

#include <array>

#include "broker/schemas/formats/avro/avro.h"
#include "broker/schemas/formats/common/input.h"
#include "broker/schemas/formats/common/json_node.h"
#include "broker/schemas/formats/json/json.h"
#include "broker/schemas/formats/protobuf/protobuf.h"

namespace millrace::schemas {
namespace {

struct Format {
  std::string_view name;
  decltype(&parse_avro) parse;
  decltype(&sketch_avro) sketch;
  decltype(&compare_avro) compare;
};

const Format& format_of(Type type) {
  static constexpr std::array<Format, 3> kFormats{{{"AVRO", parse_avro, sketch_avro, compare_avro},
                                                   {"PROTOBUF", parse_protobuf, sketch_protobuf, compare_protobuf},
                                                   {"JSON", parse_json, sketch_json, compare_json}}};
  return kFormats[static_cast<size_t>(type)];
}

Error above_limit(const std::string& subject, size_t limit, const std::string& unit) {
  return {Errc::message_too_large, subject + " has more than " + std::to_string(limit) + " " + unit};
}

}  // namespace

std::string_view name_of(Type type) { return format_of(type).name; }

std::optional<Type> type_named(std::string_view name) {
  for (const Type type : {Type::avro, Type::protobuf, Type::json}) {
    if (name_of(type) == name) return type;
  }
  return std::nullopt;
}

Result<SchemaPointer> parse(Type type, std::string_view text, const std::vector<Source>& references,
                            Strictness strictness, const Schema* sibling) {
  TRY(check_schema_text(text));
  if (references.size() > kReferencesMax) return above_limit("the schema", kReferencesMax, "references");
  size_t bytes = text.size();
  std::vector<Source> sources;
  for (const Source& source : references) {
    bytes += source.text.size();
    if (bytes > kSourcesBytesMax) return above_limit("the schema with its references", kSourcesBytesMax, "bytes");
    TRY(within_reference(source, check_schema_text(source.text)));
    sources.push_back({source.name, without_byte_order_mark(source.text)});
  }
  if (sibling != nullptr) return parse_protobuf_beside(*sibling, without_byte_order_mark(text), strictness);
  return format_of(type).parse(without_byte_order_mark(text), sources, strictness);
}

size_t count_elements(Type type, std::string_view text) {
  return type == Type::protobuf ? count_proto_tokens(without_byte_order_mark(text)) : count_json_values(text);
}

uint64_t sketch(Type type, std::string_view text) { return format_of(type).sketch(without_byte_order_mark(text)); }

Result<std::vector<Finding>> compare(const Schema& reader, const Schema& writer, const Comparison& how,
                                     int64_t& steps_left) {
  ENSURE(reader.type() == writer.type());
  return format_of(reader.type()).compare(reader, writer, how, steps_left);
}

}  // namespace millrace::schemas
