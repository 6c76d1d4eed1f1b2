#include "broker/base/printable.h"
#include "broker/protocol/varint.h"
#include "broker/schemas/formats/protobuf/file.h"
#include "cli/browse/serde/json_input.h"
#include "cli/browse/serde/protobuf_reader.h"
#include "cli/browse/serde/protobuf_writer.h"

namespace millrace::browse {
namespace {

class ProtobufSchema final : public Schema {
 public:
  explicit ProtobufSchema(schemas::SchemaPointer parsed)
      : parsed_(std::move(parsed)), file_(schemas::protobuf_file(*parsed_)) {
    for (int i = 0; i < file_.message_type_count(); ++i) collect(*file_.message_type(i));
  }

  std::string_view format() const override { return "protobuf"; }

  Status write(const Payload& payload, JsonWriter& out) const override {
    size_t at = 0;
    const proto::Type* const type = indexed_type(as_bytes(payload.in_header.value_or(payload.bytes)), at);
    if (type == nullptr) return Error{Errc::malformed, "it names no message of the schema"};
    return proto::decode(*type, payload.bytes.substr(payload.in_header ? 0 : at), out);
  }

  std::string type_of(const Payload& payload) const override {
    size_t at = 0;
    const proto::Type* const type = indexed_type(as_bytes(payload.in_header.value_or(payload.bytes)), at);
    return type == nullptr ? "" : std::string(type->full_name());
  }

  std::vector<std::string> types() const override { return names_; }
  bool needs_name(std::string_view type) const override { return !names_.empty() && type != names_.front(); }

  Result<Encoded> encode(const JsonValue& value, const std::string& type) const override {
    const JsonValue* const own = file_.package() == "google.protobuf" ? nullptr : value.find(proto::kTypeMember);
    TRY_ASSIGN(const proto::Type* const message, named(own != nullptr ? own->content() : type));
    TRY_ASSIGN(std::string bytes, proto::encode(*message, value));
    return Encoded{indexes_of(*message), std::move(bytes)};
  }

  void write_example(const std::string& type, JsonWriter& out) const override {
    const Result<const proto::Type*> message = named(type);
    if (message && !proto::decode(**message, example_bytes(**message, 0), out)) out.raw("null");
  }

 private:
  void collect(const proto::Type& type) {
    if (type.map_key() == nullptr) names_.emplace_back(type.full_name());
    for (int i = 0; i < type.nested_type_count(); ++i) collect(*type.nested_type(i));
  }

  Result<const proto::Type*> named(const std::string& name) const {
    std::vector<std::string> similar;
    for (const std::string& one : names_) {
      if (name.empty() || name == one) return file_.pool()->FindMessageTypeByName(one);
      if (is_name_of(name, one)) similar.push_back(one);
    }
    if (similar.size() == 1) return named(similar.front());
    if (names_.empty()) return Error{Errc::invalid_argument, "the schema has no message"};
    return Error{Errc::invalid_argument, "its type must be one of " + some_of(names_) + ", not " + some_of({name})};
  }

  static std::string indexes_of(const proto::Type& type) {
    std::vector<int> path;
    for (const proto::Type* one = &type; one != nullptr; one = one->containing_type()) path.push_back(one->index());
    if (path.size() == 1 && path[0] == 0) path.clear();
    std::string bytes;
    append_base128(bytes, zigzag(path.size()));
    for (; !path.empty(); path.pop_back()) append_base128(bytes, zigzag(static_cast<uint64_t>(path.back())));
    return bytes;
  }

  // A message in which the singular fields are present and zero.
  static std::string example_bytes(const proto::Type& type, int depth) {
    constexpr size_t kBytesMax = 2048;
    std::string bytes;
    if (depth > kExampleDepthMax || proto::known_as(type) != proto::Known::none) return bytes;
    for (int i = 0; i < type.field_count() && bytes.size() < kBytesMax; ++i) {
      const proto::Field& field = *type.field(i);
      const uint8_t wire = proto::wire_of(field);
      const bool is_alternative = field.containing_oneof() != nullptr && field.index_in_oneof() > 0;
      if (field.is_repeated() || wire == proto::kGroup || field.message_type() == &type || is_alternative) continue;
      append_base128(bytes, static_cast<uint64_t>(field.number()) << 3 | wire);
      if (field.message_type() != nullptr) {
        const std::string inner = example_bytes(*field.message_type(), depth + 1);
        append_base128(bytes, inner.size());
        bytes += inner;
      } else if (field.enum_type() != nullptr) {
        append_base128(bytes, static_cast<uint64_t>(field.enum_type()->value(0)->number()));
      } else {
        bytes.append(wire == proto::kFixed64 ? 8 : wire == proto::kFixed32 ? 4 : 1, '\0');
      }
    }
    return bytes;
  }

  // Reads a count and that many indexes of nested messages. The count 0 stands for the first message.
  const proto::Type* indexed_type(BytesView bytes, size_t& at) const {
    int32_t count = 0;
    if (!bytes.empty() && (!protocol::read_varint(bytes, at, count) || count < 0)) return nullptr;
    const proto::Type* type = nullptr;
    do {
      int32_t index = 0;
      if (count > 0 && !protocol::read_varint(bytes, at, index)) return nullptr;
      if (index < 0 || index >= (type == nullptr ? file_.message_type_count() : type->nested_type_count()))
        return nullptr;
      type = type == nullptr ? file_.message_type(index) : type->nested_type(index);
    } while (--count > 0);
    return type;
  }

  const schemas::SchemaPointer parsed_;
  const google::protobuf::FileDescriptor& file_;
  std::vector<std::string> names_;
};

}  // namespace

std::shared_ptr<const Schema> protobuf_schema(schemas::SchemaPointer parsed) {
  return std::make_shared<ProtobufSchema>(std::move(parsed));
}

}  // namespace millrace::browse
