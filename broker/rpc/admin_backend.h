#pragma once

#include "broker/base/clock.h"
#include "broker/control/controller_calls.h"
#include "broker/metadata/commands/admin_types.h"
#include "broker/rpc/wire/broker_self.h"

namespace millrace::rpc {

// The functions of a broker that the admin service needs. Called on any thread; must not block.
class AdminBackend {
 public:
  virtual ~AdminBackend() = default;
  // May be called as soon as the server is open, at any stage of the broker's start.
  virtual BrokerSelf self() const = 0;
  // The cluster as this broker last saw it, without data that only a controller has.
  virtual metadata::ClusterReport last_seen() const = 0;
  // Sends a call to the controller. Calls `done` once, on any thread, within `timeout`; destroys it instead if no
  // answer can come any more. timed_out: no controller has answered.
  virtual void ask(control::ControllerCall call, Duration timeout, control::ControllerDone done) = 0;
};

}  // namespace millrace::rpc
