#include <algorithm>

#include "broker/protocol/varint.h"
#include "cli/browse/serde/avro_reader.h"
#include "cli/browse/serde/avro_writer.h"
#include "cli/browse/serde/uuid_text.h"

namespace millrace::browse {
namespace {

class AvroSchema final : public Schema {
 public:
  explicit AvroSchema(schemas::SchemaPointer parsed)
      : parsed_(std::move(parsed)), root_(schemas::avro_root(*parsed_)) {}

  std::string_view format() const override { return "avro"; }

  Status write(const Payload& payload, JsonWriter& out) const override {
    return avro::decode(root_, payload.bytes, out);
  }

  std::string type_of(const Payload& payload) const override {
    size_t at = 0;
    int32_t index = 0;
    const bool is_branch = root_.kind == Kind::choice && protocol::read_varint(as_bytes(payload.bytes), at, index) &&
                           index >= 0 && index < std::ssize(root_.children);
    return is_branch ? root_.children[static_cast<size_t>(index)]->name : root_.name;
  }

  std::vector<std::string> types() const override {
    std::vector<std::string> labels;
    if (root_.kind != Kind::choice || !avro::names_branches(root_)) return labels;
    for (const avro::Type* const branch : root_.children) labels.emplace_back(branch->label());
    return labels;
  }

  Result<Encoded> encode(const JsonValue& value, const std::string& type) const override {
    TRY_ASSIGN(std::string bytes, avro::encode(root_, value, type));
    return Encoded{.bytes = std::move(bytes)};
  }

  void write_example(const std::string& type, JsonWriter& out) const override {
    for (const avro::Type* const branch : root_.children) {
      if (branch->label() == type) return example(*branch, 0, out);
    }
    example(root_, 0, out);
  }

 private:
  using Kind = avro::Kind;

  static void scalar_example(const avro::Type& type, JsonWriter& out) {
    const bool is_binary = type.kind == Kind::bytes || type.kind == Kind::fixed;
    if (is_binary && type.logical_type.ends_with("decimal")) return out.raw("0");
    if (type.kind == Kind::string && type.logical_type == "uuid")
      return out.string(uuid_text(std::string(kUuidBytes, '\0')));
    // Zero bytes are a valid value of each of the other types.
    size_t size = type.kind == Kind::float64 ? sizeof(double) : type.kind == Kind::float32 ? sizeof(float) : 1;
    if (is_binary || type.kind == Kind::null) size = std::min(static_cast<size_t>(type.size), out.bytes_max());
    if (!avro::decode(type, std::string(size, '\0'), out)) out.raw("null");
  }

  static void example(const avro::Type& type, int depth, JsonWriter& out) {
    if (depth > kNestingMax || out.is_cut()) return out.raw("null");
    if (type.kind == Kind::record) {
      out.raw("{");
      for (const schemas::AvroField& field : type.fields) {
        out.member(field.name);
        example(*field.type, depth + 1, out);
      }
      out.raw("}");
    } else if (type.kind == Kind::array && depth < kExampleDepthMax) {
      out.raw("[");
      example(*type.children[0], depth + 1, out);
      out.raw("]");
    } else if (type.kind == Kind::choice) {
      const auto is_null = [](const avro::Type* branch) { return branch->kind == Kind::null; };
      if (type.children.empty() || std::any_of(type.children.begin(), type.children.end(), is_null))
        return out.raw("null");
      out.raw("{");
      out.member(type.children[0]->label());
      example(*type.children[0], depth + 1, out);
      out.raw("}");
    } else {
      scalar_example(type, out);
    }
  }

  const schemas::SchemaPointer parsed_;
  const avro::Type& root_;
};

}  // namespace

std::shared_ptr<const Schema> avro_schema(schemas::SchemaPointer parsed) {
  return std::make_shared<AvroSchema>(std::move(parsed));
}

}  // namespace millrace::browse
