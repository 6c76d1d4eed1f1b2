// CreateAcls (30).

#include "broker/protocol/messages/create_acls.h"

#include "broker/base/logger.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/security/access_answer.h"

namespace millrace::server::handlers {
namespace {

void note_created(const Access& access, const metadata::AclFields& fields) {
  const Result<metadata::Acl> acl = metadata::Acl::from(fields);
  if (!acl) return;
  access.note_change(on_cluster(Operation::alter), "created ACL: " + acl->to_string());
  if (!acl->is_prefix || acl->name != "*") return;
  Logger("server").warn("the prefix * matches only names that begin with an asterisk; the literal name * matches all",
                        {{"acl", acl->to_string()}});
}

void handle_create_acls(Services& services, RequestContext context, protocol::CreateAclsRequest request,
                        Reply<protocol::CreateAclsResponse> reply) {
  const Access access(services, context);
  if (const auto refused = refuse_acls(services, access, Operation::alter)) {
    protocol::CreateAclsResponse response;
    for (size_t i = 0; i < request.creations.size(); ++i) refused->set(response.results.emplace_back());
    return reply.send(response);
  }
  metadata::CreateAcls command{.acls = {}, .rule = administrator_rule(services)};
  for (const auto& one : request.creations) {
    command.acls.push_back({one.resource_type, one.resource_name, one.resource_pattern_type, one.principal, one.host,
                            one.operation, one.permission_type});
  }
  auto answer = [access, acls = command.acls](const AccessResult& result) {
    protocol::CreateAclsResponse response;
    for (size_t i = 0; i < acls.size(); ++i) {
      const Status outcome = outcome_at(result, i);
      set_outcome(response.results.emplace_back(), outcome);
      if (outcome) note_created(access, acls[i]);
    }
    return response;
  };
  change_access(services, std::move(command), std::move(reply), std::move(answer));
}

}  // namespace

void run_create_acls(RawRequest request) { run_typed<&handle_create_acls>(std::move(request)); }

}  // namespace millrace::server::handlers
