#pragma once

#include <string>

#include "broker/schemas/formats/avro/types.h"

namespace millrace::schemas {

struct AvroStyle {
  bool normalizes = false;
  bool is_identity = false;
  bool expands_references = false;
};

// Prints a schema as Apache Avro for Java does, with each named type defined at its first use. Returns "" if that
// nests the types too deeply.
std::string print_avro(const AvroType& root, AvroStyle style);

}  // namespace millrace::schemas
