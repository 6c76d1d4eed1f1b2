#include "broker/protocol/messages/remove_raft_voter.h"

#include "broker/handlers/admin/quorum_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {
namespace {

using protocol::RemoveRaftVoterRequest;
using protocol::RemoveRaftVoterResponse;

void handle_remove_raft_voter(Services& services, RequestContext context, RemoveRaftVoterRequest request,
                              Reply<RemoveRaftVoterResponse> reply) {
  if (const auto denied =
          Access(services, context)
              .deny_change(on_cluster(Operation::alter), "remove voter " + std::to_string(request.voter_id))) {
    return reply.send(denied->as<RemoveRaftVoterResponse>());
  }
  const Status right = check_cluster(services, request.cluster_id);
  if (!right) return reply.send(membership_answer<RemoveRaftVoterResponse>(right.error()));
  auto held = std::make_shared<TimedReply<RemoveRaftVoterResponse>>(std::move(reply));  // the quorum has the timeout
  quorum_of(services).remove_voter(
      {BrokerId{request.voter_id}, request.voter_directory_id}, control::kMembershipTimeout,
      held->with([](const Result<Unit>& removed) { return membership_answer<RemoveRaftVoterResponse>(removed); }));
}

}  // namespace

void run_remove_raft_voter(RawRequest request) { run_typed<&handle_remove_raft_voter>(std::move(request)); }

}  // namespace millrace::server::handlers
