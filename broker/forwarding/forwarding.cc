#include "broker/forwarding/forwarding.h"

#include <utility>

namespace millrace::forwarding {
namespace {

constexpr std::chrono::seconds kForwardTimeout{30};  // afterwards the broker that the client asked answers itself

}  // namespace

void ForwardingRoute::forward(Bytes frame, const server::RequestContext& context, Done done) {
  Principal principal = context.connection->principal;
  if (acls_ && !acls_->super_users.contains(principal.user)) {
    principal.acl_rule = acls_->is_open_without_acls ? AclRule::open_without_acls : AclRule::closed_without_acls;
  }
  client_.call(control::ForwardedRequest{.frame = std::move(frame),
                                         .client_host = context.client_host(),
                                         .listener = context.connection->listener,
                                         .repeat_id = context.repeat_id,
                                         .principal = std::move(principal)},
               kForwardTimeout, [done = std::move(done)](const Result<control::ControllerAnswer>& answer) {
                 if (!answer) return done(answer.error());
                 done(std::get<control::ForwardedReply>(*answer).frame);
               });
}

void serve_forwarded(server::ForwardedRequests& here, control::ForwardedRequest request, control::ControllerDone done) {
  here.serve({.frame = std::move(request.frame),
              .client_host = std::move(request.client_host),
              .listener = std::move(request.listener),
              .repeat_id = request.repeat_id,
              .principal = std::move(request.principal)},
             [done = std::move(done)](Result<Bytes> reply) {
               if (!reply) return done(reply.error());
               done(control::ControllerAnswer(control::ForwardedReply{std::move(*reply)}));
             });
}

}  // namespace millrace::forwarding
