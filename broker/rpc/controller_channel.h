#pragma once

#include <memory>

#include "broker/base/mutex.h"
#include "broker/control/controller_calls.h"
#include "broker/rpc/channels.h"
#include "broker/rpc/unary_service.h"

namespace millrace::rpc {

// Implements control::ControllerChannel over gRPC. Thread-safe. Each call ends within its timeout.
class GrpcControllerChannel final : public control::ControllerChannel {
 public:
  explicit GrpcControllerChannel(Channels& channels) : channels_(channels) {}
  void call(BrokerId controller, control::ControllerCall call, Duration timeout, control::ControllerDone done) override;
  // Drops the answers of all calls from now on, so that their callers may be destroyed. When it returns, no answer is
  // being passed on.
  void close();

 private:
  // Outlives the channel, because gRPC ends calls on its own threads.
  struct Calls {
    Mutex mutex;  // held while an answer is passed on
    bool is_closed GUARDED_BY(mutex) = false;
  };

  Channels& channels_;
  const std::shared_ptr<Calls> calls_ = std::make_shared<Calls>();
};

// Creates the service for other brokers' calls to the controller. Register it with the RpcServer. `server` outlives the
// RpcServer.
std::unique_ptr<UnaryService> make_controller_service(const Identity& self, Admission admission,
                                                      control::ControllerServer& server);

}  // namespace millrace::rpc
