#pragma once

#include <cstdint>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/uuid.h"

namespace millrace::storage {

enum class RecordSide : uint8_t { key, value };

// How a key or a value names its schema, as Confluent's serializers write it in a prefix or in a header: the byte 0 and
// an ID, or the byte 1 and a GUID.
struct SchemaTag {
  static constexpr int64_t kNone = -1, kGuid = -2;
  int64_t id = kNone;
  Uuid guid{};
};

// Judges the schema tags of one batch. They are read in the pass that checks the records, so the batch is decompressed
// only once.
class SchemaRule {
 public:
  virtual ~SchemaRule() = default;
  virtual bool covers(RecordSide side) const = 0;
  // It is not called for null, or if the previous record had the same tag.
  virtual void see(RecordSide side, const SchemaTag& tag, int32_t record) = 0;
  // Called last, for a batch that is valid otherwise. `bad` may be null, and receives the offending records.
  virtual Status verdict(std::vector<int32_t>* bad) = 0;
};

}  // namespace millrace::storage
