#include "cli/browse/serde/protobuf_types.h"

#include <initializer_list>
#include <string>

namespace millrace::browse::proto {
namespace {

bool has_fields(const Type& type, std::initializer_list<Field::Type> wanted) {
  int number = 0;
  for (const Field::Type one : wanted) {
    const Field* const field = type.FindFieldByNumber(++number);
    if (field == nullptr || field->type() != one || field->is_repeated()) return false;
  }
  return number == type.field_count();
}

}  // namespace

uint8_t wire_of(const Field& field) {
  switch (field.type()) {
    case Field::TYPE_DOUBLE:
    case Field::TYPE_FIXED64:
    case Field::TYPE_SFIXED64:
      return kFixed64;
    case Field::TYPE_FLOAT:
    case Field::TYPE_FIXED32:
    case Field::TYPE_SFIXED32:
      return kFixed32;
    case Field::TYPE_STRING:
    case Field::TYPE_BYTES:
    case Field::TYPE_MESSAGE:
      return kSized;
    case Field::TYPE_GROUP:
      return kGroup;
    default:
      return kVarint;
  }
}

Known known_as(const Type& type) {
  const std::string_view name = type.full_name();
  if (name == "confluent.type.Decimal" && has_fields(type, {Field::TYPE_BYTES, Field::TYPE_UINT32, Field::TYPE_INT32}))
    return Known::decimal;
  if (type.file()->package() != "google.protobuf") return Known::none;
  const bool is_time = has_fields(type, {Field::TYPE_INT64, Field::TYPE_INT32});
  if (is_time && name.ends_with(".Timestamp")) return Known::timestamp;
  if (is_time && name.ends_with(".Duration")) return Known::duration;
  if (name.ends_with(".Any") && has_fields(type, {Field::TYPE_STRING, Field::TYPE_BYTES})) return Known::any;
  if (name.ends_with(".Value") && has_fields(type, {Field::TYPE_ENUM, Field::TYPE_DOUBLE, Field::TYPE_STRING,
                                                    Field::TYPE_BOOL, Field::TYPE_MESSAGE, Field::TYPE_MESSAGE})) {
    return Known::value;
  }
  return type.field_count() == 1 && (name.ends_with("Value") || name.ends_with(".Struct")) ? Known::wrapper
                                                                                           : Known::none;
}

const Type* packed_type(const Type& root, std::string_view url) {
  return root.file()->pool()->FindMessageTypeByName(std::string(url.substr(url.rfind('/') + 1)));
}

}  // namespace millrace::browse::proto
