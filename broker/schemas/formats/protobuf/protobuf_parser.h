#pragma once

#include <string_view>

#include <google/protobuf/descriptor.pb.h>

#include "broker/schemas/formats/protobuf/file.h"

namespace millrace::schemas {

// Returns whether `text` is a descriptor in base64, and then fills `file`.
bool read_proto_descriptor(std::string_view text, pb::FileDescriptorProto& file);
// Parses the text of a .proto file. The names of types and options stay unresolved.
Status read_proto_text(std::string_view text, pb::FileDescriptorProto& file);

// Repairs what other programs spell differently, and adds the file to the pool. It must be within ProtoFileLimits.
Result<const pb::FileDescriptor*> build_proto_file(pb::FileDescriptorProto& file, pb::DescriptorPool& pool);

// Takes back what build_proto_file() has done to the names of fields.
void restore_field_names(pb::FileDescriptorProto& file);

// It declares the options `confluent.field_meta` and its kin. Whether a text imports it makes no difference.
inline constexpr std::string_view kMetaProto = "confluent/meta.proto";

// The files that a schema may import without a reference.
const pb::DescriptorPool& built_in_protos();

// What protoc makes of a field's name for JSON: `order_id` becomes `orderId`.
std::string proto_camel_case(std::string_view name);

}  // namespace millrace::schemas
