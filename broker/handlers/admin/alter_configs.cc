#include "broker/protocol/messages/alter_configs.h"

#include "broker/handlers/admin/change_configs.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {
namespace {

using protocol::AlterConfigsRequest;
using protocol::AlterConfigsResponse;

void handle_alter_configs(Services& services, RequestContext context, AlterConfigsRequest request,
                          Reply<AlterConfigsResponse> reply) {
  metadata::AlterConfigs command{.resources = {}, .replace = true, .validate_only = request.validate_only};
  for (const auto& resource : request.resources) {
    auto& item = command.resources.emplace_back();
    item.resource = {resource.resource_type, resource.resource_name};
    for (const auto& config : resource.configs) item.changes.push_back({config.name, 0, config.value});
  }
  change_configs(services, Access(services, context), std::move(command), std::move(reply));
}

}  // namespace

void run_alter_configs(RawRequest request) { run_typed<&handle_alter_configs>(std::move(request)); }

}  // namespace millrace::server::handlers
