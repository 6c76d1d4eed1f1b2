#include "broker/protocol/messages/list_transactions.h"

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/handlers/transactions/transaction_answer.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {

using protocol::ErrorCode;
using protocol::ListTransactionsRequest;
using protocol::ListTransactionsResponse;

void handle_list_transactions(Services& services, RequestContext context, ListTransactionsRequest request,
                              Reply<ListTransactionsResponse> reply) {
  const auto refuse = [&](ErrorCode error) {
    ListTransactionsResponse response;
    response.error_code = protocol::wire(error);
    reply.send(response);
  };
  if (!serves_transactions(services)) return refuse(ErrorCode::unsupported_version);
  transactions::ListCommand command;
  command.states = std::move(request.state_filters);
  for (const int64_t id : request.producer_id_filters) command.producers.emplace_back(id);
  command.duration_min_ms = request.duration_filter;
  if (request.transactional_id_pattern && !request.transactional_id_pattern->empty()) {
    Result<machine::Pattern> pattern = machine::Pattern::parse(*request.transactional_id_pattern);
    if (!pattern) return refuse(ErrorCode::invalid_regular_expression);
    command.ids = std::move(*pattern);
  }
  services.transactions->list(std::move(command), [access = Access(services, context),
                                                   shared = share(std::move(reply))](transactions::ListReply listed) {
    ListTransactionsResponse response;
    response.error_code = protocol::wire(listed.error);
    response.unknown_state_filters = std::move(listed.unknown_states);
    for (transactions::TransactionListing& one : listed.transactions) {
      if (!access.may(on_transaction(Operation::describe, one.id))) continue;
      auto& to = response.transaction_states.emplace_back();
      to.transactional_id = std::move(one.id);
      to.producer_id = one.producer.value();
      to.transaction_state = transactions::to_string(one.state);
    }
    shared->send(response);
  });
}

void run_list_transactions(RawRequest request) { run_typed<&handle_list_transactions>(std::move(request)); }

}  // namespace millrace::server::handlers
