#pragma once

#include <atomic>

#include "broker/control/controller_calls.h"
#include "broker/io/event_loop.h"
#include "broker/server/forwarded_requests.h"
#include "broker/server/peer_requests.h"

namespace millrace::forwarding {

// Both ends of requests between brokers. They travel as calls of the controller channel, which reaches every broker. A
// request of this broker to itself goes straight to the handlers. Thread-safe. Outlives the loop's tasks.
class PeerRoute final : public server::PeerChannel {
 public:
  // `loop` runs the timeouts of requests to this broker. After it has stopped, these are not answered.
  PeerRoute(BrokerId self, io::EventLoop& loop, control::ControllerChannel& channel)
      : self_(self), loop_(loop), channel_(channel) {}

  // Errors: connection_refused (the called broker is starting; nothing happened), timed_out, and those of
  // ForwardedRequests::serve() and ControllerChannel::call().
  void call(BrokerId broker, Bytes frame, Duration timeout, Done done) override;
  // For control::ControllerHost::serve_broker.
  void serve(control::BrokerRequest request, control::ControllerDone done);
  // Begins to serve requests with these handlers (ForwardedRequests::Origin::brokers), which outlive the route.
  void open(server::ForwardedRequests& handlers) { handlers_.store(&handlers, std::memory_order_release); }

 private:
  void serve_frame(Bytes frame, Done done);
  void call_self(Bytes frame, Duration timeout, Done done);

  const BrokerId self_;
  io::EventLoop& loop_;
  control::ControllerChannel& channel_;
  std::atomic<server::ForwardedRequests*> handlers_{nullptr};
};

}  // namespace millrace::forwarding
