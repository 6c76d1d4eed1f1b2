// ConsumerGroupHeartbeat (68): a member of a group of KIP-848 joins, reports its partitions, gets others, or leaves.

#include "broker/protocol/messages/consumer_group_heartbeat.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/state/partition_lists.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;

constexpr int16_t kOwnMemberIdSince = 1;  // KIP-1082
constexpr int32_t kUnchangedTimeout = -1;

ConsumerGroupHeartbeatResponse heartbeat_response(coordinator::ConsumerHeartbeatReply reply) {
  ConsumerGroupHeartbeatResponse response;
  response.error_code = wire(reply.error);
  if (!reply.message.empty()) response.error_message = std::move(reply.message);
  if (!reply.member_id.empty()) response.member_id = std::move(reply.member_id);
  response.member_epoch = reply.epoch.value();
  response.heartbeat_interval_ms = static_cast<int32_t>(reply.heartbeat_interval.count());
  if (reply.assignment) {
    response.assignment.emplace().topic_partitions =
        coordinator::by_topic<ConsumerGroupHeartbeatResponse::TopicPartitions>(*reply.assignment);
  }
  return response;
}

void handle_consumer_group_heartbeat(Services& services, RequestContext context, ConsumerGroupHeartbeatRequest request,
                                     Reply<ConsumerGroupHeartbeatResponse> reply) {
  if (!metadata::has_consumer_groups(*services.images->load())) {
    return reply.send(heartbeat_response(
        {coordinator::GroupErrc::unsupported_version, "group.protocol=consumer needs level 3 of millrace.version."}));
  }
  const Access access(services, context);
  auto denied = access.deny(on_group(Operation::read, request.group_id));
  for (size_t i = 0; !denied && request.subscribed_topic_names && i < request.subscribed_topic_names->size(); ++i) {
    denied = access.deny(on_topic(Operation::describe, (*request.subscribed_topic_names)[i]));
  }
  if (denied) return reply.send(denied->as<ConsumerGroupHeartbeatResponse>());
  coordinator::ConsumerHeartbeat command{.group = std::move(request.group_id),
                                         .member_id = std::move(request.member_id),
                                         .epoch = coordinator::Epoch{request.member_epoch},
                                         .instance_id = std::move(request.instance_id),
                                         .rack = std::move(request.rack_id),
                                         .pattern = std::move(request.subscribed_topic_regex),
                                         .assignor = std::move(request.server_assignor),
                                         .client_id = *context.client_id,
                                         .client_host = "/" + context.client_host(),  // Kafka's format
                                         .may_lack_id = context.version < kOwnMemberIdSince};
  if (access.is_enforced()) {
    command.may_describe = [access](const std::string& topic) {
      return access.with_newest_acls().has(on_topic(Operation::describe, topic));  // the group notes their version
    };
  }
  if (request.rebalance_timeout_ms != kUnchangedTimeout) command.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (auto& names = request.subscribed_topic_names) command.topics = coordinator::sorted_set(std::move(*names));
  if (request.topic_partitions) command.owned = coordinator::flatten(*request.topic_partitions);
  services.groups->consumer_heartbeat(std::move(command),
                                      [shared = share(std::move(reply))](coordinator::ConsumerHeartbeatReply answer) {
                                        shared->send(heartbeat_response(std::move(answer)));
                                      });
}

}  // namespace

void run_consumer_group_heartbeat(RawRequest request) {
  run_typed<&handle_consumer_group_heartbeat>(std::move(request));
}

}  // namespace millrace::server::handlers
