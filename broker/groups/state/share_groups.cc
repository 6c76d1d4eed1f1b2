#include "broker/groups/state/share_groups.h"

#include <algorithm>
#include <tuple>

namespace millrace::coordinator {
namespace {

template <class Key, class Value>
void assign_or_erase(std::map<Key, Value>& map, const Key& key, std::optional<Value> value) {
  if (value) {
    map.insert_or_assign(key, std::move(*value));
  } else {
    map.erase(key);
  }
}

size_t count_share_records(const ShareGroup& group) {
  return (group.epoch == Epoch{0} ? 0 : 1) + group.members.size() + group.assignments.size() + group.topics.size();
}

}  // namespace

const ShareAssignment& ShareGroup::assignment_of(const std::string& member) const {
  static const ShareAssignment kNone;
  const auto found = assignments.find(member);
  return found == assignments.end() ? kNone : found->second;
}

void ShareGroups::set_epoch(const std::string& id, std::optional<Epoch> epoch) {
  groups_[id].epoch = epoch.value_or(Epoch{0});
  erase_if_blank(id);
}

void ShareGroups::set_profile(const std::string& id, const std::string& member, std::optional<ShareProfile> profile) {
  ShareGroup& group = groups_[id];
  if (!profile) {
    set_session(id, member, std::nullopt);
    group.targets.members.erase(member);
  }
  assign_or_erase(group.members, member, std::move(profile));
  erase_if_blank(id);
}

void ShareGroups::set_assignment(const std::string& id, const std::string& member,
                                 std::optional<ShareAssignment> assignment) {
  assign_or_erase(groups_[id].assignments, member, std::move(assignment));
  erase_if_blank(id);
}

void ShareGroups::set_topic(const std::string& id, const Uuid& topic, std::optional<ShareTopic> value) {
  std::map<Uuid, ShareTopic>& topics = groups_[id].topics;
  heads_.redirect(topics[topic].heads, value ? value->heads : Uuid{});
  assign_or_erase(topics, topic, value);
  GroupNames& users = by_topic_[topic];
  if (value) {
    users.insert(id);
  } else {
    users.erase(id);
  }
  if (users.empty()) by_topic_.erase(topic);
  erase_if_blank(id);
}

void ShareGroups::set_head(const Uuid& table, PartitionIndex partition, std::optional<StoredShareHead> head) {
  const StoredShareHead* const before = heads_.find(table, partition);
  pages_.redirect(before != nullptr ? before->pages : Uuid{}, head ? head->pages : Uuid{});
  heads_.set(table, partition, std::move(head));
}

void ShareGroups::set_page(const Uuid& table, int64_t index, std::optional<Bytes> data) {
  pages_.set(table, index, std::move(data));
}

void ShareGroups::erase_if_blank(const std::string& id) {
  if (count_share_records(groups_.at(id)) == 0) groups_.erase(id);
}

void ShareGroups::start(TimePoint now, const ClusterView& cluster) {
  for (const auto& [id, group] : groups_) {
    const TimePoint end = now + cluster.share_settings(id).session_timeout;
    for (const auto& [member, profile] : group.members) set_session(id, member, end);
  }
}

void ShareGroups::set_session(const std::string& id, const std::string& member, std::optional<TimePoint> end) {
  std::map<std::string, TimePoint>& ends = groups_.at(id).sessions;
  if (const auto before = ends.find(member); before != ends.end()) sessions_.erase({before->second, id, member});
  if (end) sessions_.insert({*end, id, member});
  assign_or_erase(ends, member, end);
}

void ShareGroups::set_targets(const std::string& id, ShareTargets targets) {
  groups_.at(id).targets = std::move(targets);
}

const ShareGroup* ShareGroups::find(std::string_view id) const {
  const auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : &found->second;
}

StoredShareHead ShareGroups::head_of(const ShareTopic& topic, const Uuid& id, PartitionIndex partition) const {
  StoredShareHead result;
  if (const StoredShareHead* const stored = heads_.find(topic.heads, partition)) {
    result = *stored;
  } else if (partition.value() >= topic.initial_partitions) {
    result.head = {.end = Offset{0}, .start = Offset{0}};
  }
  if (result.ownership.topic != id) result.ownership = {.topic = id};
  return result;
}

std::optional<TimePoint> ShareGroups::next_alarm(TimePoint now) const {
  if (!heads_.orphans().empty() || !pages_.orphans().empty()) return now;
  if (sessions_.empty()) return std::nullopt;
  return sessions_.begin()->end;
}

size_t ShareGroups::live_records() const {
  size_t records = heads_.size() + pages_.size();
  for (const auto& [id, group] : groups_) records += count_share_records(group);
  return records;
}

bool ShareGroups::has_logged_state_of(const ShareGroups& other) const {
  const auto logged = [](const std::pair<const std::string, ShareGroup>& entry) {
    const ShareGroup& group = entry.second;
    return std::tie(entry.first, group.epoch, group.members, group.assignments, group.topics);
  };
  return heads_ == other.heads_ && pages_ == other.pages_ &&
         std::equal(groups_.begin(), groups_.end(), other.groups_.begin(), other.groups_.end(),
                    [&](const auto& a, const auto& b) { return logged(a) == logged(b); });
}

}  // namespace millrace::coordinator
