#pragma once

#include <memory>
#include <utility>

#include "broker/groups/coordinator/group_shard.h"

namespace millrace::coordinator {

// GroupShard::run(), for the files that implement GroupShard.

template <class Reply, class Fail>
struct GroupShard::Operation final : Unanswered {
  Operation(Fail fail_with, Done<Reply> done_with) : fail(std::move(fail_with)), done(std::move(done_with)) {}
  void give_up() override {
    if (take()) answer(fail(GroupErrc::coordinator_not_available));
  }
  void answer(Reply reply) { std::exchange(done, nullptr)(std::move(reply)); }
  Fail fail;
  Done<Reply> done;
};

// Runs a decision, and carries out its effects before it sends the reply. The decision counts even if its caller has
// already got a timeout.
template <class Reply, class Decide, class Fail>
void GroupShard::run(Decide decide, Fail fail, Done<Reply> done) {
  auto operation = std::make_shared<Operation<Reply, Fail>>(std::move(fail), std::move(done));
  runner_.submit(std::move(decide), [self = shared_from_this(), operation](Result<Outcome<Reply>> outcome) {
    if (outcome) self->carry_out(std::move(outcome->effects));
    if (!operation->take()) return;
    operation->answer(outcome ? std::move(outcome->reply) : operation->fail(errc_of(outcome.error())));
  });
  if (!operation->answered) give_up_in_time(std::move(operation));
}

}  // namespace millrace::coordinator
