// InitProducerId (22): assigns producer ids to idempotent producers, and epochs to transactional ones.

#include "broker/protocol/messages/init_producer_id.h"

#include <utility>

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/handlers/transactions/producer_ids.h"
#include "broker/handlers/transactions/transaction_answer.h"
#include "broker/protocol/error_code.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {

namespace {

using protocol::ErrorCode;
using protocol::InitProducerIdRequest;
using protocol::InitProducerIdResponse;

constexpr int16_t kInitFencedSince = 4;

InitProducerIdResponse refused_producer(ErrorCode code) {
  InitProducerIdResponse response;
  response.error_code = protocol::wire(code);
  response.producer_id = kNoProducerId.value();
  response.producer_epoch = kNoProducerEpoch.value();
  return response;
}

void init_transactional(Services& services, int16_t version, InitProducerIdRequest request,
                        Reply<InitProducerIdResponse> reply) {
  // After this error, clients report that the broker is too old.
  if (!request.transactional_id->empty() && !serves_transactions(services)) {
    return reply.send(refused_producer(ErrorCode::unsupported_version));
  }
  if (request.transactional_id->empty()) return reply.send(refused_producer(ErrorCode::invalid_request));
  services.transactions->init({.id = std::move(*request.transactional_id),
                               .timeout_ms = request.transaction_timeout_ms,
                               .producer = ProducerId{request.producer_id},
                               .epoch = ProducerEpoch{request.producer_epoch}},
                              [version, shared = share(std::move(reply))](const transactions::ProducerReply& producer) {
                                InitProducerIdResponse response;
                                response.error_code = wire_producer_error(producer.error, version, kInitFencedSince);
                                response.producer_id = producer.producer.value();
                                response.producer_epoch = producer.epoch.value();
                                shared->send(response);
                              });
}

void handle_init_producer_id(Services& services, RequestContext context, InitProducerIdRequest request,
                             Reply<InitProducerIdResponse> reply) {
  const Access access(services, context);
  if (request.transactional_id && !access.may(on_transaction(Operation::write, *request.transactional_id))) {
    return reply.send(refused_producer(ErrorCode::transactional_id_authorization_failed));
  }
  if (!request.transactional_id && !access.has(on_cluster(Operation::idempotent_write)) &&
      !access.may_write_a_topic()) {
    return reply.send(refused_producer(ErrorCode::cluster_authorization_failed));
  }
  if (request.transactional_id) {
    return init_transactional(services, context.version, std::move(request), std::move(reply));
  }
  if ((request.producer_id == kNoProducerId.value()) != (request.producer_epoch == kNoProducerEpoch.value())) {
    return reply.send(refused_producer(ErrorCode::invalid_request));
  }
  // A producer that sends its current id gets a new one: without a transactional id, nothing ties it to the old one.
  const auto shared_reply = share(std::move(reply));
  services.producer_ids->take([shared_reply](Result<ProducerId> taken) {
    // All causes are temporary. Clients retry after this error, while others end some of them.
    if (!taken) return shared_reply->send(refused_producer(ErrorCode::coordinator_load_in_progress));
    InitProducerIdResponse response;
    response.producer_id = taken->value();
    response.producer_epoch = 0;
    shared_reply->send(response);
  });
}

}  // namespace

void run_init_producer_id(RawRequest request) { run_typed<&handle_init_producer_id>(std::move(request)); }

}  // namespace millrace::server::handlers
