// GroupShard: the requests of KIP-1071.

#include <utility>

#include "broker/groups/coordinator/group_shard.h"
#include "broker/groups/coordinator/group_shard_run.h"
#include "broker/groups/state/consumer_decisions.h"
#include "broker/groups/streams/streams_decisions.h"

namespace millrace::coordinator {

void GroupShard::streams_heartbeat(streams::Heartbeat command, Done<streams::HeartbeatReply> done) {
  if (!log_->is_current()) return done({GroupErrc::not_coordinator});
  run<streams::HeartbeatReply>(
      [this, command = std::move(command)](const Groups& groups, machine::Now now) {
        return streams::decide_heartbeat(groups, command, context(now));
      },
      [](GroupErrc error) {
        return streams::HeartbeatReply{error, error == GroupErrc::unknown_server_error ? kOversizedGroupMessage : ""};
      },
      std::move(done));
}

void GroupShard::describe_streams(std::string group, Done<streams::Description> done) {
  if (!log_->is_current()) return done({GroupErrc::not_coordinator, std::move(group)});
  run<streams::Description>(
      [this, group](const Groups& groups, machine::Now) {
        return streams::decide_describe(groups, group, *options_.cluster());
      },
      [group](GroupErrc error) {
        return streams::Description{error, group};
      },
      std::move(done));
}

}  // namespace millrace::coordinator
