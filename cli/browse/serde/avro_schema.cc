#include <deque>
#include <map>

#include "broker/base/printable.h"
#include "cli/browse/members.h"
#include "cli/browse/serde/avro_reader.h"

namespace millrace::browse {
namespace {

class AvroSchema final : public Schema {
 public:
  AvroSchema() {
    const std::map<std::string, Kind> primitives{
        {"null", Kind::null},     {"boolean", Kind::boolean}, {"int", Kind::integer}, {"long", Kind::integer},
        {"float", Kind::float32}, {"double", Kind::float64},  {"bytes", Kind::bytes}, {"string", Kind::string}};
    for (const auto& [name, kind] : primitives) named_[name] = &make(kind);
  }

  Status add(const std::string& text) {
    TRY_ASSIGN(root_, parse(nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false), "", 0));
    return ok();
  }

  std::string_view format() const override { return "avro"; }

  Status write(const Payload& payload, JsonWriter& out) const override {
    if (root_->kind != Kind::bytes || root_->scale) return write_avro(*root_, payload.bytes, out);
    out.base64(payload.bytes);  // Confluent's serializers write no length for this schema
    return ok();
  }

 private:
  using Kind = AvroType::Kind;
  static constexpr size_t kScaleMax = 150, kNameBytesMax = 512;

  static Error invalid(const std::string& why) { return {Errc::malformed, why}; }

  // The specification says to ignore a logical type that is invalid.
  static std::optional<size_t> scale_of(const nlohmann::json& node) {
    if (string_of(node, "logicalType") != "decimal") return std::nullopt;
    const nlohmann::json& scale = member_of(node, "scale");
    if (scale.is_null()) return 0;
    if (!scale.is_number_unsigned() || scale.get<size_t>() > kScaleMax) return std::nullopt;
    return scale.get<size_t>();
  }

  static std::string full_name(const std::string& name, const std::string& space) {
    return space.empty() || name.find('.') != std::string::npos ? name : space + "." + name;
  }

  AvroType& make(Kind kind) { return types_.emplace_back(AvroType{.kind = kind}); }

  Result<const AvroType*> look_up(const std::string& name, const std::string& space) const {
    auto found = named_.find(full_name(name, space));
    if (found == named_.end()) found = named_.find(name);
    if (found == named_.end())
      return invalid("the type '" + printable(name.substr(0, kNameBytesMax)) + "' is not defined");
    return found->second;
  }

  Status add_child(AvroType& parent, const nlohmann::json& node, const std::string& space, int depth) {
    TRY_ASSIGN(const AvroType* const child, parse(node, space, depth + 1));
    parent.children.push_back(child);
    return ok();
  }

  Result<const AvroType*> define(Kind kind, const nlohmann::json& node, const std::string& outer, int depth) {
    const std::string name = full_name(string_of(node, "name"),
                                       member_of(node, "namespace").is_string() ? string_of(node, "namespace") : outer);
    if (name.size() > kNameBytesMax) return invalid("the name of a type is too long");
    const size_t dot = name.rfind('.');
    const std::string space = name.substr(0, dot == std::string::npos ? 0 : dot);
    AvroType& type = make(kind);
    named_[name] = &type;
    if (kind == Kind::fixed) {
      if (!member_of(node, "size").is_number_unsigned()) return invalid("a fixed has no size");
      type.size = member_of(node, "size").get<size_t>();
      type.scale = scale_of(node);
      return &type;
    }
    const nlohmann::json& items = member_of(node, kind == Kind::record ? "fields" : "symbols");
    if (!items.is_array()) return invalid("a type lacks its fields or symbols");
    for (const nlohmann::json& item : items) {
      type.names.push_back(item.is_string() ? item.get<std::string>() : string_of(item, "name"));
      if (kind == Kind::record) TRY(add_child(type, member_of(item, "type"), space, depth));
    }
    return &type;
  }

  Result<const AvroType*> parse(const nlohmann::json& node, const std::string& space, int depth) {
    if (depth > kNestingMax) return invalid("it is nested too deeply");
    if (node.is_string()) return look_up(node.get<std::string>(), space);
    if (node.is_array()) {
      AvroType& type = make(Kind::choice);
      for (const nlohmann::json& branch : node) TRY(add_child(type, branch, space, depth));
      return &type;
    }
    if (!node.is_object()) return invalid("it is not an Avro schema");
    const std::string kind = string_of(node, "type");
    if (kind == "record" || kind == "error") return define(Kind::record, node, space, depth);
    if (kind == "enum") return define(Kind::enumeration, node, space, depth);
    if (kind == "fixed") return define(Kind::fixed, node, space, depth);
    if (kind == "array" || kind == "map") {
      AvroType& type = make(kind == "map" ? Kind::map : Kind::array);
      TRY(add_child(type, member_of(node, kind == "map" ? "values" : "items"), space, depth));
      return &type;
    }
    if (kind != "bytes") return parse(member_of(node, "type"), space, depth + 1);
    AvroType& type = make(Kind::bytes);
    type.scale = scale_of(node);
    return &type;
  }

  std::deque<AvroType> types_;
  std::map<std::string, const AvroType*> named_;
  const AvroType* root_ = nullptr;
};

}  // namespace

Result<std::shared_ptr<const Schema>> avro_schema(const std::vector<SchemaSource>& sources) {
  ENSURE(!sources.empty());
  const auto schema = std::make_shared<AvroSchema>();
  for (const SchemaSource& source : sources) TRY(schema->add(source.text));
  return std::shared_ptr<const Schema>(schema);
}

}  // namespace millrace::browse
