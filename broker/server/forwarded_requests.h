#pragma once

#include <string>
#include <utility>

#include "broker/io/event_loop.h"
#include "broker/server/controller_route.h"
#include "broker/server/services.h"

namespace millrace::server {

// A request forwarded by another broker; see control::ForwardedRequest.
struct ForwardedFrame {
  Bytes frame;
  std::string client_host;
  std::string listener;
  Uuid repeat_id{};
  Principal principal{};
};

// Runs requests that another broker has sent on a local loop, as if they had arrived on a connection. Thread-safe;
// outlives the requests.
class ForwardedRequests {
 public:
  enum class Origin : uint8_t {
    // Clients of other brokers: the controller's side of ControllerRoute. Runs only handlers with
    // Handler::on_controller. `services` must refer to the controller on this broker.
    clients,
    // The other brokers themselves: the called side of PeerChannel. `services` must have their table of
    // handlers (handlers::table_for_brokers()).
    brokers,
  };
  ForwardedRequests(Services services, io::EventLoop& loop, Origin origin = Origin::clients)
      : services_(std::move(services)), loop_(loop), origin_(origin) {}

  // Calls `done` once, on any thread, with the reply frame without its size, or with an error: malformed;
  // unsupported_version (no such API, or not one for requests of this origin); connection_closed (the handler would
  // have closed the client's connection); not_controller (the controller has ended, and nothing happened). Does not
  // call it after the loop has stopped.
  void serve(ForwardedFrame request, ControllerRoute::Done done);

 private:
  Services services_;
  io::EventLoop& loop_;
  const Origin origin_;
};

}  // namespace millrace::server
