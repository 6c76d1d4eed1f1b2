#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/storage/log_config.h"

namespace millrace::storage {

class SchemaRule;

// Whether a batch may be the first of a transaction in this log, because the transaction's coordinator knows of it.
enum class TransactionStart : uint8_t { no, at_any_sequence, at_sequence_zero };

// A client's batch that passed every check that does not need the log.
struct CheckedBatch {
  Bytes bytes;
  int32_t record_count = 0;
  Timestamp log_append_time_ms = kNoTimestamp;
  TransactionStart opens = TransactionStart::no;
};

inline constexpr size_t kBadRecordsMax = 1000;  // bad records that an error lists at most

// Does the part of an append that needs neither the log nor its mutex. Checks size, CRC, structure, records and
// timestamps; compressed records are decompressed with bounded memory. Corrects in place the fields that clients may
// get wrong and readers rely on: timestamp type, largest timestamp and the CRC over them. So the caller must hold the
// bytes of `batch` alone. If the batch does not have the topic's codec (LogConfig::codec), returns a recompressed
// batch.
//
// Errors: those of Log that depend only on the batch. `bad`, if given, receives the indexes of the offending records.
// Refuses transactional batches unless the client has named a transaction. A batch that `schemas` refuses is unchanged.
enum class Transactional : uint8_t { refused, allowed };
Result<CheckedBatch> check_client_batch(Bytes batch, const LogConfig& config, Timestamp now_ms,
                                        std::vector<int32_t>* bad = nullptr,
                                        Transactional transactional = Transactional::refused,
                                        SchemaRule* schemas = nullptr);

}  // namespace millrace::storage
