#include "broker/groups/coordinator/group_shard.h"

#include <utility>

#include "broker/groups/coordinator/group_shard_run.h"
#include "broker/groups/coordinator/member_search.h"
#include "broker/groups/state/consumer_decisions.h"
#include "broker/groups/state/share_decisions.h"

namespace millrace::coordinator {
namespace {

const Logger kLog("coordinator");
constexpr const char* kOversized =
    "the assignment of a consumer group is too large: increase max.message.bytes of __consumer_offsets";
constexpr std::chrono::milliseconds kRingAgainAfter{100};
constexpr std::chrono::milliseconds kForgetAgainAfter{5'000};

// Joins and syncs get their replies only through the effects.
GroupDecision<GroupErrc> without_reply(GroupDecision<Unit> decided) {
  return {std::move(decided.records), {GroupErrc::none, std::move(decided.reply.effects)}, std::move(decided.also)};
}

}  // namespace

GroupShard::GroupShard(const GroupCoordinatorOptions& options, PartitionIndex partition, Groups groups, Offset next,
                       std::shared_ptr<machine::LogWriter> log)
    : options_(options),
      partition_(partition),
      log_(std::move(log)),
      config_(groups.config()),
      runner_(machine::RunnerOptions<Groups>{.log = log_.get(),
                                             .clock = options.clock,
                                             .limits = {.batch_bytes_max = SIZE_MAX},  // the log's own limit applies
                                             .state = std::move(groups),
                                             .next = next,
                                             .on_failed = [this](const Error& error) {
                                               options_.metrics->append_failures.add();
                                               release_all(errc_of(error), AndThen::close);
                                               options_.on_failed(partition_, error);
                                             }}) {}

GroupShard::~GroupShard() { release_all(GroupErrc::not_coordinator, AndThen::close); }

void GroupShard::start() {
  ring();
  arm_expiry();
}

void GroupShard::stop() {
  runner_.stop();
  release_all(GroupErrc::not_coordinator, AndThen::close);
}

// Joins, syncs and heartbeats often write nothing. Their members would keep their partitions here while another
// coordinator gives these to others.
void GroupShard::join(JoinCommand command, Done<JoinReply> done) {
  if (!log_->is_current()) return done(JoinReply{.error = GroupErrc::not_coordinator, .member_id = command.member_id});
  const ReplyToken token = park(std::move(done));
  if (token == 0) return;
  command.token = token;
  const std::string member_id = command.member_id;
  run<GroupErrc>(
      [this, command = std::move(command)](const Groups& groups, machine::Now now) {
        if (groups.has_consumers(command.group)) return without_reply(decide_mixed_join(groups, command, context(now)));
        return without_reply(decide_join(groups, command, now));
      },
      [](GroupErrc error) { return error; },
      [self = shared_from_this(), token, member_id](GroupErrc error) {
        if (error == GroupErrc::none) return;
        JoinReply reply;
        reply.error = error;
        reply.member_id = member_id;
        self->release(token, std::move(reply));
      });
}

void GroupShard::sync(SyncCommand command, Done<SyncReply> done) {
  if (!log_->is_current()) return done(SyncReply{.error = GroupErrc::not_coordinator});
  const ReplyToken token = park(std::move(done));
  if (token == 0) return;
  command.token = token;
  const auto asked = std::make_shared<const SyncCommand>(std::move(command));
  const auto as_it_is = [](GroupErrc error) { return error; };
  run<GroupErrc>(
      [this, asked](const Groups& groups, machine::Now now) {
        if (groups.has_consumers(asked->group)) return without_reply(decide_mixed_sync(groups, *asked, context(now)));
        return without_reply(decide_sync(groups, *asked, now));
      },
      as_it_is,
      [self = shared_from_this(), asked, as_it_is](GroupErrc error) {
        if (error == GroupErrc::none) return;
        SyncReply reply;
        reply.error = error;
        self->release(asked->token, std::move(reply));
        if (error != GroupErrc::unknown_server_error) return;
        kLog.warn(kOversized, {{"group", asked->group}});
        self->run<GroupErrc>(
            [asked](const Groups& groups, machine::Now now) {
              return without_reply(decide_too_large_sync(groups, *asked, now));
            },
            as_it_is, [](GroupErrc) {});
      });
}

void GroupShard::heartbeat(HeartbeatCommand command, Done<GroupErrc> done) {
  if (!log_->is_current()) return done(GroupErrc::not_coordinator);
  run<GroupErrc>(
      [this, command = std::move(command)](const Groups& groups, machine::Now now) {
        if (groups.has_consumers(command.group)) return decide_mixed_heartbeat(groups, command, context(now));
        return decide_heartbeat(groups, command, now);
      },
      [](GroupErrc error) { return error; }, std::move(done));
}

void GroupShard::leave(LeaveCommand command, Done<LeaveReply> done) {
  const size_t count = command.members.size();
  if (!log_->is_current()) return done(LeaveReply{std::vector(count, GroupErrc::not_coordinator)});
  run<LeaveReply>(
      [this, command = std::move(command)](const Groups& groups, machine::Now now) {
        if (groups.has_consumers(command.group)) return decide_mixed_leave(groups, command, context(now));
        return decide_leave(groups, command, now);
      },
      [count](GroupErrc error) { return LeaveReply{std::vector(count, error)}; }, std::move(done));
}

void GroupShard::commit_offsets(CommitCommand command, Done<CommitReply> done) {
  const size_t count = command.items.size();
  // With an old image, the offsets may have the id of a topic that was replaced (metadata/image/recent_deletions.h).
  if (!log_->is_current()) return done(CommitReply{std::vector(count, GroupErrc::not_coordinator)});
  run<CommitReply>([command = std::move(command)](const Groups& groups,
                                                  machine::Now now) { return decide_commit(groups, command, now); },
                   [count](GroupErrc error) {
                     // Only the offsets of the request can be too large.
                     if (error == GroupErrc::unknown_server_error) error = GroupErrc::invalid_commit_offset_size;
                     return CommitReply{std::vector(count, error)};
                   },
                   [metrics = options_.metrics, done = std::move(done)](CommitReply reply) {
                     for (GroupErrc error : reply.items)
                       metrics->offsets_committed.add(error == GroupErrc::none ? 1 : 0);
                     done(std::move(reply));
                   });
}

// Refuses to answer with old offsets if another broker coordinates the group by now.
void GroupShard::fetch_offsets(FetchOffsetsCommand command, Done<FetchOffsetsReply> done) {
  if (!log_->is_current()) return done(FetchOffsetsReply{GroupErrc::not_coordinator, {}});
  // A consumer that finds no offset would reset its position.
  if (is_undeleting()) return done(FetchOffsetsReply{GroupErrc::coordinator_load_in_progress, {}});
  run<FetchOffsetsReply>([command = std::move(command)](const Groups& groups,
                                                        machine::Now) { return decide_fetch_offsets(groups, command); },
                         [](GroupErrc error) {
                           return FetchOffsetsReply{error, {}};
                         },
                         std::move(done));
}

void GroupShard::delete_offsets(DeleteOffsetsCommand command, Done<DeleteOffsetsReply> done) {
  if (!log_->is_current()) return done(DeleteOffsetsReply{GroupErrc::not_coordinator});
  delete_offsets(std::make_shared<const DeleteOffsetsCommand>(std::move(command)), {}, std::move(done));
}

// Repeats until all items are answered. A request may name more offsets than one batch of records can have.
void GroupShard::delete_offsets(std::shared_ptr<const DeleteOffsetsCommand> command, DeleteOffsetsReply so_far,
                                Done<DeleteOffsetsReply> done) {
  const size_t from = so_far.items.size();
  run<DeleteOffsetsReply>(
      [command, from](const Groups& groups, machine::Now) { return decide_delete_offsets(groups, *command, from); },
      [](GroupErrc error) { return DeleteOffsetsReply{error}; },
      [self = shared_from_this(), command, so_far = std::move(so_far),
       done = std::move(done)](const DeleteOffsetsReply& step) mutable {
        if (step.error != GroupErrc::none) return done(step);
        so_far.items.insert(so_far.items.end(), step.items.begin(), step.items.end());
        if (so_far.items.size() == command->items.size()) return done(std::move(so_far));
        self->delete_offsets(std::move(command), std::move(so_far), std::move(done));
      });
}

void GroupShard::list(ListCommand command, Done<ListReply> done) {
  run<ListReply>(
      [command = std::move(command)](const Groups& groups, machine::Now) { return decide_list(groups, command); },
      [](GroupErrc error) {
        return ListReply{error, {}};
      },
      std::move(done));
}

void GroupShard::read_commits(Done<AllCommits> done) {
  if (!log_->is_current()) return done(AllCommits{GroupErrc::not_coordinator, {}});
  run<AllCommits>(
      [this](const Groups& groups, machine::Now) {
        GroupDecision<AllCommits> decision = decide_read_commits(groups);
        add_share_commits(groups.shares(), *options_.cluster(), decision.reply.reply);
        return decision;
      },
      [](GroupErrc error) {
        return AllCommits{error, {}};
      },
      std::move(done));
}

void GroupShard::find_members(const std::shared_ptr<const MemberSearch>& search, Done<FoundMembers> done) {
  if (failed() || !log_->is_current()) return done({.is_complete = false});
  run<FoundMembers>(
      [this, search](const Groups& groups, machine::Now) {
        return GroupDecision<FoundMembers>{.reply = {search->run(groups, *options_.cluster())}};
      },
      [](GroupErrc) { return FoundMembers{.is_complete = false}; }, std::move(done));
}

void GroupShard::describe(std::string group, Done<GroupDescription> done) {
  if (!log_->is_current()) return done(GroupDescription{.error = GroupErrc::not_coordinator, .id = std::move(group)});
  run<GroupDescription>([group](const Groups& groups, machine::Now) { return decide_describe(groups, group); },
                        [group](GroupErrc error) {
                          GroupDescription description;
                          description.error = error;
                          description.id = group;
                          return description;
                        },
                        std::move(done));
}

void GroupShard::remove(std::string group, Done<GroupErrc> done) {
  run<DeleteStep>([group](const Groups& groups, machine::Now) { return decide_delete(groups, group); },
                  [](GroupErrc error) {
                    return DeleteStep{error, false};
                  },
                  [self = shared_from_this(), group, done = std::move(done)](DeleteStep step) {
                    if (step.more && step.error == GroupErrc::none) return self->remove(group, done);
                    done(step.error);
                  });
}

void GroupShard::carry_out(Effects effects) {
  options_.metrics->members_expired.add(effects.members_expired);
  options_.metrics->rebalances_completed.add(effects.rebalances_completed);
  options_.metrics->groups_converted.add(effects.groups_converted);
  if (effects.oversized_group) kLog.warn(kOversized, {{"group", *effects.oversized_group}});
  for (auto& [token, reply] : effects.joins) release(token, std::move(reply));
  for (auto& [token, reply] : effects.syncs) release(token, std::move(reply));
  if (effects.alarm) arm(*effects.alarm);
}

void GroupShard::arm(TimePoint at) {
  {
    MutexLock lock(mutex_);
    if (closed_ || (armed_ && *armed_ <= at)) return;
    armed_ = at;
  }
  // An earlier timer that is still set then does nothing.
  options_.timers->run_at(at, [weak = weak_from_this(), at] {
    const Pointer self = weak.lock();
    if (!self) return;
    {
      MutexLock lock(self->mutex_);
      if (self->armed_ != at) return;
      self->armed_.reset();
    }
    self->ring();
  });
}

void GroupShard::ring() {
  run<GroupErrc>(
      [this](const Groups& groups, machine::Now now) { return without_reply(decide_alarm(groups, context(now))); },
      [](GroupErrc error) { return error; },
      [self = shared_from_this()](GroupErrc error) {
        // The machine still runs if only this operation was refused. Sets the alarm again, so that it is not
        // lost.
        if (error == GroupErrc::coordinator_not_available || error == GroupErrc::unknown_server_error)
          self->arm(self->options_.clock->now() + kRingAgainAfter);
      });
}

void GroupShard::arm_expiry() {
  const TimePoint at = options_.clock->now() + config_.retention_check_interval;
  options_.timers->run_at(at, [weak = weak_from_this()] {
    const Pointer self = weak.lock();
    if (!self) return;
    {
      MutexLock lock(self->mutex_);
      if (self->closed_) return;
    }
    self->expire(std::nullopt);
    self->arm_expiry();
  });
}

void GroupShard::expire(std::optional<std::string> after) {
  run<ExpiryStep>([after](const Groups& groups, machine::Now now) { return decide_expiry(groups, after, now); },
                  [](GroupErrc) { return ExpiryStep{}; },
                  [self = shared_from_this()](ExpiryStep step) {
                    self->options_.metrics->offsets_expired.add(step.offsets);
                    self->options_.metrics->groups_expired.add(step.groups);
                    if (step.offsets + step.groups > 0) {
                      kLog.info("committed offsets expired",
                                {{"partition", self->partition_}, {"offsets", step.offsets}, {"groups", step.groups}});
                    }
                    if (step.next) self->expire(step.next);
                  });
}

void GroupShard::forget(std::shared_ptr<const DeletedTopics> topics) {
  {
    MutexLock lock(mutex_);
    forgetting_.push_back(topics);
    if (forgetting_.size() > 1) return;
  }
  forget_from(std::move(topics), {});
}

void GroupShard::forget_next() {
  std::shared_ptr<const DeletedTopics> next;
  {
    MutexLock lock(mutex_);
    forgetting_.pop_front();
    if (forgetting_.empty()) return;
    next = forgetting_.front();
  }
  forget_from(std::move(next), {});
}

bool GroupShard::is_undeleting() {
  MutexLock lock(mutex_);
  for (const auto& topics : forgetting_) {
    for (const DeletedTopic& topic : *topics) {
      if (!topic.heir_name.empty() && topic.heir_id != topic.id) return true;
    }
  }
  return false;
}

void GroupShard::forget_from(std::shared_ptr<const DeletedTopics> topics, ForgetPlace place) {
  run<ForgetStep>([topics, place](const Groups& groups, machine::Now) { return decide_forget(groups, *topics, place); },
                  [](GroupErrc) { return ForgetStep{.next = {}, .failed = true}; },
                  [self = shared_from_this(), topics, place](const ForgetStep& step) {
                    if (step.next) return self->forget_from(topics, *step.next);
                    if (!step.failed) return self->forget_next();
                    {
                      MutexLock lock(self->mutex_);
                      if (self->closed_) return;  // the next coordinator looks for such offsets when it loads them
                    }
                    self->options_.timers->run_at(self->options_.clock->now() + kForgetAgainAfter,
                                                  [weak = self->weak_from_this(), topics, place] {
                                                    if (const Pointer shard = weak.lock())
                                                      shard->forget_from(topics, place);
                                                  });
                  });
}

}  // namespace millrace::coordinator
