// AccessShareState: the leaders of share partitions load and store their state here. Only brokers can send it.
#include <atomic>
#include <memory>

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/handlers/handlers.h"
#include "broker/queues/host/state_messages.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

namespace {

using protocol::AccessShareStateResponse;

struct StateAnswer {
  StateAnswer(Reply<AccessShareStateResponse> to, size_t count) : reply(std::move(to)), open(count) {
    response.results.resize(count);
  }

  Reply<AccessShareStateResponse> reply;
  AccessShareStateResponse response;
  std::atomic<size_t> open;
};

void handle_access_share_state(Services& services, RequestContext, protocol::AccessShareStateRequest request,
                               Reply<AccessShareStateResponse> reply) {
  if (request.operations.empty()) return reply.send({});
  const auto answer = std::make_shared<StateAnswer>(std::move(reply), request.operations.size());
  for (size_t i = 0; i < request.operations.size(); ++i) {
    services.groups->access_share_state(queues::from_message(request.operations[i]),
                                        [answer, i](const coordinator::ShareStateReply& result) {
                                          answer->response.results[i] = queues::to_message(result);
                                          if (--answer->open == 0) answer->reply.send(answer->response);
                                        });
  }
}

}  // namespace

void run_access_share_state(RawRequest request) { run_typed<&handle_access_share_state>(std::move(request)); }

}  // namespace millrace::server::handlers
