#include "broker/protocol/messages/delete_groups.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

using coordinator::GroupErrc;
using protocol::DeleteGroupsRequest;
using protocol::DeleteGroupsResponse;

void handle_delete_groups(Services& services, RequestContext context, DeleteGroupsRequest request,
                          Reply<DeleteGroupsResponse> reply) {
  limit_repeats(request.groups_names, 1);
  const Access access(services, context);
  auto names = std::make_shared<const std::vector<std::string>>(std::move(request.groups_names));
  Gather<GroupErrc>::run(
      names->size(),
      [&](size_t i, std::function<void(GroupErrc)> done) {
        if (const auto denied = access.deny_change(on_group(Operation::remove, (*names)[i]))) {
          return done(static_cast<GroupErrc>(protocol::wire(denied->code)));
        }
        services.groups->remove((*names)[i], std::move(done));
      },
      [names, shared = share(std::move(reply))](const std::vector<GroupErrc>& errors) {
        DeleteGroupsResponse response;
        for (size_t i = 0; i < names->size(); ++i) {
          DeleteGroupsResponse::DeletableGroupResult& to = response.results.emplace_back();
          to.group_id = (*names)[i];
          to.error_code = wire(errors[i]);
          if (errors[i] == GroupErrc::group_id_not_found) to.error_message = about_group(to.group_id, "not found.");
          if (errors[i] == GroupErrc::non_empty_group) to.error_message = about_group(to.group_id, "has members.");
        }
        shared->send(response);
      });
}

void run_delete_groups(RawRequest request) { run_typed<&handle_delete_groups>(std::move(request)); }

}  // namespace millrace::server::handlers
