#include "cli/browse/formats.h"

#include <algorithm>
#include <bit>

#include "broker/base/numbers.h"
#include "cli/browse/serde/json_input.h"
#include "cli/browse/serde/uuid_text.h"

namespace millrace::browse {
namespace {

constexpr char kBeforeNumber = 0, kBeforeGuid = 1;

int64_t from_big_endian(std::string_view bytes) {
  uint64_t bits = (bytes.front() & 0x80) != 0 ? UINT64_MAX : 0;
  for (const char byte : bytes) bits = bits << 8 | static_cast<uint8_t>(byte);
  return static_cast<int64_t>(bits);
}

std::string to_big_endian(uint64_t bits, size_t size) {
  std::string bytes;
  append_little_endian(bytes, bits, size);
  std::reverse(bytes.begin(), bytes.end());
  return bytes;
}

std::optional<Framed> split_id(std::string_view bytes) {
  if (bytes.starts_with(kBeforeNumber) && bytes.size() > sizeof(int32_t)) {
    const auto number = static_cast<int32_t>(from_big_endian(bytes.substr(1, sizeof(int32_t))));
    if (number > 0) return Framed{{.number = number}, {bytes.substr(1 + sizeof number)}};
  }
  if (!bytes.starts_with(kBeforeGuid) || bytes.size() <= kUuidBytes) return std::nullopt;
  return Framed{{.guid = uuid_text(bytes.substr(1, kUuidBytes))}, {bytes.substr(1 + kUuidBytes)}};
}

}  // namespace

std::optional<Format> format_named(std::string_view name) {
  const auto found = std::find(kFormatNames.begin(), kFormatNames.end(), name);
  return found == kFormatNames.end() ? std::nullopt : std::optional(static_cast<Format>(found - kFormatNames.begin()));
}

size_t number_size(Format format) {
  if (format == Format::int64 || format == Format::float64) return sizeof(int64_t);
  if (format == Format::int32 || format == Format::float32) return sizeof(int32_t);
  return format == Format::int16 ? sizeof(int16_t) : 0;
}

void write_number(std::string_view bytes, Format format, JsonWriter& out) {
  const int64_t bits = from_big_endian(bytes);
  if (format == Format::float32) return out.number(std::bit_cast<float>(static_cast<int32_t>(bits)));
  format == Format::float64 ? out.number(std::bit_cast<double>(bits)) : out.number(bits);
}

Result<std::string> number_bytes(std::string_view text, Format format) {
  const std::string json = is_json(text) ? std::string(trim(text)) : quote_json(text);
  const JsonValue value{.text = json};
  JsonInput input(value);
  const int64_t max = format == Format::int16 ? INT16_MAX : format == Format::int32 ? INT32_MAX : INT64_MAX;
  const bool is_real = format == Format::float32 || format == Format::float64;
  TRY_ASSIGN(const uint64_t bits, is_real ? input.real(value, format == Format::float64)
                                          : input.integer(value, ~max, static_cast<uint64_t>(max)));
  return to_big_endian(bits, number_size(format));
}

std::optional<Framed> frame_of(std::string_view bytes, std::string_view header) {
  if (std::optional<Framed> framed = split_id(header)) {
    framed->payload = {.bytes = bytes, .in_header = framed->payload.bytes};
    return framed;
  }
  return bytes.starts_with(kBeforeNumber) ? split_id(bytes) : std::nullopt;
}

std::string id_bytes(const SchemaId& id) {
  if (!id.guid.empty()) return kBeforeGuid + *uuid_bytes(id.guid);
  return kBeforeNumber + to_big_endian(static_cast<uint64_t>(id.number), sizeof id.number);
}

std::optional<SchemaId> parse_schema_id(std::string_view text) {
  if (uuid_bytes(text)) return SchemaId{.guid = to_lower(text)};
  const int32_t number = parse_number<int32_t>(text).value_or(0);
  return number > 0 ? std::optional(SchemaId{number}) : std::nullopt;
}

}  // namespace millrace::browse
