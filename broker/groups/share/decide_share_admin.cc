#include <limits>

#include "broker/groups/classic/transition.h"
#include "broker/groups/share/share_topics.h"
#include "broker/groups/state/share_records.h"

namespace millrace::coordinator {
namespace {

ShareOffsets share_offsets_of(const ShareGroups& groups, const std::string& group, const ClusterView& cluster) {
  ShareOffsets offsets;
  const ShareTopics topics(groups, group, cluster);
  for (const auto& [id, entry] : topics.all()) {
    const int32_t count = cluster.partitions_of(id);
    if (count == 0) continue;  // the topic was deleted
    std::vector<ShareOffsets::Partition>& partitions = offsets.topics[id];
    for (int32_t index = 0; index < count; ++index) {
      StoredShareHead stored = groups.head_of(entry.topic, id, PartitionIndex{index});
      partitions.push_back({std::move(stored.head), stored.ownership.leader_epoch});
    }
  }
  return offsets;
}

}  // namespace

GroupDecision<ShareGroupDescription> decide_describe_share_group(const Groups& groups, const std::string& id) {
  const ShareGroup* const group = groups.shares().find(id);
  if (group == nullptr) return just(ShareGroupDescription{GroupErrc::group_id_not_found, groups.find(id) != nullptr});
  ShareGroupDescription description{.state = group->state(), .epoch = group->epoch};
  for (const auto& [member, profile] : group->members) {
    description.members.push_back({member, profile, group->assignment_of(member)});
  }
  return just(std::move(description));
}

GroupDecision<DeleteStep> decide_delete_share_group(const ShareGroups& groups, const std::string& id) {
  const ShareGroup& group = *groups.find(id);
  if (!group.members.empty()) return just(DeleteStep{GroupErrc::non_empty_group});
  GroupDecision<DeleteStep> decision;
  decision.reply.effects.alarm = kSweepAtOnce;
  Burial step(decision.records);
  for (const auto& [topic, value] : group.topics) {
    decision.reply.reply.more = step.is_full();
    if (step.is_full()) return decision;
    step.add(share_topic_record(id, topic, nullptr));
  }
  step.add(share_epoch_record(id, Epoch{0}));
  return decision;
}

GroupDecision<ShareOffsets> decide_read_share_offsets(const ShareGroups& groups, const std::string& id,
                                                      const ClusterView& cluster) {
  return just(share_offsets_of(groups, id, cluster));
}

GroupDecision<ShareOffsetsChanged> decide_change_share_offsets(const Groups& groups, const ShareOffsetsChange& command,
                                                               size_t from, const ClusterView& cluster,
                                                               const NewUuid& new_uuid) {
  const bool resets = command.kind == ShareOffsetsChange::Kind::reset;
  const ShareGroup* const group = groups.shares().find(command.group);
  if (group == nullptr && (!resets || groups.find(command.group) != nullptr)) {
    return just(ShareOffsetsChanged{GroupErrc::group_id_not_found});
  }
  if (group != nullptr && !group->members.empty()) return just(ShareOffsetsChanged{GroupErrc::non_empty_group});

  GroupDecision<ShareOffsetsChanged> decision;
  decision.reply.effects.alarm = kSweepAtOnce;
  Burial step(decision.records);
  ShareTopics topics(groups.shares(), command.group, cluster);
  const auto change = [&](const ShareOffsetsChange::Item& item) {
    if (!resets) return topics.remove(item.topic, step) ? GroupErrc::none : GroupErrc::unknown_topic_or_partition;
    const int32_t count = cluster.partitions_of(item.topic);
    if (item.partition.value() < 0 || item.partition.value() >= count) return GroupErrc::unknown_topic_or_partition;
    if (item.start < kNoOffset) return GroupErrc::invalid_request;
    const ShareTopic& topic = topics.set_up({item.topic, count}, new_uuid, step);
    const LeaderEpoch epoch = groups.shares().head_of(topic, item.topic, item.partition).ownership.leader_epoch;
    const StoredShareHead stored{.head = {.end = item.start, .start = item.start, .epochs = item.epochs},
                                 .ownership = {item.topic, epoch}};
    step.add(share_head_record(topic.heads, item.partition, &stored));
    return GroupErrc::none;
  };
  for (size_t i = from; i < command.items.size() && !step.is_full(); ++i) {
    decision.reply.reply.items.push_back(change(command.items[i]));
  }
  if (group == nullptr && !decision.records.empty()) step.add(share_epoch_record(command.group, Epoch{1}));
  return decision;
}

void add_share_commits(const ShareGroups& groups, const ClusterView& cluster, AllCommits& all) {
  // One stored record can stand for all partitions of a topic, so even a small state can produce a large result.
  constexpr size_t kPartitionsMax = 100'000;
  size_t count = 0;
  for (const auto& [id, group] : groups.all()) {
    if (count >= kPartitionsMax) {
      all.error = GroupErrc::coordinator_not_available;
      return;
    }
    // A partition has no start offset until its first fetch. by_duration counts as earliest, which overstates the lag.
    const Offset initial{cluster.share_settings(id).begins_at_end ? std::numeric_limits<int64_t>::max() : 0};
    const ShareOffsets offsets = share_offsets_of(groups, id, cluster);
    for (const auto& [topic, partitions] : offsets.topics) {
      count += partitions.size();
      TopicCommits& to = all.topics.emplace_back(TopicCommits{id, *cluster.name_of(topic), {}});
      for (const auto& [head, leader_epoch] : partitions) {
        const bool has_begun = head.end != kNoOffset;
        to.commits.push_back({.partition = PartitionIndex{static_cast<int32_t>(to.commits.size())},
                              .offset = has_begun ? head.start : initial,
                              .topic_id = topic,
                              .share_end = has_begun ? head.end : initial,
                              .share_unfinished = head.unfinished,
                              .has_begun = has_begun,
                              .is_copied = head.is_copied()});
      }
    }
  }
}

}  // namespace millrace::coordinator
