#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "broker/server/peer_requests.h"

namespace millrace::app {

// Returns the function `call_broker` of backups, mirrors or the schema registry. It sends a step and its body to a
// broker as a `Request`, and reports every failure as Errc::io. `requests` must outlive its calls.
template <class Request>
auto step_caller(server::PeerRequests& requests) {
  return
      [&requests](BrokerId broker, auto step, Bytes body, Duration timeout, std::function<void(Result<Bytes>)> done) {
        const Request request{.step = static_cast<int8_t>(step), .body = std::move(body)};
        requests.send(broker, request, 0, timeout,
                      [done = std::move(done)](const Result<typename Request::Response>& response) {
                        if (!response) return done(Error{Errc::io, response.error().to_string()});
                        done(response->failure ? Result<Bytes>(Error{Errc::io, *response->failure}) : response->body);
                      });
      };
}

}  // namespace millrace::app
