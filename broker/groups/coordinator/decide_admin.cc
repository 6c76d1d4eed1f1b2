#include <algorithm>

#include "broker/base/strings.h"
#include "broker/groups/classic/transition.h"
#include "broker/groups/state/burial.h"
#include "broker/groups/state/consumer_decisions.h"
#include "broker/groups/state/consumer_records.h"
#include "broker/groups/state/share_decisions.h"
#include "broker/groups/state/streams_records.h"

namespace millrace::coordinator {
namespace {

constexpr size_t kGroupsPerStep = 1'000;  // checked by one step of expiry

bool matches(const std::vector<std::string>& filter, std::string_view value) {
  return filter.empty() || std::any_of(filter.begin(), filter.end(),
                                       [&](const std::string& item) { return equal_ignoring_case(item, value); });
}

// Adds tombstones for the committed offsets of `group` for which `is_gone` is true. Returns false if they do not all
// fit the step.
template <class IsGone>
bool bury_offsets(const Groups& groups, const std::string& group, Burial& burial, IsGone is_gone) {
  const GroupOffsets* offsets = groups.offsets(group);
  if (offsets == nullptr) return true;
  for (const auto& [topic, partitions] : *offsets) {
    for (const auto& [partition, offset] : partitions) {
      if (!is_gone(topic, partition, offset)) continue;
      if (burial.is_full()) return false;
      burial.add(offset_tombstone(group, topic, partition));
    }
  }
  return true;
}

// The same for the pending offsets of `group`.
template <class IsGone>
bool bury_pending_offsets(const Groups& groups, const std::string& group, Burial& burial, IsGone is_gone) {
  const PendingOffsets::OfGroup* offsets = groups.pending_offsets().of_group(group);
  if (offsets == nullptr) return true;
  for (const auto& [at, producers] : *offsets) {
    const OffsetPlace place{group, at.first, at.second};
    for (const Producer& producer : producers) {
      if (!is_gone(producer, place)) continue;
      if (burial.is_full()) return false;
      burial.add(pending_offset_tombstone(producer, place, groups.pending_offsets().at(producer, place)));
    }
  }
  return true;
}

// Goes through the groups after `after`, within the limits of one step. Returns the group after which the next step
// begins; none at the end. `bury` adds the tombstones of a group, and returns false if they do not all fit.
template <class Bury>
std::optional<std::string> take_step(const Groups& groups, const std::optional<std::string>& after,
                                     const Burial& burial, Bury bury) {
  auto at = after ? groups.all().upper_bound(*after) : groups.all().begin();
  std::optional<std::string> done = after;
  for (size_t looked_at = 0; at != groups.all().end(); ++at, ++looked_at) {
    if (looked_at >= kGroupsPerStep || burial.is_full()) return done;
    // The next step continues with this group. If the very first group fills a step, `done` is absent: begin anew.
    if (!bury(at->first, at->second)) return done.value_or(std::string());
    done = at->first;
  }
  return std::nullopt;
}

size_t count_offsets(const GroupOffsets* offsets) {
  size_t count = 0;
  if (offsets != nullptr) {
    for (const auto& [topic, partitions] : *offsets) count += partitions.size();
  }
  return count;
}

// KIP-211: the time from which an offset's retention counts.
struct Expiry {
  Timestamp now;
  int64_t retention_ms;
  Timestamp empty_since;  // kNoTimestamp: only the commit counts
  std::optional<std::vector<std::string>> subscribed;

  bool is_over(const std::string& topic, const CommittedOffset& offset) const {
    if (subscribed && std::binary_search(subscribed->begin(), subscribed->end(), topic)) return false;
    if (offset.expires_at) return now >= *offset.expires_at;
    return now - std::max(offset.committed_at, empty_since) >= retention_ms;
  }
};

std::optional<Expiry> expiry_of(const Groups& groups, const Group& group, Timestamp now) {
  Expiry expiry{now, groups.config().offsets_retention_ms, kNoTimestamp, std::nullopt};
  const auto with_subscriptions = [&](const auto& of) -> std::optional<Expiry> {
    // A short stop of all members must not cost the offsets of quiet partitions.
    if (of.members().empty() && now - of.assigned.at < expiry.retention_ms) return std::nullopt;
    expiry.subscribed = of.subscribed_topics();
    return expiry;
  };
  if (const ConsumerGroup* consumers = groups.find_consumers(group.id)) return with_subscriptions(*consumers);
  if (const streams::Group* application = groups.find_streams(group.id)) return with_subscriptions(*application);
  if (group.phase == GroupPhase::empty) {
    // Older records do not say since when the group has been empty. Then retention counts from the commit.
    if (group.protocol_type) expiry.empty_since = group.phase_since;
    return expiry;
  }
  expiry.subscribed = group.subscribed_topics();
  if (!expiry.subscribed) return std::nullopt;
  return expiry;
}

bool is_empty(const Groups& groups, const Group& group) {
  if (const streams::Group* application = groups.find_streams(group.id)) return application->members().empty();
  const ConsumerGroup* consumers = groups.find_consumers(group.id);
  return consumers != nullptr ? consumers->members().empty() : group.phase == GroupPhase::empty;
}

// Adds the tombstones of an empty classic, consumer or streams group.
void bury_group(const Groups& groups, const std::string& id, Burial& burial) {
  if (const ConsumerGroup* consumers = groups.find_consumers(id)) {
    for (machine::Record& tombstone : records_between(id, *consumers, {})) burial.add(std::move(tombstone));
  }
  if (const streams::Group* application = groups.find_streams(id)) {
    for (machine::Record& tombstone : streams::records_between(id, *application, {})) burial.add(std::move(tombstone));
  }
  burial.add(group_tombstone(id));
}

}  // namespace

GroupDecision<ListReply> decide_list(const Groups& groups, const ListCommand& command) {
  ListReply reply;
  for (const auto& [id, group] : groups.all()) {
    const ConsumerGroup* consumers = groups.find_consumers(id);
    GroupListing listing =
        consumers != nullptr
            ? GroupListing{id, std::string(kConsumerProtocolType), consumers->state(), kConsumerGroupType}
            : GroupListing{id, group.protocol_type.value_or(""), to_string(group.phase), kClassicGroupType};
    if (const streams::Group* application = groups.find_streams(id)) {
      listing = {id, std::string(streams::kGroupType), application->state(), streams::kGroupType};
    }
    if (!matches(command.types, listing.type) || !matches(command.states, listing.state)) continue;
    reply.groups.push_back(std::move(listing));
  }
  for (const auto& [id, group] : groups.shares().all()) {
    if (!matches(command.types, kShareGroupType) || !matches(command.states, group.state())) continue;
    reply.groups.push_back({id, std::string(kShareGroupType), group.state(), kShareGroupType});
  }
  return just(std::move(reply));
}

GroupDecision<GroupDescription> decide_describe(const Groups& groups, const std::string& id) {
  GroupDescription description;
  description.id = id;
  const Group* group = groups.find(id);
  if (group == nullptr || groups.find_consumers(id) != nullptr || groups.find_streams(id) != nullptr) {
    description.error = GroupErrc::group_id_not_found;
    description.state = kDeadPhase;
    return just(std::move(description));
  }
  description.state = to_string(group->phase);
  description.protocol_type = group->protocol_type.value_or("");
  const bool is_stable = group->phase == GroupPhase::stable;
  if (is_stable) description.protocol = group->protocol.value_or("");
  for (const auto& [member_id, member] : group->members) {
    DescribedMember described{member_id, member->instance_id, member->client_id, member->client_host, {}, {}};
    if (is_stable) {
      if (const Bytes* metadata = member->metadata(description.protocol)) described.metadata = *metadata;
    }
    described.assignment = member->assignment;
    description.members.push_back(std::move(described));
  }
  return just(std::move(description));
}

GroupDecision<ConsumerGroupDescription> decide_describe_consumers(const Groups& groups, const std::string& id) {
  const ConsumerGroup* group = groups.find_consumers(id);
  if (group == nullptr) {
    const bool has_other_type = groups.find(id) != nullptr || groups.is_share_group(id);
    return just(ConsumerGroupDescription{GroupErrc::group_id_not_found, id, has_other_type});
  }
  ConsumerGroupDescription description{.id = id,
                                       .state = group->state(),
                                       .assignor = to_string(group->assignor(groups.config().consumer)),
                                       .epoch = group->version.epoch,
                                       .assignment_epoch = group->assigned.epoch};
  for (const auto& [member_id, member] : group->members()) description.members.push_back(*member);
  return just(std::move(description));
}

GroupDecision<DeleteStep> decide_delete(const Groups& groups, const std::string& id) {
  if (groups.is_share_group(id)) return decide_delete_share_group(groups.shares(), id);
  const Group* group = groups.find(id);
  if (group == nullptr) return just(DeleteStep{GroupErrc::group_id_not_found, false});
  if (!is_empty(groups, *group)) return just(DeleteStep{GroupErrc::non_empty_group, false});
  GroupDecision<DeleteStep> decision;
  Burial burial(decision.records);
  const auto all = [](const auto&...) { return true; };
  const bool is_last = bury_offsets(groups, id, burial, all) && bury_pending_offsets(groups, id, burial, all);
  if (is_last) bury_group(groups, id, burial);
  decision.reply.reply = DeleteStep{GroupErrc::none, !is_last};
  return decision;
}

GroupDecision<DeleteOffsetsReply> decide_delete_offsets(const Groups& groups, const DeleteOffsetsCommand& command,
                                                        size_t from) {
  const Group* group = groups.find(command.group);
  if (group == nullptr) return just(DeleteOffsetsReply{GroupErrc::group_id_not_found});
  const bool has_members = group->phase != GroupPhase::empty;
  if (has_members && group->protocol_type != "consumer") return just(DeleteOffsetsReply{GroupErrc::non_empty_group});
  auto subscribed = has_members ? group->subscribed_topics() : std::vector<std::string>();
  if (const ConsumerGroup* consumers = groups.find_consumers(command.group))
    subscribed = consumers->subscribed_topics();
  if (const auto* application = groups.find_streams(command.group)) subscribed = application->subscribed_topics();
  const auto is_in_use = [&](const std::string& topic) {  // during a rebalance, every topic may be
    return !subscribed || std::binary_search(subscribed->begin(), subscribed->end(), topic);
  };
  const PendingOffsets::OfGroup* pending = groups.pending_offsets().of_group(command.group);
  GroupDecision<DeleteOffsetsReply> decision;
  Burial burial(decision.records);
  for (size_t i = from; i < command.items.size() && !burial.is_full(); ++i) {
    const auto& item = command.items[i];
    const auto& [topic, partition] = item;
    const bool stays = is_in_use(topic);
    decision.reply.reply.items.push_back(stays ? GroupErrc::group_subscribed_to_topic : GroupErrc::none);
    if (stays) continue;
    if (groups.offset(command.group, topic, partition) != nullptr) {
      burial.add(offset_tombstone(command.group, topic, partition));
    }
    if (pending == nullptr) continue;
    const auto producers = pending->find(item);
    if (producers == pending->end()) continue;
    for (const Producer& producer : producers->second) {
      const OffsetPlace place{command.group, topic, partition};
      burial.add(pending_offset_tombstone(producer, place, groups.pending_offsets().at(producer, place)));
    }
  }
  return decision;
}

GroupDecision<ExpiryStep> decide_expiry(const Groups& groups, const std::optional<std::string>& after,
                                        machine::Now now) {
  GroupDecision<ExpiryStep> decision;
  Burial burial(decision.records);
  ExpiryStep& step = decision.reply.reply;
  step.next = take_step(groups, after, burial, [&](const std::string& id, const Group& group) {
    const size_t before = decision.records.size();
    bool is_complete = true;
    // An offset is in use as long as a transaction changes it.
    const PendingOffsets::OfGroup* pending = groups.pending_offsets().of_group(id);
    const auto is_pending = [&](const std::string& topic, PartitionIndex partition) {
      return pending != nullptr && pending->contains({topic, partition});
    };
    if (const std::optional<Expiry> expiry = expiry_of(groups, group, now.earliest_ms())) {
      is_complete = bury_offsets(
          groups, id, burial, [&](const std::string& topic, PartitionIndex partition, const CommittedOffset& offset) {
            return expiry->is_over(topic, offset) && !is_pending(topic, partition);
          });
    }
    const size_t expired = decision.records.size() - before;
    step.offsets += static_cast<uint32_t>(expired);
    if (!is_complete) return false;
    const bool has_offsets = count_offsets(groups.offsets(id)) > expired;
    if (is_empty(groups, group) && group.pending.empty() && !has_offsets && pending == nullptr) {
      bury_group(groups, id, burial);
      ++step.groups;
    }
    return true;
  });
  return decision;
}

namespace {

void bury_or_move(const Groups& groups, const DeletedTopic& topic, const std::string& group, PartitionIndex partition,
                  CommittedOffset offset, Burial& burial) {
  if (topic.heir_name != topic.name) burial.add(offset_tombstone(group, topic.name, partition));
  const CommittedOffset* const newer = groups.offset(group, topic.heir_name, partition);
  if (topic.heir_name.empty() || (newer != nullptr && newer->topic_id == topic.heir_id)) return;
  offset.topic_id = topic.heir_id;
  if (!offset.expires_at) offset.committed_at = std::max(offset.committed_at, topic.moved_at);
  burial.add(offset_record(group, topic.heir_name, partition, offset));
}

// The last part of decide_forget(): pending offsets, group by group.
GroupDecision<ForgetStep> forget_pending(const Groups& groups, const DeletedTopics& topics,
                                         const std::optional<std::string>& after) {
  GroupDecision<ForgetStep> decision;
  const PendingOffsets& pending = groups.pending_offsets();
  const auto is_gone = [&](const Producer& producer, const OffsetPlace& place) {
    const Uuid& id = pending.at(producer, place).topic_id;
    return std::any_of(topics.begin(), topics.end(), [&](const DeletedTopic& topic) {
      return topic.name == place.topic && (topic.id == id || id.is_zero());
    });
  };
  Burial burial(decision.records);
  std::optional<std::string> done = after;
  size_t looked_at = 0;
  auto group = done ? pending.by_group().upper_bound(*done) : pending.by_group().begin();
  for (; group != pending.by_group().end(); ++group) {
    if (++looked_at > kGroupsPerStep || !bury_pending_offsets(groups, group->first, burial, is_gone)) {
      decision.reply.reply.next = ForgetPlace{topics.size(), done};
      return decision;
    }
    done = group->first;
  }
  return decision;
}

}  // namespace

GroupDecision<ForgetStep> decide_forget(const Groups& groups, const DeletedTopics& topics, const ForgetPlace& place) {
  if (auto step = decide_forget_share_topics(groups.shares(), topics, place); !step.records.empty()) return step;
  if (place.topic == topics.size()) return forget_pending(groups, topics, place.after);
  GroupDecision<ForgetStep> decision;
  Burial burial(decision.records);
  std::optional<std::string> done = place.after;
  size_t looked_at = 0;
  for (size_t i = place.topic; i < topics.size(); ++i, done.reset()) {
    const DeletedTopic& topic = topics[i];
    const GroupNames* committed = groups.committed_to(topic.name);
    if (committed == nullptr) continue;
    for (auto group = done ? committed->upper_bound(*done) : committed->begin(); group != committed->end(); ++group) {
      for (const auto& [partition, offset] : groups.offsets(*group)->find(topic.name)->second) {
        if (offset.topic_id != topic.id && !offset.topic_id.is_zero()) continue;
        if (!burial.is_full()) {
          bury_or_move(groups, topic, *group, partition, offset, burial);
          continue;
        }
        decision.reply.reply.next = ForgetPlace{i, done};  // the next step continues with this group
        return decision;
      }
      done = *group;
      if (++looked_at < kGroupsPerStep) continue;
      decision.reply.reply.next = ForgetPlace{i, done};
      return decision;
    }
  }
  if (!groups.pending_offsets().by_group().empty()) decision.reply.reply.next = ForgetPlace{topics.size(), {}};
  return decision;
}

}  // namespace millrace::coordinator
