#pragma once

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"

namespace millrace::storage {

// A producer of a log, as of its last batch there.
struct ActiveProducer {
  ProducerId id;
  ProducerEpoch epoch;
  Sequence last_sequence = kNoSequence;  // none if only the end of a transaction is known
  Timestamp last_timestamp = kNoTimestamp;
  int32_t coordinator_epoch = -1;        // of the last end of a transaction
  Offset transaction_start = kNoOffset;  // first offset of the open transaction
};

}  // namespace millrace::storage
