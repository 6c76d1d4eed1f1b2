#pragma once

#include "broker/mirror/copy/fetcher.h"

namespace millrace::mirror {

// Reads a copy and its source from their starts, and returns the offset of a record whose key the source has deleted
// (see LostKeys), or nothing. `source` must be ready for use. After an error, the check can be repeated.
Task<Result<std::optional<Offset>>> check_keys(const Context& context, Source& source, Pace& pace,
                                               std::shared_ptr<const PartitionCopy> copy);

}  // namespace millrace::mirror
