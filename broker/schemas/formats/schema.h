#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

// Parses and compares schemas of Avro, Protobuf and JSON Schema. Nothing here does I/O, and all input is untrusted.
namespace millrace::schemas {

inline constexpr size_t kTextBytesMax = size_t{1} << 20;     // of one schema
inline constexpr size_t kReferencesMax = 1000;               // of one schema, with the indirect ones
inline constexpr size_t kSourcesBytesMax = size_t{8} << 20;  // of one schema with all that it references
inline constexpr int64_t kComparisonStepsMax = 20'000'000;   // of two schemas

enum class Type : uint8_t { avro, protobuf, json };
std::string_view name_of(Type type);  // AVRO, PROTOBUF or JSON
std::optional<Type> type_named(std::string_view name);

// A referenced schema. `name` is a type's full name in Avro, an import path in Protobuf, and a `$ref` in JSON Schema.
struct Source {
  std::string_view name;
  std::string_view text;
};

enum class Strictness : uint8_t {
  stored,  // accepts what other registries have accepted, such as invalid names and defaults
  fresh,
};

// A parsed schema. It is immutable and thread-safe, and does not refer to its sources.
class Schema {
 public:
  virtual ~Schema() = default;
  virtual Type type() const = 0;
  // The text that a registry stores for a new schema. Protobuf text stays as it was given unless it is normalized.
  virtual std::string text(bool normalizes) const = 0;
  // Two schemas with the same references are equal if these strings are. Layout never counts. Schemas that are equal
  // without normalization are also equal with it.
  virtual std::string identity(bool normalizes) const = 0;
  // Avro: the identity that the schema would have if it defined its referenced types itself. Otherwise "".
  virtual std::string expanded_identity(bool /*normalizes*/) const { return {}; }
  // Protobuf: the FileDescriptorProto in base64. Otherwise "".
  virtual std::string serialized() const { return {}; }
  // The names that the record name strategies use: of the Avro type or the branches of its union, of all Protobuf
  // messages, or the `title` of a JSON Schema.
  virtual std::vector<std::string> record_names() const = 0;
  // An estimate of its memory, without that of the references which it shares with a sibling.
  virtual size_t bytes() const = 0;
  // Avro: like text(), but it also defines the referenced types. Otherwise "".
  virtual std::string expanded_text() const { return {}; }
};
using SchemaPointer = std::shared_ptr<const Schema>;

// `references` has the indirect ones too, and each comes after those that it uses. Protobuf may be text or a
// FileDescriptorProto in base64. Errors: message_too_large for a size above its limit, and otherwise malformed. Their
// context is a clause that names the place and the cause. A `sibling` is a Protobuf schema with the same references,
// which are then not parsed again.
Result<SchemaPointer> parse(Type type, std::string_view text, const std::vector<Source>& references,
                            Strictness strictness, const Schema* sibling = nullptr);

// About the number of JSON values or Protobuf tokens, found in a small part of the time that parsing takes. The time
// and the memory of parsing are in proportion to it.
size_t count_elements(Type type, std::string_view text);

// A hash of the text alone, which is much faster than parsing. Texts whose schemas can have the same normalized
// identity have the same sketch, so a registry parses only the stored schemas with the sketch of a new one.
uint64_t sketch(Type type, std::string_view text);

struct Finding {
  std::string path;         // such as "Order.customer.email"
  std::string reason;       // a sentence that speaks of "the new schema" and "the old schema"
  std::string remedy;       // a sentence
  bool is_warning = false;  // The schemas are compatible nevertheless.
};

struct Comparison {
  bool reader_is_new = true;  // BACKWARD; otherwise FORWARD
  bool is_lenient = false;    // compatibilityPolicy=LENIENT, for JSON Schema
};

// Returns why `reader` cannot read data of `writer`: at most 20 findings, with the warnings last. Both have the same
// type. It subtracts its work from `steps_left`, and fails with message_too_large if that does not suffice.
Result<std::vector<Finding>> compare(const Schema& reader, const Schema& writer, const Comparison& how,
                                     int64_t& steps_left);

}  // namespace millrace::schemas
