// AddOffsetsToTxn (25): the partition of __consumer_offsets that has a group joins a transaction.

#include "broker/protocol/messages/add_offsets_to_txn.h"

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/handlers/transactions/transaction_answer.h"
#include "broker/metadata/controller/controller.h"
#include "broker/protocol/hash.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {
namespace {

using protocol::AddOffsetsToTxnRequest;
using protocol::AddOffsetsToTxnResponse;
using protocol::ErrorCode;

AddOffsetsToTxnResponse offsets_added(ErrorCode error, int16_t version) {
  AddOffsetsToTxnResponse response;
  response.error_code = wire_producer_error(error, version);
  return response;
}

}  // namespace

void handle_add_offsets_to_txn(Services& services, RequestContext context, AddOffsetsToTxnRequest request,
                               Reply<AddOffsetsToTxnResponse> reply) {
  const Access access(services, context);
  auto denied = access.deny(on_transaction(Operation::write, request.transactional_id));
  if (!denied) denied = access.deny(on_group(Operation::read, request.group_id));
  if (denied) return reply.send(denied->as<AddOffsetsToTxnResponse>());
  const int16_t version = context.version;
  io::EventLoop& loop = context.loop();
  if (!serves_transactions(services)) return reply.send(offsets_added(ErrorCode::unsupported_version, version));
  const auto add = [&services, version, request = std::move(request),
                    shared = share(std::move(reply))](const Result<int32_t>& partitions) {
    if (!partitions) return shared->send(offsets_added(ErrorCode::coordinator_not_available, version));
    const PartitionIndex partition{protocol::coordinator_partition(request.group_id, *partitions)};
    services.transactions->add_partitions({.id = request.transactional_id,
                                           .producer = ProducerId{request.producer_id},
                                           .epoch = ProducerEpoch{request.producer_epoch},
                                           .partitions = {{std::string(metadata::kOffsetsTopic), partition}}},
                                          [version, shared](const transactions::PartitionsReply& codes) {
                                            shared->send(offsets_added(codes.front(), version));
                                          });
  };
  const metadata::ImagePointer image = services.images->load();
  const metadata::TopicImage* const topic = image->find_topic(metadata::kOffsetsTopic);
  if (topic != nullptr) return add(static_cast<int32_t>(topic->partitions.size()));
  // Clients look for the group's coordinator only after this request, so it may be the first to need the topic.
  services.controller->ensure_offsets_topic([add, &loop](Result<int32_t> partitions) {
    loop.post([add, partitions = std::move(partitions)] { add(partitions); });
  });
}

void run_add_offsets_to_txn(RawRequest request) { run_typed<&handle_add_offsets_to_txn>(std::move(request)); }

}  // namespace millrace::server::handlers
