#include "broker/groups/share/share_topics.h"

#include <utility>

#include "broker/groups/state/share_records.h"

namespace millrace::coordinator {

ShareTopics::ShareTopics(const ShareGroups& groups, std::string group, const ClusterView& cluster)
    : group_(std::move(group)) {
  const ShareGroup* const found = groups.find(group_);
  if (found == nullptr) return;
  for (const auto& [id, topic] : found->topics) {
    const Uuid current = cluster.current_id(id);
    if (current == id || !found->topics.contains(current)) topics_[current] = {id, topic};
  }
}

const ShareTopic& ShareTopics::set_up(const TopicShape& shape, const NewUuid& new_uuid, Burial& step) {
  const auto [at, is_new] = topics_.try_emplace(shape.id);
  Entry& entry = at->second;
  if (is_new) {
    entry.topic = {new_uuid(), shape.partitions};
  } else if (entry.logged_id != shape.id) {
    step.add(share_topic_record(group_, entry.logged_id, nullptr));
  } else {
    return entry.topic;
  }
  entry.logged_id = shape.id;
  step.add(share_topic_record(group_, shape.id, &entry.topic));
  return entry.topic;
}

bool ShareTopics::remove(const Uuid& id, Burial& step) {
  const auto found = topics_.find(id);
  if (found == topics_.end()) return false;
  step.add(share_topic_record(group_, found->second.logged_id, nullptr));
  topics_.erase(found);
  return true;
}

GroupDecision<ForgetStep> decide_forget_share_topics(const ShareGroups& groups, const DeletedTopics& topics,
                                                     const ForgetPlace& place) {
  GroupDecision<ForgetStep> decision;
  decision.reply.reply.next = place;
  decision.reply.effects.alarm = kSweepAtOnce;
  Burial step(decision.records);
  for (const DeletedTopic& topic : topics) {
    const bool has_heir = !topic.heir_name.empty();
    const bool is_in_trash = has_heir && topic.heir_id == topic.id;
    const auto users = groups.by_topic().find(topic.id);
    if (is_in_trash || users == groups.by_topic().end()) continue;
    for (const std::string& id : users->second) {
      if (step.is_full()) return decision;
      const std::map<Uuid, ShareTopic>& own = groups.find(id)->topics;
      step.add(share_topic_record(id, topic.id, nullptr));
      if (has_heir && !own.contains(topic.heir_id)) step.add(share_topic_record(id, topic.heir_id, &own.at(topic.id)));
    }
  }
  return decision;
}

}  // namespace millrace::coordinator
