#include "broker/handlers/records/fetch_operation.h"

#include <algorithm>
#include <utility>

#include "broker/handlers/records/partition_lookup.h"
#include "broker/handlers/records/replica_selector.h"
#include "broker/io/cached_reads.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/replication/tiered_log.h"
#include "broker/server/error_map.h"
#include "broker/server/services.h"
#include "broker/tiering/remote_reader.h"

namespace millrace::server {

using protocol::ErrorCode;

DiskFetch::Results DiskFetch::operator()() const {
  const TimePoint until = clock->now() + kTimeMax;
  const size_t bytes_max = std::min(kBytesMax, static_cast<size_t>(std::max<int64_t>(limits.bytes_max, 0)));
  Results results;
  size_t bytes = 0;
  for (const Read& one : reads) {
    if (bytes != 0 && (bytes >= bytes_max || clock->now() >= until)) break;
    Result<replication::FetchResult> result = one.partition->fetch(
        one.from, std::min(one.limit, bytes_max - bytes), one.at_least_one && bytes == 0, limits.isolation, one.epoch,
        copied_bytes_max - std::min(bytes, copied_bytes_max), limits.whom);
    if (result) bytes += result->read.size_bytes();
    if (const auto* range = result ? std::get_if<SourceRange>(&result->read.data) : nullptr)
      static_cast<void>(io::wait_unlocked([range] { return range->expect_cached(); }).has_value());
    results.emplace_back(one.item, std::move(result));
  }
  return results;
}

FetchOperation::FetchOperation(const Services& services, Access access, FetchLimits limits, std::string listener,
                               std::vector<FetchTarget> targets)
    : services_(services),
      access_(std::move(access)),
      limits_(std::move(limits)),
      listener_(std::move(listener)),
      items_(targets.size()) {
  for (size_t i = 0; i < targets.size(); ++i) items_[i].target = std::move(targets[i]);
}

void FetchOperation::serve() {
  auto left = static_cast<size_t>(std::max<int64_t>(limits_.bytes_max, 0));
  bool at_least_one = true;
  for (FetchItem& item : items_) {
    const size_t limit = std::min(left, static_cast<size_t>(std::max(item.target.bytes_max, 0)));
    const bool is_loaded = std::exchange(item.is_loaded, false) && (item.bytes() <= limit || at_least_one);
    if (!is_loaded && !is_unchanged(item, limit, at_least_one)) read(item, limit, at_least_one);
    left -= std::min(left, item.bytes());
    if (item.bytes() > 0 && item.result.read.has_record) at_least_one = false;
  }
}

bool FetchOperation::is_unchanged(const FetchItem& item, size_t limit, bool at_least_one) const {
  if (!item.was_read || item.error != ErrorCode::none || item.awaited || item.uncached) return false;
  if (item.partition->version().changes != item.result.version.changes) return false;
  const replication::PartitionOffsets& offsets = item.result.offsets;
  const Offset below =
      limits_.isolation == replication::IsolationLevel::read_committed ? offsets.last_stable : offsets.high_watermark;
  const bool at_end = item.target.offset >= below;
  return at_end || (limit == item.limit && at_least_one == item.at_least_one);
}

void FetchOperation::read(FetchItem& item, size_t limit, bool at_least_one) {
  const FetchTarget& target = item.target;
  item.was_read = true;
  item.limit = limit;
  item.at_least_one = at_least_one;
  item.error = ErrorCode::none;
  item.diverging = {};
  item.preferred = kNoBroker;
  item.awaited.reset();
  item.uncached.reset();
  if (item.partition == nullptr) {
    PartitionLookup found =
        find_partition(services_, access_, Operation::read, target.topic->name, target.topic->id, target.partition);
    item.partition = std::move(found.partition);
    item.error = found.error;
    if (item.partition == nullptr) return;
  }
  if (!limits_.reads_zstd && item.partition->stores_zstd()) {
    item.error = ErrorCode::unsupported_compression_type;
    return;
  }
  item.error = redirect(item);
  if (item.error == ErrorCode::none && !item.is_redirected()) item.error = for_client(item, check_history(item));
  if (item.error != ErrorCode::none || item.is_redirected() || item.is_diverging()) return;
  take(item, read_cached(item, target.offset));
}

// After a miss, the result has the offsets but no records.
Result<replication::FetchResult> FetchOperation::read_cached(FetchItem& item, Offset from) {
  const auto fetch = [&](size_t limit, bool at_least_one) {
    return item.partition->fetch(from, limit, at_least_one, limits_.isolation, item.target.current_epoch,
                                 kCopiedBytesMax - copied_bytes_, limits_.whom);
  };
  Result<replication::FetchResult> result = io::if_cached([&] { return fetch(item.limit, item.at_least_one); });
  if (result || result.error().code != Errc::not_cached) return result;
  item.uncached = from;
  return fetch(0, false);
}

void FetchOperation::take(FetchItem& item, Result<replication::FetchResult> result) {
  if (!result) {
    item.error = for_client(item, to_error_code(result.error().code));
    return;
  }
  // The client would otherwise stay here for minutes, and lag as far as this replica does.
  if (result->is_stale && limits_.names_rack) item.error = ErrorCode::not_leader_or_follower;
  item.result = std::move(*result);
  if (const auto* copied = std::get_if<Bytes>(&item.result.read.data)) copied_bytes_ += copied->size();
  if (item.target.offset >= item.result.offsets.local_start || item.result.read.size_bytes() != 0) return;
  if (const Status read = read_remote(item); !read) item.error = to_error_code(read.error().code);
}

// Never fails with offset_out_of_range because of the bucket, which would make the consumer skip records.
Status FetchOperation::read_remote(FetchItem& item) {
  if (services_.remote_reader == nullptr) return Errc::io;
  const metadata::RemoteLogPointer log = item.partition->tier().remote_log();
  const storage::ReadLimits limits{
      .below = item.result.offsets.local_start,
      .bytes_max = std::min(item.limit, kRemoteBytesMax - std::min(kRemoteBytesMax, remote_bytes_)),
      .at_least_one = item.at_least_one};
  Offset from = item.target.offset;
  while (from < limits.below) {
    const bool is_known = log != nullptr && log->start <= from && from < log->end();
    Result<tiering::RemoteRead> found =
        is_known ? services_.remote_reader->read(*log, from, limits) : Errc::would_block;
    if (!found && found.error().code != Errc::would_block && found.error().code != Errc::io) return found.error();
    // A failed download looks like a slow one, because some clients give up after KAFKA_STORAGE_ERROR.
    if (!found) {
      const bool is_downloading = is_known && found.error().code == Errc::would_block;
      item.awaited.emplace(is_downloading ? tiering::cache_id(*log) : metadata::RemoteLogId(), from);
      return ok();
    }
    item.result.read = std::move(found->read);
    item.result.aborted = std::move(found->aborted);
    remote_bytes_ += item.result.read.size_bytes();
    item.partition->count_remote_read(item.result.read.size_bytes());
    if (item.result.read.has_record || found->end <= from) return ok();
    from = found->end;  // Compaction has left no record here.
  }
  Result<replication::FetchResult> local = read_cached(item, from);
  if (local && local->read.size_bytes() != 0) take(item, std::move(local));
  return ok();
}

bool FetchOperation::awaits_bucket() const {
  return std::any_of(items_.begin(), items_.end(), [](const FetchItem& item) { return item.awaited.has_value(); });
}

bool FetchOperation::awaits_disk() const {
  return std::any_of(items_.begin(), items_.end(), [](const FetchItem& item) { return item.uncached.has_value(); });
}

DiskFetch FetchOperation::disk_fetch() const {
  DiskFetch fetch{services_.clock, limits_, kCopiedBytesMax - copied_bytes_};
  for (size_t i = 0; i < items_.size(); ++i) {
    const FetchItem& item = items_[i];
    if (!item.uncached) continue;
    fetch.reads.push_back(
        {i, item.partition, *item.uncached, item.target.current_epoch, item.limit, item.at_least_one});
  }
  return fetch;
}

void FetchOperation::take(DiskFetch::Results results) {
  for (auto& [index, result] : results) {
    FetchItem& item = items_[index];
    item.uncached.reset();
    item.is_loaded = true;
    take(item, std::move(result));
  }
}

// A client without a rack takes the broker that it asks for the leader, perhaps because of old metadata. It would take
// the end of a follower's log for the end of the partition, and skip or repeat records.
ErrorCode FetchOperation::for_client(const FetchItem& item, ErrorCode error) const {
  const bool seeks_leader = error == ErrorCode::offset_out_of_range && !limits_.names_rack &&
                            item.partition->leader() != services_.broker->self;
  return seeks_leader ? ErrorCode::not_leader_or_follower : error;
}

// Checks whether the client's last record belongs to the history of this log.
ErrorCode FetchOperation::check_history(FetchItem& item) const {
  const FetchTarget& target = item.target;
  if (target.last_fetched_epoch == kNoLeaderEpoch) return ErrorCode::none;
  const Result<storage::EpochEndOffset> end =
      item.partition->end_offset_for_epoch(target.last_fetched_epoch, target.current_epoch, limits_.whom);
  if (!end) return to_error_code(end.error().code);
  if (end->epoch == kNoLeaderEpoch) return ErrorCode::offset_out_of_range;  // the log does not know the epoch
  if (end->epoch >= target.last_fetched_epoch && end->end_offset >= target.offset) return ErrorCode::none;
  item.diverging = *end;
  if (const auto offsets = item.partition->offsets_of_log()) item.result.offsets = *offsets;
  item.result.read = {};
  return ErrorCode::none;
}

ErrorCode FetchOperation::redirect(FetchItem& item) const {
  if (limits_.rack.empty() || item.partition->leader() != services_.broker->self) return ErrorCode::none;
  const Result<replication::PartitionOffsets> offsets = item.partition->offsets(item.target.current_epoch);
  if (!offsets) return to_error_code(offsets.error().code);
  item.preferred = select_replica(*services_.images->load(), services_.broker->self, limits_.rack, listener_,
                                  item.partition->replicas_with(item.target.offset));
  if (!item.is_redirected()) return ErrorCode::none;
  item.result.offsets = *offsets;
  item.result.read = {};
  return ErrorCode::none;
}

bool FetchOperation::is_complete() const {
  int64_t bytes = 0;
  for (const FetchItem& item : items_) {
    if (item.error != ErrorCode::none || item.is_diverging() || item.is_redirected()) return true;
    bytes += static_cast<int64_t>(item.counted_bytes());
  }
  return items_.empty() || bytes >= std::min(limits_.bytes_min, limits_.bytes_max);
}

bool FetchOperation::is_ready() const {
  int64_t bytes = 0;
  for (const FetchItem& item : items_) {
    const replication::PartitionVersion version = item.partition->version();
    if (version.states != item.result.version.states) return true;
    if (item.awaited) {
      const auto& [log, offset] = *item.awaited;
      if (!log.tier.is_zero() && !services_.remote_reader->is_pending(log, offset)) return true;
      continue;
    }
    const replication::PartitionVersion& then = item.result.version;
    const uint64_t growth = limits_.isolation == replication::IsolationLevel::read_committed
                                ? version.stable_bytes - then.stable_bytes
                                : version.readable_bytes - then.readable_bytes;
    const uint64_t available = item.counted_bytes() + growth;
    bytes +=
        static_cast<int64_t>(std::min<uint64_t>(available, static_cast<uint64_t>(std::max(item.target.bytes_max, 0))));
  }
  return bytes >= std::min(limits_.bytes_min, limits_.bytes_max);
}

std::vector<WatchKey> FetchOperation::keys() const {
  std::vector<WatchKey> keys;
  keys.reserve(items_.size());
  for (const FetchItem& item : items_) keys.push_back(watch_key(item.partition.get()));
  if (awaits_bucket()) keys.push_back(kRemoteBlocksArrived);
  return keys;
}

}  // namespace millrace::server
