#include "broker/replication/backed_up_log.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/io/cached_reads.h"
#include "broker/replication/logger.h"
#include "broker/replication/tiered_log.h"

namespace millrace::replication {

Result<Capture> BackedUpLog::capture(LeaderEpoch epoch, Offset from, size_t segments_max) {
  return io::wait_unlocked([&]() -> Result<Capture> {
    PartitionAccess::Lock lock(partition_);
    TRY(partition_.check_leading(epoch));
    storage::Log& log = partition_.log();
    const Offset high_watermark = partition_.high_watermark();
    if (high_watermark < led_from_) return Error{Errc::would_block, "its new leader waits for in-sync replicas"};
    Capture taken{.log_start = log.log_start(),
                  .remote = nullptr,
                  .high_watermark = high_watermark,
                  .from = from,
                  .local_bytes = log.size_bytes(),
                  .is_tiered = partition_.config().log.is_tiered(),
                  .is_compacted = partition_.config().log.compacts_locally()};
    if (const metadata::RemoteLogPointer remote = tier_.remote()) {
      taken.log_start = std::max(taken.log_start, remote->start);
      if (remote->end() > taken.log_start) taken.remote = remote;
    }
    taken.from = std::max(from, taken.remote != nullptr ? taken.remote->end() : taken.log_start);
    if (taken.from >= high_watermark) return taken;
    TRY_ASSIGN(taken.ranges, log.ranges(taken.from, high_watermark, segments_max));
    if (taken.ranges.empty()) return taken;
    TRY_ASSIGN(taken.mark, log.mark_at(taken.ranges.back().end));
    return taken;
  });
}

Result<bool> BackedUpLog::continues(LeaderEpoch epoch, const storage::LogMark& mark) {
  return io::wait_unlocked([&]() -> Result<bool> {
    PartitionAccess::Lock lock(partition_);
    TRY(partition_.check_leading(epoch));
    storage::Log& log = partition_.log();
    if (mark.end > log.log_end()) return false;
    if (mark.end <= log.local_start()) return true;
    TRY_ASSIGN(const storage::LogMark own, log.mark_at(mark.end));
    if (own.epoch != mark.epoch) return false;
    // A single replica can lose records and write others in the same epoch. Compaction changes checksums, too.
    return own.crc == mark.crc || mark.crc == 0 || partition_.image().replicas.size() > 1 ||
           mark.end <= log.cleaned_to();
  });
}

void BackedUpLog::set_archived(LeaderEpoch epoch, Offset end) {
  PartitionAccess::Lock lock(partition_);
  if (partition_.image().leader_epoch == epoch) archived_to_ = end;
}

Status BackedUpLog::check_producers() const {
  if (!has_inherited_producers_) return ok();
  return Error{Errc::not_enough_replicas, "the leader could not abort the transactions of the previous cluster yet"};
}

bool BackedUpLog::retry_inherited() {
  if (!has_inherited_producers_) return false;
  PartitionAccess::Lock lock(partition_);
  if (!partition_.is_open() || !partition_.leads() || partition_.config().is_copy()) return true;
  storage::Log& log = partition_.log();
  const Offset first = log.log_end();
  const uint64_t bytes = log.size_bytes();
  has_inherited_producers_ =
      !log.end_inherited_producers(partition_.config().first_epoch, partition_.image().leader_epoch);
  if (log.log_end() > first) partition_.publish(lock, first, log.size_bytes() - bytes, {}, true);
  return has_inherited_producers_;
}

void BackedUpLog::begin_leading() {
  has_inherited_producers_ = false;
  if (partition_.config().first_epoch > LeaderEpoch{0} && !partition_.config().is_copy()) take_inherited();
  archived_to_ = Offset{0};
  led_from_ = partition_.log().log_end();
}

void BackedUpLog::take_inherited() {
  storage::Log& log = partition_.log();
  const metadata::PartitionImage& image = partition_.image();
  const LeaderEpoch first_epoch = partition_.config().first_epoch;
  const bool has_only_inherited = log.end_offset_for_epoch(first_epoch.previous()).end_offset == log.log_end();
  if (const Status ended = log.end_inherited_producers(first_epoch, image.leader_epoch); !ended) {
    has_inherited_producers_ = true;
    kLog.error("could not abort the transactions of a restored or promoted log; it refuses writes until that succeeds",
               {{"topic", partition_.id().topic},
                {"partition", partition_.id().partition},
                {"error", ended.error().to_string()}});
  }
  // No replica can be elected without these records, so consumers need not wait for min.insync.replicas.
  if (has_only_inherited && image.isr.size() == 1 && image.elr.empty()) partition_.raise_high_watermark(log.log_end());
}

Status BackedUpLog::check_downloading(LeaderEpoch epoch) const {
  if (!partition_.is_open() || !partition_.is_being_restored() || !partition_.is_elected() ||
      partition_.image().leader_epoch != epoch) {
    return Errc::not_leader;
  }
  return partition_.log().is_offline() ? Errc::storage_offline : ok();
}

Status BackedUpLog::begin_download(LeaderEpoch epoch, Offset start, Offset at, const storage::LogHistory& history) {
  PartitionAccess::Lock lock(partition_);
  TRY(check_downloading(epoch));
  if (at == Offset{0} && partition_.log().log_end() == at) return ok();
  // Clients write only from the first epoch on, so a download must never replace the log in that epoch or a later one.
  ENSURE(epoch < partition_.config().first_epoch && partition_.is_elected());
  return partition_.skip_to(start, at, history);
}

Status BackedUpLog::append_downloaded(LeaderEpoch epoch, const Bytes& batches) {
  PartitionAccess::Lock lock(partition_);
  TRY(check_downloading(epoch));
  return partition_.append_copied(lock, batches, partition_.config().first_epoch.previous());
}

Result<bool> BackedUpLog::flush_downloaded(LeaderEpoch epoch) {
  PartitionAccess::Lock lock(partition_);
  TRY(check_downloading(epoch));
  if (partition_.log().flushed_offset() >= partition_.log().log_end()) return true;
  partition_.plan_flush(lock, true);
  return false;
}

}  // namespace millrace::replication
