#include <algorithm>
#include <limits>

#include "broker/groups/classic/transition.h"
#include "broker/groups/state/burial.h"
#include "broker/groups/state/consumer_decisions.h"
#include "broker/groups/streams/streams_decisions.h"

namespace millrace::coordinator {
namespace {

// A commit without a generation creates a simple group.
GroupErrc check_new_group(const CommitCommand& command) {
  if (command.generation.value() < 0) return GroupErrc::none;
  return command.knows_group_not_found ? GroupErrc::group_id_not_found : GroupErrc::illegal_generation;
}

// Checks whether the group accepts commits from the sender. Sets `is_member` if the sender is a member, whose session
// then continues.
GroupErrc check(const Group* group, const CommitCommand& command, bool& is_member) {
  is_member = false;
  if (command.group.size() > kTextBytesMax) return GroupErrc::invalid_group_id;
  if (group == nullptr) return check_new_group(command);
  // Administrators, and consumers that assign partitions themselves, commit without a generation. They may do so while
  // the group has no members.
  if (command.generation.value() < 0 && group->phase == GroupPhase::empty) return GroupErrc::none;
  if (command.generation.value() < 0 && command.member_id.empty() && !command.instance_id) {
    return GroupErrc::unknown_member_id;
  }
  if (const GroupErrc error = group->check_member(command.member_id, command.instance_id); error != GroupErrc::none) {
    return error;
  }
  if (command.generation != group->generation) return GroupErrc::illegal_generation;
  is_member = true;
  if (group->phase == GroupPhase::completing_rebalance) return GroupErrc::rebalance_in_progress;
  return GroupErrc::none;
}

// Transactions have their own rules: a producer need not name a member, and may commit during a rebalance.
GroupErrc check_transactional(const Group* group, const CommitCommand& command) {
  if (command.group.size() > kTextBytesMax) return GroupErrc::invalid_group_id;
  if (group == nullptr) return check_new_group(command);
  const bool names_member = !command.member_id.empty() || command.instance_id;
  if (command.generation.value() < 0 && (!names_member || group->phase == GroupPhase::empty)) return GroupErrc::none;
  if (const GroupErrc error = group->check_member(command.member_id, command.instance_id); error != GroupErrc::none) {
    return error;
  }
  return command.generation == group->generation ? GroupErrc::none : GroupErrc::illegal_generation;
}

// Clients send the largest number for "for ever". Adding it to a time overflows.
Timestamp later(Timestamp time, int64_t by_ms) {
  Timestamp sum = 0;
  return __builtin_add_overflow(time, by_ms, &sum) ? kForEver : sum;
}

// Answers all items with `error`. Without an error, passes the items that keep the limits to `write`.
template <class Write>
CommitReply write_items(const GroupConfig& config, const CommitCommand& command, GroupErrc error, Timestamp now,
                        Write write) {
  CommitReply reply;
  const auto metadata_max = static_cast<size_t>(config.offset_metadata_bytes_max);
  for (const CommitItem& item : command.items) {
    if (error != GroupErrc::none) {
      reply.items.push_back(error);
    } else if (item.metadata.size() > metadata_max) {
      reply.items.push_back(GroupErrc::offset_metadata_too_large);
    } else if (item.topic.size() > kTextBytesMax) {
      reply.items.push_back(GroupErrc::unknown_topic_or_partition);
    } else {
      CommittedOffset offset;
      offset.offset = item.offset;
      offset.leader_epoch = item.leader_epoch;
      offset.metadata = item.metadata;
      offset.committed_at = now;
      offset.topic_id = item.topic_id;
      write(item, std::move(offset));
      reply.items.push_back(GroupErrc::none);
    }
  }
  return reply;
}

// An unchanged offset is written again before it expires.
bool takes_copy(const CommittedOffset* current, const CommitItem& item, Timestamp now, int64_t retention_ms) {
  if (current == nullptr || current->topic_id != item.topic_id) return true;
  if (!current->is_copied && current->committed_at >= *item.copied_since)
    return item.overtakes && item.offset > current->offset;
  return !current->is_copied || current->offset != item.offset || current->leader_epoch != item.leader_epoch ||
         current->metadata != item.metadata || now - current->committed_at > retention_ms / 2;
}

// Adds tombstones for offsets that older epochs of the producer have left, as many as fit a step.
void bury_older(const PendingOffsets& offsets, const Producer& producer, Burial& burial) {
  const auto& producers = offsets.by_producer();
  auto at = producers.lower_bound({producer.id, ProducerEpoch{std::numeric_limits<int16_t>::min()}});
  for (; at != producers.end() && at->first < producer; ++at) {
    for (const auto& [place, offset] : at->second) {
      if (burial.is_full()) return;
      burial.add(pending_offset_tombstone(at->first, place, offset));
    }
  }
}

}  // namespace

GroupDecision<CommitReply> decide_commit(const Groups& groups, const CommitCommand& command, machine::Now now) {
  bool is_member = false;
  const ConsumerGroup* consumers = groups.find_consumers(command.group);
  GroupErrc error = consumers != nullptr ? check_consumer_commit(*consumers, command)
                                         : check(groups.find(command.group), command, is_member);
  if (groups.is_share_group(command.group)) error = GroupErrc::group_id_not_found;
  if (const auto* application = groups.find_streams(command.group))
    error = streams::check_commit(*application, command);
  GroupDecision<CommitReply> decision;
  if (is_member) {
    decision.also = [id = command.group, member = command.member_id, at = now.monotonic](Groups& state) {
      state.hear(id, member, at);
    };
  }
  decision.reply.reply =
      write_items(groups.config(), command, error, now.wall_ms, [&](const CommitItem& item, CommittedOffset offset) {
        offset.is_copied = item.copied_since.has_value();
        if (offset.is_copied && !takes_copy(groups.offset(command.group, item.topic, item.partition), item, now.wall_ms,
                                            groups.config().offsets_retention_ms)) {
          return;
        }
        if (command.retention_ms) offset.expires_at = later(now.wall_ms, *command.retention_ms);
        decision.records.push_back(offset_record(command.group, item.topic, item.partition, offset));
      });
  return decision;
}

GroupDecision<TransactionalCommitStep> decide_transactional_commit(const Groups& groups,
                                                                   const TransactionalCommitCommand& command,
                                                                   LeaderEpoch coordinator_epoch, machine::Now now) {
  const ConsumerGroup* consumers = groups.find_consumers(command.group);
  GroupErrc error = consumers != nullptr ? check_consumer_transaction(*consumers, command)
                                         : check_transactional(groups.find(command.group), command);
  if (groups.is_share_group(command.group)) error = GroupErrc::group_id_not_found;
  if (const auto* application = groups.find_streams(command.group)) {
    error = streams::check_transaction(*application, command);
  }
  GroupDecision<TransactionalCommitStep> decision;
  if (error == GroupErrc::none) {
    const auto& producers = groups.pending_offsets().by_producer();
    const auto newer = producers.upper_bound(command.producer);
    if (newer != producers.end() && newer->first.id == command.producer.id) error = GroupErrc::invalid_producer_epoch;
  }
  if (error == GroupErrc::none) {
    Burial burial(decision.records);
    bury_older(groups.pending_offsets(), command.producer, burial);
    decision.reply.reply.more = !decision.records.empty();
    if (decision.reply.reply.more) return decision;
  }
  decision.reply.reply.reply =
      write_items(groups.config(), command, error, now.wall_ms, [&](const CommitItem& item, CommittedOffset offset) {
        const OffsetPlace place{command.group, item.topic, item.partition};
        // One tombstone must remove all records of a pending offset, so it keeps its kind of key.
        const PendingOffset* earlier = groups.pending_offsets().find(command.producer, place);
        const bool repeats_key = earlier != nullptr ? earlier->repeats_key : command.repeats_keys;
        decision.records.push_back(
            pending_offset_record(command.producer, place, {std::move(offset), coordinator_epoch, repeats_key}));
      });
  return decision;
}

GroupDecision<AllCommits> decide_read_commits(const Groups& groups) {
  AllCommits all;
  for (const auto& [id, group] : groups.all()) {
    const GroupOffsets* offsets = groups.offsets(id);
    if (offsets == nullptr) continue;
    for (const auto& [topic, partitions] : *offsets) {
      TopicCommits& to = all.topics.emplace_back(TopicCommits{id, topic, {}});
      to.commits.reserve(partitions.size());
      for (const auto& [index, committed] : partitions) {
        to.commits.push_back({.partition = index,
                              .offset = committed.offset,
                              .topic_id = committed.topic_id,
                              .is_copied = committed.is_copied,
                              .committed_at = committed.committed_at});
      }
    }
  }
  return just(std::move(all));
}

GroupDecision<FetchOffsetsReply> decide_fetch_offsets(const Groups& groups, const FetchOffsetsCommand& command) {
  FetchOffsetsReply reply;
  if (const ConsumerGroup* consumers = groups.find_consumers(command.group)) {
    reply.error = check_consumer_fetch(*consumers, command);
  } else if (const auto* application = groups.find_streams(command.group)) {
    reply.error = streams::check_fetch(*application, command);
  }
  if (reply.error != GroupErrc::none) return just(std::move(reply));
  const PendingOffsets::OfGroup* pending =
      command.require_stable ? groups.pending_offsets().of_group(command.group) : nullptr;
  if (command.topics) {
    for (const auto& [topic, partitions] : *command.topics) {
      auto& [name, answers] = reply.topics.emplace_back(topic, std::vector<std::pair<PartitionIndex, FetchedOffset>>());
      for (PartitionIndex partition : partitions) {
        FetchedOffset& answer = answers.emplace_back(partition, FetchedOffset()).second;
        answer.is_unstable = pending != nullptr && pending->contains({topic, partition});
        const CommittedOffset* offset = groups.offset(command.group, topic, partition);
        if (offset != nullptr && !answer.is_unstable) answer = {*offset};
      }
    }
    return just(std::move(reply));
  }
  std::map<std::string, std::map<PartitionIndex, FetchedOffset>> all;
  if (const GroupOffsets* offsets = groups.offsets(command.group)) {
    for (const auto& [topic, partitions] : *offsets) {
      for (const auto& [partition, offset] : partitions) all[topic].emplace(partition, FetchedOffset{offset});
    }
  }
  if (pending != nullptr) {
    for (const auto& [place, producers] : *pending) all[place.first][place.second] = {{}, true};
  }
  for (auto& [topic, partitions] : all) {
    reply.topics.emplace_back(
        topic, std::vector<std::pair<PartitionIndex, FetchedOffset>>(std::make_move_iterator(partitions.begin()),
                                                                     std::make_move_iterator(partitions.end())));
  }
  return just(std::move(reply));
}

}  // namespace millrace::coordinator
