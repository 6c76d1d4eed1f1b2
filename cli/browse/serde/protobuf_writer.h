#pragma once

#include <string>

#include "cli/browse/json_text.h"
#include "cli/browse/serde/protobuf_types.h"

namespace millrace::browse::proto {

// The reverse of decode(). It also accepts the JSON names of fields. The bytes are those of Google's libraries, so that
// a key lands in the same partition: fields in the order of their numbers, and no zeros without presence.
Result<std::string> encode(const Type& type, const JsonValue& value);

}  // namespace millrace::browse::proto
