#pragma once

#include <google/protobuf/descriptor.h>

#include "broker/schemas/formats/schema.h"

namespace millrace::schemas {

namespace pb = google::protobuf;

// `schema` must be of the type Protobuf, and owns the result. The file's pool() also finds the referenced files and all
// built-in ones. Their types are not the generated ones, so recognize a well-known type by its full name.
const pb::FileDescriptor& protobuf_file(const Schema& schema);

// The name that the field has in a text. Use it instead of name(), which differs if the library would refuse it.
std::string_view proto_name(const pb::FieldDescriptor& field);

// The label that the field has in a text, or "".
inline std::string_view proto_label(const pb::FieldDescriptor& field) {
  if (field.is_repeated()) return "repeated";
  if (field.is_required()) return "required";
  return field.has_optional_keyword() ? "optional" : "";
}

// All messages of a file with the nested ones, but without the entry types of maps.
std::vector<const pb::Descriptor*> proto_messages(const pb::FileDescriptor& file);

}  // namespace millrace::schemas
