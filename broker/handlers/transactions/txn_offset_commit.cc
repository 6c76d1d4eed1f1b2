// TxnOffsetCommit (28): commits offsets of a group in a transaction. They count once the transaction commits.

#include "broker/protocol/messages/txn_offset_commit.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/handlers/groups/committed_topics.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/hash.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"
#include "broker/server/transaction_gate.h"

namespace millrace::server::handlers {
namespace {

using coordinator::GroupErrc;
using protocol::ErrorCode;
using protocol::TxnOffsetCommitRequest;
using protocol::TxnOffsetCommitResponse;
using Command = coordinator::TransactionalCommitCommand;

// Versions of TxnOffsetCommit.
constexpr int16_t kWithLoadError = 2;
constexpr int16_t kWithAbortableError = 4;
constexpr int16_t kWithJoin = 5;  // KIP-890: the write itself adds the partition to the transaction
constexpr int16_t kWithTopicId = 6;
constexpr int16_t kWithGroupNotFound = 6;

// For each item of the command, the position of its answer in the response.
using Answers = std::vector<std::pair<size_t, size_t>>;

// Replaces errors that older clients do not know.
int16_t translate(GroupErrc error, int16_t version) {
  if (error == GroupErrc::coordinator_load_in_progress && version < kWithLoadError) {
    error = GroupErrc::coordinator_not_available;
  }
  const bool is_abortable = wire(error) == protocol::wire(ErrorCode::transaction_abortable);
  return is_abortable && version < kWithAbortableError ? protocol::wire(ErrorCode::invalid_txn_state) : wire(error);
}

void refuse_all(TxnOffsetCommitResponse& response, ErrorCode error) {
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) partition.error_code = protocol::wire(error);
  }
}

// Prepares the answer, and moves the offsets of known partitions to the command.
Answers take_items(const metadata::ClusterImage& image, const Access& access, int16_t version,
                   TxnOffsetCommitRequest& request, Command& command, TxnOffsetCommitResponse& response) {
  Answers answers;
  for (auto& asked : request.topics) {
    const bool has_id = version >= kWithTopicId;
    const metadata::TopicImage* topic = has_id ? image.find_topic(asked.topic_id) : image.find_topic(asked.name);
    auto& to = response.topics.emplace_back();
    to.name = asked.name;
    to.topic_id = asked.topic_id;
    const auto denied = deny_offsets(access, topic, asked.name, has_id);
    for (auto& partition : asked.partitions) {
      auto& answer = to.partitions.emplace_back();
      const int32_t index = partition.partition_index;
      answer.partition_index = index;
      if (denied) {
        denied->set(answer);
      } else if (topic == nullptr && has_id) {
        answer.error_code = protocol::wire(ErrorCode::unknown_topic_id);
      } else if (topic == nullptr || index < 0 || static_cast<size_t>(index) >= topic->partitions.size()) {
        answer.error_code = protocol::wire(ErrorCode::unknown_topic_or_partition);
      } else {
        answers.emplace_back(response.topics.size() - 1, to.partitions.size() - 1);
        command.items.push_back({topic->name, PartitionIndex{index}, Offset{partition.committed_offset},
                                 LeaderEpoch{partition.committed_leader_epoch},
                                 std::move(partition.committed_metadata).value_or(""), topic->id});
      }
    }
  }
  return answers;
}

// Returns the current term of the transaction's coordinator.
LeaderEpoch coordinator_epoch(const metadata::ClusterImage& image, std::string_view transactional_id) {
  const metadata::TopicImage* topic = image.find_topic(metadata::kTransactionsTopic);
  if (topic == nullptr || topic->partitions.empty()) return kNoLeaderEpoch;
  const int32_t index =
      protocol::coordinator_partition(transactional_id, static_cast<int32_t>(topic->partitions.size()));
  return topic->partitions[static_cast<size_t>(index)].leader_epoch;
}

void handle_txn_offset_commit(Services& services, RequestContext context, TxnOffsetCommitRequest request,
                              Reply<TxnOffsetCommitResponse> reply) {
  const int16_t version = context.version;
  const metadata::ImagePointer image = services.images->load();
  Command command;
  TxnOffsetCommitResponse response;
  const Access access(services, context);
  auto denied = access.deny(on_transaction(Operation::write, request.transactional_id));
  if (!denied) denied = access.deny(on_group(Operation::read, request.group_id));
  const Answers answers = take_items(*image, denied ? Access() : access, version, request, command, response);
  if (denied) {
    refuse_all(response, denied->code);
    return reply.send(response);
  }
  TransactionGate* const gate = services.transaction_gate;
  if (gate == nullptr || !metadata::has_transactions(*image)) {
    refuse_all(response, ErrorCode::unsupported_version);
    return reply.send(response);
  }
  if (request.group_id.empty()) {
    refuse_all(response, ErrorCode::invalid_group_id);
    return reply.send(response);
  }
  if (command.items.empty()) return reply.send(response);
  command.group = std::move(request.group_id);
  command.member_id = std::move(request.member_id);
  command.instance_id = std::move(request.group_instance_id);
  command.generation = coordinator::Generation{request.generation_id_or_member_epoch};
  command.knows_group_not_found = version >= kWithGroupNotFound;
  command.repeats_keys = metadata::version_level(*image) >= metadata::kRepeatedKeysLevel;
  command.producer = {ProducerId{request.producer_id}, ProducerEpoch{request.producer_epoch}};
  command.enter = [&services, gate, version, id = std::move(request.transactional_id), producer = command.producer](
                      PartitionIndex partition, Command::Entered done) {
    gate->enter({.transactional_id = id,
                 .producer = producer.id,
                 .epoch = producer.epoch,
                 .joins = version >= kWithJoin,
                 .partitions = {{std::string(metadata::kOffsetsTopic), partition}}},
                [&services, id, done = std::move(done)](const std::vector<ErrorCode>& codes) {
                  done(static_cast<GroupErrc>(protocol::wire(codes.at(0))),
                       coordinator_epoch(*services.images->load(), id));
                });
  };
  CommittedTopics topics(services, command.items);
  services.groups->commit_in_transaction(
      std::move(command), [version, topics = std::move(topics), response = std::move(response), answers,
                           shared = share(std::move(reply))](coordinator::CommitReply committed) mutable {
        topics.refuse_deleted(committed);
        for (size_t i = 0; i < answers.size(); ++i) {
          response.topics[answers[i].first].partitions[answers[i].second].error_code =
              translate(committed.items[i], version);
        }
        shared->send(response);
      });
}

}  // namespace

void run_txn_offset_commit(RawRequest request) { run_typed<&handle_txn_offset_commit>(std::move(request)); }

}  // namespace millrace::server::handlers
