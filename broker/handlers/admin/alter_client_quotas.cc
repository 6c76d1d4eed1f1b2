// AlterClientQuotas (49): the controller sets and removes limits of users, client ids and IP addresses.

#include "broker/protocol/messages/alter_client_quotas.h"

#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/controller/controller.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::AlterClientQuotasRequest;
using protocol::AlterClientQuotasResponse;

void handle_alter_client_quotas(Services& services, RequestContext context, AlterClientQuotasRequest request,
                                Reply<AlterClientQuotasResponse> reply) {
  metadata::AlterClientQuotas command{.entities = {}, .validate_only = request.validate_only};
  AlterClientQuotasResponse named;  // clients find their entities by the names that they sent
  for (const auto& entry : request.entries) {
    auto& item = command.entities.emplace_back();
    for (const auto& part : entry.entity) item.entity[part.entity_type] = part.entity_name;
    for (const auto& op : entry.ops)
      item.changes.emplace_back(op.key, op.remove ? std::nullopt : std::optional(op.value));
    auto& out = named.entries.emplace_back();
    for (const auto& [type, name] : item.entity) out.entity.push_back({.entity_type = type, .entity_name = name});
  }
  if (const auto denied = Access(services, context).deny_change(on_cluster(Operation::alter_configs))) {
    for (auto& entry : named.entries) denied->set(entry);
    return reply.send(named);
  }
  auto answer = [named = std::move(named)](const Result<metadata::AlterClientQuotasReply>& changed) {
    AlterClientQuotasResponse response = named;
    for (size_t i = 0; i < response.entries.size(); ++i) {
      set_outcome(response.entries[i], changed ? changed->entities[i] : Status(changed.error()));
    }
    return response;
  };
  auto held = std::make_shared<TimedReply<AlterClientQuotasResponse>>(std::move(reply));  // the request has no timeout
  services.controller->alter_client_quotas(std::move(command), held->with(std::move(answer)));
}

}  // namespace

void run_alter_client_quotas(RawRequest request) { run_typed<&handle_alter_client_quotas>(std::move(request)); }

}  // namespace millrace::server::handlers
