#include "broker/server/forwarded_requests.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/protocol/frame.h"
#include "broker/server/handler.h"
#include "broker/server/peer_requests.h"
#include "broker/server/quotas.h"

namespace millrace::server {
namespace {

// Receives the reply of a request that did not arrive on a connection.
class ForwardedReply final : public ReplySink {
 public:
  explicit ForwardedReply(ControllerRoute::Done done) : done_(std::move(done)) {}

  void complete(uint64_t, Outcome, OutputChain frame, std::chrono::milliseconds) override {
    done_(without_size(frame));  // the transport adds its own size
  }
  bool is_open() const override { return true; }
  void refuse(uint64_t, CloseReason reason, std::string_view detail) override {
    // After connection_closed, the sender may repeat the request until its timeout.
    done_(Error{reason == CloseReason::malformed ? Errc::malformed : Errc::connection_closed, std::string(detail)});
  }
  bool try_elsewhere() override {
    done_(Error{Errc::not_controller, "the controller on this broker has just stopped"});
    return true;
  }

 private:
  const ControllerRoute::Done done_;
};

}  // namespace

void ForwardedRequests::serve(ForwardedFrame request, ControllerRoute::Done done) {
  const Bytes& frame = request.frame;
  const Result<protocol::RequestFrame> header = protocol::decode_request_frame(frame);
  if (!header) return done(Error{Errc::malformed, "request header: " + header.error().to_string()});
  const auto handler = std::find_if(services_.handlers.begin(), services_.handlers.end(),
                                    [&](const Handler& row) { return static_cast<int16_t>(row.api) == header->api; });
  const bool of_brokers = origin_ == Origin::brokers;
  if (handler == services_.handlers.end() || (!of_brokers && !handler->on_controller) ||
      header->version < handler->version_min || header->version > handler->version_max) {
    return done(Error{Errc::unsupported_version,
                      "API key " + std::to_string(header->api) + " version " + std::to_string(header->version) +
                          (of_brokers ? " is not for brokers" : " is not for the controller")});
  }
  auto info = std::make_shared<ConnectionInfo>();
  info->peer.host = std::move(request.client_host);
  info->listener = std::move(request.listener);
  info->loop = &loop_;
  info->principal = std::move(request.principal);
  RequestContext context{
      .api = handler->api,
      .version = header->version,
      .correlation_id = header->correlation_id,
      .client_id = std::make_shared<const std::string>(header->client_id ? std::string(*header->client_id) : ""),
      .connection = std::move(info),
      .received_at = services_.clock->now(),
      .repeat_id = request.repeat_id,
  };
  if (!of_brokers && services_.quotas) {
    context.quota = services_.quotas->of_client(context.connection->principal.user, *context.client_id);
  }
  Bytes body = frame.slice(header->body_at, frame.size() - header->body_at);
  auto sink = std::make_shared<ForwardedReply>(std::move(done));
  loop_.post([this, run = handler->run, context = std::move(context), body = std::move(body), sink]() mutable {
    ReplySlot reply(sink, 0, context.api, context.version, context.correlation_id);
    run(RawRequest{services_, std::move(context), std::move(body), std::move(reply)});
  });
}

}  // namespace millrace::server
