#pragma once

#include <string>

#include "cli/browse/json_text.h"
#include "cli/browse/serde/avro_types.h"

namespace millrace::browse::avro {

// The reverse of decode(). Missing fields get their defaults, and a union needs the name of its branch only if the
// value fits several. If `type` is a union, `branch` may name it.
Result<std::string> encode(const Type& type, const JsonValue& value, const std::string& branch);

}  // namespace millrace::browse::avro
