#pragma once

#include <string>

#include "cli/browse/decoder.h"

// The JSON lines that `records consume` prints and that the console exports. docs/guides/records.md describes them.
namespace millrace::browse {

// The line has no line feed. A key or value that cannot be decoded appears as its bytes. Returns "" if the
// line is longer than `bytes_max`.
std::string record_line(int32_t partition, const Record& record, Decoder& decoder, size_t bytes_max = SIZE_MAX / 2);

}  // namespace millrace::browse
