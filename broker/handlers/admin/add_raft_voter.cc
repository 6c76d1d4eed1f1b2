#include "broker/protocol/messages/add_raft_voter.h"

#include "broker/handlers/admin/quorum_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {
namespace {

using protocol::AddRaftVoterRequest;
using protocol::AddRaftVoterResponse;

// Checks the voter's listeners, which the protocol requires. The voter's address comes from its registration instead,
// which changes when the voter moves.
Status check_listeners(const AddRaftVoterRequest& request) {
  if (request.listeners.empty()) return Error{Errc::invalid_argument, "the voter has no listener"};
  for (const auto& listener : request.listeners) {
    if (listener.name.empty() || listener.host.empty() || listener.port == 0) {
      return Error{Errc::invalid_argument,
                   "listener " + listener.name + " at " + host_port(listener.host, listener.port) + " is not valid"};
    }
  }
  return ok();
}

// Replies once the voter is added, even if ack_when_committed is false: the change needs nothing from the asking node.
void handle_add_raft_voter(Services& services, RequestContext context, AddRaftVoterRequest request,
                           Reply<AddRaftVoterResponse> reply) {
  if (const auto denied =
          Access(services, context)
              .deny_change(on_cluster(Operation::alter), "add voter " + std::to_string(request.voter_id))) {
    return reply.send(denied->as<AddRaftVoterResponse>());
  }
  Status right = check_cluster(services, request.cluster_id);
  if (right) right = check_listeners(request);
  if (!right) return reply.send(membership_answer<AddRaftVoterResponse>(right.error()));
  auto held = std::make_shared<TimedReply<AddRaftVoterResponse>>(std::move(reply));  // the quorum applies the timeout
  quorum_of(services).add_voter(
      {BrokerId{request.voter_id}, request.voter_directory_id}, std::chrono::milliseconds(request.timeout_ms),
      held->with([](const Result<Unit>& added) { return membership_answer<AddRaftVoterResponse>(added); }));
}

}  // namespace

void run_add_raft_voter(RawRequest request) { run_typed<&handle_add_raft_voter>(std::move(request)); }

}  // namespace millrace::server::handlers
