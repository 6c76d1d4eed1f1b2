#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/schemas/formats/avro/avro_parser.h"
#include "broker/schemas/formats/common/input.h"

namespace millrace::schemas {
namespace {

class AvroDefaults {
 public:
  Status check(const AvroType& record, const AvroField& field) {
    TRY_ASSIGN(const JsonNode value, parse_json_node(field.default_json));
    const bool is_real = field.type->kind == Kind::float32 || field.type->kind == Kind::float64;
    if (is_real && (value.text == "NaN" || value.text == "Infinity" || value.text == "-Infinity")) return ok();
    if (fits(*field.type, value)) return ok();
    const std::string place = "at " + excerpt(avro_simple_name(record.name)) + "." + excerpt(field.name);
    if (steps_ > kStepsMax)
      return Error{Errc::message_too_large,
                   place + ", checking the defaults needs more than " + std::to_string(kStepsMax) + " steps"};
    return invalid_schema(place + ", the default " + excerpt(field.default_json) + " does not fit the type " +
                          excerpt(field.type->label()) +
                          (value.kind == JsonNode::Kind::null ? "; use a union with \"null\"" : ""));
  }

 private:
  using Kind = AvroType::Kind;
  static constexpr size_t kStepsMax = 2'000'000;  // Unions of records can take exponential time.

  bool fits(const AvroType& type, const JsonNode& value) {
    steps_ += 1 + value.text.size() / 64;
    if (steps_ > kStepsMax) return false;
    switch (type.kind) {
      case Kind::null:
        return value.kind == JsonNode::Kind::null;
      case Kind::boolean:
        return value.is_boolean();
      case Kind::int32:
        return value.is_number() && parse_number<int32_t>(value.text);
      case Kind::int64:
        return value.is_number() && parse_number<int64_t>(value.text);
      case Kind::float32:
      case Kind::float64:
        return value.is_number();
      case Kind::array:
        return value.is_array() && elements_fit(type, value);
      case Kind::map:
        return value.is_object() && elements_fit(type, value);
      case Kind::record:
        return value.is_object() && fields_fit(type, value);
      case Kind::choice:
        return std::any_of(type.children.begin(), type.children.end(),
                           [&](const AvroType* branch) { return fits(*branch, value); });
      default:
        return value.is_string();
    }
  }

  bool elements_fit(const AvroType& type, const JsonNode& value) {
    return std::all_of(value.items.begin(), value.items.end(),
                       [&](const JsonNode& item) { return fits(*type.children[0], item); });
  }

  bool fields_fit(const AvroType& record, const JsonNode& value) {
    steps_ += record.fields.size();
    auto missing = std::count_if(record.fields.begin(), record.fields.end(),
                                 [](const AvroField& field) { return field.default_json.empty(); });
    for (const JsonNode& member : value.items) {
      steps_ += 1 + member.key.size() / 64;
      const std::optional<uint32_t> index = record.index_of(member.key);
      if (!index) continue;
      if (!fits(*record.fields[*index].type, member)) return false;
      if (record.fields[*index].default_json.empty()) --missing;
    }
    return missing == 0;
  }

  size_t steps_ = 0;
};

}  // namespace

Status check_avro_defaults(const AvroGraph& graph) {
  AvroDefaults defaults;
  for (const auto& type : graph.types) {
    for (const AvroField& field : type->fields) {
      if (!type->is_referenced && !field.default_json.empty()) TRY(defaults.check(*type, field));
    }
  }
  return ok();
}

}  // namespace millrace::schemas
