#include "broker/backup/replay.h"

#include "broker/base/crc32c.h"
#include "broker/protocol/batch_header.h"
#include "broker/storage/compaction/batch_filter.h"

namespace millrace::backup {

namespace {

Task<Result<Bytes>> nothing_to_read() { co_return Bytes(); }

bool is_intact(const Bytes& bytes, size_t position, const Extent& extent) {
  return position + extent.bytes <= bytes.size() && crc32c(bytes.view().subspan(position, extent.bytes)) == extent.crc;
}

bool needs(const Replay::Target& target, const Pack& pack) {
  return target.outcome && target.at < target.backup->packed.end && pack.id.sequence >= target.backup->packed_since;
}

}  // namespace

void Replay::add(const PartitionId& id, Consume consume) {
  const PartitionBackup& backup = point_.find(id);
  targets.emplace(id, Target{&backup, std::move(consume), backup.floor()});
}

Error Replay::gap_at(Offset at) const {
  return {Errc::not_found, "the backup lacks the records from offset " + std::to_string(at.value()) +
                               (lost_pack_.empty() ? "" : ": " + lost_pack_)};
}

void Replay::skip_to(Target& target, Offset end, LeaderEpoch epoch) const {
  while (skips_damage_ && target.outcome && target.at < end) {
    const int64_t count = std::min<int64_t>(end.value() - target.at.value(), INT32_MAX);
    target.outcome = target.consume(storage::make_empty_batch(target.at, target.at.next(count - 1), epoch));
    target.at = target.at.next(count);
    target.skipped += count;
  }
}

Status Replay::deliver(Target& target, const Result<Bytes>& batches) {
  if (!batches && !is_damage(batches.error())) return batches.error();
  if (!batches && skips_damage_) return ok();
  if (target.outcome && !batches) target.outcome = batches.error();
  size_t from = 0, to = 0;
  while (target.outcome && to < batches->size()) {
    const size_t left = batches->size() - to;
    const auto header = left < protocol::kBatchHeaderBytes ? protocol::BatchHeader()
                                                           : protocol::BatchHeader::decode(batches->data() + to);
    if (to == 0 && header.is_plausible()) skip_to(target, header.base_offset, header.leader_epoch);
    if (!header.is_plausible() || header.total_bytes() > left || header.base_offset > target.at) {
      target.outcome = gap_at(target.at);
      break;
    }
    to += header.total_bytes();
    if (header.next_offset() <= target.at) from = to;
    target.at = std::max(target.at, header.next_offset());
  }
  if (target.outcome && from < to) target.outcome = target.consume(batches->slice(from, to - from));
  return ok();
}

Task<Result<StoredObjects>> Replay::list_archive(PartitionId id) {
  LogListing listing(repository_.bucket, tiering::log_prefix(id));
  CO_TRY(co_await listing.next());
  co_return archive_of(point_.find(id), listing.objects, skips_damage_);
}

Task<Status> Replay::read_archives() {
  std::vector<PartitionId> ids;
  for (const auto& each : targets) {
    if (each.second.outcome && each.second.at < each.second.backup->archived.end) ids.push_back(each.first);
  }
  std::vector<std::pair<PartitionId, StoredObject>> all;
  Task<Status> listings = in_order<Result<StoredObjects>>(
      ids.size(), 2 * kParallelChanges, [&](size_t i) { return list_archive(ids[i]); },
      [&](size_t i, const Result<StoredObjects>& archive) {
        Target& target = targets.at(ids[i]);
        if (!archive) return deliver(target, archive.error());
        for (const StoredObject& object : *archive) {
          if (object.name.end > target.at) all.emplace_back(ids[i], object);
        }
        return ok();
      });
  CO_TRY(co_await listings);
  Task<Status> reads = in_order<Result<Bytes>>(
      all.size(), kParallelReads,
      [&](size_t i) {
        return targets.at(all[i].first).outcome ? read_batches(repository_.bucket, all[i].first, all[i].second)
                                                : nothing_to_read();
      },
      [&](size_t i, const Result<Bytes>& batches) { return deliver(targets.at(all[i].first), batches); },
      [&](size_t i) { return all[i].second.bytes; });
  co_return co_await reads;
}

Task<Result<Bytes>> Replay::read_extent(const Pack& pack, uint64_t position, const Extent& extent) {
  return repository_.bucket.read_verified(pack_key(pack.id), {position, extent.bytes},
                                          [extent](const Bytes& bytes) -> Result<Bytes> {
                                            if (is_intact(bytes, 0, extent)) return bytes;
                                            return Error{Errc::corrupt, "the checksum of its records is wrong"};
                                          });
}

// One request gets the list, and another all wanted extents.
Task<Result<Replay::Pieces>> Replay::read_pack(const Pack& pack) {
  Task<Result<Bytes>> head = repository_.bucket.read_verified(
      pack_key(pack.id), {0, pack.list_bytes}, [&pack](const Bytes& bytes) -> Result<Bytes> {
        TRY_ASSIGN(const std::string body, tiering::decode_section<std::string>(bytes.view(), pack.id));
        return Bytes::copy_of(body);
      });
  CO_TRY_ASSIGN(const Bytes list, co_await head);
  CO_TRY_ASSIGN(const std::vector<Extent> extents, decode_value<std::vector<Extent>>(list.view()));
  std::vector<std::pair<uint64_t, Extent>> wanted;
  uint64_t position = pack.list_bytes;
  for (const Extent& extent : extents) {
    const auto found = targets.find(extent.partition);
    if (found != targets.end() && needs(found->second, pack) && extent.end > found->second.at)
      wanted.emplace_back(position, extent);
    position += extent.bytes;
  }
  Pieces pieces;
  if (wanted.empty()) co_return pieces;
  const uint64_t first = wanted.front().first;
  Task<Result<Bytes>> read = repository_.bucket.read_verified(
      pack_key(pack.id), {first, wanted.back().first + wanted.back().second.bytes - first},
      [](const Bytes& bytes) { return bytes; });
  CO_TRY_ASSIGN(const Bytes bytes, co_await read);
  for (const auto& each : wanted) {
    Result<Bytes> batches = Bytes();
    if (is_intact(bytes, each.first - first, each.second)) {
      batches = bytes.slice(each.first - first, each.second.bytes);
    } else {
      batches = co_await read_extent(pack, each.first, each.second);
    }
    pieces.push_back({&targets.at(each.second.partition), std::move(batches)});
  }
  co_return pieces;
}

Task<Status> Replay::read_packs() {
  const auto is_unneeded = [this](const Pack& pack) {
    return std::none_of(targets.begin(), targets.end(), [&](const auto& each) { return needs(each.second, pack); });
  };
  const std::span<const Pack> packs(std::partition_point(point_.packs.begin(), point_.packs.end(), is_unneeded),
                                    point_.packs.end());
  return in_order<Result<Pieces>>(
      packs.size(), kParallelReads, [this, packs](size_t i) { return read_pack(packs[i]); },
      [this](size_t /*index*/, const Result<Pieces>& pieces) -> Status {
        if (!pieces && !is_damage(pieces.error())) return pieces.error();
        if (!pieces) {
          lost_pack_ = pieces.error().context;
          return ok();
        }
        for (const Piece& piece : *pieces) TRY(deliver(*piece.target, piece.batches));
        return ok();
      },
      [packs](size_t i) { return packs[i].record_bytes; });
}

Task<Status> Replay::run() {
  CO_TRY(co_await read_archives());
  CO_TRY(co_await read_packs());
  for (auto& each : targets) {
    Target& target = each.second;
    skip_to(target, target.backup->packed.end, target.backup->packed.epoch);
    if (target.outcome && target.at != target.backup->packed.end) target.outcome = gap_at(target.at);
  }
  co_return ok();
}

}  // namespace millrace::backup
