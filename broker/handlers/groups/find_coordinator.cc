#include "broker/protocol/messages/find_coordinator.h"

#include <string>
#include <vector>

#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/controller/controller.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/recovery.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/hash.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::ErrorCode;
using protocol::FindCoordinatorRequest;
using protocol::FindCoordinatorResponse;
using Coordinator = FindCoordinatorResponse::Coordinator;

enum KeyType : int8_t { kGroupKey = 0, kTransactionKey = 1, kShareKey = 2 };
constexpr int16_t kShareSince = 6;
constexpr int16_t kBatchedSince = 4;

Coordinator refuse(const std::string& key, ErrorCode error, std::string message) {
  Coordinator answer;
  answer.key = key;
  answer.node_id = -1;
  answer.port = -1;
  answer.error_code = static_cast<int16_t>(error);
  answer.error_message = std::move(message);
  return answer;
}

// Returns the leader of the partition that stores the group or transactional id, with its address on the client's
// listener.
Coordinator locate(const metadata::ClusterImage& image, std::string_view topic_name, const std::string& listener,
                   const std::string& key) {
  const metadata::TopicImage* topic = image.find_topic(topic_name);
  if (topic == nullptr || topic->partitions.empty()) {
    return refuse(key, ErrorCode::coordinator_not_available,
                  "The topic " + std::string(topic_name) + " does not exist yet.");
  }
  const int32_t index = protocol::coordinator_partition(key, static_cast<int32_t>(topic->partitions.size()));
  const metadata::PartitionImage& partition = topic->partitions[static_cast<size_t>(index)];
  // Its leader would answer NOT_COORDINATOR, which librdkafka passes on to applications.
  if (partition.leader_epoch < first_epoch_of(*topic))
    return refuse(key, ErrorCode::coordinator_not_available, "The coordinator's partition is being restored.");
  const metadata::BrokerImage* leader = image.find_broker(partition.leader);
  const metadata::ListenerEndpoint* endpoint =
      leader == nullptr || leader->fenced ? nullptr : leader->endpoint(listener);
  if (endpoint == nullptr) {
    return refuse(key, ErrorCode::coordinator_not_available,
                  "The coordinator's partition has no leader on this listener.");
  }
  Coordinator answer;
  answer.key = key;
  answer.node_id = leader->id.value();
  answer.host = endpoint->host;
  answer.port = endpoint->port;
  return answer;
}

void send(Reply<FindCoordinatorResponse>& reply, int16_t version, std::vector<Coordinator> answers) {
  FindCoordinatorResponse response;
  if (version >= kBatchedSince) {
    response.coordinators = std::move(answers);
  } else {
    Coordinator& only = answers.front();
    response.error_code = only.error_code;
    response.error_message = std::move(only.error_message);
    response.node_id = only.node_id;
    response.host = std::move(only.host);
    response.port = only.port;
  }
  reply.send(response);
}

}  // namespace

void handle_find_coordinator(Services& services, RequestContext context, FindCoordinatorRequest request,
                             Reply<FindCoordinatorResponse> reply) {
  const int16_t version = context.version;
  std::vector<std::string> keys =
      version >= kBatchedSince ? std::move(request.coordinator_keys) : std::vector<std::string>{std::move(request.key)};
  const bool for_transactions =
      request.key_type == kTransactionKey && metadata::has_transactions(*services.images->load());
  if (request.key_type != kGroupKey && !for_transactions) {
    // Do not return COORDINATOR_NOT_AVAILABLE (15): clients would retry for ever.
    const bool is_known =
        request.key_type == kTransactionKey || (request.key_type == kShareKey && version >= kShareSince);
    std::vector<Coordinator> answers;
    for (const std::string& key : keys) {
      answers.push_back(is_known ? refuse(key, ErrorCode::unsupported_version,
                                          request.key_type == kTransactionKey
                                              ? "Transactions need millrace.version at level 2."
                                              : "Share groups are not supported.")
                                 : refuse(key, ErrorCode::invalid_request, "Unknown type of coordinator."));
    }
    return send(reply, version, std::move(answers));
  }
  const std::string_view topic = for_transactions ? metadata::kTransactionsTopic : metadata::kOffsetsTopic;
  const Access access(services, context);
  std::vector<Coordinator> denials;
  std::erase_if(keys, [&](const std::string& key) {
    const auto denied =
        access.deny(for_transactions ? on_transaction(Operation::describe, key) : on_group(Operation::describe, key));
    if (denied) denials.push_back(refuse(key, denied->code, denied->message));
    return denied.has_value();
  });
  if (keys.empty() && !denials.empty()) return send(reply, version, std::move(denials));
  const auto answer = [&services, version, topic, denials, listener = context.connection->listener,
                       keys = std::move(keys)](Reply<FindCoordinatorResponse>& to) {
    const metadata::ImagePointer image = services.images->load();
    std::vector<Coordinator> answers = denials;
    for (const std::string& key : keys) answers.push_back(locate(*image, topic, listener, key));
    send(to, version, std::move(answers));
  };
  if (services.images->load()->find_topic(topic) != nullptr) return answer(reply);
  // This is the cluster's first group or transaction. The controller answers once the topic exists and has leaders.
  const auto made = [answer, shared = share(std::move(reply))](const Result<int32_t>&) { answer(*shared); };
  if (for_transactions) return services.controller->ensure_transactions_topic(made);
  services.controller->ensure_offsets_topic(made);
}

void run_find_coordinator(RawRequest request) { run_typed<&handle_find_coordinator>(std::move(request)); }

}  // namespace millrace::server::handlers
