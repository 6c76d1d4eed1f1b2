#pragma once

#include "cli/browse/schema.h"

namespace millrace::browse {

struct AvroType {
  enum class Kind : uint8_t {
    null,
    boolean,
    integer,
    float32,
    float64,
    bytes,
    string,
    fixed,
    enumeration,
    array,
    map,
    record,
    choice
  };
  Kind kind = Kind::null;
  std::vector<std::string> names{};         // of fields or symbols
  std::vector<const AvroType*> children{};  // fields, branches of a union, or the one type of all items
  size_t size = 0;                          // of a fixed
  std::optional<size_t> scale{};            // of a decimal
};

// Decodes Avro's binary encoding, as Schema::write() does.
Status write_avro(const AvroType& type, std::string_view bytes, JsonWriter& out);

}  // namespace millrace::browse
