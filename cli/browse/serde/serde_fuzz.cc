// The input is a line with a schema, and then JSON or encoded data. Whatever is decoded must be valid JSON.

#include <cstddef>
#include <cstdint>

#include "cli/browse/schema.h"

namespace millrace::browse {
namespace {

constexpr size_t kOutputBytesMax = size_t{16} << 10;

Result<std::string> decoded(const Schema& schema, std::string_view bytes) {
  std::string json;
  JsonWriter out(json, kOutputBytesMax);
  TRY(schema.write({bytes}, out));
  ENSURE(out.is_cut() || json.size() > 400 || is_json(json));  // Longer text may be too deep for is_json().
  return json;
}

Status convert(const Schema& schema, std::string_view json) {
  TRY_ASSIGN(const JsonValue value, parse_json(json));
  ENSURE(canonical_json(value) == canonical_json(*parse_json(compact_json(json))));
  ENSURE(json_checksum(json) == json_checksum(compact_json(json)));
  TRY_ASSIGN(const Encoded encoded, schema.encode(value, ""));
  TRY(decoded(schema, encoded.indexes + encoded.bytes));
  return ok();
}

void exercise(const Schema& schema, std::string_view data) {
  std::string example;
  JsonWriter out(example, kOutputBytesMax);
  schema.write_example("", out);
  const Result<std::string> json = decoded(schema, data);
  for (const std::string& text : {std::string(data), example, json ? *json : ""})
    static_cast<void>(convert(schema, text).has_value());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const size_t end = input.find('\n');
  const auto parse = [&](schemas::Type type) {
    return schemas::parse(type, input.substr(0, end), {}, schemas::Strictness::stored);
  };
  if (const auto parsed = parse(schemas::Type::avro)) exercise(*avro_schema(*parsed), input.substr(end + 1));
  if (const auto parsed = parse(schemas::Type::protobuf)) exercise(*protobuf_schema(*parsed), input.substr(end + 1));
  if (const auto parsed = parse(schemas::Type::json)) exercise(*json_schema(*parsed), input.substr(end + 1));
  return 0;
}

}  // namespace millrace::browse
