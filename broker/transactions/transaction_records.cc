#include "broker/transactions/transaction_records.h"

#include "broker/protocol/messages/retained_transaction.h"
#include "broker/protocol/messages/transaction_coordinator_records.h"
#include "broker/protocol/reader.h"
#include "broker/protocol/writer.h"

namespace millrace::transactions {
namespace {

using Value = protocol::RetainedTransactionLogValue;

constexpr int16_t kKeyVersion = 0;
constexpr int16_t kValueVersion = 1;

template <class Message>
Bytes with_version(const Message& message, int16_t version) {
  protocol::Writer writer;
  writer.int16(version);
  message.encode(writer, version);
  return writer.take_bytes();
}

template <class Message>
Result<Message> decode(const Bytes& bytes, const char* what) {
  protocol::Reader prefix(bytes);
  const int16_t version = prefix.int16();
  if (!prefix.ok()) return Error{Errc::malformed, what};
  if (version < Message::kMinVersion || version > Message::kMaxVersion) return Error{Errc::unsupported_version, what};
  return Message::decode(bytes.slice(sizeof(int16_t), bytes.size() - sizeof(int16_t)), version);
}

Bytes key_of(const std::string& id) {
  protocol::TransactionLogKey key;
  key.transactional_id = id;
  return with_version(key, kKeyVersion);
}

Result<Transaction> transaction_of(const Value& value) {
  Transaction transaction;
  const auto state = static_cast<TransactionState>(value.transaction_status);
  if (to_string(state).empty()) return Error{Errc::malformed, "state of a transaction"};
  transaction.state = state;
  transaction.producer = ProducerId{value.producer_id};
  transaction.epoch = ProducerEpoch{value.producer_epoch};
  transaction.last_epoch = ProducerEpoch{value.last_producer_epoch};
  transaction.is_in_doubt = value.epochs_in_doubt;
  transaction.previous_producer = ProducerId{value.previous_producer_id};
  transaction.next_producer = ProducerId{value.next_producer_id};
  transaction.timeout_ms = value.transaction_timeout_ms;
  transaction.updated_at = value.transaction_last_update_timestamp_ms;
  transaction.started_at = value.transaction_start_timestamp_ms;
  transaction.client_version = value.client_transaction_version;
  if (!value.transaction_partitions) return transaction;
  for (const Value::PartitionsSchema& topic : *value.transaction_partitions) {
    auto& partitions = transaction.partitions[topic.topic];
    for (const int32_t partition : topic.partition_ids) partitions.insert(PartitionIndex{partition});
  }
  return transaction;
}

}  // namespace

machine::Record transaction_record(const std::string& id, const Transaction& transaction) {
  Value value;
  value.producer_id = transaction.producer.value();
  value.producer_epoch = transaction.epoch.value();
  value.last_producer_epoch = transaction.last_epoch.value();
  value.epochs_in_doubt = transaction.is_in_doubt;
  value.previous_producer_id = transaction.previous_producer.value();
  value.next_producer_id = transaction.next_producer.value();
  if (transaction.next_producer != kNoProducerId) value.next_producer_epoch = 0;
  value.transaction_timeout_ms = transaction.timeout_ms;
  value.transaction_status = static_cast<int8_t>(transaction.state);
  value.transaction_last_update_timestamp_ms = transaction.updated_at;
  value.transaction_start_timestamp_ms = transaction.started_at;
  value.client_transaction_version = transaction.client_version;
  if (transaction.state == TransactionState::empty) value.transaction_partitions.reset();
  for (const auto& [topic, partitions] : transaction.partitions) {
    Value::PartitionsSchema& to = value.transaction_partitions->emplace_back();
    to.topic = topic;
    for (const PartitionIndex partition : partitions) to.partition_ids.push_back(partition.value());
  }
  return {.key = key_of(id), .value = with_version(value, kValueVersion)};
}

machine::Record transaction_tombstone(const std::string& id) { return {.key = key_of(id), .value = std::nullopt}; }

Result<TransactionRecord> read_transaction_record(const machine::Record& record) {
  if (!record.key) return Error{Errc::malformed, "transaction record without a key"};
  TRY_ASSIGN(protocol::TransactionLogKey key, decode<protocol::TransactionLogKey>(*record.key, "transaction key"));
  TransactionRecord read{.id = std::move(key.transactional_id), .value = std::nullopt};
  if (!record.value) return read;
  TRY_ASSIGN(const Value value, decode<Value>(*record.value, "transaction value"));
  TRY_ASSIGN(read.value, transaction_of(value));
  return read;
}

}  // namespace millrace::transactions
