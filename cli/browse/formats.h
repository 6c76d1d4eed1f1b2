#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cli/browse/schema.h"

// The ways in which a key or a value is serialized.
namespace millrace::browse {

enum class Side : uint8_t { key, value };
inline std::string name_of(Side side) { return side == Side::key ? "key" : "value"; }
inline std::string subject_of(const std::string& topic, Side side) { return topic + "-" + name_of(side); }

enum class Format : uint8_t { automatic, json, text, hex, schema, int16, int32, int64, float32, float64 };
inline constexpr std::array<std::string_view, 10> kFormatNames{"auto",  "json", "text", "hex",   "schema",
                                                               "short", "int",  "long", "float", "double"};
inline std::string_view name_of(Format format) { return kFormatNames[static_cast<size_t>(format)]; }
std::optional<Format> format_named(std::string_view name);

// Numbers are big-endian, as the serializers of Kafka's Java client write them. The size is 0 for other formats.
size_t number_size(Format format);
// The bytes must have that size.
void write_number(std::string_view bytes, Format format, JsonWriter& out);
// Errors are those of JsonInput.
Result<std::string> number_bytes(std::string_view text, Format format);

// Confluent's serializers put the ID of a schema before the payload, or into this header.
inline std::string_view id_header(Side side) { return side == Side::key ? "__key_schema_id" : "__value_schema_id"; }
struct Framed {
  SchemaId id;
  Payload payload;
};
// `header` is empty if the record has none.
std::optional<Framed> frame_of(std::string_view bytes, std::string_view header);
std::string id_bytes(const SchemaId& id);
// Accepts a positive number or a GUID.
std::optional<SchemaId> parse_schema_id(std::string_view text);

}  // namespace millrace::browse
