#pragma once

#include "cli/browse/schema.h"

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace millrace::browse {

// Decodes Protobuf's wire format, as Schema::write() does. It builds no DynamicMessage, whose memory has no bound: two
// bytes of input can make a message with hundreds of fields.
Status write_protobuf(const google::protobuf::Descriptor& type, std::string_view bytes, JsonWriter& out);

}  // namespace millrace::browse
