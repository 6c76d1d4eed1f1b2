#include "broker/protocol/messages/add_partitions_to_txn.h"

#include <algorithm>
#include <optional>

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/handlers/transactions/transaction_answer.h"
#include "broker/protocol/hash.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {
namespace {

using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using protocol::ErrorCode;
using TxnTopics = std::vector<AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>;
using TxnTopicResults = std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult>;
using transactions::AddPartitionsCommand;
using transactions::PartitionsReply;

constexpr int16_t kForBrokersSince = 4;  // versions for brokers

// One code for each partition, or nothing if all of them exist. One missing partition keeps the others out, too.
PartitionsReply find_missing(const metadata::ClusterImage& image, const AddPartitionsCommand& command) {
  PartitionsReply codes;
  for (const auto& [name, partition] : command.partitions) {
    const metadata::TopicImage* const topic = image.find_topic(name);
    const bool exists =
        topic != nullptr && partition.value() >= 0 && static_cast<size_t>(partition.value()) < topic->partitions.size();
    // Only the coordinator writes to its log.
    const ErrorCode missing = name == metadata::kTransactionsTopic ? ErrorCode::invalid_topic_exception
                                                                   : ErrorCode::unknown_topic_or_partition;
    const bool may_join = exists && name != metadata::kTransactionsTopic;
    codes.push_back(may_join ? ErrorCode::operation_not_attempted : missing);
  }
  const bool all_exist = std::all_of(codes.begin(), codes.end(),
                                     [](ErrorCode code) { return code == ErrorCode::operation_not_attempted; });
  return all_exist ? PartitionsReply() : codes;
}

// Like find_missing(), for the rights of a client.
PartitionsReply find_denied(const Access& access, const metadata::ClusterImage& image,
                            const AddPartitionsCommand& command) {
  const size_t count = command.partitions.size();
  if (!access.is_enforced()) return {};
  if (!access.may(on_transaction(Operation::write, command.id))) {
    return PartitionsReply(count, ErrorCode::transactional_id_authorization_failed);
  }
  PartitionsReply codes = find_missing(image, command);
  for (size_t i = 0; i < count; ++i) {
    const std::string& topic = command.partitions[i].first;
    if (!metadata::is_internal_topic(topic) && access.may(on_topic(Operation::write, topic))) continue;
    codes.resize(count, ErrorCode::operation_not_attempted);
    codes[i] = ErrorCode::topic_authorization_failed;
  }
  return codes;
}

// Markers go by the image of the coordinator, so every later coordinator must know the topics that join. That holds if
// this image has the asking broker's topics, and does not yet name a successor: the successor's election follows it.
std::optional<ErrorCode> check_image(const metadata::ClusterImage& image, BrokerId self, const std::string& id,
                                     const TxnTopics& topics) {
  for (const auto& topic : topics) {
    if (!topic.topic_id.is_zero() && image.find_topic(topic.topic_id) == nullptr) {
      return ErrorCode::unknown_topic_or_partition;
    }
  }
  const metadata::TopicImage* const log = image.find_topic(metadata::kTransactionsTopic);
  if (log == nullptr || log->partitions.empty()) return std::nullopt;
  const int32_t index = protocol::coordinator_partition(id, static_cast<int32_t>(log->partitions.size()));
  if (log->partitions[static_cast<size_t>(index)].leader != self) return ErrorCode::not_coordinator;
  return std::nullopt;
}

void join_transaction(Services& services, const Access& access, AddPartitionsCommand command, const TxnTopics& topics,
                      std::function<void(PartitionsReply)> done) {
  for (const auto& topic : topics) {
    for (const int32_t partition : topic.partitions) command.partitions.emplace_back(topic.name, partition);
  }
  if (!serves_transactions(services)) {
    return done(PartitionsReply(command.partitions.size(), ErrorCode::unsupported_version));
  }
  const metadata::ImagePointer image = services.images->load();
  PartitionsReply refused = find_denied(access, *image, command);
  if (refused.empty()) refused = find_missing(*image, command);
  if (!refused.empty()) return done(std::move(refused));
  if (const std::optional<ErrorCode> error = check_image(*image, services.broker->self, command.id, topics)) {
    return done(PartitionsReply(command.partitions.size(), *error));
  }
  services.transactions->add_partitions(std::move(command), std::move(done));
}

TxnTopicResults results_of(const TxnTopics& topics, const PartitionsReply& codes, int16_t version) {
  TxnTopicResults results;
  size_t next = 0;
  for (const auto& topic : topics) {
    auto& to = results.emplace_back();
    to.name = topic.name;
    for (const int32_t partition : topic.partitions) {
      auto& result = to.results_by_partition.emplace_back();
      result.partition_index = partition;
      result.partition_error_code = wire_producer_error(codes[next++], version);
    }
  }
  return results;
}

void join_of_client(Services& services, const Access& access, int16_t version, AddPartitionsToTxnRequest request,
                    Reply<AddPartitionsToTxnResponse> reply) {
  AddPartitionsCommand command;
  command.id = std::move(request.v3_and_below_transactional_id);
  command.producer = ProducerId{request.v3_and_below_producer_id};
  command.epoch = ProducerEpoch{request.v3_and_below_producer_epoch};
  const auto topics = std::make_shared<const TxnTopics>(std::move(request.v3_and_below_topics));
  join_transaction(services, access, std::move(command), *topics,
                   [version, topics, shared = share(std::move(reply))](const PartitionsReply& codes) {
                     AddPartitionsToTxnResponse response;
                     response.results_by_topic_v3_and_below = results_of(*topics, codes, version);
                     shared->send(response);
                   });
}

}  // namespace

void handle_add_partitions_to_txn(Services& services, RequestContext context, AddPartitionsToTxnRequest request,
                                  Reply<AddPartitionsToTxnResponse> reply) {
  const int16_t version = context.version;
  const Access access(services, context);
  if (version < kForBrokersSince)
    return join_of_client(services, access, version, std::move(request), std::move(reply));
  if (!access.may(on_cluster(Operation::cluster_action)) || !context.connection->is_of_broker()) {
    AddPartitionsToTxnResponse response;
    response.error_code = protocol::wire(ErrorCode::cluster_authorization_failed);
    return reply.send(response);
  }
  const auto asked = std::make_shared<const AddPartitionsToTxnRequest>(std::move(request));
  Gather<PartitionsReply>::run(
      asked->transactions.size(),
      [&](size_t i, std::function<void(PartitionsReply)> done) {
        const auto& transaction = asked->transactions[i];
        AddPartitionsCommand command;
        command.id = transaction.transactional_id;
        command.producer = ProducerId{transaction.producer_id};
        command.epoch = ProducerEpoch{transaction.producer_epoch};
        command.only_verifies = transaction.verify_only;
        command.raises_epoch = !transaction.verify_only;
        join_transaction(services, access, std::move(command), transaction.topics, std::move(done));
      },
      [version, asked, shared = share(std::move(reply))](const std::vector<PartitionsReply>& codes) {
        AddPartitionsToTxnResponse response;
        for (size_t i = 0; i < codes.size(); ++i) {
          auto& result = response.results_by_transaction.emplace_back();
          result.transactional_id = asked->transactions[i].transactional_id;
          result.topic_results = results_of(asked->transactions[i].topics, codes[i], version);
        }
        shared->send(response);
      });
}

void run_add_partitions_to_txn(RawRequest request) { run_typed<&handle_add_partitions_to_txn>(std::move(request)); }

}  // namespace millrace::server::handlers
