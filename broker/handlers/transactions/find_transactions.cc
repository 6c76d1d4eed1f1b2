// FindTransactions (20010): what one coordinator knows of transactions that are open in partitions. Only brokers send
// it (transactions::LostMarkers).

#include "broker/protocol/messages/find_transactions.h"

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/transactions/transaction_answer.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {
namespace {

void handle_find_transactions(Services& services, RequestContext /*context*/, protocol::FindTransactionsRequest request,
                              Reply<protocol::FindTransactionsResponse> reply) {
  std::vector<transactions::SoughtTransaction> sought;
  sought.reserve(request.transactions.size());
  for (auto& one : request.transactions) {
    sought.push_back({std::move(one.topic), PartitionIndex{one.partition_index}, ProducerId{one.producer_id},
                      ProducerEpoch{one.producer_epoch}});
  }
  services.transactions->find(PartitionIndex{request.state_partition}, std::move(sought),
                              [shared = share(std::move(reply))](const transactions::FatesReply& found) {
                                protocol::FindTransactionsResponse response{.error_code = protocol::wire(found.error)};
                                for (const transactions::Fate fate : found.fates)
                                  response.fates.push_back(static_cast<int32_t>(fate));
                                shared->send(response);
                              });
}

}  // namespace

void run_find_transactions(RawRequest request) { run_typed<&handle_find_transactions>(std::move(request)); }

}  // namespace millrace::server::handlers
