#include "broker/storage/producers/producer_state.h"

#include <algorithm>
#include <limits>
#include <vector>

#include "broker/base/crc32c.h"
#include "broker/base/endian.h"
#include "broker/storage/producers/sequence_order.h"

namespace millrace::storage {

namespace {

constexpr int16_t kVersion = 1;
constexpr size_t kVersionAt = 0, kSnapshotCrcAt = 2, kCountAt = 6, kEntriesAt = 10;
constexpr size_t kEntryIdAt = 0, kEntryEpochAt = 8, kEntrySequenceAt = 10, kEntryOffsetAt = 14, kEntryDeltaAt = 22,
                 kEntryTimeAt = 26, kEntryCoordinatorAt = 34, kEntryTransactionAt = 38, kEntryBytes = 46;
static_assert(kEntryBytes == kEntryTransactionAt + sizeof(int64_t));
constexpr size_t kAbortedHeaderBytes = sizeof(int8_t) + sizeof(int32_t), kAbortedBytes = 4 * sizeof(int64_t);
constexpr ProducerEpoch kLastEpoch{INT16_MAX};  // fences a producer whose epochs are used up

// Sequences wrap from INT32_MAX to 0.
Sequence advance(Sequence from, int32_t by) {
  constexpr int64_t kModulus = int64_t{std::numeric_limits<int32_t>::max()} + 1;
  return Sequence(static_cast<int32_t>((int64_t{from.value()} + by + kModulus) % kModulus));
}

Sequence last_sequence(const protocol::BatchHeader& header) {
  return advance(header.base_sequence, header.last_offset_delta);
}

std::string describe(const protocol::BatchHeader& header) {
  return "producer " + std::to_string(header.producer_id.value()) + ", epoch " +
         std::to_string(header.producer_epoch.value()) + ", first sequence " +
         std::to_string(header.base_sequence.value());
}

}  // namespace

bool is_idempotent(const protocol::BatchHeader& header) {
  return header.producer_id != kNoProducerId && !header.has(protocol::kControlBit) &&
         header.base_sequence != kNoSequence;
}

std::optional<Sequence> ProducerState::next_sequence(ProducerId id, ProducerEpoch epoch) const {
  const auto found = producers_.find(id);
  if (found == producers_.end()) return std::nullopt;
  const Producer& producer = found->second;
  if (epoch < producer.epoch) return kNoSequence;
  if (epoch > producer.epoch) return Sequence(0);
  if (const Batch* newest = producer.newest()) return advance(newest->last_sequence, 1);
  return std::nullopt;  // only a marker is known
}

Result<std::optional<ProducerState::Batch>> ProducerState::check(const protocol::BatchHeader& header,
                                                                 bool first_is_zero) const {
  std::optional<Batch> none;
  if (!is_idempotent(header)) return none;
  const auto found = producers_.find(header.producer_id);
  const auto begins = [&]() -> Result<std::optional<Batch>> {
    if (!first_is_zero || header.base_sequence == Sequence(0)) return std::optional<Batch>();
    return Error{Errc::out_of_order_sequence, describe(header) + ": the first batch has sequence 0"};
  };
  // A producer that is new here or forgotten may begin with any sequence, as in Kafka. A replica that started over at
  // its leader's log start does not know the producers of earlier records, so it also accepts any sequence from them.
  // This adds no record twice, because the producers of all records in the log are known. A batch can be added again
  // only if its reply was lost, and retention or DeleteRecords deleted it before the client's retry.
  if (found == producers_.end()) return begins();
  const Producer& producer = found->second;
  if (header.producer_epoch < producer.epoch) {
    return Error{Errc::invalid_producer_epoch,
                 describe(header) + ": the current epoch is " + std::to_string(producer.epoch.value())};
  }
  if (producer.open_from != kNoOffset && !header.has(protocol::kTransactionalBit)) {
    return Error{Errc::invalid_txn_state, describe(header) + ": its transaction is open"};
  }
  if (header.producer_epoch > producer.epoch) {
    if (header.base_sequence == Sequence(0)) return none;
    return Error{Errc::out_of_order_sequence, describe(header) + ": a new epoch starts at sequence 0"};
  }
  // librdkafka reuses the sequences of a batch that had no answer when its transaction was aborted. So a batch is not a
  // duplicate of one whose transaction has ended.
  const bool is_transactional = header.has(protocol::kTransactionalBit);
  for (const Batch& batch : producer.batches) {
    if (is_transactional && (producer.open_from == kNoOffset || batch.last_offset < producer.open_from)) continue;
    if (batch.first_sequence == header.base_sequence && batch.last_sequence == last_sequence(header))
      return std::optional(batch);
  }
  if (producer.newest() == nullptr) return begins();
  const Sequence expected = advance(producer.newest()->last_sequence, 1);
  if (header.base_sequence == expected) return none;
  const bool is_reused = is_transactional && precedes(header.base_sequence, expected);
  return Error{is_reused ? Errc::duplicate_sequence : Errc::out_of_order_sequence,
               describe(header) + ", expected " + std::to_string(expected.value())};
}

void ProducerState::add(Producer& producer, const Batch& batch) {
  if (producer.batches.size() == kBatchesPerProducer) producer.batches.erase(producer.batches.begin());
  producer.batches.reserve(producer.batches.size() + 1);
  producer.batches.push_back(batch);
}

Status ProducerState::check_end(const protocol::TransactionEnd& end) const {
  const auto found = producers_.find(end.producer);
  if (found == producers_.end()) return ok();
  const Producer& producer = found->second;
  if (end.marker.coordinator_epoch < producer.coordinator_epoch) {
    return Error{Errc::transaction_coordinator_fenced,
                 "the last marker of producer " + std::to_string(end.producer.value()) + " has coordinator epoch " +
                     std::to_string(producer.coordinator_epoch)};
  }
  const bool repeats = end.epoch == producer.epoch && (producer.open_from == kNoOffset || end.epoch == kLastEpoch);
  const bool fits = end.epoch > producer.epoch || repeats || (!end.has_own_epoch && end.epoch == producer.epoch);
  if (fits) return ok();
  return Error{Errc::invalid_producer_epoch, "a marker of epoch " + std::to_string(end.epoch.value()) +
                                                 "; the current epoch is " + std::to_string(producer.epoch.value())};
}

// Compaction may leave a marker's batch without its record. Then only the epoch counts.
void ProducerState::end(Producer& producer, const protocol::BatchHeader& header,
                        const std::optional<protocol::EndMarker>& marker) {
  if (header.producer_epoch > producer.epoch) {
    producer.epoch = header.producer_epoch;
    producer.batches.clear();
  }
  producer.marker_at = last_marker_ = header.base_offset;
  if (!marker) return;
  // Leaders refuse a lower epoch, unless the higher one belongs to the cluster that the log was restored from.
  if (marker->coordinator_epoch >= 0) producer.coordinator_epoch = marker->coordinator_epoch;
  if (producer.open_from == kNoOffset) return;
  const Offset first = std::exchange(producer.open_from, kNoOffset);
  open_.erase(first);
  while (!ended_.empty() && ended_.back().first >= first) ended_.pop_back();
  ended_.push_back({first, header.base_offset});
  if (marker->commits) return;
  const Offset rest = open_.empty() ? header.next_offset() : std::min(*open_.begin(), header.next_offset());
  aborted_.add({header.producer_id, first, header.base_offset, rest});
}

bool ProducerState::is_open(ProducerId id, ProducerEpoch epoch) const {
  if (open_.empty()) return false;
  const auto found = producers_.find(id);
  return found != producers_.end() && found->second.open_from != kNoOffset && found->second.epoch == epoch;
}

bool ProducerState::is_open_before(ProducerId id, ProducerEpoch epoch) const {
  const auto found = producers_.find(id);
  return found != producers_.end() && found->second.open_from != kNoOffset && found->second.epoch < epoch;
}

Offset ProducerState::first_undecided(Offset high_watermark) {
  // Drops in the order of the markers. An earlier marker is committed before a later one.
  while (!ended_.empty() && ended_.front().marker < high_watermark) ended_.pop_front();
  const Offset first = open_.empty() ? high_watermark : std::min(high_watermark, *open_.begin());
  return ended_.empty() ? first : std::min(first, ended_.front().first);
}

void ProducerState::update(const protocol::BatchHeader& header, Timestamp now_ms,
                           const std::optional<protocol::EndMarker>& marker) {
  if (header.has(protocol::kControlBit) && header.producer_id != kNoProducerId) {
    Producer& ending = producers_[header.producer_id];
    ending.seen_ms = now_ms;
    return end(ending, header, marker);
  }
  if (ends_all_transactions(header)) {
    protocol::BatchHeader abort = header;
    for (const ActiveProducer& one : active()) {  // by ID, so that all replicas get the same result
      abort.producer_id = one.id;
      if (one.transaction_start != kNoOffset) end(producers_[one.id], abort, protocol::EndMarker{});
    }
  }
  if (!is_idempotent(header)) return;
  const auto [found, added] = producers_.try_emplace(header.producer_id);
  Producer& producer = found->second;
  if (added || producer.epoch != header.producer_epoch) {
    producer.epoch = header.producer_epoch;
    producer.batches.clear();
  }
  producer.seen_ms = now_ms;
  if (header.has(protocol::kTransactionalBit) && producer.open_from == kNoOffset) {
    producer.open_from = header.base_offset;
    open_.insert(header.base_offset);
  }
  add(producer, {header.base_sequence, last_sequence(header), header.last_offset(), header.last_offset_delta,
                 header.max_timestamp});
}

void ProducerState::expire(Timestamp now_ms, int64_t expiration_ms) {
  std::erase_if(producers_, [&](const auto& entry) {
    return entry.second.open_from == kNoOffset && now_ms - entry.second.seen_ms >= expiration_ms;
  });
}

void ProducerState::forget_batches_before(Offset at) {
  std::erase_if(producers_, [at](const auto& each) {
    const Producer& producer = each.second;
    return producer.open_from == kNoOffset &&
           (producer.batches.empty() ? producer.marker_at : producer.newest()->last_offset) < at;
  });
  for (auto& [id, producer] : producers_) {
    if (producer.batches.empty() || producer.newest()->last_offset < at) continue;
    std::erase_if(producer.batches, [at](const Batch& batch) { return batch.last_offset < at; });
    if (producer.marker_at < at) producer.coordinator_epoch = -1;
  }
}

void ProducerState::limit(size_t producers_max) {
  if (producers_.size() <= producers_max + open_.size()) return;
  // Offsets give the same order on every replica and after a restart. Times of arrival do not.
  std::vector<std::pair<Offset, ProducerId>> silent;
  silent.reserve(producers_.size());
  for (const auto& [id, producer] : producers_) {
    if (producer.open_from != kNoOffset) continue;
    const auto* newest = producer.newest();
    silent.emplace_back(newest == nullptr ? producer.marker_at : newest->last_offset, id);
  }
  // An eighth more than needed, so that the search is not repeated for every new producer.
  const size_t excess = std::min(silent.size(), silent.size() - producers_max + producers_max / 8);
  std::nth_element(silent.begin(), silent.begin() + static_cast<ptrdiff_t>(excess - 1), silent.end());
  for (size_t i = 0; i < excess; ++i) producers_.erase(silent[i].second);
}

std::vector<ActiveProducer> ProducerState::active() const {
  std::vector<ActiveProducer> active;
  active.reserve(producers_.size());
  for (const auto& [id, producer] : producers_) {
    const Batch* newest = producer.newest();
    active.push_back({.id = id,
                      .epoch = producer.epoch,
                      .last_sequence = newest != nullptr ? newest->last_sequence : kNoSequence,
                      .last_timestamp = newest != nullptr ? newest->timestamp : producer.seen_ms,
                      .coordinator_epoch = producer.coordinator_epoch,
                      .transaction_start = producer.open_from});
  }
  std::sort(active.begin(), active.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  return active;
}

std::vector<Offset> ProducerState::batch_ends() const {
  std::vector<Offset> ends;
  for (const auto& [id, producer] : producers_) {
    for (const Batch& batch : producer.batches) ends.push_back(batch.last_offset);
    if (producer.batches.empty() && producer.marker_at != kNoOffset) ends.push_back(producer.marker_at);
  }
  std::sort(ends.begin(), ends.end());
  return ends;
}

void ProducerState::add_earlier_aborted(AbortedTransactions earlier) {
  for (const AbortedTransaction& one : aborted_.all()) earlier.add(one);
  aborted_ = std::move(earlier);
  lacks_aborted_ = false;
}

bool ProducerState::truncate_end(Offset end) {
  if (last_marker_ >= end) return false;
  for (auto& [id, producer] : producers_) {
    while (!producer.batches.empty() && producer.newest()->last_offset >= end) producer.batches.pop_back();
    if (producer.open_from >= end) {
      open_.erase(producer.open_from);
      producer.open_from = kNoOffset;
    }
  }
  std::erase_if(producers_, [](const auto& entry) {
    const Producer& producer = entry.second;
    return producer.batches.empty() && producer.marker_at == kNoOffset && producer.open_from == kNoOffset;
  });
  return true;
}

std::string ProducerState::format(Offset aborted_from) const {
  size_t entries = 0;
  for (const auto& [id, producer] : producers_) entries += std::max<size_t>(producer.batches.size(), 1);
  const std::span<const AbortedTransaction> aborted = aborted_.from(aborted_from);
  const bool has_earlier = aborted.size() != aborted_.all().size();
  const size_t aborted_bytes = aborted_.empty() ? 0 : kAbortedHeaderBytes + aborted.size() * kAbortedBytes;
  std::vector<std::byte> bytes(kEntriesAt + entries * kEntryBytes + aborted_bytes);
  store_big_endian(bytes.data() + kVersionAt, kVersion);
  store_big_endian(bytes.data() + kCountAt, static_cast<int32_t>(entries));
  std::byte* at = bytes.data() + kEntriesAt;
  const auto put = [&at](ProducerId id, const Producer& producer, const Batch& batch) {
    store_big_endian(at + kEntryIdAt, id.value());
    store_big_endian(at + kEntryEpochAt, producer.epoch.value());
    store_big_endian(at + kEntrySequenceAt, batch.last_sequence.value());
    store_big_endian(at + kEntryOffsetAt, batch.last_offset.value());
    store_big_endian(at + kEntryDeltaAt, batch.offset_delta);
    store_big_endian(at + kEntryTimeAt, batch.timestamp);
    store_big_endian(at + kEntryCoordinatorAt, producer.coordinator_epoch);
    store_big_endian(at + kEntryTransactionAt, producer.open_from.value());
    at += kEntryBytes;
  };
  // Sorted, so that equal states have equal snapshots.
  std::vector<std::pair<ProducerId, const Producer*>> sorted;
  sorted.reserve(producers_.size());
  for (const auto& [id, producer] : producers_) sorted.emplace_back(id, &producer);
  std::sort(sorted.begin(), sorted.end());
  for (const auto& [id, pointer] : sorted) {
    const Producer& producer = *pointer;
    for (const Batch& batch : producer.batches) put(id, producer, batch);
    if (producer.batches.empty())
      put(id, producer, {kNoSequence, kNoSequence, producer.marker_at, 0, producer.seen_ms});
  }
  if (!aborted_.empty()) {
    store_big_endian(at, static_cast<int8_t>(has_earlier));
    store_big_endian(at + 1, static_cast<int32_t>(aborted.size()));
    at += kAbortedHeaderBytes;
    for (const AbortedTransaction& one : aborted) {
      for (const int64_t value : {one.producer.value(), one.first.value(), one.last.value(), one.rest.value()}) {
        store_big_endian(at, value);
        at += sizeof(int64_t);
      }
    }
  }
  store_big_endian(bytes.data() + kSnapshotCrcAt, crc32c(BytesView(bytes).subspan(kCountAt)));
  return std::string(as_text(bytes));
}

namespace {

// Reads the entries of aborted transactions, which fill the rest of the snapshot.
Result<bool> read_aborted(BytesView bytes, AbortedTransactions& aborted) {
  if (bytes.empty()) return false;
  const auto count = bytes.size() < kAbortedHeaderBytes ? -1 : load_big_endian<int32_t>(bytes.data() + 1);
  if (count < 0 || bytes.size() != kAbortedHeaderBytes + static_cast<size_t>(count) * kAbortedBytes) {
    return Error{Errc::malformed, "producer snapshot: number of aborted transactions"};
  }
  for (const std::byte* at = bytes.data() + kAbortedHeaderBytes; at != bytes.data() + bytes.size();
       at += kAbortedBytes) {
    const auto value = [at](size_t index) { return load_big_endian<int64_t>(at + index * sizeof(int64_t)); };
    aborted.add({ProducerId(value(0)), Offset(value(1)), Offset(value(2)), Offset(value(3))});
  }
  return bytes[0] != std::byte{0};
}

// Verifies a snapshot, and returns the number of its producers' entries.
Result<int32_t> count_entries(BytesView bytes) {
  if (bytes.size() < kEntriesAt || load_big_endian<int16_t>(bytes.data() + kVersionAt) != kVersion) {
    return Error{Errc::malformed, "producer snapshot: size or version"};
  }
  const auto entries = load_big_endian<int32_t>(bytes.data() + kCountAt);
  if (entries < 0 || bytes.size() < kEntriesAt + static_cast<size_t>(entries) * kEntryBytes) {
    return Error{Errc::malformed, "producer snapshot: number of entries"};
  }
  if (load_big_endian<uint32_t>(bytes.data() + kSnapshotCrcAt) != crc32c(bytes.subspan(kCountAt))) {
    return Error{Errc::corrupt, "producer snapshot: checksum"};
  }
  return entries;
}

}  // namespace

Status ProducerState::parse_aborted(std::string_view snapshot, AbortedTransactions& aborted) {
  const BytesView bytes = as_bytes(snapshot);
  TRY_ASSIGN(const int32_t entries, count_entries(bytes));
  TRY(read_aborted(bytes.subspan(kEntriesAt + static_cast<size_t>(entries) * kEntryBytes), aborted));
  return ok();
}

Result<ProducerState> ProducerState::parse(std::string_view snapshot, Timestamp now_ms, Offset at_end) {
  const BytesView bytes = as_bytes(snapshot);
  TRY_ASSIGN(const int32_t entries, count_entries(bytes));
  ProducerState state;
  const std::byte* at = bytes.data() + kEntriesAt;
  for (int32_t i = 0; i < entries; ++i, at += kEntryBytes) {
    const ProducerEpoch epoch(load_big_endian<int16_t>(at + kEntryEpochAt));
    Batch batch;
    batch.last_sequence = Sequence(load_big_endian<int32_t>(at + kEntrySequenceAt));
    batch.last_offset = Offset(load_big_endian<int64_t>(at + kEntryOffsetAt));
    batch.offset_delta = load_big_endian<int32_t>(at + kEntryDeltaAt);
    batch.timestamp = load_big_endian<int64_t>(at + kEntryTimeAt);
    batch.first_sequence = advance(batch.last_sequence, -batch.offset_delta);
    Producer& producer = state.producers_[ProducerId(load_big_endian<int64_t>(at + kEntryIdAt))];
    if (producer.epoch != epoch) producer.batches.clear();
    producer.epoch = epoch;
    producer.seen_ms = now_ms;
    producer.coordinator_epoch = load_big_endian<int32_t>(at + kEntryCoordinatorAt);
    producer.open_from = Offset(load_big_endian<int64_t>(at + kEntryTransactionAt));
    if (producer.open_from != kNoOffset) state.open_.insert(producer.open_from);
    if (producer.coordinator_epoch >= 0) state.last_marker_ = at_end.previous();
    if (batch.last_sequence == kNoSequence) {
      producer.marker_at = batch.last_offset;
      continue;
    }
    if (producer.coordinator_epoch >= 0) producer.marker_at = at_end.previous();
    add(producer, batch);
  }
  const BytesView rest = bytes.subspan(kEntriesAt + static_cast<size_t>(entries) * kEntryBytes);
  TRY_ASSIGN(state.lacks_aborted_, read_aborted(rest, state.aborted_));
  if (!rest.empty()) state.last_marker_ = at_end.previous();
  return state;
}

}  // namespace millrace::storage
