#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/strong_id.h"
#include "broker/machine/shards/pattern.h"
#include "broker/protocol/error_code.h"
#include "broker/transactions/transaction.h"

namespace millrace::transactions {

// Commands to a transaction coordinator and their replies, as values. Errors are those of the newest versions. Handlers
// answer older ones with invalid_producer_epoch instead of producer_fenced.

struct InitCommand {
  std::string id;
  int32_t timeout_ms = 0;
  // Set by a producer that continues after an error. Without them, the command fences all other producers of the id.
  ProducerId producer = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
};

struct EndCommand {
  std::string id;
  ProducerId producer = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  bool commits = false;
  bool raises_epoch = false;  // EndTxn 5 and later (KIP-890)
};

// Whether the topic has given up the records that a transaction has written since this time, as in a former primary.
using HasYielded = std::function<bool(std::string_view topic, Timestamp since)>;

// The producer id and epoch with which the client continues.
struct ProducerReply {
  protocol::ErrorCode error = protocol::ErrorCode::none;
  ProducerId producer = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
};

struct AddPartitionsCommand {
  std::string id;
  ProducerId producer = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  std::vector<std::pair<std::string, PartitionIndex>> partitions;
  bool only_verifies = false;  // adds nothing; says whether the partitions are in the open transaction
  bool raises_epoch = false;   // the client ends transactions with EndTxn 5; set for AddPartitionsToTxn 4 and later
  // Brokers ask again by themselves. One request of theirs has many transactions, which must not wait for each other.
  bool is_of_broker() const { return only_verifies || raises_epoch; }
};
// One code for each partition, in the order of the command.
using PartitionsReply = std::vector<protocol::ErrorCode>;

// A transaction that is open in a partition.
struct SoughtTransaction {
  std::string topic;
  PartitionIndex partition;
  ProducerId producer = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  friend auto operator<=>(const SoughtTransaction&, const SoughtTransaction&) = default;
};
// What a coordinator knows of it. Among the answers of all coordinators, the highest one counts.
enum class Fate : uint8_t { unknown = 0, committed = 1, awaits_marker = 2 };
struct FatesReply {
  protocol::ErrorCode error = protocol::ErrorCode::none;
  std::vector<Fate> fates{};  // in the order of the command
};

struct TransactionDescription {
  protocol::ErrorCode error = protocol::ErrorCode::none;
  std::string id;
  Transaction transaction;
};

struct ListCommand {
  std::vector<std::string> states;  // Kafka's names; empty: any
  std::vector<ProducerId> producers;
  int64_t duration_min_ms = -1;         // only transactions that have run longer; negative: all
  std::optional<machine::Pattern> ids;  // none: any
};
struct TransactionListing {
  std::string id;
  ProducerId producer = kNoProducerId;
  TransactionState state = TransactionState::empty;
};
struct ListReply {
  protocol::ErrorCode error = protocol::ErrorCode::none;
  std::vector<std::string> unknown_states;
  std::vector<TransactionListing> transactions;
};

}  // namespace millrace::transactions
