#include "broker/tiering/compaction.h"

#include <algorithm>

#include "broker/metadata/image/tier_damage.h"
#include "broker/protocol/end_marker.h"
#include "broker/protocol/record_batch.h"
#include "broker/replication/replication_config.h"
#include "broker/tiering/block_read.h"
#include "broker/tiering/packing.h"

namespace millrace::tiering {

namespace {

constexpr size_t kMergedObjectsMax = 16, kBlocksAheadMax = 8;
constexpr int64_t kPeriodsPerRetention = 8;

// An object's age is that of its newest record. The oldest can be older by the time for which a segment is open.
bool is_due(const storage::LogConfig& config, uint64_t clean_bytes, uint64_t dirty_bytes, int64_t age_ms) {
  const bool is_overdue = age_ms >= config.compaction_lag_ms_max - std::min(config.roll_ms(), config.tier.segment_ms);
  return dirty_bytes != 0 &&
         (is_overdue ||
          static_cast<double>(dirty_bytes) > config.min_dirty_ratio * static_cast<double>(clean_bytes + dirty_bytes));
}

}  // namespace

bool may_need_compaction(const replication::TierState& state, Timestamp now_ms) {
  const RemoteLog& log = state.remote;
  const uint64_t dirty = std::min(log.dirty_bytes, log.all.bytes);
  return state.compaction && !log.empty() && metadata::damaged_to(log) == Offset{0} &&
         is_due(*state.compaction, log.all.bytes - dirty, dirty, now_ms - log.dirty_since);
}

Compaction::Compaction(const Context& context, Bucket& bucket, Manifests& manifests,
                       const replication::TierState& state)
    : id(state.remote.id),
      context_(context),
      bucket_(bucket),
      manifests_(manifests),
      epoch_(state.leader_epoch),
      config_(*state.compaction),
      now_ms_(context.clock->earliest_ms()),
      latest_ms_(context.clock->wall_ms()) {}

bool Compaction::fits(const replication::TierState& state) const {
  return state.role == replication::TierState::Role::leads && state.leader_epoch == epoch_ && state.compaction &&
         state.compaction->compaction_lag_ms_min == config_.compaction_lag_ms_min &&
         metadata::damaged_to(state.remote) == Offset{0};
}

Task<Status> Compaction::step(const RemoteLog& log, Revision& revision) {
  ENSURE(log.id == id && !position_.is_done);
  next_position_ = position_;
  next_position_.at = std::max(position_.at, log.all.base);
  mapped_to_ = std::max({mapped_to_, log.cleaned_to, log.start});
  if (!map_) return plan(log);
  return mapped_to_ < end_ ? map_next(log) : replace_next(log, revision);
}

bool Compaction::advance() {
  position_ = next_position_;
  return !position_.is_done;
}

Task<Status> Compaction::plan(const RemoteLog& log) {
  uint64_t cleanable = 0, dirty = 0;
  Timestamp oldest = now_ms_;
  end_ = mapped_to_;
  for (Offset at = end_; at < log.end();) {
    CO_TRY_ASSIGN(const ObjectEntry object, co_await manifests_.find(log, at));
    const bool is_too_young =
        config_.compaction_lag_ms_min > 0 && now_ms_ - object.span.ages_from <= config_.compaction_lag_ms_min;
    if (end_ == at && is_too_young) rest_since_ = object.span.ages_from;
    if (end_ == at && !is_too_young) {
      end_ = object.span.end;
      cleanable += object.span.bytes;
      oldest = std::min(oldest, object.span.ages_from);
    }
    dirty += object.span.bytes;
    at = object.span.end;
  }
  next_position_.is_done = !is_due(config_, log.all.bytes - dirty, cleanable, now_ms_ - oldest);
  if (next_position_.is_done) co_return ok();
  mapped_bytes_ = log.dirty_bytes - std::min(log.dirty_bytes, dirty);  // corrects the estimate
  const storage::OffsetMap::HashKey key{context_.random->next(), context_.random->next()};
  map_.emplace(static_cast<size_t>(context_.setting(replication::kCleanerDedupeBufferSize)),
               static_cast<uint64_t>(end_.value() - mapped_to_.value()), key);
  co_return ok();
}

Task<Result<AbortedList>> Compaction::read_object(const ObjectEntry& object, const Visit& visit) {
  last_read_ = object.span.base;
  CO_TRY_ASSIGN(const AbortedList aborted, co_await bucket_.read_aborted(id, object));
  const storage::AbortedIndex index(aborted);
  std::list<Task<Result<Bytes>>> reads;
  for (size_t next = 0; next < object.blocks.size() || !reads.empty(); reads.pop_front()) {
    while (next < object.blocks.size() && reads.size() < kBlocksAheadMax)
      reads.push_back(bucket_.read_block(id, object, next++));
    Task<Result<Bytes>>& first = reads.front();
    CO_TRY_ASSIGN(const Bytes block, co_await first);
    for (size_t at = 0; at < block.size();) {  // The batches were verified before they got the block's checksum.
      CO_TRY_ASSIGN(const protocol::BatchHeader header, header_at(block, at));
      const bool is_aborted = header.has(protocol::kTransactionalBit) && !header.has(protocol::kControlBit) &&
                              index.find(header.producer_id, header.base_offset) != nullptr;
      CO_TRY(visit(header, block.slice(at, header.total_bytes()), is_aborted));
      at += header.total_bytes();
    }
    co_await after(bucket_.loop(), Duration::zero());  // uploads and backups need the loop, too
  }
  co_return aborted;
}

Status Compaction::map_batch(const protocol::BatchHeader& header, const Bytes& batch) {
  if (header.has(protocol::kControlBit) || header.record_count == 0 || header.base_offset >= end_) return ok();
  TRY_ASSIGN(const Bytes records, protocol::records_of(header, batch));
  protocol::RecordCursor cursor(records.view());
  for (int32_t i = 0; i < header.record_count; ++i) {
    TRY_ASSIGN(const protocol::RecordView record, cursor.next());
    const Offset offset = header.base_offset.next(record.offset_delta);
    if (offset < mapped_to_ || offset >= end_ || !record.key) continue;
    mapped_to_ = offset;
    if (!map_->put(*record.key, offset)) end_ = offset;  // a later pass cleans the rest
  }
  return ok();
}

Task<Status> Compaction::map_next(const RemoteLog& log) {
  CO_TRY_ASSIGN(const ObjectEntry object, co_await manifests_.find(log, mapped_to_));
  const Visit visit = [this](const protocol::BatchHeader& header, const Bytes& batch, bool is_aborted) {
    return is_aborted ? ok() : map_batch(header, batch);
  };
  CO_TRY(co_await read_object(object, visit));
  mapped_to_ = object.span.end;
  if (mapped_to_ <= end_) mapped_bytes_ += object.span.bytes;
  if (mapped_to_ > end_) rest_since_ = object.span.ages_from;
  co_return ok();
}

void Compaction::Output::add(const Bytes& batch) {
  batches.insert(batches.end(), batch.view().begin(), batch.view().end());
  empty_batch.reset();
}

// Replicas get the state of producers from snapshots, so their last batches need not stay.
void Compaction::Output::cover(const protocol::BatchHeader& removed) {
  const bool extends = empty_batch && empty_batch->leader_epoch == removed.leader_epoch &&
                       removed.last_offset().value() - empty_batch->base_offset.value() < INT32_MAX;
  if (extends) batches.resize(batches.size() - empty_batch->total_bytes());
  const Bytes empty = storage::make_empty_batch(extends ? empty_batch->base_offset : removed.base_offset,
                                                removed.last_offset(), removed.leader_epoch);
  add(empty);
  empty_batch = protocol::BatchHeader::decode(empty.data());
  has_changed = has_changed || removed.record_count != 0;
}

Status Compaction::copy_batch(const protocol::BatchHeader& header, const Bytes& batch, bool is_aborted,
                              Output& output) {
  using Kind = storage::FilteredBatch::Kind;
  std::set<ProducerId>& with_data = next_position_.with_data;
  const bool is_control = header.has(protocol::kControlBit);
  const storage::FilterRule rule{.newest = *map_,
                                 .below = end_,
                                 .now_ms = now_ms_,
                                 .latest_ms = latest_ms_,
                                 .delete_retention_ms = config_.delete_retention_ms,
                                 .batch_bytes_max = static_cast<size_t>(std::max(config_.batch_bytes_max, 0)),
                                 .is_aborted = is_aborted,
                                 .is_needed = is_control && with_data.erase(header.producer_id) != 0};
  TRY_ASSIGN(const storage::FilteredBatch filtered, filter_batch(header, batch, rule));
  // The map lacks the keys from `end_` on, and a transaction that has kept records needs its marker.
  ENSURE(filtered.kind == Kind::unchanged || (header.base_offset < end_ && !rule.is_needed));
  if (filtered.kind == Kind::emptied) {
    output.cover(header);
    return ok();
  }
  if (!is_control && header.has(protocol::kTransactionalBit)) with_data.insert(header.producer_id);
  if (filtered.kind == Kind::unchanged) output.add(batch);
  for (const Bytes& rewritten : filtered.batches) output.add(rewritten);
  output.has_changed = output.has_changed || filtered.kind == Kind::rewritten;
  return ok();
}

Task<Status> Compaction::replace_next(const RemoteLog& log, Revision& revision) {
  ENSURE(map_.has_value() && mapped_to_ >= end_);
  const auto object_bytes = static_cast<size_t>(config_.tier.segment_bytes);
  // Retention removes whole objects by their newest record, so only objects of the same period are merged.
  const int64_t period_ms =
      config_.delete_old && config_.retention_ms >= 0 ? config_.retention_ms / kPeriodsPerRetention + 1 : INT64_MAX;
  Offset& at = next_position_.at;
  Output output;
  const Visit visit = [&](const protocol::BatchHeader& header, const Bytes& batch, bool is_aborted) {
    return copy_batch(header, batch, is_aborted, output);
  };
  ObjectEntry merged, last;
  AbortedList aborted;  // Only the last object can keep aborted records.
  size_t count = 0;
  for (; at < end_ && count < kMergedObjectsMax && output.batches.size() < object_bytes / 2; ++count) {
    CO_TRY_ASSIGN(ObjectEntry object, co_await manifests_.find(log, at));
    if (count != 0 && output.batches.size() + object.span.bytes > object_bytes / 2 * 3) break;
    if (count != 0 && object.span.ages_from / period_ms != last.span.ages_from / period_ms) break;
    if (count == 0) merged = {.span = {.base = object.span.base}, .previous = object.previous};
    CO_TRY_ASSIGN(aborted, co_await read_object(object, visit));
    merged.span.ages_from = std::max(merged.span.ages_from, object.span.ages_from);
    at = object.span.end;
    last = std::move(object);
  }
  CO_TRY(co_await revision.open());
  next_position_.is_done = at >= end_;
  if (next_position_.is_done) revision.set_cleaned(end_, mapped_bytes_, rest_since_);
  if (count <= 1 && !output.has_changed) co_return ok();

  std::optional<storage::LogHistory> history;
  if (last.history_at < last.blocks_at) {
    CO_TRY_ASSIGN(history, co_await bucket_.read_history(id, last));
  }
  merged.id = revision.new_id();
  merged.id.random = (last.id.random & kInheritedBits) | (merged.id.random & ~kInheritedBits);
  merged.last_epoch = last.last_epoch;
  CO_TRY_ASSIGN(const PackedObject packed,
                pack_batches(merged, output.batches, object_bytes, std::move(aborted), history));
  if (packed.entry.span.end != last.span.end)
    co_return Error{Errc::corrupt, "object " + bucket_.folder() + key_of(id, last) + " has other offsets than its key"};
  output = {};
  CO_TRY(co_await revision.put(packed.entry, packed.content));
  co_return co_await revision.replace(packed.entry);
}

}  // namespace millrace::tiering
