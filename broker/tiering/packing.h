#pragma once

#include "broker/objects/object_store.h"
#include "broker/tiering/context.h"
#include "broker/tiering/keys.h"

namespace millrace::tiering {

struct PackedObject {
  ObjectEntry entry;
  objects::Content content;
};

// Verifies and indexes the first batches of `range`, up to `bytes_max` but at least one, and removes them from it. The
// object has the ID, the predecessor and the base of `name`, which lies in the first batch. It refers to the segment's
// file, and holds no records in memory. After the error corrupt, range.base is the offset of the damaged batch.
Result<PackedObject> pack_object(storage::SealedRange& range, const ObjectName& name, size_t bytes_max,
                                 Timestamp now_ms);

// The same on a disk thread.
io::Task<Result<PackedObject>> pack_object(const Context& context, storage::SealedRange& range, ObjectName name,
                                           size_t bytes_max, Timestamp now_ms);

// Makes an object of verified batches. `entry` has its ID, predecessor, base, age and last leader epoch.
// Leaves out the batches that end before the base. Error: corrupt if there are no others.
Result<PackedObject> pack_batches(ObjectEntry entry, BytesView batches, size_t object_bytes, AbortedList aborted,
                                  const std::optional<storage::LogHistory>& history);

// Like pack_object(), but returns the batches themselves.
Result<Bytes> take_batches(storage::SealedRange& range, size_t bytes_max);

// The CRC-32C of two pieces together, from their own.
uint32_t combine_crc32c(uint32_t first, uint32_t second, uint64_t second_bytes);

}  // namespace millrace::tiering
