#pragma once

#include <cstddef>

#include "broker/base/bytes.h"
#include "broker/base/strong_id.h"

namespace millrace::storage {

// The intact prefix of a run of stored batches.
struct IntactBatches {
  size_t bytes = 0;         // size of the whole, intact batches
  Offset end;               // the offset after the last intact batch
  const char* reason = "";  // what is wrong after the prefix; empty: nothing
};

// Checks `batches`, read from a log and starting at offset `first`. Has no side effects; computes the checksum of all
// bytes.
IntactBatches find_intact(BytesView batches, Offset first);

}  // namespace millrace::storage
