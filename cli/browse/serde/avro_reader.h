#pragma once

#include "cli/browse/schema.h"
#include "cli/browse/serde/avro_types.h"

namespace millrace::browse::avro {

// Decodes Avro's binary encoding, as Schema::write() does.
Status decode(const Type& type, std::string_view bytes, JsonWriter& out);

}  // namespace millrace::browse::avro
