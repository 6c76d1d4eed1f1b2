#include "broker/backup/writer.h"

#include "broker/base/crc32c.h"
#include "broker/tiering/packing.h"

namespace millrace::backup {

Task<Done> Writer::wait_for_puts(size_t running_max) {
  for (; puts_.size() > running_max; puts_.pop_front()) {
    Completion<Status>& oldest = puts_.front();
    const Status stored = co_await oldest;
    if (stored_) stored_ = stored;
  }
  co_return {};
}

void Writer::put(const std::string& key, objects::Content content) {
  if (!stored_) return;
  context_.counted->uploaded_bytes.add(content.size());
  puts_.push_back(repository_.bucket.put(key, std::move(content)));
}

Task<Done> Writer::close_pack() {
  constexpr size_t kPacksInMemoryMax = 4;
  if (extents_.empty()) co_return {};
  size_t listed_bytes = 0;
  for (const Extent& extent : extents_) listed_bytes += extent.bytes;
  ENSURE(listed_bytes == batches_.size());  // A reader finds an extent by adding up the earlier ones.
  const ObjectId id{time_, context_.random->next()};
  const Bytes list = tiering::encode_section(std::string(encode_value(extents_).text()), id);
  packs_.push_back({id, static_cast<uint32_t>(list.size()), static_cast<uint32_t>(batches_.size())});
  Bytes whole = Bytes::uninitialized(list.size() + batches_.size());
  std::copy(batches_.begin(), batches_.end(), std::copy_n(list.data(), list.size(), whole.mutable_data()));
  extents_.clear();
  batches_.clear();
  put(pack_key(id), objects::content_of(std::move(whole)));
  co_return co_await wait_for_puts(kPacksInMemoryMax - 1);
}

Task<Status> Writer::pack(PartitionPlan& plan, TimePoint deadline) {
  ENSURE(!plan.archives && (plan.ranges.empty() || plan.mark.end == plan.ranges.back().end));
  if (context_.clock->now() > deadline && plan.next.packed.end >= plan.before.packed.end) co_return ok();
  const size_t pack_bytes = context_.object_bytes / 2;
  for (storage::SealedRange& range : plan.ranges) {
    while (range.base < range.end && stored_) {
      const auto take = [&] { return tiering::take_batches(range, pack_bytes / 4); };
      CO_TRY_ASSIGN(const Bytes batches, co_await context_.when_cached(take));
      if (batches.size() > objects::kObjectBytesMax - pack_bytes)
        co_return Error{Errc::message_too_large, "a record batch is too large"};
      if (batches_.size() + batches.size() > pack_bytes) co_await close_pack();
      extents_.push_back({plan.id, range.base, static_cast<uint32_t>(batches.size()), crc32c(batches.view())});
      batches_.insert(batches_.end(), batches.view().begin(), batches.view().end());
      plan.next.packed_bytes += batches.size();
    }
    plan.next.packed = plan.mark;
    if (plan.next.packed_since == 0) plan.next.packed_since = time_;
    if (plan.next.unarchived_since == 0) plan.next.unarchived_since = time_;
  }
  co_return ok();
}

Task<Status> Writer::archive(PartitionPlan& plan, TimePoint deadline) {
  PartitionBackup& next = plan.next;
  const Offset end_min = next.archived == plan.before.archived ? plan.before.packed.end : Offset{0};
  next.unarchived_since = 0;
  for (storage::SealedRange& range : plan.ranges) {
    while (range.base < range.end) {
      co_await wait_for_puts(parallel_ - 1);
      if (!stored_ || (context_.clock->now() > deadline && next.archived.end >= end_min)) co_return ok();
      const tiering::ObjectName name{
          .id = {time_, context_.random->next()}, .base = next.archived.end, .previous = next.last_object};
      CO_TRY_ASSIGN(tiering::PackedObject object,
                    co_await tiering::pack_object(context_, range, name, context_.object_bytes, time_));
      put(key_of(plan.id, object.entry), std::move(object.content));
      next.packed = next.archived =
          range.base == plan.mark.end ? plan.mark : storage::LogMark{range.base, object.entry.last_epoch};
      ENSURE(next.archived.end == object.entry.span.end);  // A restore finds the last object by this offset.
      next.last_object = name.id.random;
      next.archived_bytes += object.entry.span.bytes;
      ++next.archived_objects;
    }
    range.file.source.reset();  // The disk may be waiting for the space of a deleted segment.
  }
  co_return ok();
}

Task<Result<std::vector<Pack>>> Writer::finish() {
  ENSURE(extents_.empty() && batches_.empty());  // The plans already count the records of an open pack.
  co_await wait_for_puts(0);
  if (!stored_) co_return stored_.error();
  co_return packs_;
}

}  // namespace millrace::backup
