#include "broker/schemas/formats/avro/types.h"

#include <algorithm>
#include <array>

namespace millrace::schemas {
namespace {

constexpr std::array<std::string_view, 14> kAvroKeywords{"null",   "boolean", "int",    "long",   "float",
                                                         "double", "bytes",   "string", "record", "enum",
                                                         "fixed",  "array",   "map",    "union"};

}  // namespace

std::string_view AvroType::label() const { return is_named() ? name : avro_keyword(kind); }

std::optional<uint32_t> AvroType::index_of(std::string_view member) const {
  const auto found =
      std::partition_point(by_name.begin(), by_name.end(), [&](uint32_t index) { return member_name(index) < member; });
  if (found == by_name.end() || member_name(*found) != member) return std::nullopt;
  return *found;
}

std::string_view avro_keyword(AvroType::Kind kind) { return kAvroKeywords[static_cast<size_t>(kind)]; }

std::optional<AvroType::Kind> avro_kind(std::string_view keyword) {
  for (size_t i = 0; i < static_cast<size_t>(AvroType::Kind::choice); ++i) {
    if (keyword.starts_with(kAvroKeywords[i][0]) && keyword == kAvroKeywords[i]) return static_cast<AvroType::Kind>(i);
  }
  if (keyword == "error") return AvroType::Kind::record;
  return std::nullopt;
}

std::string_view avro_simple_name(std::string_view name) { return name.substr(name.rfind('.') + 1); }

std::string_view avro_namespace(std::string_view name) {
  const size_t dot = name.rfind('.');
  return name.substr(0, dot == std::string_view::npos ? 0 : dot);
}

bool is_avro_type_key(std::string_view key) {
  return key == "type" || key == "name" || key == "namespace" || key == "doc" || key == "aliases" || key == "fields" ||
         key == "symbols" || key == "size" || key == "items" || key == "values";
}

bool is_avro_field_key(std::string_view key) {
  return key == "name" || key == "type" || key == "doc" || key == "default" || key == "order" || key == "aliases";
}

}  // namespace millrace::schemas
