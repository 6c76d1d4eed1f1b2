#include <algorithm>
#include <cstring>
#include <limits>

#include "broker/base/crc32c.h"
#include "broker/io/cached_reads.h"
#include "broker/storage/compaction/batch_filter.h"
#include "broker/storage/log/log_state.h"

namespace millrace::storage {

void Log::State::assign_epoch(LeaderEpoch epoch, Offset start) {
  if (epochs.assign(epoch, start)) ++epochs_changes;
}

int64_t Log::State::roll_ms() {
  const int64_t age = options.config->roll_ms();
  const int64_t jitter_max = std::min(options.config->segment_jitter_ms, age);
  if (jitter_max <= 0) return age;
  // A hash of the segment's identity serves as the random number, so a restart does not change it.
  constexpr uint64_t kGoldenRatio = 0x9E3779B97F4A7C15;
  uint64_t hash = crc32c(as_bytes(options.topic));
  for (const int64_t part : {int64_t{options.partition.value()}, active().base().value()}) {
    hash = (hash + static_cast<uint64_t>(part)) * kGoldenRatio;
    hash ^= hash >> 32;
  }
  return age - static_cast<int64_t>(hash % static_cast<uint64_t>(jitter_max));
}

Status Log::State::roll_if_due(size_t bytes, Offset last_offset, Timestamp max_timestamp) {
  Segment& segment = active();
  const int64_t relative = last_offset.value() - segment.base().value();
  const bool offsets_run_out = relative > std::numeric_limits<int32_t>::max();
  if (segment.is_empty() && !offsets_run_out) return ok();
  const LogConfig& config = *options.config;
  const bool full = segment.size() + bytes > config.roll_bytes();
  // Uses the records' time if they have one, so that a copy of old records is split like the original.
  const Timestamp age = segment.first_timestamp() >= 0 && max_timestamp >= 0
                            ? max_timestamp - segment.first_timestamp()
                            : options.clock->wall_ms() - segment.created_ms();
  TRY_ASSIGN(const bool index_full, segment.indexes_full(config.index_bytes_max));
  if (!full && !offsets_run_out && !index_full && age <= roll_ms()) return ok();
  return roll();
}

// Seals the active segment and begins the next one. If this fails, the log is unchanged.
Status Log::State::roll() {
  const io::WaitsForDisk waits;  // It looks up new names, which differ in each attempt.
  const Offset base = end();
  TRY(read_ends_again());  // the snapshot must be right
  TRY(active().seal());
  TRY(write_snapshot(base));
  TRY(active().release_memory());
  auto next = std::make_unique<Segment>(place, base);
  ++names;
  if (Status created = next->create_file(); !created) {
    // At the next start, an unused file would end the log here, even if records were appended after this failure.
    const Status removed = fs.remove(next->path());
    if (!removed && removed.error().code != Errc::not_found) {
      go_offline("could not remove an unused segment", removed.error());
    }
    return created;
  }
  next->set_created_ms(options.clock->wall_ms());
  metrics.rolled_segments.add();
  segments.push_back(std::move(next));
  return ok();
}

Status Log::begin_segment() {
  if (state_->offline) return state_->offline_error();
  return state_->active().is_empty() ? ok() : state_->roll();
}

std::string Log::State::format_snapshot(Offset at) const {
  return producers.format(segments[segment_of(at.previous())]->base());
}

Status Log::State::write_snapshot(Offset at) {
  const std::string path = segment_path(place, at, kSnapshotSuffix);
  TRY_ASSIGN(const auto file, fs.open(path, io::OpenMode::create));
  TRY_ASSIGN(const uint64_t old_bytes, file->size());
  if (old_bytes != 0) TRY(file->truncate(0));  // ext4 writes a truncated file to disk as soon as it is closed
  const std::string content = format_snapshot(at);
  const std::array<BytesView, 1> pieces{as_bytes(content)};
  TRY(file->write_at(0, pieces));
  drop_snapshots_above(at);
  if (snapshots.empty() || snapshots.back().at != at) snapshots.push_back({.at = at});
  snapshots.back().name = ++names;
  // A snapshot at the start of a segment may be all that is known of producers whose records retention has deleted.
  // Removes other old snapshots.
  std::erase_if(snapshots, [&](const Snapshot& snapshot) {
    if (snapshot.at == at || segments[segment_of(snapshot.at)]->base() == snapshot.at) return false;
    static_cast<void>(static_cast<bool>(fs.remove(segment_path(place, snapshot.at, kSnapshotSuffix))));
    return true;
  });
  return ok();
}

// Snapshots above the end may describe records that were removed, and not the records that replace them.
bool Log::State::drop_snapshots_above(Offset end) {
  const size_t before = snapshots.size();
  while (!snapshots.empty() && snapshots.back().at > end) {
    static_cast<void>(static_cast<bool>(fs.remove(segment_path(place, snapshots.back().at, kSnapshotSuffix))));
    snapshots.pop_back();
    ++names;
  }
  return snapshots.size() != before;
}

Status Log::State::check_space() const {
  if (options.reserve == nullptr || options.reserve->is_whole()) return ok();
  return Error{Errc::disk_full, name() + ": the remaining disk space is reserved for the metadata log"};
}

Status Log::State::write_run(BytesView batches) {
  TRY(finish_cut());
  if (auto failure = active().append(batches)) {
    metrics.append_failures.add();
    if (!failure->repaired) go_offline("could not undo a failed write", failure->error);
    return std::move(failure->error);
  }
  if (active().is_empty()) ++names;  // the first batch creates the file of a log's first segment
  return ok();
}

void Log::State::added(const protocol::BatchHeader& header, BytesView batch, Timestamp now_ms) {
  if (hints == nullptr) hints = std::make_unique<PositionHints>();
  hints->add_append({header.base_offset, active().base(), active().size()});
  if (end() == flushing) unflushed_since = options.clock->now();
  active().add_batch(header, options.config->index_interval_bytes);
  assign_epoch(header.leader_epoch, header.base_offset);
  if (epochs.begins_at(header.base_offset)) ++epochs_changes;  // the checkpoint lacks an epoch without records
  if (header.has(protocol::kControlBit)) {
    producers.update(header, now_ms, protocol::read_end_marker(batch.subspan(protocol::kBatchHeaderBytes)));
  } else {
    producers.update(header, now_ms);
  }
  metrics.appended_batches.add();
  metrics.appended_records.add(static_cast<uint64_t>(header.record_count));
  metrics.appended_bytes.add(header.total_bytes());
}

Result<AppendInfo> Log::append_as_leader(Bytes batch, LeaderEpoch epoch) {
  if (state_->offline) return state_->offline_error();
  auto checked = check_client_batch(std::move(batch), *state_->options.config, state_->options.clock->wall_ms());
  if (!checked) {
    state_->metrics.refused_batches.add();
    return std::move(checked).error();
  }
  return append_as_leader(*std::move(checked), epoch);
}

Result<AppendInfo> Log::append_as_leader(CheckedBatch batch, LeaderEpoch epoch) {
  State& state = *state_;
  if (state.offline) {
    state.metrics.append_failures.add();
    return state.offline_error();
  }
  ENSURE(epoch >= state.epochs.latest());
  TRY(state.read_ends_again());
  const TimePoint started = state.options.clock->now();
  std::byte* bytes = batch.bytes.mutable_data();
  protocol::BatchHeader header = protocol::BatchHeader::decode(bytes);

  auto earlier = state.producers.check(header, batch.opens == TransactionStart::at_sequence_zero);
  if (!earlier) {
    state.metrics.refused_batches.add();
    return std::move(earlier).error();
  }
  const bool by_log_time = state.options.config->timestamp_type == TimestampType::log_append_time;
  if (const auto& duplicate = *earlier) {
    state.metrics.duplicate_batches.add();
    return AppendInfo{.first_offset = duplicate->first_offset(),
                      .last_offset = duplicate->last_offset,
                      .log_append_time_ms = by_log_time ? duplicate->timestamp : kNoTimestamp,
                      .duplicate = true,
                      .flush_before_ack = state.options.config->flush_messages == 1};
  }

  if (header.has(protocol::kTransactionalBit) && batch.opens == TransactionStart::no &&
      !state.producers.is_open(header.producer_id, header.producer_epoch)) {
    state.metrics.refused_batches.add();
    return Error{Errc::invalid_txn_state, "the transaction has not begun in this partition"};
  }
  if (batch.opens != TransactionStart::no &&
      state.producers.is_open_before(header.producer_id, header.producer_epoch)) {
    // That marker was lost. This transaction's marker would decide about the earlier records, too.
    return Error{Errc::not_enough_replicas, "the producer's previous transaction has not ended in this partition yet"};
  }
  TRY_ASSIGN(AppendInfo info, state.append_one(bytes, batch.bytes.size(), header, epoch));
  info.log_append_time_ms = batch.log_append_time_ms;
  state.producers.limit(state.options.producers_max);
  state.metrics.append_duration.record(state.options.clock->now() - started);
  return info;
}

// Assigns offset and epoch to the batch of `size` bytes, and writes it.
Result<AppendInfo> Log::State::append_one(std::byte* bytes, size_t size, protocol::BatchHeader header,
                                          LeaderEpoch epoch) {
  if (Status space = check_space(); !space) {
    metrics.append_failures.add();  // makes a leader hand over; a follower's refusals do not count
    return std::move(space).error();
  }
  header.base_offset = end();
  header.leader_epoch = epoch;
  TRY(roll_if_due(size, header.last_offset(), header.max_timestamp));
  store_big_endian(bytes + protocol::kBaseOffsetAt, header.base_offset.value());
  store_big_endian(bytes + protocol::kLeaderEpochAt, epoch.value());
  const BytesView batch(bytes, size);
  TRY(write_run(batch));
  added(header, batch, options.clock->wall_ms());
  return AppendInfo{.first_offset = header.base_offset,
                    .last_offset = header.last_offset(),
                    .flush_before_ack = end().value() - flushing.value() >= options.config->flush_messages};
}

// A leader that has compacted its log may answer a fetch with an empty batch that begins before this log's end. Cuts
// off the part that this log already has. Works on a copy, because other threads may use the leader's bytes.
void Log::State::trim_bridge(Bytes& batches) {
  if (batches.size() < protocol::kBatchHeaderBytes) return;
  const protocol::BatchHeader header = protocol::BatchHeader::decode(batches.data());
  const bool overlaps = header.is_plausible() && header.record_count == 0 && header.producer_id == kNoProducerId &&
                        header.total_bytes() == protocol::kBatchHeaderBytes && header.base_offset < end() &&
                        header.last_offset() >= end();
  if (!overlaps ||
      crc32c(batches.view().first(protocol::kBatchHeaderBytes).subspan(protocol::kAttributesAt)) != header.crc) {
    return;
  }
  const Bytes trimmed = make_empty_batch(end(), header.last_offset(), header.leader_epoch);
  batches = Bytes::copy_of(batches.view());
  std::memcpy(batches.mutable_data(), trimmed.data(), trimmed.size());
}

Result<AppendInfo> Log::append_as_follower(Bytes batches, LeaderEpoch epoch_max) {
  State& state = *state_;
  if (state.offline) return state.offline_error();
  TRY(state.check_space());
  TRY(state.read_ends_again());
  state.trim_bridge(batches);
  // Check everything before writing anything.
  std::vector<protocol::BatchHeader> headers;
  Offset expected = state.end();
  LeaderEpoch epoch = state.epochs.latest();
  for (size_t at = 0; at < batches.size();) {
    const BytesView rest = batches.view().subspan(at);
    if (rest.size() < protocol::kBatchHeaderBytes)
      return Error{Errc::corrupt, "replicated bytes end inside a batch header"};
    const protocol::BatchHeader header = protocol::BatchHeader::decode(rest.data());
    if (!header.is_plausible() || header.total_bytes() > rest.size()) {
      return Error{Errc::corrupt, "replicated bytes are not record batches"};
    }
    if (header.crc != crc32c(rest.subspan(protocol::kAttributesAt, header.total_bytes() - protocol::kAttributesAt))) {
      return Error{Errc::corrupt,
                   "checksum of a replicated batch at offset " + std::to_string(header.base_offset.value())};
    }
    if (header.leader_epoch > epoch_max) {
      return Error{Errc::corrupt, "leader epoch of a replicated batch at offset " +
                                      std::to_string(header.base_offset.value()) + ": " +
                                      std::to_string(header.leader_epoch.value())};
    }
    if (header.base_offset != expected || header.leader_epoch < epoch) {
      return Error{Errc::invalid_argument,
                   "a replicated batch at offset " + std::to_string(header.base_offset.value()) + " of epoch " +
                       std::to_string(header.leader_epoch.value()) + " does not continue the log, which ends at " +
                       std::to_string(expected.value()) + " in epoch " + std::to_string(epoch.value())};
    }
    expected = header.next_offset();
    epoch = header.leader_epoch;
    headers.push_back(header);
    at += header.total_bytes();
  }
  if (headers.empty()) return Error{Errc::invalid_argument, "the leader sent no batch"};

  const Timestamp now = state.options.clock->wall_ms();
  size_t run_at = 0;  // bytes written so far
  for (size_t next = 0; next < headers.size();) {
    TRY(state.roll_if_due(headers[next].total_bytes(), headers[next].last_offset(), headers[next].max_timestamp));
    const size_t first = next;
    size_t run_bytes = 0;
    do {
      run_bytes += headers[next++].total_bytes();
    } while (next < headers.size() &&
             state.active().size() + run_bytes + headers[next].total_bytes() <= state.options.config->roll_bytes() &&
             headers[next].last_offset().value() - state.active().base().value() <=
                 std::numeric_limits<int32_t>::max());
    TRY(state.write_run(batches.view().subspan(run_at, run_bytes)));
    for (size_t i = first; i < next; ++i) {
      state.added(headers[i], batches.view().subspan(run_at, headers[i].total_bytes()), now);
      run_at += headers[i].total_bytes();
    }
  }
  state.producers.limit(state.options.producers_max);
  return AppendInfo{
      .first_offset = headers.front().base_offset,
      .last_offset = headers.back().last_offset(),
      .flush_before_ack = state.end().value() - state.flushing.value() >= state.options.config->flush_messages};
}

}  // namespace millrace::storage
