#include "broker/groups/state/groups.h"

#include <algorithm>

#include "broker/groups/state/consumer_records.h"
#include "broker/groups/state/share_records.h"
#include "broker/groups/state/streams_records.h"

namespace millrace::coordinator {

void Groups::apply(Offset offset, const machine::Record& record) {
  if (is_share_record(record)) {
    if (!apply_share_record(shares_, record)) ++unreadable_;
    return;
  }
  Result<GroupLogRecord> read = read_record(record);
  if (!read) {
    ++unreadable_;
  } else if (const auto* other = std::get_if<OtherRecord>(&*read)) {
    if (streams::is_record_type(other->type)) return apply_to_streams(record);
    apply_to_consumers(record);
  } else if (auto* group = std::get_if<GroupRecord>(&*read)) {
    apply(std::move(*group));
  } else if (auto* committed = std::get_if<OffsetRecord>(&*read)) {
    apply(offset, std::move(*committed));
  } else {
    apply(offset, std::move(std::get<PendingOffsetRecord>(*read)));
  }
}

void Groups::apply(GroupRecord change) {
  if (change.value) {
    groups_[change.group] = std::move(*change.value);
  } else {
    erase(change.group);
  }
}

void Groups::apply(Offset offset, OffsetRecord change) {
  if (change.value) {
    add_simple(change.group);
    // The end of a transaction has written the position of the client's commit. Other records are that commit.
    if (change.value->position == kNoOffset) change.value->position = offset;
    offsets_[change.group][change.topic].insert_or_assign(change.partition, std::move(*change.value));
    committed_to_[change.topic].insert(change.group);
    return;
  }
  auto group = offsets_.find(change.group);
  if (group == offsets_.end()) return;
  auto topic = group->second.find(change.topic);
  if (topic == group->second.end()) return;
  topic->second.erase(change.partition);
  if (topic->second.empty()) {
    group->second.erase(topic);
    const auto committed = committed_to_.find(change.topic);
    committed->second.erase(change.group);
    if (committed->second.empty()) committed_to_.erase(committed);
  }
  if (group->second.empty()) offsets_.erase(group);
}

void Groups::apply(Offset offset, PendingOffsetRecord change) {
  const bool repeats_key = change.value ? change.value->repeats_key : change.producer.epoch == kNoProducerEpoch;
  if (repeats_key) pending_.erase_repeated(change.producer.id, change.place);
  if (!change.value) return pending_.erase(change.producer, change.place);
  add_simple(change.place.group);
  change.value->position = offset;
  pending_.put(change.producer, change.place, std::move(*change.value));
}

void Groups::apply_to_consumers(const machine::Record& record) {
  const Result<ConsumerRecord> change = read_consumer_record(record);
  if (!change) {
    ++unreadable_;
    return;
  }
  ConsumerGroup& group = consumers_[change->group].group;
  change->apply(group);
  if (group.has_records()) return add_simple(change->group);
  consumers_.erase(change->group);
  const Group* classic = find(change->group);
  if (classic != nullptr && !classic->protocol_type) erase(change->group);
}

void Groups::apply_to_streams(const machine::Record& record) {
  const Result<streams::Update> update = streams::read_update(record);
  if (!update) {
    ++unreadable_;
    return;
  }
  streams::Group& group = streams_[update->group].group;
  update->apply(group);
  if (group.has_records()) return add_simple(update->group);
  streams_.erase(update->group);
  const Group* classic = find(update->group);
  if (classic != nullptr && !classic->protocol_type) erase(update->group);
}

// Offsets without a group record make a simple group.
void Groups::add_simple(const std::string& id) {
  const auto [at, is_new] = groups_.try_emplace(id);
  if (is_new) at->second.id = id;
}

bool Groups::is_in_use(std::string_view id) const {
  return offsets_.contains(id) || pending_.of_group(id) != nullptr || consumers_.contains(id) || streams_.contains(id);
}

void Groups::erase(std::string_view id) {
  // If offsets remain after the group's tombstone, the group stays as a simple group.
  auto at = groups_.find(id);
  if (at == groups_.end()) return;
  Group bare;
  bare.id = at->second.id;
  groups_.erase(at);
  set_alarm(bare.id, std::nullopt);
  if (is_in_use(bare.id)) groups_.emplace(bare.id, std::move(bare));
}

void Groups::start(TimePoint now, const ClusterView& cluster) {
  shares_.start(now, cluster);
  for (auto& [id, group] : groups_) {
    group.start(now);
    set_alarm(id, group.next_look());
  }
  for (auto& [id, consumers] : consumers_) {
    consumers.timers.start(consumers.group, cluster.times_of(id, config_.consumer), now);
    set_alarm(id, consumers.timers.next_look);
  }
  for (auto& [id, each] : streams_) {
    const ConsumerTimes times = cluster.streams_settings(id).times;
    for (const auto& [member_id, member] : each.group.members()) each.memory.hear(*member, times, now);
    set_alarm(id, each.memory.timers.next_look);
  }
}

void Groups::install(const std::string& id, streams::Memory memory) {
  const auto at = streams_.find(id);
  if (at == streams_.end()) return;
  set_alarm(id, memory.timers.next_look);
  at->second.memory = std::move(memory);
}

void Groups::install(const std::string& id, ConsumerTimers timers) {
  const auto at = consumers_.find(id);
  if (at == consumers_.end()) return;
  set_alarm(id, timers.next_look);
  at->second.timers = std::move(timers);
}

void Groups::install(Group group) {
  set_alarm(group.id, group.next_look());
  std::string id = group.id;
  // Removes a group that has no record in the log and no members, pending ones included.
  const bool is_nothing = group.members.empty() && group.pending.empty() && !group.protocol_type &&
                          group.phase == GroupPhase::empty && !is_in_use(id);
  if (is_nothing) {
    groups_.erase(id);
  } else {
    groups_.insert_or_assign(std::move(id), std::move(group));
  }
}

void Groups::hear(std::string_view group, std::string_view member, TimePoint now) {
  auto at = groups_.find(group);
  // The alarm stays. When it rings, it detects that the deadline has moved.
  if (at != groups_.end()) at->second.hear(member, now);
}

const Group* Groups::find(std::string_view id) const {
  auto at = groups_.find(id);
  return at == groups_.end() ? nullptr : &at->second;
}

const streams::Group* Groups::find_streams(std::string_view id) const {
  const auto at = streams_.find(id);
  return at == streams_.end() ? nullptr : &at->second.group;
}

const streams::Memory* Groups::streams_memory(std::string_view id) const {
  const auto at = streams_.find(id);
  return at == streams_.end() ? nullptr : &at->second.memory;
}

const ConsumerGroup* Groups::find_consumers(std::string_view id) const {
  const auto at = consumers_.find(id);
  return at == consumers_.end() ? nullptr : &at->second.group;
}

const ConsumerTimers* Groups::timers_of(std::string_view id) const {
  const auto at = consumers_.find(id);
  return at == consumers_.end() ? nullptr : &at->second.timers;
}

bool Groups::has_consumers(std::string_view id) const {
  const ConsumerGroup* group = find_consumers(id);
  return group != nullptr && !group->members().empty();
}

const GroupOffsets* Groups::offsets(std::string_view id) const {
  auto at = offsets_.find(id);
  return at == offsets_.end() ? nullptr : &at->second;
}

const CommittedOffset* Groups::offset(std::string_view id, std::string_view topic, PartitionIndex partition) const {
  const GroupOffsets* offsets = this->offsets(id);
  if (offsets == nullptr) return nullptr;
  auto of_topic = offsets->find(topic);
  if (of_topic == offsets->end()) return nullptr;
  auto at = of_topic->second.find(partition);
  return at == of_topic->second.end() ? nullptr : &at->second;
}

const GroupNames* Groups::committed_to(std::string_view topic) const {
  const auto found = committed_to_.find(topic);
  return found == committed_to_.end() ? nullptr : &found->second;
}

DeletedTopics Groups::find_gone(const std::function<bool(const std::string&, const Uuid&)>& exists) const {
  DeletedTopics gone;
  for (const auto& [topic, groups] : committed_to_) {
    std::set<Uuid> seen;
    for (const std::string& group : groups) {
      for (const auto& [partition, offset] : offsets(group)->find(topic)->second) {
        if (seen.insert(offset.topic_id).second && !exists(topic, offset.topic_id)) {
          gone.push_back({topic, offset.topic_id});
        }
      }
    }
  }
  std::set<std::pair<std::string, Uuid>> seen;
  for (const auto& [producer, offsets] : pending_.by_producer()) {
    for (const auto& [place, offset] : offsets) {
      if (seen.insert({place.topic, offset.topic_id}).second && !exists(place.topic, offset.topic_id)) {
        gone.push_back({place.topic, offset.topic_id});
      }
    }
  }
  for (const auto& [id, groups] : shares_.by_topic()) {
    if (!exists("", id)) gone.push_back({"", id});  // share groups do not store the name
  }
  return gone;
}

std::optional<std::pair<TimePoint, std::string>> Groups::next_alarm() const {
  if (alarms_.empty()) return std::nullopt;
  return *alarms_.begin();
}

std::optional<std::pair<TimePoint, std::string>> Groups::alarm_after(
    const std::pair<TimePoint, std::string>& alarm) const {
  auto next = alarms_.upper_bound(alarm);
  if (next == alarms_.end()) return std::nullopt;
  return *next;
}

void Groups::set_alarm(const std::string& id, std::optional<TimePoint> next) {
  auto at = alarm_of_.find(id);
  if (at != alarm_of_.end()) {
    if (at->second == next) return;
    alarms_.erase({at->second, id});
    alarm_of_.erase(at);
  }
  if (next) {
    alarm_of_[id] = *next;
    alarms_.emplace(*next, id);
  }
}

size_t Groups::live_records() const {
  size_t records = groups_.size() - consumers_.size() - streams_.size() + pending_.size() + shares_.live_records();
  for (const auto& [id, consumers] : consumers_) records += records_between(id, consumers.group, {}).size();
  for (const auto& [id, each] : streams_) records += streams::records_between(id, each.group, {}).size();
  for (const auto& [group, topics] : offsets_) {
    for (const auto& [topic, partitions] : topics) records += partitions.size();
  }
  return records;
}

bool same_logged_state(const Groups& a, const Groups& b) {
  if (a.offsets_ != b.offsets_ || a.pending_ != b.pending_ || !a.shares_.has_logged_state_of(b.shares_)) return false;
  const auto same_records = [](const auto& x, const auto& y) {
    return x.first == y.first && records_between(x.first, x.second.group, y.second.group).empty();
  };
  if (!std::equal(a.consumers_.begin(), a.consumers_.end(), b.consumers_.begin(), b.consumers_.end(), same_records) ||
      !std::equal(a.streams_.begin(), a.streams_.end(), b.streams_.begin(), b.streams_.end(), same_records)) {
    return false;
  }
  return std::equal(a.groups_.begin(), a.groups_.end(), b.groups_.begin(), b.groups_.end(),
                    [](const auto& x, const auto& y) {
                      return x.first == y.first && group_record(x.second).value == group_record(y.second).value;
                    });
}

}  // namespace millrace::coordinator
