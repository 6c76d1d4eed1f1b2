#include "broker/forwarding/peer_route.h"

#include <memory>
#include <utility>

namespace millrace::forwarding {

void PeerRoute::serve_frame(Bytes frame, Done done) {
  server::ForwardedRequests* const handlers = handlers_.load(std::memory_order_acquire);
  if (handlers == nullptr) return done(Error{Errc::connection_refused, "the broker is starting"});
  handlers->serve({.frame = std::move(frame), .client_host = {}, .listener = {}}, std::move(done));
}

void PeerRoute::serve(control::BrokerRequest request, control::ControllerDone done) {
  serve_frame(std::move(request.frame), [done = std::move(done)](Result<Bytes> reply) {
    if (!reply) return done(std::move(reply).error());
    done(control::ControllerAnswer(control::ForwardedReply{std::move(*reply)}));
  });
}

void PeerRoute::call(BrokerId broker, Bytes frame, Duration timeout, Done done) {
  if (broker == self_) return call_self(std::move(frame), timeout, std::move(done));
  channel_.call(broker, control::BrokerRequest{std::move(frame)}, timeout,
                [done = std::move(done)](Result<control::ControllerAnswer> answer) {
                  if (!answer) return done(std::move(answer).error());
                  auto* reply = std::get_if<control::ForwardedReply>(&*answer);
                  if (reply == nullptr) return done(Error{Errc::malformed, "another call's answer"});
                  done(std::move(reply->frame));
                });
}

void PeerRoute::call_self(Bytes frame, Duration timeout, Done done) {
  struct Call {
    Done done;
    io::TimerId timer = 0;
  };
  auto call = std::make_shared<Call>(Call{.done = std::move(done)});
  loop_.post([this, call, timeout, frame = std::move(frame)]() mutable {
    const auto settle = [call](Result<Bytes> reply) {
      if (const Done waiting = std::exchange(call->done, nullptr)) waiting(std::move(reply));
    };
    call->timer = loop_.run_after(timeout, [settle] {
      settle(Error{Errc::timed_out, "the handler on this broker has not answered"});
    });
    serve_frame(std::move(frame), [this, call, settle](Result<Bytes> reply) {
      loop_.post([this, call, settle, reply = std::move(reply)]() mutable {
        loop_.cancel(call->timer);
        settle(std::move(reply));
      });
    });
  });
}

}  // namespace millrace::forwarding
