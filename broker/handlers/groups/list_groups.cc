#include "broker/protocol/messages/list_groups.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

using protocol::ListGroupsRequest;
using protocol::ListGroupsResponse;

void handle_list_groups(Services& services, RequestContext context, ListGroupsRequest request,
                        Reply<ListGroupsResponse> reply) {
  const Access access(services, context);
  const bool sees_all = access.has(on_cluster(Operation::describe));
  services.groups->list({.states = std::move(request.states_filter), .types = std::move(request.types_filter)},
                        [access, sees_all, shared = share(std::move(reply))](coordinator::ListReply listed) {
                          ListGroupsResponse response;
                          response.error_code = wire(listed.error);
                          for (coordinator::GroupListing& group : listed.groups) {
                            if (!sees_all && !access.has(on_group(Operation::describe, group.id))) continue;
                            ListGroupsResponse::ListedGroup& to = response.groups.emplace_back();
                            to.group_id = std::move(group.id);
                            to.protocol_type = std::move(group.protocol_type);
                            to.group_state = group.state;
                            to.group_type = group.type;
                          }
                          shared->send(response);
                        });
}

void run_list_groups(RawRequest request) { run_typed<&handle_list_groups>(std::move(request)); }

}  // namespace millrace::server::handlers
