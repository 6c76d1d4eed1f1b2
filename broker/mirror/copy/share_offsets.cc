// The start offsets of the share groups that this broker coordinates; see group_offsets.h.
#include <algorithm>

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/mirror/copy/group_offsets.h"

namespace millrace::mirror {
namespace {

using coordinator::GroupErrc;
using coordinator::ShareHead;
using coordinator::ShareOffsetsChange;

Task<coordinator::ShareOffsets> read_offsets(const Context& context, std::string group) {
  Completion<coordinator::ShareOffsets> read;
  context.groups->read_share_offsets(std::move(group), read.callback(*context.loop));
  co_return co_await read;
}

ShareHead head_in(const coordinator::ShareOffsets& offsets, const Uuid& topic, PartitionIndex partition) {
  const auto found = offsets.topics.find(topic);
  const auto index = static_cast<size_t>(partition.value());
  return found == offsets.topics.end() || index >= found->second.size() ? ShareHead() : found->second[index].head;
}

}  // namespace

Task<CommitOutcome> change_share_offsets(const Context& context, ShareOffsetsChange command) {
  if (command.items.empty()) co_return CommitOutcome::done;
  Completion<coordinator::ShareOffsetsChanged> answer;
  context.groups->change_share_offsets(std::move(command), answer.callback(*context.loop));
  const coordinator::ShareOffsetsChanged changed = co_await answer;
  if (changed.error == GroupErrc::non_empty_group) co_return CommitOutcome::has_members;
  // The coordinator learns of a new partition a moment after the controller.
  if (std::ranges::count(changed.items, GroupErrc::unknown_topic_or_partition) != 0) co_return CommitOutcome::try_again;
  co_return outcome_of(changed.error);
}

ShareCopy share_copy_of(const ShareHead& here, Offset at_source, const MirroredTopic& entry) {
  const bool has_yielded = entry.stage == Stage::copying && entry.told_at > Offset{0};
  if (here.start == at_source)
    return has_yielded && here.end == here.start && !here.is_copied() ? ShareCopy::marks : ShareCopy::same;
  if (here.start == kNoOffset || here.is_copied()) return ShareCopy::replaces;
  if (entry.stage == Stage::promoted) return ShareCopy::same;
  if (here.start < at_source) return ShareCopy::replaces;
  // A group that has moved in before its topics is ahead of the source, as it should be.
  return entry.told_at > Offset{0} ? ShareCopy::differs : ShareCopy::same;
}

Task<CommitOutcome> commit_share_copy(const Context& context, GroupCopy group) {
  const coordinator::ShareOffsets offsets = co_await read_offsets(context, group.group);
  if (offsets.error != GroupErrc::none) co_return outcome_of(offsets.error);
  const metadata::ImagePointer image = context.image();
  ShareOffsetsChange command{std::move(group.group), ShareOffsetsChange::Kind::reset};
  bool differs = false, is_needed = false;
  for (const GroupCopy::Item& item : group.items) {
    const MirroredTopic* const entry = find_mirrored(*image, item.topic);
    if (entry == nullptr || image->find_topic(item.topic) == nullptr) co_return CommitOutcome::try_again;
    const ShareCopy effect = share_copy_of(head_in(offsets, item.topic, item.partition), item.offset, *entry);
    differs = differs || effect == ShareCopy::differs;
    if (effect != ShareCopy::replaces && effect != ShareCopy::marks) continue;
    command.items.push_back({item.topic, item.partition, item.offset, ShareHead::copied_epochs()});
    is_needed = is_needed || (effect == ShareCopy::replaces && entry->stage != Stage::promoted);
  }
  const CommitOutcome outcome = co_await change_share_offsets(context, std::move(command));
  if (outcome == CommitOutcome::has_members && is_needed) co_return CommitOutcome::held_up;
  if (differs && outcome <= CommitOutcome::has_members) co_return CommitOutcome::differs;
  co_return outcome;
}

Task<CommitOutcome> forget_share_copy(const Context& context, GroupCopy group) {
  const coordinator::ShareOffsets offsets = co_await read_offsets(context, group.group);
  if (offsets.error != GroupErrc::none) co_return outcome_of(offsets.error);
  ShareOffsetsChange command{group.group, ShareOffsetsChange::Kind::reset};
  for (const GroupCopy::Item& item : group.items) {
    if (head_in(offsets, item.topic, item.partition).is_copied()) command.items.push_back({item.topic, item.partition});
  }
  size_t begun = 0;
  for (const auto& each : offsets.topics) {
    for (const auto& partition : each.second) {
      if (partition.head.start == kNoOffset) continue;
      if (!partition.head.is_copied()) co_return CommitOutcome::done;  // The group has moved.
      ++begun;
    }
  }
  if (begun != 0 && begun == command.items.size()) co_return co_await remove_group(context, std::move(group.group));
  co_return co_await change_share_offsets(context, std::move(command));
}

}  // namespace millrace::mirror
