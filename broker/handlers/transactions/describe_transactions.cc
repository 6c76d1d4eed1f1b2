#include "broker/protocol/messages/describe_transactions.h"

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/handlers/transactions/transaction_answer.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {
namespace {

using protocol::DescribeTransactionsRequest;
using protocol::DescribeTransactionsResponse;
using protocol::ErrorCode;
using transactions::TransactionDescription;

DescribeTransactionsResponse::TransactionState described_transaction(TransactionDescription description,
                                                                     const Access& access) {
  DescribeTransactionsResponse::TransactionState to;
  to.error_code = protocol::wire(description.error);
  to.transactional_id = std::move(description.id);
  if (description.error != ErrorCode::none) return to;
  const transactions::Transaction& transaction = description.transaction;
  to.transaction_state = transactions::to_string(transaction.state);
  to.transaction_timeout_ms = transaction.timeout_ms;
  to.transaction_start_time_ms = transaction.started_at;
  to.producer_id = transaction.producer.value();
  to.producer_epoch = transaction.epoch.value();
  for (const auto& [topic, partitions] : transaction.partitions) {
    if (!access.may(on_topic(Operation::describe, topic))) continue;
    auto& out = to.topics.emplace_back();
    out.topic = topic;
    for (const PartitionIndex partition : partitions) out.partitions.push_back(partition.value());
  }
  return to;
}

}  // namespace

void handle_describe_transactions(Services& services, RequestContext context, DescribeTransactionsRequest request,
                                  Reply<DescribeTransactionsResponse> reply) {
  const bool is_served = serves_transactions(services);
  const Access access(services, context);
  Gather<TransactionDescription>::run(
      request.transactional_ids.size(),
      [&](size_t i, std::function<void(TransactionDescription)> done) {
        std::string& id = request.transactional_ids[i];
        if (const auto denied = access.deny(on_transaction(Operation::describe, id))) {
          return done({.error = denied->code, .id = std::move(id), .transaction = {}});
        }
        if (is_served) return services.transactions->describe(std::move(id), std::move(done));
        done({.error = ErrorCode::unsupported_version, .id = std::move(id), .transaction = {}});
      },
      [access, shared = share(std::move(reply))](std::vector<TransactionDescription> descriptions) {
        DescribeTransactionsResponse response;
        for (TransactionDescription& one : descriptions) {
          response.transaction_states.push_back(described_transaction(std::move(one), access));
        }
        shared->send(response);
      });
}

void run_describe_transactions(RawRequest request) { run_typed<&handle_describe_transactions>(std::move(request)); }

}  // namespace millrace::server::handlers
