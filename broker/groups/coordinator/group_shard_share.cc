// GroupShard: share groups and their share partitions.

#include <utility>

#include "broker/groups/coordinator/group_shard.h"
#include "broker/groups/coordinator/group_shard_run.h"
#include "broker/groups/state/consumer_decisions.h"
#include "broker/groups/state/share_decisions.h"

namespace millrace::coordinator {

void GroupShard::share_heartbeat(ShareHeartbeat command, Done<ShareHeartbeatReply> done) {
  if (!log_->is_current()) return done({GroupErrc::not_coordinator});
  const auto asked = std::make_shared<const ShareHeartbeat>(std::move(command));
  run<std::optional<ShareHeartbeatReply>>(
      [this, asked](const Groups& groups, machine::Now now) {
        return decide_share_heartbeat(groups, *asked, context(now), options_.new_uuid);
      },
      [](GroupErrc error) {
        const bool is_oversized = error == GroupErrc::unknown_server_error;
        return std::optional(ShareHeartbeatReply{error, is_oversized ? kOversizedGroupMessage : ""});
      },
      [self = shared_from_this(), asked, done = std::move(done)](std::optional<ShareHeartbeatReply> reply) {
        if (!reply) return self->share_heartbeat(*asked, done);
        done(std::move(*reply));
      });
}

void GroupShard::describe_share_group(std::string group, Done<ShareGroupDescription> done) {
  if (!log_->is_current()) return done({GroupErrc::not_coordinator});
  run<ShareGroupDescription>(
      [id = std::move(group)](const Groups& groups, machine::Now) { return decide_describe_share_group(groups, id); },
      [](GroupErrc error) { return ShareGroupDescription{error}; }, std::move(done));
}

void GroupShard::access_share_state(ShareStateCommand command, Done<ShareStateReply> done) {
  if (!log_->is_current()) return done({GroupErrc::not_coordinator});
  run<ShareStateReply>(
      [this, command = std::move(command)](const Groups& groups, machine::Now) {
        if (command.kind != ShareStateCommand::Kind::load) return decide_share_access(groups.shares(), command);
        return decide_share_load(groups.shares(), command, *options_.cluster(), options_.new_uuid());
      },
      [](GroupErrc error) { return ShareStateReply{error}; }, std::move(done));
}

void GroupShard::read_share_offsets(std::string group, Done<ShareOffsets> done) {
  if (!log_->is_current()) return done({GroupErrc::not_coordinator});
  run<ShareOffsets>(
      [this, id = std::move(group)](const Groups& groups, machine::Now) {
        return decide_read_share_offsets(groups.shares(), id, *options_.cluster());
      },
      [](GroupErrc error) { return ShareOffsets{error}; }, std::move(done));
}

void GroupShard::change_share_offsets(ShareOffsetsChange command, Done<ShareOffsetsChanged> done) {
  if (!log_->is_current()) return done({GroupErrc::not_coordinator});
  continue_share_change(std::make_shared<const ShareOffsetsChange>(std::move(command)), {}, std::move(done));
}

void GroupShard::continue_share_change(std::shared_ptr<const ShareOffsetsChange> command, std::vector<GroupErrc> so_far,
                                       Done<ShareOffsetsChanged> done) {
  const size_t from = so_far.size();
  run<ShareOffsetsChanged>(
      [this, command, from](const Groups& groups, machine::Now) {
        return decide_change_share_offsets(groups, *command, from, *options_.cluster(), options_.new_uuid);
      },
      [](GroupErrc error) { return ShareOffsetsChanged{error}; },
      [self = shared_from_this(), command, items = std::move(so_far),
       done = std::move(done)](const ShareOffsetsChanged& step) mutable {
        if (step.error != GroupErrc::none) return done(step);
        items.insert(items.end(), step.items.begin(), step.items.end());
        if (items.size() == command->items.size()) return done({.items = std::move(items)});
        self->continue_share_change(std::move(command), std::move(items), std::move(done));
      });
}

}  // namespace millrace::coordinator
