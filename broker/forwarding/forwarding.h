#pragma once

#include "broker/control/controller_client.h"
#include "broker/security/settings.h"
#include "broker/server/controller_route.h"
#include "broker/server/forwarded_requests.h"

// Forwards client requests that only the controller can answer: from one broker's server, as a call to the controller,
// to the request handlers on the controller's broker.
namespace millrace::forwarding {

// The sending side. Thread-safe; the client outlives it.
class ForwardingRoute final : public server::ControllerRoute {
 public:
  explicit ForwardingRoute(control::ControllerClient& client, std::optional<security::AuthorizerSettings> acls = {})
      : client_(client), acls_(std::move(acls)) {}
  void forward(Bytes frame, const server::RequestContext& context, Done done) override;

 private:
  control::ControllerClient& client_;
  const std::optional<security::AuthorizerSettings> acls_;
};

// The receiving side, for control::ControllerHost::serve_forwarded.
void serve_forwarded(server::ForwardedRequests& here, control::ForwardedRequest request, control::ControllerDone done);

}  // namespace millrace::forwarding
