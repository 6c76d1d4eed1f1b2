#pragma once

#include "broker/schemas/formats/schema.h"

// The functions of schema.h for Protobuf. The texts have passed check_schema_text().
namespace millrace::schemas {

Result<SchemaPointer> parse_protobuf(std::string_view text, const std::vector<Source>& references,
                                     Strictness strictness);
Result<SchemaPointer> parse_protobuf_beside(const Schema& sibling, std::string_view text, Strictness strictness);
size_t count_proto_tokens(std::string_view text);
uint64_t sketch_protobuf(std::string_view text);
Result<std::vector<Finding>> compare_protobuf(const Schema& reader, const Schema& writer, const Comparison& how,
                                              int64_t& steps_left);

}  // namespace millrace::schemas
