#include "broker/tiering/time_search.h"

#include <algorithm>

#include "broker/tiering/block_read.h"

namespace millrace::tiering {
namespace {

// The summaries of the first page, object and block include records that have been deleted.
Task<Result<Timestamp>> largest_timestamp(Bucket& bucket, Manifests& manifests, const RemoteLog& log, Offset from) {
  if (from <= log.all.base) co_return log.all.max_timestamp;
  CO_TRY_ASSIGN(const ObjectEntry first, co_await manifests.find(log, from));
  const size_t index = first.block_with(from);
  CO_TRY_ASSIGN(const Bytes batches, co_await bucket.read_block(log.id, first, index));
  CO_TRY_ASSIGN(Timestamp newest, max_timestamp_in_block(batches, from));
  for (size_t i = index + 1; i < first.blocks.size(); ++i) newest = std::max(newest, first.blocks[i].max_timestamp);
  const auto add_later = [&](const auto& entries) {
    for (const auto& entry : entries) {
      if (entry.span.base > from) newest = std::max(newest, entry.span.max_timestamp);
    }
  };
  CO_TRY_ASSIGN(const ManifestPointer manifest, co_await manifests.load(log.id, log.manifest));
  add_later(manifest->pages);
  add_later(manifest->objects);
  for (const PageEntry& entry : manifest->pages) {
    if (entry.span.base > from || entry.span.end <= from) continue;
    CO_TRY_ASSIGN(const ManifestPointer page, co_await manifests.load(log.id, entry.id));
    add_later(page->objects);
  }
  co_return newest;
}

}  // namespace

Task<TimeSearchResult> search_time(Bucket& bucket, Manifests& manifests, TimeSearch search) {
  std::optional<storage::TimestampOffset> found;
  if (!search.time) {
    CO_TRY_ASSIGN(search.time, co_await largest_timestamp(bucket, manifests, search.log, search.from));
  }
  while (!found && *search.time >= 0) {
    const Result<ObjectEntry> object = co_await manifests.find(search.log, search.from, *search.time);
    if (!object && object.error().code == Errc::offset_out_of_range) break;
    if (!object) co_return object.error();
    if (object->span.base >= search.below) break;
    for (size_t i = object->block_with(search.from); !found && i < object->blocks.size(); ++i) {
      if (object->blocks[i].max_timestamp < *search.time) continue;
      CO_TRY_ASSIGN(const Bytes batches, co_await bucket.read_block(search.log.id, *object, i));
      CO_TRY_ASSIGN(found, find_in_block(batches, *search.time, search.from));
    }
    search.from = object->span.end;
  }
  if (found && found->offset >= search.below) found.reset();
  co_return found;
}

}  // namespace millrace::tiering
