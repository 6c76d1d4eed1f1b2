// GroupShard: the requests of KIP-848.

#include <utility>

#include "broker/groups/coordinator/group_shard.h"
#include "broker/groups/coordinator/group_shard_run.h"
#include "broker/groups/state/consumer_decisions.h"

namespace millrace::coordinator {

Context GroupShard::context(machine::Now now) const { return {now, options_.cluster(), log_->batch_bytes_max()}; }

void GroupShard::consumer_heartbeat(ConsumerHeartbeat command, Done<ConsumerHeartbeatReply> done) {
  // Most heartbeats write nothing. Their members would stay here while another coordinator ends their sessions.
  if (!log_->is_current()) return done({GroupErrc::not_coordinator});
  run<ConsumerHeartbeatReply>(
      [this, command = std::move(command)](const Groups& groups, machine::Now now) {
        return decide_consumer_heartbeat(groups, command, context(now));
      },
      [](GroupErrc error) {
        if (error != GroupErrc::unknown_server_error) return ConsumerHeartbeatReply{error};
        return ConsumerHeartbeatReply{error, kOversizedGroupMessage};
      },
      std::move(done));
}

void GroupShard::describe_consumers(std::string group, Done<ConsumerGroupDescription> done) {
  if (!log_->is_current()) return done(ConsumerGroupDescription{GroupErrc::not_coordinator, std::move(group)});
  auto decide = [group](const Groups& groups, machine::Now) { return decide_describe_consumers(groups, group); };
  run<ConsumerGroupDescription>(
      std::move(decide),
      [id = std::move(group)](GroupErrc error) {
        return ConsumerGroupDescription{error, id};
      },
      std::move(done));
}

}  // namespace millrace::coordinator
