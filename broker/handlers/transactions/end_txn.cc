#include "broker/protocol/messages/end_txn.h"

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/handlers/transactions/transaction_answer.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {
namespace {

using protocol::EndTxnRequest;
using protocol::EndTxnResponse;

constexpr int16_t kRaisesEpochSince = 5;

}  // namespace

void handle_end_txn(Services& services, RequestContext context, EndTxnRequest request, Reply<EndTxnResponse> reply) {
  if (const auto denied = Access(services, context).deny(on_transaction(Operation::write, request.transactional_id))) {
    return reply.send(denied->as<EndTxnResponse>());
  }
  const int16_t version = context.version;
  if (!serves_transactions(services)) {
    EndTxnResponse response;
    response.error_code = protocol::wire(protocol::ErrorCode::unsupported_version);
    return reply.send(response);
  }
  services.transactions->end({.id = std::move(request.transactional_id),
                              .producer = ProducerId{request.producer_id},
                              .epoch = ProducerEpoch{request.producer_epoch},
                              .commits = request.committed,
                              .raises_epoch = version >= kRaisesEpochSince},
                             [version, shared = share(std::move(reply))](const transactions::ProducerReply& ended) {
                               EndTxnResponse response;
                               response.error_code = wire_producer_error(ended.error, version);
                               if (version >= kRaisesEpochSince) {
                                 response.producer_id = ended.producer.value();
                                 response.producer_epoch = ended.epoch.value();
                               }
                               shared->send(response);
                             });
}

void run_end_txn(RawRequest request) { run_typed<&handle_end_txn>(std::move(request)); }

}  // namespace millrace::server::handlers
