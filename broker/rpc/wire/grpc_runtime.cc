#include "broker/rpc/wire/grpc_runtime.h"

#include <cstdlib>
#include <memory>
#include <mutex>

#include <absl/synchronization/mutex.h>
#include <grpc/grpc.h>
#include <grpc/support/log.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>

#include "broker/base/log_writer.h"
#include "broker/base/logger.h"

namespace millrace::rpc {
namespace {

// A channel without a server, with one call on it, never destroyed. It keeps alive the threads and the queue that all
// calls share.
struct Anchor {
  std::shared_ptr<grpc::Channel> channel =
      grpc::CreateChannel("unix:/dev/null/nowhere", grpc::InsecureChannelCredentials());
  grpc::GenericStub stub{channel};
  grpc::ClientContext context;
  grpc::Slice nothing;
  grpc::ByteBuffer request{&nothing, 1};
  grpc::ByteBuffer answer;
};

}  // namespace

void prepare_grpc() {
  static std::once_flag once;
  std::call_once(once, [] {
    gpr_set_log_function([](gpr_log_func_args* line) {
      static const Logger log("grpc");
      // gRPC aborts after this message. Its other errors, such as a failed handshake, also fail a call.
      if (std::string_view(line->message).starts_with("assertion failed"))
        LogWriter::say_last(std::string("gRPC: ") + line->file + ":" + std::to_string(line->line) + ": " +
                            line->message);
      log.debug("message of gRPC", {{"message", std::string(line->message)}});
    });
    // Each queue polls the sockets of its own calls (rpc/queue_event_loop.h). gRPC reads this variable when it starts.
    ::setenv("GRPC_POLL_STRATEGY", "poll", 1);
    // While a lost connection is restored, calls fail without it and no queue polls it. So gRPC polls it at this
    // interval.
    ::setenv("GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS", "100", 1);
    // By default, Debian's Abseil checks the order of gRPC's locks for cycles, in one graph for all threads.
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    grpc_init();  // never shut down again
    static Anchor* const anchor = new Anchor;
    anchor->stub.UnaryCall(&anchor->context, "/none", grpc::StubOptions(), &anchor->request, &anchor->answer,
                           [](const grpc::Status&) {});
  });
}

std::string target_of(const io::Endpoint& at) { return "dns:" + at.to_string(); }

}  // namespace millrace::rpc
