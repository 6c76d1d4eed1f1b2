#pragma once

#include <cstdint>

#include "broker/metadata/image/tiers.h"

// The records of the metadata log from kTieringLevel on. See records.h.
namespace millrace::metadata {

class FieldReader;
class FieldWriter;

struct RemoteLogRecord {
  static constexpr int16_t kType = 22;
  RemoteLog log;  // replaces the log with the same ID
  friend bool operator==(const RemoteLogRecord&, const RemoteLogRecord&) = default;
};
struct RetiredTierRecord {
  static constexpr int16_t kType = 23;
  Uuid tier;
  int32_t partitions = 0;   // the remote logs of these are removed
  bool has_objects = true;  // false: they were deleted, so the ID is forgotten
  friend bool operator==(const RetiredTierRecord&, const RetiredTierRecord&) = default;
};

void write(FieldWriter& out, const RemoteLogRecord& record);
void write(FieldWriter& out, const RetiredTierRecord& record);
void read(FieldReader& in, RemoteLogRecord& record);
void read(FieldReader& in, RetiredTierRecord& record);

// Manifests in the bucket use these encodings, too.
void write(FieldWriter& out, const RemoteSpan& span);
void write(FieldWriter& out, const ObjectId& id);
void read(FieldReader& in, RemoteSpan& span);
void read(FieldReader& in, ObjectId& id);

}  // namespace millrace::metadata
