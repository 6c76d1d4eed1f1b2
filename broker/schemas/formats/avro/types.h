#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/schemas/formats/common/json_node.h"
#include "broker/schemas/formats/schema.h"

// The types of a parsed Avro schema. They form a graph with cycles and long chains, so bound any recursion over it.
namespace millrace::schemas {

struct AvroType;

// An attribute that is an array or an object has its JSON in `text`, because its items would take 50 times as much.

struct AvroField {
  std::string name;
  const AvroType* type = nullptr;
  std::string default_json;  // empty if there is no default; in a stored schema it may not fit the type
  std::vector<std::string> aliases;
  std::vector<JsonNode> attributes;  // `doc`, `order` and custom properties
};

struct AvroType {
  enum class Kind : uint8_t {
    null,
    boolean,
    int32,
    int64,
    float32,
    float64,
    bytes,
    string,
    record,
    enumeration,
    fixed,
    array,
    map,
    choice,  // a union
  };

  Kind kind = Kind::null;
  bool is_error = false;                  // a record that was declared as an `error`
  bool is_referenced = false;             // defined by a referenced schema
  int32_t size = 0;                       // of a fixed
  int32_t precision = 0;                  // of a decimal; 0 if it is missing, and -1 if it is not a natural number
  int32_t scale = 0;                      // likewise
  std::string name;                       // the full name of a record, enum or fixed
  std::string logical_type;               // as given, even if it is unknown or does not suit the kind
  std::vector<const AvroType*> children;  // the branches of a union, or the one element type of an array or map
  std::vector<AvroField> fields;
  std::vector<std::string> symbols;
  std::vector<uint32_t> by_name;  // the indexes of the fields or symbols, in the order of their names
  std::optional<std::string> default_symbol;
  std::vector<std::string> aliases;  // full names
  std::vector<JsonNode> attributes;  // `doc` and custom properties

  bool is_primitive() const { return kind <= Kind::string; }
  bool is_named() const { return kind == Kind::record || kind == Kind::enumeration || kind == Kind::fixed; }
  // The full name, or else a word such as "long" or "array". Avro's JSON encoding names a union's branch like this.
  std::string_view label() const;
  // The name of a field or symbol, and the reverse.
  const std::string& member_name(uint32_t index) const { return fields.empty() ? symbols[index] : fields[index].name; }
  std::optional<uint32_t> index_of(std::string_view member) const;
};

// The word for a kind in a schema, and the reverse.
std::string_view avro_keyword(AvroType::Kind kind);
std::optional<AvroType::Kind> avro_kind(std::string_view keyword);

// The parts of a full name after and before its last dot.
std::string_view avro_simple_name(std::string_view name);
std::string_view avro_namespace(std::string_view name);

// Whether the specification gives this key a meaning in a type or in a field. Other keys are custom properties.
bool is_avro_type_key(std::string_view key);
bool is_avro_field_key(std::string_view key);

// `schema` must be of the type Avro, and owns the result.
const AvroType& avro_root(const Schema& schema);

}  // namespace millrace::schemas
