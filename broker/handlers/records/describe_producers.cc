#include "broker/protocol/messages/describe_producers.h"

#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/records/partition_lookup.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/topic_name.h"

namespace millrace::server::handlers {
namespace {

using protocol::DescribeProducersRequest;
using protocol::DescribeProducersResponse;
using ProducersAnswer = DescribeProducersResponse::PartitionResponse;

// In one response. A partition has at most 10,000 producers, and a request may name it many times.
constexpr size_t kProducersMax = 200'000;

// Returns the number of producers.
size_t describe(const PartitionLookup& found, size_t room, ProducersAnswer& answer) {
  if (found.partition == nullptr) {
    answer.error_code = protocol::wire(found.error);
    return 0;
  }
  const auto producers = found.partition->producers();
  if (!producers) {
    set_outcome(answer, producers.error());
    return 0;
  }
  if (producers->size() > room) {
    set_outcome(answer,
                Error{Errc::invalid_argument, "the response would have more than " + std::to_string(kProducersMax) +
                                                  " producers: ask for fewer partitions"});
    return 0;
  }
  answer.active_producers.reserve(producers->size());
  for (const storage::ActiveProducer& one : *producers) {
    auto& producer = answer.active_producers.emplace_back();
    producer.producer_id = one.id.value();
    producer.producer_epoch = one.epoch.value();
    producer.last_sequence = one.last_sequence.value();
    producer.last_timestamp = one.last_timestamp;
    producer.coordinator_epoch = one.coordinator_epoch;
    producer.current_txn_start_offset = one.transaction_start.value();
  }
  return producers->size();
}

void handle_describe_producers(Services& services, RequestContext context, DescribeProducersRequest request,
                               Reply<DescribeProducersResponse> reply) {
  DescribeProducersResponse response;
  size_t room = kProducersMax;
  const Access access(services, context);
  for (auto& asked : request.topics) {
    auto& topic = response.topics.emplace_back();
    const Status is_valid = metadata::check_topic_name(asked.name);
    for (const int32_t index : asked.partition_indexes) {
      ProducersAnswer& answer = topic.partitions.emplace_back();
      answer.partition_index = index;
      if (!is_valid) {
        answer.error_code = protocol::wire(protocol::ErrorCode::invalid_topic_exception);
        continue;
      }
      room -= describe(find_partition(services, access, Operation::read, asked.name, Uuid(), PartitionIndex{index}),
                       room, answer);
    }
    topic.name = std::move(asked.name);
  }
  reply.send(response);
}

}  // namespace

void run_describe_producers(RawRequest request) { run_typed<&handle_describe_producers>(std::move(request)); }

}  // namespace millrace::server::handlers
