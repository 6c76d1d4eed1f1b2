// ShareGroupHeartbeat (76): a member of a share group joins, gets its partitions, or leaves.

#include "broker/protocol/messages/share_group_heartbeat.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/state/partition_lists.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/share/share_group_answer.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::ShareGroupHeartbeatRequest;
using protocol::ShareGroupHeartbeatResponse;

ShareGroupHeartbeatResponse share_heartbeat_response(const coordinator::ShareHeartbeatReply& reply) {
  ShareGroupHeartbeatResponse response{.error_code = wire(reply.error),
                                       .member_epoch = reply.epoch.value(),
                                       .heartbeat_interval_ms = static_cast<int32_t>(reply.heartbeat_interval.count())};
  if (!reply.message.empty()) response.error_message = reply.message;
  if (!reply.member_id.empty()) response.member_id = reply.member_id;
  if (reply.assignment) {
    response.assignment.emplace().topic_partitions =
        coordinator::by_topic<ShareGroupHeartbeatResponse::TopicPartitions>(*reply.assignment);
  }
  return response;
}

void handle_share_group_heartbeat(Services& services, RequestContext context, ShareGroupHeartbeatRequest request,
                                  Reply<ShareGroupHeartbeatResponse> reply) {
  const Access access(services, context);
  auto denied = deny_without_share_groups(*services.images->load());
  if (!denied) denied = access.deny(on_group(Operation::read, request.group_id));
  auto& topics = request.subscribed_topic_names;
  for (size_t i = 0; !denied && topics && i < topics->size(); ++i) {
    denied = access.deny(on_topic(Operation::describe, (*topics)[i]));
  }
  if (denied) return reply.send(denied->as<ShareGroupHeartbeatResponse>());
  coordinator::ShareHeartbeat command{.group = std::move(request.group_id),
                                      .member_id = std::move(request.member_id),
                                      .epoch = coordinator::Epoch{request.member_epoch},
                                      .rack = std::move(request.rack_id),
                                      .client_id = *context.client_id,
                                      .client_host = "/" + context.client_host()};  // Kafka's format
  if (topics) command.topics = coordinator::sorted_set(std::move(*topics));
  services.groups->share_heartbeat(std::move(command),
                                   [shared = share(std::move(reply))](const coordinator::ShareHeartbeatReply& answer) {
                                     shared->send(share_heartbeat_response(answer));
                                   });
}

}  // namespace

void run_share_group_heartbeat(RawRequest request) { run_typed<&handle_share_group_heartbeat>(std::move(request)); }

}  // namespace millrace::server::handlers
