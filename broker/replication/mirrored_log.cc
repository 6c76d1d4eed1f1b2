#include "broker/replication/mirrored_log.h"

#include <algorithm>

#include "broker/io/cached_reads.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/replication/tiered_log.h"
#include "broker/storage/compaction/batch_filter.h"
#include "broker/storage/producers/producer_state.h"

namespace millrace::replication {

Offset end_of_deleted_records(storage::Log& log, const PartitionConfig& config, Offset high_watermark) {
  const Offset start = log.log_start();
  const bool may_have_been_copied = config.is_copy() || log.epoch_at(start) < config.first_epoch;
  if (!may_have_been_copied || start < log.local_start()) return start;
  // Only a batch without records fits.
  const Result<storage::ReadInfo> read =
      log.read(start, {.below = high_watermark, .bytes_max = protocol::kBatchHeaderBytes, .at_least_one = false});
  const Result<Bytes> batch = read ? load(*read) : read.error();
  if (!batch || batch->empty()) return start;
  const auto header = protocol::BatchHeader::decode(batch->data());
  return header.base_offset == start && storage::ends_all_transactions(header) ? header.next_offset() : start;
}

Status MirroredLog::check(LeaderEpoch epoch) const {
  if (!partition_.is_open() || !partition_.leads() || partition_.image().leader_epoch != epoch) return Errc::not_leader;
  return partition_.log().is_offline() ? Errc::storage_offline : ok();
}

Status MirroredLog::check_copy(LeaderEpoch epoch) const {
  TRY(check(epoch));
  return partition_.config().is_copy() ? ok() : Errc::not_leader;
}

Result<CopyState> MirroredLog::state() const {
  PartitionAccess::Lock lock(partition_);
  const LeaderEpoch epoch = partition_.image().leader_epoch;
  TRY(check(epoch));
  const storage::Log& log = partition_.log();
  const PartitionConfig& config = partition_.config();
  return CopyState{.leader_epoch = epoch,
                   .role = config.mirror_role,
                   .offsets = partition_.offsets(),
                   .last_epoch = log.epoch_at(log.log_end().previous()),
                   .inherited_end = log.end_offset_for_epoch(config.first_epoch.previous()).end_offset,
                   .bytes = log.size_bytes(),
                   .uncommitted_bytes = partition_.uncommitted_bytes(),
                   .is_compacted = config.log.compact,
                   .delete_retention_ms = config.log.delete_retention_ms};
}

Result<Bytes> MirroredLog::read(LeaderEpoch epoch, Offset from, size_t bytes_max) const {
  const Result<storage::ReadInfo> read = io::wait_unlocked([&]() -> Result<storage::ReadInfo> {
    PartitionAccess::Lock lock(partition_);
    TRY(check(epoch));
    storage::Log& log = partition_.log();
    return log.read(from, {.below = log.log_end(), .bytes_max = bytes_max, .at_least_one = true});
  });
  return read ? load(*read) : read.error();
}

Offset MirroredLog::end_of_epoch(LeaderEpoch of_records) const {
  PartitionAccess::Lock lock(partition_);
  return partition_.is_open() ? partition_.log().end_offset_for_epoch(of_records).end_offset : kNoOffset;
}

Status MirroredLog::append(LeaderEpoch epoch, const Bytes& batches) {
  PartitionAccess::Lock lock(partition_);
  TRY(check_copy(epoch));
  if (partition_.config().cuts != nullptr) return Errc::not_leader;
  return partition_.append_mirrored(lock, batches, true);
}

Status MirroredLog::fill(LeaderEpoch epoch, Offset to, LeaderEpoch epoch_if_empty, bool are_deleted) {
  constexpr int64_t kOffsetsMax = INT32_MAX;  // of one batch
  PartitionAccess::Lock lock(partition_);
  TRY(check_copy(epoch));
  if (partition_.config().cuts != nullptr) return Errc::not_leader;
  storage::Log& log = partition_.log();
  // With the next batch's epoch, a client in the gap could learn that its own epoch has ended before its position.
  const LeaderEpoch of_gap = log.latest_epoch() != kNoLeaderEpoch ? log.latest_epoch() : epoch_if_empty;
  while (log.log_end() < to) {
    const Offset first = log.log_end(), last = std::min(to, first.next(kOffsetsMax)).previous();
    const Bytes batch = are_deleted ? storage::make_deletion_batch(first, last, of_gap)
                                    : storage::make_empty_batch(first, last, of_gap);
    TRY(partition_.append_mirrored(lock, batch, false));
  }
  return ok();
}

Status MirroredLog::follow_start(LeaderEpoch epoch, Offset to, std::vector<std::string>& removed) {
  PartitionAccess::Lock lock(partition_);
  TRY(check_copy(epoch));
  to = std::min(to, partition_.high_watermark());
  if (to <= partition_.log().log_start()) return ok();
  lock.wake_requests();
  return partition_.advance_log_start(lock, to, removed);
}

Result<bool> MirroredLog::truncate(LeaderEpoch epoch) {
  PartitionAccess::Lock lock(partition_);
  TRY(check_copy(epoch));
  const Offset to = partition_.config().cut_of(partition_.id().partition);
  if (to == kNoOffset) return Errc::not_leader;
  if (partition_.log().log_end() <= to) return false;
  TRY(partition_.give_up_records(lock, to));
  return true;
}

Result<bool> MirroredLog::would_reopen_uploaded(Offset at) const {
  const metadata::RemoteLogPointer remote = partition_.tier().remote_log();
  const io::WaitsForDisk waits;  // as the truncation itself does
  const auto look = [&]() -> Result<bool> {
    PartitionAccess::Lock lock(partition_);
    if (!partition_.is_open()) return Errc::not_leader;
    storage::Log& log = partition_.log();
    if (!partition_.config().log.is_tiered() || at < log.local_start() || at >= log.log_end()) return false;
    TRY_ASSIGN(const Offset first, log.first_open_at(at));
    return first < std::min(at, std::max(log.segment_start(at), remote != nullptr ? remote->end() : Offset{0}));
  };
  return io::wait_unlocked(look);
}

bool MirroredLog::is_followed(bool by_all) const {
  PartitionAccess::Lock lock(partition_);
  return partition_.is_open() && partition_.leads() && partition_.is_followed(by_all);
}

}  // namespace millrace::replication
