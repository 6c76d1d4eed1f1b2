#pragma once

#include <functional>
#include <map>

#include "broker/schemas/api/routes.h"
#include "broker/schemas/host/leader.h"
#include "broker/server/request_context.h"

namespace millrace::schemas {

// Answers the requests that reach one broker: it makes the local copy as fresh as each needs it, and forwards changes
// to the leader. Used on the loop.
class Service {
 public:
  static constexpr Duration kPatience = std::chrono::seconds(8);  // for a leader

  explicit Service(const Context& context);

  Task<RestResponse> serve(RestRequest request, server::RequestContext client);
  Task<Result<Bytes>> take_step(Step step, Bytes body);
  // Afterwards the copy has every change that any broker had acknowledged before this call.
  Task<Status> catch_up_for_certain(Step confirmation, TimePoint deadline);
  void drop_calls_to_former_leaders();
  // On the leader, keeps the versions parsed with which a long transitive check would compare. Does not end.
  Task<Done> prepare_checks();

  LocalCopy copy;
  Leader leader;
  FairTurns turns;  // for all work that parses schemas, except that of `leader`

 private:
  // The result of a request against the local copy.
  struct Answer {
    RestResponse response;
    bool writes = false, is_guess = false, lacks_version = false, is_of_other_context = false;
  };
  using StepDone = std::function<void(Result<Bytes>)>;

  std::optional<BrokerId> find_leader() const;  // nothing if the topic does not exist
  // Sends a step to the leader, or to the controller if `to` is nothing.
  Task<Result<Bytes>> ask(std::optional<BrokerId> to, Step step, Bytes body, Duration timeout);
  Task<Result<Chunk>> read(Position from);
  Task<Status> ask_local_controller(Step step);
  Task<Answer> answer(const RestRequest& request, const Route& route, const server::RequestContext& client);
  Task<RestResponse> forward(RestRequest request, server::RequestContext client, TimePoint deadline);
  Task<Done> spread_deletion();

  const Context& context_;
  std::map<uint64_t, std::pair<BrokerId, StepDone>> calls_;  // to leaders
  uint64_t last_call_ = 0;
};

}  // namespace millrace::schemas
