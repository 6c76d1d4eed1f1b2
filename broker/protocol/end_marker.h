#pragma once

#include <cstdint>
#include <optional>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/strong_id.h"

namespace millrace::protocol {

// The content of a control batch that ends a transaction in one partition (Kafka's EndTxnMarker).
struct EndMarker {
  bool commits = false;            // otherwise it aborts
  int32_t coordinator_epoch = -1;  // leader epoch of the coordinator's partition of __transaction_state
  friend bool operator==(const EndMarker&, const EndMarker&) = default;
};

// The end of one producer's transaction, as its coordinator tells the leaders of the partitions (WriteTxnMarkers).
struct TransactionEnd {
  ProducerId producer = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  EndMarker marker;
  bool has_own_epoch = false;    // KIP-890 (transaction version 2): the epoch is above that of the transaction's data
  Offset only_from = kNoOffset;  // If set, it ends only a transaction that is still open from this offset.
};

inline constexpr size_t kEndMarkerBytesMax = 256;  // of the records of its batch; much more than any writer needs

// Reads the marker from the records of a control batch, which are never compressed. Returns nothing for other control
// records, and for a batch that compaction has emptied.
std::optional<EndMarker> read_end_marker(BytesView records);

// Returns the control batch, with offset 0 and no leader epoch. A log assigns both.
Bytes encode_end_marker(const TransactionEnd& end, Timestamp now_ms);

}  // namespace millrace::protocol
