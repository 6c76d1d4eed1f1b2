#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "broker/schemas/formats/schema.h"
#include "cli/browse/json_text.h"
#include "cli/browse/json_writer.h"

namespace millrace::browse {

inline constexpr int kNestingMax = 100;  // of decoded values
inline constexpr int kExampleDepthMax = 6;

struct SchemaId {
  int32_t number = 0;
  std::string guid{};  // as text; if it is not empty, it replaces the number

  std::string to_string() const { return guid.empty() ? std::to_string(number) : guid; }
  friend auto operator<=>(const SchemaId&, const SchemaId&) = default;
};

// What follows the ID of a schema.
struct Payload {
  std::string_view bytes;
  std::optional<std::string_view> in_header{};  // the rest of the header, if the ID is in one
};

struct Encoded {
  std::string indexes{};  // of the Protobuf message; they follow the ID of the schema
  std::string bytes{};
};

// Converts keys and values to and from JSON, as docs/guides/records.md describes. Immutable and thread-safe. The
// context of an error is a clause.
class Schema {
 public:
  virtual ~Schema() = default;
  virtual std::string_view format() const = 0;
  // Stops without an error when the output is cut. Error: malformed.
  virtual Status write(const Payload& payload, JsonWriter& out) const = 0;
  // The full name of the payload's Avro type or Protobuf message, or "".
  virtual std::string type_of(const Payload& /*payload*/) const { return {}; }
  // The Protobuf messages, or the branches of an Avro schema that is a union.
  virtual std::vector<std::string> types() const { return {}; }
  // Whether `type` has to accompany its JSON, because encode() would otherwise choose another one.
  virtual bool needs_name(std::string_view /*type*/) const { return false; }
  // `type` is one of types(), or "". Error: invalid_argument, which names the field.
  virtual Result<Encoded> encode(const JsonValue& value, const std::string& type) const = 0;
  // Writes a value for people to fill in.
  virtual void write_example(const std::string& type, JsonWriter& out) const = 0;
};

std::shared_ptr<const Schema> avro_schema(schemas::SchemaPointer parsed);
std::shared_ptr<const Schema> protobuf_schema(schemas::SchemaPointer parsed);
// Decoding does not need the parsed schema, so only encode() reports its error.
std::shared_ptr<const Schema> json_schema(Result<schemas::SchemaPointer> parsed);

}  // namespace millrace::browse
