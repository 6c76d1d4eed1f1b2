#include "broker/protocol/messages/join_group.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::JoinGroupRequest;
using protocol::JoinGroupResponse;

constexpr int16_t kRebalanceTimeoutSince = 1;
constexpr int16_t kKnownIdSince = 4;
constexpr int16_t kNullProtocolSince = 7;
constexpr int16_t kSkipAssignmentSince = 9;

JoinGroupResponse response_of(coordinator::JoinReply joined, int16_t version) {
  JoinGroupResponse response;
  response.error_code = wire(joined.error);
  response.generation_id = joined.generation.value();
  response.protocol_type = std::move(joined.protocol_type);
  response.protocol_name = std::move(joined.protocol);
  if (!response.protocol_name && version < kNullProtocolSince) response.protocol_name = "";
  response.leader = std::move(joined.leader);
  response.skip_assignment = joined.skip_assignment;
  response.member_id = std::move(joined.member_id);
  for (coordinator::JoinedMember& member : joined.members) {
    JoinGroupResponse::JoinGroupResponseMember& to = response.members.emplace_back();
    to.member_id = std::move(member.id);
    to.group_instance_id = std::move(member.instance_id);
    to.metadata = std::move(member.metadata);
  }
  return response;
}

}  // namespace

void handle_join_group(Services& services, RequestContext context, JoinGroupRequest request,
                       Reply<JoinGroupResponse> reply) {
  const int16_t version = context.version;
  if (!Access(services, context).may(on_group(Operation::read, request.group_id))) {
    return reply.send(response_of({.error = kGroupDenied}, version));
  }
  coordinator::JoinCommand command;
  command.group = std::move(request.group_id);
  command.member_id = std::move(request.member_id);
  command.instance_id = std::move(request.group_instance_id);
  command.protocol_type = std::move(request.protocol_type);
  command.session_timeout_ms = request.session_timeout_ms;
  command.rebalance_timeout_ms =
      version < kRebalanceTimeoutSince ? request.session_timeout_ms : request.rebalance_timeout_ms;
  command.client_id = *context.client_id;
  command.client_host = "/" + context.client_host();  // Kafka's format
  command.needs_known_id = version >= kKnownIdSince;
  command.can_skip_assignment = version >= kSkipAssignmentSince;
  for (JoinGroupRequest::JoinGroupRequestProtocol& protocol : request.protocols) {
    // Copied, because it is stored as long as the member exists. A slice would keep the whole frame in memory.
    command.protocols.push_back({std::move(protocol.name), Bytes::copy_of(protocol.metadata.view())});
  }
  services.groups->join(std::move(command), [version, shared = share(std::move(reply))](coordinator::JoinReply joined) {
    shared->send(response_of(std::move(joined), version));
  });
}

void run_join_group(RawRequest request) { run_typed<&handle_join_group>(std::move(request)); }

}  // namespace millrace::server::handlers
