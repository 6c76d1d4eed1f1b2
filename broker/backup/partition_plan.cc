#include "broker/backup/partition_plan.h"

#include <algorithm>

#include "broker/replication/backed_up_log.h"

namespace millrace::backup {

namespace {

// Few records are copied from pack to pack this often before they get an object of their own.
constexpr int64_t kRepacksMax = 36;
constexpr uint64_t kRepackedShare = 32;  // of the size of an object
constexpr uint32_t kSmallObjectsMax = 24;
constexpr size_t kExtensionSegmentsMax = 64;

class MemorySource final : public ByteSource {
 public:
  explicit MemorySource(Bytes bytes) : bytes_(std::move(bytes)) {}

  Result<size_t> read_at(uint64_t position, std::span<std::byte> into) const override {
    const BytesView rest = bytes_.view().subspan(std::min<uint64_t>(position, bytes_.size()));
    const size_t size = std::min(rest.size(), into.size());
    std::copy_n(rest.begin(), size, into.begin());
    return size;
  }

 private:
  const Bytes bytes_;
};

}  // namespace

uint64_t PartitionPlan::bytes() const {
  uint64_t sum = 0;
  for (const storage::SealedRange& range : ranges) sum += range.file.size;
  return sum;
}

Status PartitionPlan::capture(size_t segments_max) {
  TRY_ASSIGN(replication::Capture taken, partition->backup().capture(epoch, next.packed.end, segments_max));
  const Offset former_floor = next.floor();
  next.start = std::max(next.start, taken.log_start);
  next.remote.reset();
  if (taken.remote != nullptr && taken.remote->end() > next.start) next.remote = *taken.remote;
  const bool has_lost_tier = next.floor() < former_floor;
  if (has_lost_tier || next.archived.end <= next.floor()) next.drop_archive();
  if (has_lost_tier || next.packed.end <= next.floor()) {
    next.drop_packs();
    next.rewriting_since = 0;
  }
  if (has_lost_tier) return capture(segments_max);
  // Only records that are deleted, tiered or in the backup are left out.
  ENSURE(taken.from <= next.packed.end);
  ENSURE(next.archived.end >= next.floor() && next.packed.end >= next.floor());
  next.local_bytes = taken.local_bytes;
  ranges = std::move(taken.ranges);
  mark = taken.mark;
  high_watermark = taken.high_watermark;
  is_compacted = taken.is_compacted;
  is_tiered = taken.is_tiered;
  return ok();
}

Status PartitionPlan::prepare(const Context& context, Timestamp time, int64_t interval_ms, size_t segments_max) {
  const int64_t broker_epoch = context.broker_epoch();
  if (next.leader_epoch != epoch || next.broker_epoch != broker_epoch) {
    TRY_ASSIGN(const bool has_packed, partition->backup().continues(epoch, next.packed));
    TRY_ASSIGN(const bool has_archived, partition->backup().continues(epoch, next.archived));
    if (!has_packed) next.drop_packs();
    // Another replica may have dropped a tombstone before the backup began, for a record that is uploaded already.
    TRY_ASSIGN(const replication::Capture log, partition->backup().capture(epoch, next.packed.end, 0));
    if ((!has_packed && !has_archived) || (log.is_compacted && !next.has_caught_up)) next = {};
    next.leader_epoch = epoch;
    next.broker_epoch = broker_epoch;
  }
  TRY(capture(segments_max));
  if (next.packed_since == 0) next.unarchived_since = 0;

  // The limit differs between partitions, so that they do not all get their objects in one round.
  const auto spread =
      static_cast<int64_t>((std::hash<Uuid>{}(id.tier) + static_cast<size_t>(id.partition.value())) % kPackIntervals);
  const int64_t age_max = (kPackIntervals - spread / 2) * interval_ms;
  const bool is_old = next.packed_since != 0 && time - next.packed_since >= age_max;
  // Tiered storage is about to upload the packed records anyway.
  archives = bytes() + (is_tiered ? 0 : next.packed_bytes) >= context.object_bytes / 2 || end() < high_watermark;
  archives = archives || (is_compacted && !next.has_caught_up && next.archived_objects != 0);  // packs are read again
  if (next.packed_since != 0 && (archives || is_old)) {
    next.drop_packs();
    TRY(capture(segments_max));
    archives = archives || end() < high_watermark || bytes() >= context.object_bytes / kRepackedShare ||
               time - next.unarchived_since >= kRepacksMax * age_max;
  }
  return ok();
}

Status PartitionPlan::extend() {
  if (end() < high_watermark) return ok();  // it cannot catch up in this round
  TRY_ASSIGN(replication::Capture more, partition->backup().capture(epoch, end(), kExtensionSegmentsMax));
  if (more.from != end()) return Error{Errc::conflict, "its newest records have just been deleted or tiered"};
  high_watermark = more.high_watermark;
  if (!more.ranges.empty()) mark = more.mark;
  for (storage::SealedRange& range : more.ranges) {
    if (!ranges.empty() && ranges.back().file.source == range.file.source) {
      range.base = ranges.back().base;
      range.file.position = ranges.back().file.position;
      range.file.size += ranges.back().file.size;
      ranges.pop_back();
    }
    ranges.push_back(std::move(range));
  }
  return ok();
}

void PartitionPlan::load_small_ranges(size_t& memory_budget) {
  constexpr size_t kLoadedBytesMax = 32 << 10;
  for (storage::SealedRange& range : ranges) {
    if (range.file.source->native_fd() < 0 || range.file.size > std::min(kLoadedBytesMax, memory_budget)) continue;
    const Result<Bytes> bytes = io::if_cached([&] { return storage::load({.data = range.file}); });
    if (!bytes) continue;  // the upload waits for the disk, or reports the error
    range.file = {std::make_shared<MemorySource>(*bytes), 0, bytes->size()};
    ENSURE(bytes->size() <= memory_budget);
    memory_budget -= bytes->size();
  }
}

void PartitionPlan::report_damage() {
  for (const storage::SealedRange& range : ranges) {
    if (range.base < range.end) return partition->check_batch(epoch, range.base);
  }
}

bool PartitionPlan::is_worth_rewriting(uint64_t object_bytes) const {
  if (is_tiered || next.packed.end < high_watermark) return false;
  if (is_compacted && next.archived_bytes > 2 * next.local_bytes + object_bytes) return true;
  // Only a partition that has just got an object qualifies, because each segment needs one of its own.
  return archives && next.local_bytes <= object_bytes && next.archived_objects >= kSmallObjectsMax;
}

}  // namespace millrace::backup
