#include "broker/handlers/records/produce_transaction.h"

#include <utility>

#include "broker/base/ensure.h"
#include "broker/handlers/records/partition_lookup.h"
#include "broker/server/error_map.h"
#include "broker/server/services.h"

namespace millrace::server {

using protocol::ErrorCode;

namespace {

constexpr int16_t kFirstOwnEpochVersion = 12, kFirstAbortableVersion = 11;  // KIP-890

}  // namespace

ProduceTransaction::ProduceTransaction(const Services& services, const Access& access,
                                       const protocol::ProduceRequest& request, int16_t version)
    : has_own_epoch_(version >= kFirstOwnEpochVersion), knows_abortable_(version >= kFirstAbortableVersion) {
  entry_.transactional_id = *request.transactional_id;
  entry_.joins = has_own_epoch_;
  if (entry_.transactional_id.empty()) {
    refusal_ = ErrorCode::invalid_request;
    return;
  }
  for (size_t t = 0; t < request.topic_data.size(); ++t) {
    for (size_t p = 0; p < request.topic_data[t].partition_data.size(); ++p) {
      consider(services, access, {t, p}, request.topic_data[t].name, request.topic_data[t].topic_id, request);
    }
  }
}

void ProduceTransaction::consider(const Services& services, const Access& access, const Place& place,
                                  const std::string& topic, const Uuid& topic_id,
                                  const protocol::ProduceRequest& request) {
  const auto& data = request.topic_data[place.first].partition_data[place.second];
  if (!data.records.is_bytes() || data.records.size() < protocol::kBatchHeaderBytes) return;
  const protocol::BatchHeader header = protocol::BatchHeader::decode(data.records.bytes().data());
  if (!header.has(protocol::kTransactionalBit)) return;
  if (refusal_ == ErrorCode::transactional_id_authorization_failed ||
      !access.may(on_transaction(Operation::write, entry_.transactional_id))) {
    refusal_ = ErrorCode::transactional_id_authorization_failed;
    return;
  }
  if (entry_.producer != kNoProducerId && entry_.producer != header.producer_id) {
    refusal_ = ErrorCode::invalid_producer_id_mapping;
    return;
  }
  entry_.producer = header.producer_id;
  entry_.epoch = header.producer_epoch;
  const PartitionLookup found =
      find_partition(services, access, Operation::write, topic, topic_id, PartitionIndex{data.index});
  // This broker may have the partition, or lead it, by the time of the append, which then would lack a guard.
  if (found.partition == nullptr) permits_[place].error = ErrorCode::not_leader_or_follower;
  if (found.partition == nullptr || found.partition->is_internal()) return;  // append() refuses the batch
  const Result<uint64_t> guard = found.partition->begin_transaction(header);
  if (!guard) permits_[place].error = to_error_code(guard.error().code);
  if (!guard || *guard == 0) return;
  permits_[place].write.guard = *guard;
  entry_.partitions.emplace_back(found.partition->id().topic, found.partition->id().partition);
  entry_.topic_ids[found.partition->id().topic] = found.partition->topic_id();
  asked_.push_back(place);
}

void ProduceTransaction::ask(TransactionGate& gate, std::function<void()> done) {
  gate.enter(std::move(entry_), [this, done = std::move(done)](const std::vector<ErrorCode>& codes) {
    ENSURE(codes.size() == asked_.size());
    for (size_t i = 0; i < asked_.size(); ++i) {
      const bool is_unknown = codes[i] == ErrorCode::transaction_abortable && !knows_abortable_;
      permits_[asked_[i]].error = is_unknown ? ErrorCode::invalid_txn_state : codes[i];
    }
    done();
  });
}

ProduceTransaction::Permit ProduceTransaction::permit(const Place& place) const {
  const auto found = permits_.find(place);
  Permit permit = found == permits_.end() ? Permit{} : found->second;
  permit.write.has_own_epoch = has_own_epoch_;
  return permit;
}

}  // namespace millrace::server
