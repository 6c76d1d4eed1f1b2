#include "broker/mirror/copy/group_offsets.h"

#include <algorithm>
#include <list>

#include "broker/groups/coordinator/group_coordinator.h"

namespace millrace::mirror {
namespace {

CommitOutcome outcome_of(coordinator::GroupErrc error) {
  using coordinator::GroupErrc;
  if (error == GroupErrc::none) return CommitOutcome::done;
  if (error == GroupErrc::unknown_member_id) return CommitOutcome::has_members;
  const bool is_transient = error == GroupErrc::not_coordinator || error == GroupErrc::coordinator_not_available ||
                            error == GroupErrc::coordinator_load_in_progress;
  return is_transient ? CommitOutcome::try_again : CommitOutcome::refused;
}

Task<CommitOutcome> commit_here(const Context& context, const coordinator::CommitCommand& command) {
  Completion<coordinator::CommitReply> committed;
  context.groups->commit_offsets(command, committed.callback(*context.loop));
  const coordinator::CommitReply reply = co_await committed;
  CommitOutcome worst = CommitOutcome::done;
  for (const coordinator::GroupErrc error : reply.items) worst = std::max(worst, outcome_of(error));
  co_return worst;
}

// Returns one result for each partition of __consumer_offsets that this broker leads.
Task<std::vector<coordinator::AllCommits>> read_all_commits(const Context& context) {
  struct Results {
    std::vector<coordinator::AllCommits> all;
    size_t expected = 0;
  };
  const auto results = std::make_shared<Results>();
  Completion<Done> complete;
  results->expected = context.groups->read_commits(
      [results, loop = context.loop, done = complete.callback(*context.loop)](coordinator::AllCommits some) {
        loop->post([results, done, some = std::move(some)]() mutable {
          results->all.push_back(std::move(some));
          if (results->all.size() == results->expected) done({});
        });
      });
  if (results->expected != 0) co_await complete;
  co_return std::move(results->all);
}

void add_rewinds(const coordinator::TopicCommits& from, const RewindRequest& request,
                 std::vector<coordinator::CommitCommand>& commands) {
  size_t count = 0;
  for (const coordinator::TopicCommits::Commit& one : from.commits) {
    const auto cut = request.cuts.find(one.partition);
    if (one.topic_id != request.topic || cut == request.cuts.end() || one.offset <= cut->second) continue;
    if (count++ % GroupCopy::kItemsMax == 0) commands.emplace_back().group = from.group;
    commands.back().items.push_back(
        {from.topic, one.partition, cut->second, kNoLeaderEpoch, "", request.topic, coordinator::kForEver});
  }
}

}  // namespace

Task<CommitOutcome> commit_copy(const Context& context, GroupCopy group) {
  const metadata::ImagePointer image = context.image();
  coordinator::CommitCommand command;
  coordinator::FetchOffsetsCommand query;
  command.group = query.group = std::move(group.group);
  auto& asked = query.topics.emplace();
  for (GroupCopy::Item& item : group.items) {
    const MirroredTopic* const entry = find_mirrored(*image, item.topic);
    if (entry == nullptr || image->find_topic(item.topic) == nullptr) co_return CommitOutcome::try_again;
    command.items.push_back({entry->name, item.partition, item.offset, item.leader_epoch, std::move(item.metadata),
                             item.topic, entry->since_ms, item.overtakes});
    asked.emplace_back(entry->name, std::vector{item.partition});
  }
  CommitOutcome outcome = co_await commit_here(context, command);
  if (outcome > CommitOutcome::has_members) co_return outcome;

  Completion<coordinator::FetchOffsetsReply> fetched;
  context.groups->fetch_offsets(std::move(query), fetched.callback(*context.loop));
  const coordinator::FetchOffsetsReply stored = co_await fetched;
  if (stored.error != coordinator::GroupErrc::none) co_return CommitOutcome::try_again;
  std::vector<coordinator::CommitItem> arrived;
  for (size_t i = 0; i < command.items.size(); ++i) {
    const coordinator::CommitItem& sent = command.items[i];
    const coordinator::CommittedOffset& here = stored.topics.at(i).second.at(0).second;
    const MirroredTopic& entry = *find_mirrored(*image, sent.topic_id);
    if (entry.stage == Stage::promoted) continue;
    const bool is_of_client = here.topic_id == entry.id && !here.is_copied && here.committed_at >= entry.since_ms;
    // The new primary has the commit of a consumer that moved last, so the offset follows that cluster from now on.
    if (here.offset == sent.offset && is_of_client && entry.told_at > Offset{0})
      arrived.emplace_back(sent).copied_since = here.committed_at + 1;
    if (here.offset == sent.offset) continue;
    if (!is_of_client) co_return CommitOutcome::held_up;
    // A group that has moved in before its topics is ahead of the source, as it should be.
    if (here.offset < sent.offset || entry.told_at > Offset{0}) outcome = CommitOutcome::differs;
  }
  if (arrived.empty()) co_return outcome;
  command.items = std::move(arrived);
  const CommitOutcome marked = co_await commit_here(context, command);
  co_return marked == CommitOutcome::try_again ? marked : outcome;
}

Task<Result<std::vector<std::string>>> rewind_groups(const Context& context, RewindRequest request) {
  const Error not_ready{Errc::would_block, "the coordinators of groups are not ready"};
  const std::vector<coordinator::AllCommits> all = co_await read_all_commits(context);
  // A request that was delayed must not lower the offsets of new records.
  const metadata::ImagePointer image = context.image();
  const MirroredTopic* const entry = find_mirrored(*image, request.topic);
  if (entry == nullptr || entry->stage != Stage::saving || all.size() < request.coordinated) co_return not_ready;
  std::vector<coordinator::CommitCommand> commands;
  for (const coordinator::AllCommits& some : all) {
    if (some.error != coordinator::GroupErrc::none) co_return not_ready;
    for (const coordinator::TopicCommits& topic : some.topics) add_rewinds(topic, request, commands);
  }
  std::list<std::pair<std::string, Task<CommitOutcome>>> commits;
  for (const coordinator::CommitCommand& command : commands)
    commits.emplace_back(command.group, commit_here(context, command));
  std::vector<std::string> refusing;
  for (auto& each : commits) {
    const CommitOutcome outcome = co_await each.second;
    if (outcome == CommitOutcome::try_again) co_return not_ready;
    if (outcome != CommitOutcome::done) refusing.push_back(each.first);
  }
  co_return refusing;
}

}  // namespace millrace::mirror
