// DescribeAcls (29): lists the ACLs that match a filter, by resource.

#include "broker/protocol/messages/describe_acls.h"

#include "broker/handlers/handlers.h"
#include "broker/handlers/security/access_answer.h"
#include "broker/metadata/image/image_store.h"

namespace millrace::server::handlers {
namespace {

void handle_describe_acls(Services& services, RequestContext context, protocol::DescribeAclsRequest request,
                          Reply<protocol::DescribeAclsResponse> reply) {
  if (const auto refused = refuse_acls(services, Access(services, context), Operation::describe)) {
    return reply.send(refused->as<protocol::DescribeAclsResponse>());
  }
  protocol::DescribeAclsResponse response;
  const metadata::AclFields filter = filter_of(request);
  set_outcome(response, metadata::check_filter(filter));
  const std::shared_ptr<const metadata::Acls> acls = services.images->load()->acls;
  if (!acls || response.error_code != 0) return reply.send(response);
  const metadata::Acl* last = nullptr;
  for (const auto& [acl, nothing] : acls->all) {  // sorted by resource
    if (!acl.matches(filter)) continue;
    const metadata::AclFields fields = acl.fields();
    if (last == nullptr || last->type != acl.type || last->is_prefix != acl.is_prefix || last->name != acl.name) {
      response.resources.push_back(
          {.resource_type = fields.resource_type, .resource_name = acl.name, .pattern_type = fields.pattern_type});
    }
    response.resources.back().acls.push_back({.principal = acl.principal,
                                              .host = acl.host,
                                              .operation = fields.operation,
                                              .permission_type = fields.permission});
    last = &acl;
  }
  reply.send(response);
}

}  // namespace

void run_describe_acls(RawRequest request) { run_typed<&handle_describe_acls>(std::move(request)); }

}  // namespace millrace::server::handlers
