#pragma once

#include "broker/schemas/formats/schema.h"

// The functions of schema.h for JSON Schema. The texts have passed check_schema_text().
namespace millrace::schemas {

Result<SchemaPointer> parse_json(std::string_view text, const std::vector<Source>& references, Strictness strictness);
uint64_t sketch_json(std::string_view text);
Result<std::vector<Finding>> compare_json(const Schema& reader, const Schema& writer, const Comparison& how,
                                          int64_t& steps_left);

}  // namespace millrace::schemas
