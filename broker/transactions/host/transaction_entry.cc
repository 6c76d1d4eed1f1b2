#include "broker/transactions/host/transaction_entry.h"

#include <algorithm>
#include <map>

#include "broker/protocol/error_code.h"
#include "broker/protocol/hash.h"

namespace millrace::transactions {
namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::ErrorCode;

constexpr int16_t kEntryVersion = 5;

// Whether another attempt may have another outcome soon. Coordinators may not know a new topic or feature level yet.
bool is_passing(ErrorCode code) {
  switch (code) {
    case ErrorCode::concurrent_transactions:
    case ErrorCode::network_exception:
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::coordinator_not_available:
    case ErrorCode::not_coordinator:
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::operation_not_attempted:
    case ErrorCode::unsupported_version:
      return true;
    default:
      return false;
  }
}

// Clients of Produce take many errors of coordinators as fatal. After not_enough_replicas they send the batch again.
ErrorCode for_produce(ErrorCode code, bool joins) {
  if (code == ErrorCode::producer_fenced) return ErrorCode::invalid_producer_epoch;
  if (code == ErrorCode::concurrent_transactions && joins) return code;
  return is_passing(code) ? ErrorCode::not_enough_replicas : code;
}

ErrorCode for_offset_commit(ErrorCode code) {
  switch (code) {
    case ErrorCode::producer_fenced:
      return ErrorCode::invalid_producer_epoch;
    case ErrorCode::network_exception:
      return ErrorCode::coordinator_load_in_progress;
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::operation_not_attempted:
    case ErrorCode::unsupported_version:
      return ErrorCode::coordinator_not_available;
    default:
      return code;
  }
}

AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction transaction_of(const server::TransactionGate::Entry& entry) {
  AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction transaction{.transactional_id = entry.transactional_id,
                                                                       .producer_id = entry.producer.value(),
                                                                       .producer_epoch = entry.epoch.value(),
                                                                       .verify_only = !entry.joins,
                                                                       .topics = {}};
  for (const auto& [name, partition] : entry.partitions) {
    const auto topic = std::find_if(transaction.topics.begin(), transaction.topics.end(),
                                    [&wanted = name](const auto& known) { return known.name == wanted; });
    auto& to = topic == transaction.topics.end() ? transaction.topics.emplace_back() : *topic;
    to.name = name;
    if (const auto id = entry.topic_ids.find(name); id != entry.topic_ids.end()) to.topic_id = id->second;
    to.partitions.push_back(partition.value());
  }
  return transaction;
}

}  // namespace

TransactionEntry::TransactionEntry(TransactionEntryOptions options)
    : options_(options),
      batches_([this](BrokerId to, std::vector<Waiting> batch) { send_batch(to, std::move(batch)); }),
      pauses_(*options.loop, *options.clock, [this](Waiting waiting) { find_coordinator(std::move(waiting)); }) {}

void TransactionEntry::enter(Entry entry, Done done) {
  if (!entry.joins && !verifies_) return done(std::vector(entry.partitions.size(), ErrorCode::none));
  Waiting waiting{std::make_shared<const Entry>(std::move(entry)), std::make_shared<const Done>(std::move(done)),
                  options_.clock->now() + kPatience};
  const bool is_full = entries_.fetch_add(1, std::memory_order_relaxed) >= kEntriesMax;
  if (is_full) waiting.until = {};
  if (is_full || waiting.entry->partitions.empty()) {
    return settle_all(std::move(waiting), ErrorCode::coordinator_not_available);
  }
  options_.loop->post([this, waiting = std::move(waiting)]() mutable { find_coordinator(std::move(waiting)); });
}

void TransactionEntry::find_coordinator(Waiting waiting) {
  const metadata::ImagePointer image = options_.images->load();
  const metadata::TopicImage* topic = image->find_topic(metadata::kTransactionsTopic);
  BrokerId coordinator = kNoBroker;
  if (topic != nullptr && !topic->partitions.empty()) {
    const auto count = static_cast<int32_t>(topic->partitions.size());
    const int32_t index = protocol::coordinator_partition(waiting.entry->transactional_id, count);
    coordinator = topic->partitions[static_cast<size_t>(index)].leader;
  }
  if (coordinator == kNoBroker) return settle_all(std::move(waiting), ErrorCode::coordinator_not_available);
  batches_.add(coordinator, std::move(waiting));
}

void TransactionEntry::send_batch(BrokerId coordinator, std::vector<Waiting> batch) {
  AddPartitionsToTxnRequest request;
  for (const Waiting& waiting : batch) request.transactions.push_back(transaction_of(*waiting.entry));
  options_.peers->send(
      coordinator, request, kEntryVersion, kRequestTimeout,
      [this, coordinator, sent = std::make_shared<std::vector<Waiting>>(std::move(batch))](Result<Response> answer) {
        options_.loop->post([this, coordinator, sent, answer = std::move(answer)] {
          take_answer(std::move(*sent), answer);
          batches_.answered(coordinator);
        });
      });
}

void TransactionEntry::take_answer(std::vector<Waiting> batch, const Result<Response>& answer) {
  if (!answer || answer->error_code != protocol::wire(ErrorCode::none)) {
    const ErrorCode code = answer ? static_cast<ErrorCode>(answer->error_code) : ErrorCode::coordinator_not_available;
    for (Waiting& waiting : batch) settle_all(std::move(waiting), code);
    return;
  }
  for (Waiting& waiting : batch) {
    std::map<std::pair<std::string, PartitionIndex>, ErrorCode> known;
    for (const auto& transaction : answer->results_by_transaction) {
      if (transaction.transactional_id != waiting.entry->transactional_id) continue;
      for (const auto& topic : transaction.topic_results) {
        for (const auto& partition : topic.results_by_partition) {
          known[{topic.name, PartitionIndex{partition.partition_index}}] =
              static_cast<ErrorCode>(partition.partition_error_code);
        }
      }
    }
    std::vector<ErrorCode> codes;
    for (const auto& partition : waiting.entry->partitions) {
      const auto found = known.find(partition);
      codes.push_back(found == known.end() ? ErrorCode::coordinator_not_available : found->second);
    }
    settle(std::move(waiting), std::move(codes));
  }
}

void TransactionEntry::settle_all(Waiting waiting, ErrorCode code) {
  std::vector<ErrorCode> codes(waiting.entry->partitions.size(), code);
  settle(std::move(waiting), std::move(codes));
}

// Asks again if that may help. To ask for partitions that are in the transaction already changes nothing.
void TransactionEntry::settle(Waiting waiting, std::vector<ErrorCode> codes) {
  if (std::any_of(codes.begin(), codes.end(), is_passing) && options_.clock->now() + kPause < waiting.until) {
    return pauses_.add(kPause, std::move(waiting));
  }
  for (size_t i = 0; i < codes.size(); ++i) {
    const bool is_group = waiting.entry->partitions[i].first == metadata::kOffsetsTopic;
    codes[i] = is_group ? for_offset_commit(codes[i]) : for_produce(codes[i], waiting.entry->joins);
  }
  entries_.fetch_sub(1, std::memory_order_relaxed);
  (*waiting.done)(std::move(codes));
}

}  // namespace millrace::transactions
