// DeleteAcls (31): deletes the ACLs that match filters, and lists them.

#include "broker/protocol/messages/delete_acls.h"

#include "broker/handlers/handlers.h"
#include "broker/handlers/security/access_answer.h"

namespace millrace::server::handlers {
namespace {

void handle_delete_acls(Services& services, RequestContext context, protocol::DeleteAclsRequest request,
                        Reply<protocol::DeleteAclsResponse> reply) {
  const Access access(services, context);
  const size_t count = request.filters.size();
  if (const auto refused = refuse_acls(services, access, Operation::alter)) {
    protocol::DeleteAclsResponse response;
    for (size_t i = 0; i < count; ++i) refused->set(response.filter_results.emplace_back());
    return reply.send(response);
  }
  metadata::DeleteAcls command{.filters = {}, .rule = administrator_rule(services)};
  for (const auto& filter : request.filters) command.filters.push_back(filter_of(filter));
  change_access(services, std::move(command), std::move(reply), [access, count](const AccessResult& result) {
    protocol::DeleteAclsResponse response;
    for (size_t i = 0; i < count; ++i) {
      auto& out = response.filter_results.emplace_back();
      set_outcome(out, outcome_at(result, i));
      if (!result) continue;
      for (const metadata::Acl& acl : result->deleted[i]) {
        const metadata::AclFields fields = acl.fields();
        out.matching_acls.push_back({.error_message = std::nullopt,
                                     .resource_type = fields.resource_type,
                                     .resource_name = acl.name,
                                     .pattern_type = fields.pattern_type,
                                     .principal = acl.principal,
                                     .host = acl.host,
                                     .operation = fields.operation,
                                     .permission_type = fields.permission});
        access.note_change(on_cluster(Operation::alter), "deleted ACL: " + acl.to_string());
      }
    }
    return response;
  });
}

}  // namespace

void run_delete_acls(RawRequest request) { run_typed<&handle_delete_acls>(std::move(request)); }

}  // namespace millrace::server::handlers
