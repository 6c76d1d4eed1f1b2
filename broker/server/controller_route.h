#pragma once

#include <functional>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/server/request_context.h"

namespace millrace::server {

// Forwards requests that only the controller can answer (Handler::on_controller). Implemented in
// forwarding/forwarding.h. Thread-safe.
class ControllerRoute {
 public:
  using Done = std::function<void(Result<Bytes> reply)>;
  virtual ~ControllerRoute() = default;
  // Sends the request (header and body, as received) to the controller, which may be on this broker. Calls `done` once,
  // on any thread, with the reply frame (header and body) or an error. After an error the request may still have taken
  // effect.
  virtual void forward(Bytes frame, const RequestContext& context, Done done) = 0;
};

}  // namespace millrace::server
