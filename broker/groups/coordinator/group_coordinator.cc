#include "broker/groups/coordinator/group_coordinator.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "broker/base/mutex.h"
#include "broker/groups/coordinator/group_shard.h"
#include "broker/groups/coordinator/group_shards.h"
#include "broker/groups/coordinator/member_search.h"
#include "broker/groups/state/consumer_decisions.h"
#include "broker/groups/state/share_decisions.h"
#include "broker/groups/streams/streams_decisions.h"

namespace millrace::coordinator {
namespace {

constexpr size_t kMemberIdPrefixMax = 255;  // of the client's name in a member id

// ListGroups asks every partition. The last answer completes the reply.
struct Listing {
  Mutex mutex;  // released before any call
  ListReply reply GUARDED_BY(mutex);
  std::atomic<size_t> missing{0};
};

// Returns an id that belongs to the partition, because ShardTable finds partitions by such ids. The id's hash is the
// partition's index: its characters are the digits to Java's base of hashes.
std::string group_in(PartitionIndex partition) {
  constexpr int32_t kBase = 31;
  std::string id;
  for (int32_t rest = partition.value(); rest > 0; rest /= kBase) {
    id.insert(id.begin(), static_cast<char>(rest % kBase));
  }
  return id;
}

std::string_view group_of(const std::string& group) { return group; }
std::string_view group_of(const ShareStateCommand& command) { return command.id.group; }
template <class Command>
std::string_view group_of(const Command& command) {
  return command.group;
}

template <class Command, class Reply>
Reply only_error(const Command& /*refused*/, GroupErrc error) {
  return Reply{error};
}

}  // namespace

GroupCoordinator::GroupCoordinator(GroupCoordinatorOptions options)
    : options_(std::move(options)),
      shards_(std::make_shared<ShardTable>(*options_.clock, *options_.timers, options_.config.commit_timeout)) {}
GroupCoordinator::~GroupCoordinator() { stop(); }

template <class Command, class Reply>
void GroupCoordinator::ask(Command command, Done<Reply> done, void (GroupShard::*run)(Command, Done<Reply>),
                           Reply (*refuse)(const Command&, GroupErrc)) {
  const auto [shard, error] = shards_->find(group_of(command));
  if (shard != nullptr) return (*shard.*run)(std::move(command), std::move(done));
  if (error != GroupErrc::coordinator_load_in_progress) return done(refuse(command, error));
  const std::string group(group_of(command));
  shards_->wait(group, [command = std::move(command), done = std::move(done), run, refuse](
                           const std::shared_ptr<GroupShard>& loaded, GroupErrc why) {
    if (loaded != nullptr) return (*loaded.*run)(command, done);
    done(refuse(command, why));
  });
}

void GroupCoordinator::join(JoinCommand command, Done<JoinReply> done) {
  const auto refuse = [](const JoinCommand& refused, GroupErrc error) {
    JoinReply reply;
    reply.error = error;
    reply.member_id = refused.member_id;
    return reply;
  };
  // Check the group id first, because an empty id has no coordinator.
  if (command.group.empty()) return done(refuse(command, GroupErrc::invalid_group_id));
  if (command.member_id.empty()) {
    const std::string& name = command.instance_id ? *command.instance_id : command.client_id;
    command.new_member_id = name.substr(0, kMemberIdPrefixMax) + "-" + options_.new_uuid().to_string();
  }
  ask<JoinCommand, JoinReply>(std::move(command), std::move(done), &GroupShard::join, refuse);
}

void GroupCoordinator::sync(SyncCommand command, Done<SyncReply> done) {
  const auto refuse = [](const SyncCommand&, GroupErrc error) {
    SyncReply reply;
    reply.error = error;
    return reply;
  };
  if (command.group.empty()) return done(refuse(command, GroupErrc::invalid_group_id));
  ask<SyncCommand, SyncReply>(std::move(command), std::move(done), &GroupShard::sync, refuse);
}

void GroupCoordinator::heartbeat(HeartbeatCommand command, Done<GroupErrc> done) {
  if (command.group.empty()) return done(GroupErrc::invalid_group_id);
  // Java clients fail at COORDINATOR_LOAD_IN_PROGRESS. With the other error, members keep their generation and ask
  // again.
  const auto refuse = [](const HeartbeatCommand&, GroupErrc error) {
    return error == GroupErrc::coordinator_load_in_progress ? GroupErrc::coordinator_not_available : error;
  };
  ask<HeartbeatCommand, GroupErrc>(std::move(command), std::move(done), &GroupShard::heartbeat, refuse);
}

void GroupCoordinator::leave(LeaveCommand command, Done<LeaveReply> done) {
  const auto refuse = [](const LeaveCommand& refused, GroupErrc error) {
    return LeaveReply{std::vector(refused.members.size(), error)};
  };
  if (command.group.empty()) return done(refuse(command, GroupErrc::invalid_group_id));
  ask<LeaveCommand, LeaveReply>(std::move(command), std::move(done), &GroupShard::leave, refuse);
}

void GroupCoordinator::consumer_heartbeat(ConsumerHeartbeat command, Done<ConsumerHeartbeatReply> done) {
  if (command.may_lack_id && command.member_id.empty() && command.epoch == kJoinEpoch) {
    command.member_id = options_.new_uuid().to_string();
  }
  if (const char* fault = find_fault(command)) return done({GroupErrc::invalid_request, fault});
  ask<ConsumerHeartbeat, ConsumerHeartbeatReply>(
      std::move(command), std::move(done), &GroupShard::consumer_heartbeat,
      [](const ConsumerHeartbeat&, GroupErrc error) { return ConsumerHeartbeatReply{error}; });
}

void GroupCoordinator::describe_consumers(std::string group, Done<ConsumerGroupDescription> done) {
  if (group.empty()) return done({GroupErrc::invalid_group_id});
  ask<std::string, ConsumerGroupDescription>(std::move(group), std::move(done), &GroupShard::describe_consumers,
                                             [](const std::string& refused, GroupErrc error) {
                                               return ConsumerGroupDescription{error, refused};
                                             });
}

void GroupCoordinator::commit_offsets(CommitCommand command, Done<CommitReply> done) {
  ask<CommitCommand, CommitReply>(std::move(command), std::move(done), &GroupShard::commit_offsets,
                                  [](const CommitCommand& refused, GroupErrc error) {
                                    // librdkafka reports error 14 to the application after a few tries. At error 15 it
                                    // looks for the coordinator and commits there.
                                    if (error == GroupErrc::coordinator_load_in_progress)
                                      error = GroupErrc::coordinator_not_available;
                                    return CommitReply{std::vector(refused.items.size(), error)};
                                  });
}

void GroupCoordinator::commit_in_transaction(TransactionalCommitCommand command, Done<CommitReply> done) {
  ask<TransactionalCommitCommand, CommitReply>(std::move(command), std::move(done), &GroupShard::commit_in_transaction,
                                               [](const TransactionalCommitCommand& refused, GroupErrc error) {
                                                 return CommitReply{std::vector(refused.items.size(), error)};
                                               });
}

void GroupCoordinator::end_transaction(PartitionIndex partition, const protocol::TransactionEnd& end,
                                       Done<GroupErrc> done) {
  if (partition.value() >= shards_->partitions()) return done(GroupErrc::not_coordinator);
  shards_->wait(group_in(partition),
                [end, done = std::move(done)](const std::shared_ptr<GroupShard>& shard, GroupErrc error) {
                  if (shard == nullptr) return done(error);
                  shard->end_transaction(end, done);
                });
}

void GroupCoordinator::fetch_offsets(FetchOffsetsCommand command, Done<FetchOffsetsReply> done) {
  ask<FetchOffsetsCommand, FetchOffsetsReply>(std::move(command), std::move(done), &GroupShard::fetch_offsets,
                                              [](const FetchOffsetsCommand&, GroupErrc error) {
                                                return FetchOffsetsReply{error, {}};
                                              });
}

void GroupCoordinator::delete_offsets(DeleteOffsetsCommand command, Done<DeleteOffsetsReply> done) {
  ask<DeleteOffsetsCommand, DeleteOffsetsReply>(
      std::move(command), std::move(done), &GroupShard::delete_offsets,
      [](const DeleteOffsetsCommand&, GroupErrc error) { return DeleteOffsetsReply{error}; });
}

void GroupCoordinator::list(ListCommand command, Done<ListReply> done) {
  const auto shards = shards_->all();
  // Groups that are being loaded cannot be listed, and clients would take an incomplete list for a complete one.
  if (!shards) return done(ListReply{GroupErrc::coordinator_load_in_progress, {}});
  if (shards->empty()) return done(ListReply{});
  auto listing = std::make_shared<Listing>();
  listing->missing = shards->size();
  for (const auto& shard : *shards) {
    shard->list(command, [listing, done](ListReply part) {
      {
        MutexLock lock(listing->mutex);
        if (part.error != GroupErrc::none) listing->reply.error = part.error;
        auto& groups = listing->reply.groups;
        groups.insert(groups.end(), std::make_move_iterator(part.groups.begin()),
                      std::make_move_iterator(part.groups.end()));
      }
      if (listing->missing.fetch_sub(1) != 1) return;
      ListReply reply;
      {
        MutexLock lock(listing->mutex);
        reply = std::move(listing->reply);
      }
      // If a partition has moved meanwhile, its new coordinator lists the groups.
      if (reply.error == GroupErrc::not_coordinator) reply.error = GroupErrc::none;
      done(std::move(reply));
    });
  }
}

void GroupCoordinator::list_transactions(
    const std::function<void(PartitionIndex, const protocol::TransactionEnd&)>& each) {
  for (const auto& shard : shards_->loaded()) {
    shard->list_transactions([each, partition = shard->partition()](const std::vector<protocol::TransactionEnd>& all) {
      for (const protocol::TransactionEnd& abort : all) each(partition, abort);
    });
  }
}

size_t GroupCoordinator::read_commits(const Done<AllCommits>& done) {
  size_t calls = 0;
  if (!shards_->all()) {
    done({GroupErrc::coordinator_load_in_progress, {}});
    ++calls;
  }
  for (const auto& shard : shards_->loaded()) {
    if (shard->failed()) continue;
    shard->read_commits(done);
    ++calls;
  }
  return calls;
}

size_t GroupCoordinator::find_members(const std::shared_ptr<const MemberSearch>& search,
                                      const Done<FoundMembers>& done) {
  done({.is_complete = shards_->all().has_value()});
  const auto loaded = shards_->loaded();
  for (const auto& shard : loaded) shard->find_members(search, done);
  return loaded.size() + 1;
}

void GroupCoordinator::describe(std::string group, Done<GroupDescription> done) {
  ask<std::string, GroupDescription>(std::move(group), std::move(done), &GroupShard::describe,
                                     [](const std::string& refused, GroupErrc error) {
                                       GroupDescription description;
                                       description.error = error;
                                       description.id = refused;
                                       return description;
                                     });
}

void GroupCoordinator::remove(std::string group, Done<GroupErrc> done) {
  ask<std::string, GroupErrc>(std::move(group), std::move(done), &GroupShard::remove,
                              [](const std::string&, GroupErrc error) { return error; });
}

void GroupCoordinator::share_heartbeat(ShareHeartbeat command, Done<ShareHeartbeatReply> done) {
  if (const char* fault = find_fault(command)) return done({GroupErrc::invalid_request, fault});
  ask(std::move(command), std::move(done), &GroupShard::share_heartbeat, only_error);
}

void GroupCoordinator::describe_share_group(std::string group, Done<ShareGroupDescription> done) {
  if (group.empty()) return done({GroupErrc::invalid_group_id});
  ask(std::move(group), std::move(done), &GroupShard::describe_share_group, only_error);
}

void GroupCoordinator::access_share_state(ShareStateCommand command, Done<ShareStateReply> done) {
  ask(std::move(command), std::move(done), &GroupShard::access_share_state, only_error);
}

void GroupCoordinator::read_share_offsets(std::string group, Done<ShareOffsets> done) {
  if (group.empty()) return done({GroupErrc::invalid_group_id});
  ask(std::move(group), std::move(done), &GroupShard::read_share_offsets, only_error);
}

void GroupCoordinator::change_share_offsets(ShareOffsetsChange command, Done<ShareOffsetsChanged> done) {
  if (command.group.empty() || command.group.size() > kTextBytesMax) return done({GroupErrc::invalid_group_id});
  ask(std::move(command), std::move(done), &GroupShard::change_share_offsets, only_error);
}

void GroupCoordinator::streams_heartbeat(streams::Heartbeat command, Done<streams::HeartbeatReply> done) {
  if (auto refusal = streams::refuse_invalid(command)) return done(std::move(*refusal));
  ask(std::move(command), std::move(done), &GroupShard::streams_heartbeat, only_error);
}

void GroupCoordinator::describe_streams(std::string group, Done<streams::Description> done) {
  if (group.empty()) return done({GroupErrc::invalid_group_id});
  ask<std::string, streams::Description>(std::move(group), std::move(done), &GroupShard::describe_streams,
                                         [](const std::string& refused, GroupErrc error) {
                                           return streams::Description{error, refused};
                                         });
}

void GroupCoordinator::forget(DeletedTopics topics) {
  const auto shared = std::make_shared<const DeletedTopics>(std::move(topics));
  for (const auto& shard : shards_->loaded()) shard->forget(shared);
}

void GroupCoordinator::set_partitions(int32_t count) { shards_->set_partitions(count); }

int32_t GroupCoordinator::partitions() const { return shards_->partitions(); }

void GroupCoordinator::begin_load(PartitionIndex partition) { end(shards_->begin_load(partition)); }

void GroupCoordinator::let_wait(PartitionIndex partition, bool waits) { shards_->let_wait(partition, waits); }

void GroupCoordinator::finish_load(PartitionIndex partition, Groups groups, Offset next,
                                   std::shared_ptr<machine::LogWriter> log, DeletedTopics gone) {
  groups.start(options_.clock->now(), *options_.cluster());
  const auto shard = std::make_shared<GroupShard>(options_, partition, std::move(groups), next, std::move(log));
  options_.metrics->partitions_loaded.add(1);
  if (!gone.empty()) shard->forget(std::make_shared<const DeletedTopics>(std::move(gone)));
  if (!shards_->finish_load(partition, shard)) return end(shard);  // the partition has moved meanwhile
  shard->start();
}

void GroupCoordinator::unload(PartitionIndex partition) { end(shards_->remove(partition)); }

void GroupCoordinator::stop() {
  for (const auto& shard : shards_->stop()) end(shard);
}

void GroupCoordinator::end(const std::shared_ptr<GroupShard>& shard) {
  if (shard == nullptr) return;
  options_.metrics->partitions_loaded.add(-1);
  shard->stop();
}

}  // namespace millrace::coordinator
