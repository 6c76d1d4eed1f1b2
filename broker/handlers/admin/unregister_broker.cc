#include "broker/protocol/messages/unregister_broker.h"

#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/controller/controller.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::UnregisterBrokerRequest;
using protocol::UnregisterBrokerResponse;

void handle_unregister_broker(Services& services, RequestContext context, UnregisterBrokerRequest request,
                              Reply<UnregisterBrokerResponse> reply) {
  if (const auto denied =
          Access(services, context)
              .deny_change(on_cluster(Operation::alter), "broker " + std::to_string(request.broker_id))) {
    return reply.send(denied->as<UnregisterBrokerResponse>());
  }
  auto held = std::make_shared<TimedReply<UnregisterBrokerResponse>>(std::move(reply));  // the request has no timeout
  services.controller->unregister_broker({BrokerId{request.broker_id}}, held->with([](const Result<Unit>& gone) {
    UnregisterBrokerResponse response;
    set_outcome(response, gone);
    return response;
  }));
}

}  // namespace

void run_unregister_broker(RawRequest request) { run_typed<&handle_unregister_broker>(std::move(request)); }

}  // namespace millrace::server::handlers
