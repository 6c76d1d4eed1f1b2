#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/protocol/batch_header.h"
#include "broker/protocol/end_marker.h"
#include "broker/storage/producers/aborted_transactions.h"
#include "broker/storage/producers/active_producer.h"

namespace millrace::storage {

bool is_idempotent(const protocol::BatchHeader& header);  // whether its sequences are checked

// Whether the batch stands for deleted records, which may have had the markers of the transactions that are open before
// it. They then count as aborted. Clients cannot write such a batch.
inline bool ends_all_transactions(const protocol::BatchHeader& header) {
  return header.has(protocol::kControlBit) && header.producer_id == kNoProducerId && header.record_count == 0;
}

// What a log knows about its producers: the last five batches of each, by which it recognizes duplicates (KIP-98),
// their open transactions, and the aborted ones. Keeps at most `producers_max` producers, plus those with open
// transactions, and drops those whose last batch has the lowest offset. Not thread-safe.
class ProducerState {
 public:
  static constexpr size_t kBatchesPerProducer = 5;

  struct Batch {
    Sequence first_sequence;
    Sequence last_sequence;
    Offset last_offset;
    int32_t offset_delta = 0;  // last offset minus first offset
    Timestamp timestamp = kNoTimestamp;
    Offset first_offset() const { return last_offset.previous(offset_delta); }
  };

  // Checks whether the next batch of a producer may be appended. Returns the earlier batch if this one is a duplicate.
  // Errors: invalid_producer_epoch if a newer instance of the producer has written; out_of_order_sequence if a batch
  // before this one is missing; invalid_txn_state if the producer has an open transaction to which the batch does not
  // belong; duplicate_sequence if a transactional batch has a used sequence, but repeats no batch of the open
  // transaction. `first_is_zero`: a producer without batches here must begin with sequence 0 (KIP-890).
  Result<std::optional<Batch>> check(const protocol::BatchHeader& header, bool first_is_zero = false) const;
  // Checks whether the marker may be appended. A marker that repeats the last one may. Errors: invalid_producer_epoch,
  // transaction_coordinator_fenced if a later coordinator has written a marker for this producer.
  Status check_end(const protocol::TransactionEnd& end) const;
  // The next expected sequence in `epoch`. Returns kNoSequence if a later epoch has begun, and nothing for an unknown
  // producer.
  std::optional<Sequence> next_sequence(ProducerId id, ProducerEpoch epoch) const;
  // Records a batch that is in the log, appended or recovered. `now_ms` is its arrival time, for expiry. `marker` is
  // the content of a control batch that ends a transaction.
  void update(const protocol::BatchHeader& header, Timestamp now_ms,
              const std::optional<protocol::EndMarker>& marker = {});

  bool is_open(ProducerId id, ProducerEpoch epoch) const;         // it has an open transaction of this epoch
  bool is_open_before(ProducerId id, ProducerEpoch epoch) const;  // or of an earlier one
  bool has_open() const { return !open_.empty(); }
  // First offset of the transactions whose end is unknown or lies at or above `high_watermark`; that offset if there is
  // none. `high_watermark` must not decrease.
  Offset first_undecided(Offset high_watermark);
  const AbortedTransactions& aborted() const { return aborted_; }
  void forget_before(Offset log_start) { aborted_.forget_before(log_start); }

  // After parse(): the snapshot lacks the aborted transactions of earlier segments, whose snapshots have them.
  bool lacks_aborted() const { return lacks_aborted_; }
  void add_earlier_aborted(AbortedTransactions earlier);

  void expire(Timestamp now_ms, int64_t expiration_ms);
  void forget_batches_before(Offset at);  // and the producers of which nothing later is known
  void limit(size_t producers_max);
  // Drops batches at or after `end`. Returns false, without a change, if a marker may be among them: the earlier state
  // is then unknown and must be read from the log again.
  bool truncate_end(Offset end);
  void clear() { *this = {}; }
  size_t size() const { return producers_.size(); }
  bool empty() const { return producers_.empty() && aborted_.empty(); }
  std::vector<ActiveProducer> active() const;  // by id
  // Last offsets, ascending, of the batches without which a restart would not know the producers: all remembered ones,
  // and the last marker of a producer without others.
  std::vector<Offset> batch_ends() const;

  // Kafka's producer snapshot, version 1, with one entry for each remembered batch, the newest last. Kafka keeps only
  // the newest of a producer when it reads the file. All fields are big-endian: int16 version, uint32 CRC-32C of the
  // rest, int32 number of entries. Each entry has int64 producer id, int16 epoch, int32 last sequence, int64 last
  // offset, int32 offset delta, int64 timestamp, int32 coordinator epoch, int64 first offset of an open transaction
  // (-1: none). A producer without batches has an entry with sequence -1 and the offset of its last marker.
  //
  // If the log has aborted transactions, those that ended at or after `aborted_from`, the start of the segment, follow:
  // int8 (1: there are earlier ones, which the snapshots of earlier segments have), int32 number of entries, and for
  // each producer id, first offset, last offset and rest (int64); see AbortedTransaction. `at` is the log's end at the
  // time of the snapshot.
  std::string format(Offset aborted_from = Offset(0)) const;
  static Result<ProducerState> parse(std::string_view snapshot, Timestamp now_ms, Offset at = Offset(0));
  // Adds the aborted transactions of a snapshot to `aborted`, and skips its producers.
  static Status parse_aborted(std::string_view snapshot, AbortedTransactions& aborted);

 private:
  struct Producer {
    ProducerEpoch epoch;
    int32_t coordinator_epoch = -1;  // of the last marker
    std::vector<Batch> batches;      // oldest first. Without spare room, because many producers write only once
    Timestamp seen_ms = 0;
    Offset open_from = kNoOffset;  // first offset of the open transaction
    Offset marker_at = kNoOffset;  // the last marker, or an offset above it
    const Batch* newest() const { return batches.empty() ? nullptr : &batches.back(); }
  };
  struct Ended {
    Offset first;
    Offset marker;
  };
  static void add(Producer& producer, const Batch& batch);
  void end(Producer& producer, const protocol::BatchHeader& header, const std::optional<protocol::EndMarker>& marker);

  std::unordered_map<ProducerId, Producer> producers_;
  std::set<Offset> open_;  // first offsets of open transactions
  // Transactions whose markers may not be committed yet, without those that lie within a later one. So both offsets
  // ascend.
  std::list<Ended> ended_;  // An empty deque would take 600 bytes.
  AbortedTransactions aborted_;
  bool lacks_aborted_ = false;
  Offset last_marker_ = kNoOffset;  // of any producer, or an offset above it
};

}  // namespace millrace::storage
