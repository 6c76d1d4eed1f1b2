#include "broker/protocol/messages/sync_group.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

using protocol::SyncGroupRequest;
using protocol::SyncGroupResponse;

constexpr int16_t kProtocolSince = 5;

void handle_sync_group(Services& services, RequestContext context, SyncGroupRequest request,
                       Reply<SyncGroupResponse> reply) {
  if (context.version >= kProtocolSince && !(request.protocol_type && request.protocol_name)) {
    SyncGroupResponse response;
    response.error_code = wire(coordinator::GroupErrc::inconsistent_group_protocol);
    return reply.send(response);
  }
  if (const auto denied = Access(services, context).deny(on_group(Operation::read, request.group_id))) {
    return reply.send(denied->as<SyncGroupResponse>());
  }
  coordinator::SyncCommand command;
  command.group = std::move(request.group_id);
  command.member_id = std::move(request.member_id);
  command.instance_id = std::move(request.group_instance_id);
  command.generation = coordinator::Generation{request.generation_id};
  command.protocol_type = std::move(request.protocol_type);
  command.protocol = std::move(request.protocol_name);
  for (SyncGroupRequest::SyncGroupRequestAssignment& assignment : request.assignments) {
    // Copied, because it is stored as long as the member exists. A slice would keep the whole frame in memory.
    command.assignments.emplace_back(std::move(assignment.member_id), Bytes::copy_of(assignment.assignment.view()));
  }
  services.groups->sync(std::move(command), [shared = share(std::move(reply))](coordinator::SyncReply synced) {
    SyncGroupResponse response;
    response.error_code = wire(synced.error);
    response.protocol_type = std::move(synced.protocol_type);
    response.protocol_name = std::move(synced.protocol);
    response.assignment = std::move(synced.assignment);
    shared->send(response);
  });
}

void run_sync_group(RawRequest request) { run_typed<&handle_sync_group>(std::move(request)); }

}  // namespace millrace::server::handlers
