// CallRegistry (20008), which carries a REST request of the schema registry, and RegistryStep (20009) between brokers.
#include "broker/protocol/messages/call_registry.h"

#include "broker/handlers/handlers.h"
#include "broker/http/server/server.h"
#include "broker/protocol/messages/registry_step.h"
#include "broker/schemas/host/registry.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

namespace {

// The registry checks the ACLs.
void handle_call_registry(Services& services, RequestContext context, protocol::CallRegistryRequest request,
                          Reply<protocol::CallRegistryResponse> reply) {
  if (services.schemas == nullptr) return reply.send({});
  // One request at a time, as in HTTP, because a client that does not read could otherwise queue many large responses.
  const bool is_held = reply.hold();
  const auto done = [shared = std::make_shared<Reply<protocol::CallRegistryResponse>>(std::move(reply)), is_held,
                     &loop = context.loop()](const schemas::RestResponse& response) {
    loop.post([shared, is_held, status = static_cast<int16_t>(response.status), body = Bytes::copy_of(response.body)] {
      if (is_held) shared->go_on(/*in_vain=*/false);
      shared->send({.http_status = status, .body = body});
    });
  };
  const std::string& target = request.target;
  if (request.body.size() > schemas::kRequestBytesMax ||
      request.method.size() + target.size() > http::Server::kTargetBytesMax)
    return done(schemas::refusal(schemas::Code::request_too_large, "The request is too large."));
  const size_t mark = target.find('?');
  services.schemas->serve({request.method, target.substr(0, mark),
                           mark == std::string::npos ? "" : target.substr(mark + 1), std::string(request.body.text())},
                          context, done);
}

void handle_registry_step(Services& services, RequestContext /*context*/, protocol::RegistryStepRequest request,
                          Reply<protocol::RegistryStepResponse> reply) {
  if (services.schemas == nullptr) return reply.send({.failure = "millrace.schemas.listener is not set", .body = {}});
  services.schemas->take_step(
      request.step, std::move(request.body),
      [shared = std::make_shared<Reply<protocol::RegistryStepResponse>>(std::move(reply))](const Result<Bytes>& body) {
        if (body) return shared->send({.failure = std::nullopt, .body = *body});
        shared->send({.failure = body.error().to_string(), .body = {}});
      });
}

}  // namespace

void run_call_registry(RawRequest request) { run_typed<&handle_call_registry>(std::move(request)); }
void run_registry_step(RawRequest request) { run_typed<&handle_registry_step>(std::move(request)); }

}  // namespace millrace::server::handlers
