#pragma once

#include "cli/browse/schema.h"
#include "cli/browse/serde/protobuf_types.h"

namespace millrace::browse::proto {

// Decodes Protobuf's wire format, as Schema::write() does. It builds no DynamicMessage, whose memory has no bound: two
// bytes of input can make a message with hundreds of fields.
Status decode(const Type& type, std::string_view bytes, JsonWriter& out);

}  // namespace millrace::browse::proto
