#include "broker/mirror/copy/group_offsets.h"

#include <algorithm>
#include <list>
#include <set>

#include "broker/groups/coordinator/group_coordinator.h"

namespace millrace::mirror {
namespace {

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

const Error kNotReady{Errc::would_block, "the coordinators of groups are not ready"};

Task<Result<std::vector<coordinator::TopicCommits>>> read_commits(const Context& context, uint32_t coordinated) {
  std::vector<coordinator::AllCommits> all = co_await read_all_commits(context);
  if (all.size() < coordinated) co_return kNotReady;
  std::vector<coordinator::TopicCommits> topics;
  for (coordinator::AllCommits& some : all) {
    if (some.error != coordinator::GroupErrc::none) co_return kNotReady;
    std::ranges::move(some.topics, std::back_inserter(topics));
  }
  co_return topics;
}

Task<coordinator::FetchOffsetsReply> fetch_here(const Context& context, coordinator::FetchOffsetsCommand query) {
  Completion<coordinator::FetchOffsetsReply> fetched;
  context.groups->fetch_offsets(std::move(query), fetched.callback(*context.loop));
  co_return co_await fetched;
}

// The offset of a group that has moved here stays its own, so that the source's older one does not replace it.
Task<CommitOutcome> rewind(const Context& context, const coordinator::TopicCommits& from, const RewindRequest& request,
                           Timestamp copy_since_ms) {
  std::vector<coordinator::CommitCommand> commands;
  coordinator::ShareOffsetsChange shares{from.group, coordinator::ShareOffsetsChange::Kind::reset};
  for (const coordinator::TopicCommits::Commit& one : from.commits) {
    const auto cut = request.cuts.find(one.partition);
    if (one.topic_id != request.topic || cut == request.cuts.end() || !one.has_begun ||
        std::max(one.offset, one.share_end) <= cut->second)
      continue;
    if (one.share_end != kNoOffset) {
      shares.items.push_back({request.topic, one.partition, std::min(one.offset, cut->second),
                              one.is_copied ? coordinator::ShareHead::copied_epochs() : Bytes()});
      continue;
    }
    if (commands.empty() || commands.back().items.size() == GroupCopy::kItemsMax)
      commands.emplace_back().group = from.group;
    commands.back().items.push_back({from.topic, one.partition, cut->second, kNoLeaderEpoch, "", request.topic});
    if (one.is_copied || one.committed_at < copy_since_ms)
      commands.back().items.back().copied_since = coordinator::kForEver;
  }
  CommitOutcome worst = co_await change_share_offsets(context, std::move(shares));
  for (const coordinator::CommitCommand& command : commands) {
    const CommitOutcome outcome = co_await commit_here(context, command);
    worst = std::max(worst, outcome);
  }
  co_return worst;
}

}  // namespace

CommitOutcome outcome_of(coordinator::GroupErrc error) {
  using coordinator::GroupErrc;
  if (error == GroupErrc::none) return CommitOutcome::done;
  if (error == GroupErrc::unknown_member_id) return CommitOutcome::has_members;
  const bool is_transient = error == GroupErrc::not_coordinator || error == GroupErrc::coordinator_not_available ||
                            error == GroupErrc::coordinator_load_in_progress;
  return is_transient ? CommitOutcome::try_again : CommitOutcome::refused;
}

Task<CommitOutcome> remove_group(const Context& context, std::string group) {
  Completion<coordinator::GroupErrc> removed;
  context.groups->remove(std::move(group), removed.callback(*context.loop));
  co_return outcome_of(co_await removed);
}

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

  const coordinator::FetchOffsetsReply stored = co_await fetch_here(context, std::move(query));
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

Task<CommitOutcome> forget_copy(const Context& context, GroupCopy group) {
  coordinator::FetchOffsetsCommand query;
  query.group = group.group;
  const coordinator::FetchOffsetsReply stored = co_await fetch_here(context, std::move(query));
  if (stored.error != coordinator::GroupErrc::none) co_return outcome_of(stored.error);
  std::set<PartitionId> deleted;
  for (const GroupCopy::Item& item : group.items) deleted.emplace(item.topic, item.partition);
  coordinator::DeleteOffsetsCommand command{group.group, {}};
  size_t count = 0;
  for (const auto& topic : stored.topics) {
    count += topic.second.size();
    for (const auto& one : topic.second) {
      if (!one.second.is_copied) co_return CommitOutcome::done;  // The group has moved, and needs all its offsets.
      if (deleted.contains({one.second.topic_id, one.first})) command.items.emplace_back(topic.first, one.first);
    }
  }
  if (command.items.empty()) co_return CommitOutcome::done;
  if (command.items.size() == count) co_return co_await remove_group(context, std::move(group.group));
  Completion<coordinator::DeleteOffsetsReply> answer;
  context.groups->delete_offsets(std::move(command), answer.callback(*context.loop));
  const coordinator::DeleteOffsetsReply reply = co_await answer;
  co_return outcome_of(reply.error);
}

Task<Result<std::vector<GroupHere>>> list_offsets(const Context& context, ListRequest request) {
  constexpr size_t kOffsetsMax = 500'000;
  CO_TRY_ASSIGN(const std::vector<coordinator::TopicCommits> all, co_await read_commits(context, request.coordinated));
  std::ranges::sort(request.topics);
  std::vector<GroupHere> groups;
  size_t count = 0;
  for (const coordinator::TopicCommits& topic : all) {
    GroupHere here{.group = topic.group};
    for (const coordinator::TopicCommits::Commit& one : topic.commits) {
      if (!one.has_begun || !std::ranges::binary_search(request.topics, one.topic_id)) continue;
      here.is_share = one.share_end != kNoOffset;
      here.topic = one.topic_id;
      here.positions[one.partition] = {one.offset, one.is_copied};
    }
    count += here.positions.size();
    if (count > kOffsetsMax)
      co_return Error{Errc::io, "a broker coordinates more than 500,000 offsets of these topics"};
    if (!here.positions.empty()) groups.push_back(std::move(here));
  }
  co_return groups;
}

Task<Result<std::vector<std::string>>> rewind_groups(const Context& context, RewindRequest request) {
  CO_TRY_ASSIGN(const std::vector<coordinator::TopicCommits> all, co_await read_commits(context, request.coordinated));
  // A request that was delayed must not lower the offsets of new records.
  const metadata::ImagePointer image = context.image();
  const MirroredTopic* const entry = find_mirrored(*image, request.topic);
  if (entry == nullptr || entry->stage != Stage::saving) co_return kNotReady;
  std::list<std::pair<std::string, Task<CommitOutcome>>> rewinds;
  for (const coordinator::TopicCommits& topic : all) {
    if (topic.topic == entry->name) rewinds.emplace_back(topic.group, rewind(context, topic, request, entry->since_ms));
  }
  std::vector<std::string> refusing;
  for (auto& each : rewinds) {
    const CommitOutcome outcome = co_await each.second;
    if (outcome == CommitOutcome::try_again) co_return kNotReady;
    if (outcome != CommitOutcome::done) refusing.push_back(each.first);
  }
  co_return refusing;
}

}  // namespace millrace::mirror
