#pragma once

#include "broker/schemas/formats/schema.h"

// The functions of schema.h for Avro. The texts have passed check_schema_text().
namespace millrace::schemas {

Result<SchemaPointer> parse_avro(std::string_view text, const std::vector<Source>& references, Strictness strictness);
uint64_t sketch_avro(std::string_view text);
Result<std::vector<Finding>> compare_avro(const Schema& reader, const Schema& writer, const Comparison& how,
                                          int64_t& steps_left);

}  // namespace millrace::schemas
