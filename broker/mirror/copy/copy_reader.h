#pragma once

#include "broker/mirror/context.h"

namespace millrace::mirror {

// Reads committed batches of a partition that this broker leads, also from the bucket.
Task<Result<ReadResponse>> read_copy(const Context& context, ReadRequest request);

// Verifies the checksums of whole batches, and returns their headers. Error: corrupt.
Result<std::string> headers_of(const Bytes& batches);

}  // namespace millrace::mirror
