#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"

namespace millrace::transactions {

// The states of a transactional id, with Kafka's numbers. docs/internals/transactions.md shows the steps between them.
enum class TransactionState : int8_t {
  empty = 0,           // the id has a producer and no transaction yet
  ongoing = 1,         // partitions have joined
  prepare_commit = 2,  // decided; markers are on their way
  prepare_abort = 3,
  complete_commit = 4,  // every partition has its marker
  complete_abort = 5,
};

std::string_view to_string(TransactionState state);  // Kafka's name, such as "PrepareCommit"

constexpr bool is_prepared(TransactionState state) {
  return state == TransactionState::prepare_commit || state == TransactionState::prepare_abort;
}

using TopicPartitions = std::map<std::string, std::set<PartitionIndex>, std::less<>>;

// Epochs up to this one are given to clients. The next one only fences an id whose epochs are used up.
inline constexpr ProducerEpoch kLastUsableEpoch{INT16_MAX - 1};

// Kafka's transaction.version from which the epoch rises at each end of a transaction (KIP-890).
inline constexpr int16_t kRaisesEpoch = 2;

// A transactional id: its current producer, and its current or last transaction.
struct Transaction {
  ProducerId producer = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  // The epoch before the last change of epoch. Its producer may have missed the answer with the new one. None if the
  // change fenced that producer.
  ProducerEpoch last_epoch = kNoProducerEpoch;
  ProducerId previous_producer = kNoProducerId;  // the id before the current one
  ProducerId next_producer = kNoProducerId;      // set in prepare_*: the id that replaces this one at completion
  int32_t timeout_ms = 0;
  TransactionState state = TransactionState::empty;
  TopicPartitions partitions;           // empty unless ongoing or prepared
  Timestamp updated_at = kNoTimestamp;  // last record
  Timestamp started_at = kNoTimestamp;  // when the first partition joined
  int16_t client_version = 0;           // kRaisesEpoch or a lower one
  bool is_in_doubt = false;  // records were lost, so later epochs of `producer` may have been given out already
  friend bool operator==(const Transaction&, const Transaction&) = default;
};

// How a transaction ends.
struct Ending {
  bool commits = false;
  bool raises_epoch = false;                 // KIP-890: the markers have an epoch above that of the data
  ProducerId next_producer = kNoProducerId;  // needed if needs_producer_id()
};

// Whether the current producer id has no epoch left that is surely unused, so that a higher epoch needs another id.
inline bool needs_producer_id(const Transaction& transaction) {
  return transaction.epoch >= kLastUsableEpoch || transaction.is_in_doubt;
}

// Whether the last change of epoch has replaced this producer id and epoch, without fencing their producer.
inline bool was_just_replaced(const Transaction& known, ProducerId producer, ProducerEpoch epoch) {
  return epoch != kNoProducerEpoch && epoch == known.last_epoch &&
         producer == (known.epoch.value() == 0 ? known.previous_producer : known.producer);
}

// The transaction once its end is decided, and once every partition has its marker.
Transaction prepared(Transaction transaction, Ending how, Timestamp now_ms);
Transaction completed(Transaction transaction, Timestamp now_ms);

}  // namespace millrace::transactions
