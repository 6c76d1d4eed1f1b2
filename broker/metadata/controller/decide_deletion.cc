#include <algorithm>
#include <set>

#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/controller/recovery_decisions.h"
#include "broker/metadata/controller/tier_decisions.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/state/controller_state.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {
namespace {

const TopicImage* find(const ClusterImage& image, const std::variant<std::string, Uuid>& which) {
  return std::visit([&](const auto& key) { return image.find_topic(key); }, which);
}

Error unknown(const std::variant<std::string, Uuid>& which) {
  if (const auto* name = std::get_if<std::string>(&which)) {
    return Error{Errc::unknown_topic_or_partition, "topic " + *name};
  }
  return Error{Errc::unknown_topic_id, "topic id " + std::get<Uuid>(which).to_string()};
}

TimePoint session_ago(const ClusterImage& image, const DecisionContext& context) {
  return context.now.monotonic -
         std::chrono::milliseconds(effective_broker_int(image, kBrokerSessionTimeoutMs, context.config));
}

}  // namespace

bool deletes_topics(const ClusterImage& before, const ClusterImage& now) {
  const auto changes = TopicChanges::between(before, now);
  return std::any_of(changes.begin(), changes.end(), [](const TopicChange& change) {
    return change.before != nullptr && (change.now == nullptr || change.now->id != change.before->id);
  });
}

bool waits_for_deletion(const ControllerState& state, const CreateTopics& command, const DecisionContext& context) {
  const ClusterImage& image = state.image();
  const TimePoint since = session_ago(image, context);
  Offset needed{-1};
  for (const NewTopic& topic : command.topics) {
    if (command.validate_only || image.find_topic(topic.name) != nullptr) continue;
    needed = std::max(needed, state.deletions.after(since, topic.name).value_or(needed));
  }
  return std::any_of(image.brokers.begin(), image.brokers.end(), [&](const auto& each) {
    const Liveness::Contact* contact = state.liveness.find(each.first);
    return !each.second.fenced && (contact != nullptr ? contact->metadata_offset : Offset{-1}) < needed;
  });
}

Decision<DeleteTopicsReply> decide(const ClusterImage& image, const DeleteTopics& command,
                                   const DecisionContext& context) {
  return decide_deletion(image, LoadTable(), command, context);
}

Decision<DeleteTopicsReply> decide_deletion(const ClusterImage& image, const LoadTable& loads,
                                            const DeleteTopics& command, const DecisionContext& context) {
  Decision<DeleteTopicsReply> decision;
  const bool enabled = effective_broker_config(image, kDeleteTopicEnable, context.config) == "true";
  std::vector<std::string> deleted;
  std::map<Uuid, int> mentions;
  for (const auto& which : command.topics) {
    if (const TopicImage* topic = find(image, which)) ++mentions[topic->id];
  }
  for (const auto& which : command.topics) {
    const TopicImage* topic = find(image, which);
    auto& replies = decision.reply.topics;
    if (!enabled) {
      replies.emplace_back(Error{Errc::topic_deletion_disabled, "delete.topic.enable is false"});
    } else if (topic == nullptr) {
      replies.emplace_back(unknown(which));
    } else if (awaits_restore(image)) {
      replies.emplace_back(Error{Errc::policy_violation, "the cluster is being restored"});
    } else if (mentions[topic->id] > 1) {
      replies.emplace_back(
          Error{Errc::invalid_argument, "topic " + topic->name + " appears more than once in the request"});
    } else if (is_internal_topic(topic->name)) {
      replies.emplace_back(Error{Errc::invalid_topic, topic->name + " is an internal topic and cannot be deleted"});
    } else if (is_registry_topic(topic->name, context.config) && mirror_role(image, topic->id) != MirrorRole::copy) {
      replies.emplace_back(
          Error{Errc::policy_violation, topic->name + " cannot be deleted while the schema registry is on"});
    } else {
      const bool is_kept = add_to_trash(decision.records, image, *topic, loads, context);
      add(decision.records, RemoveTopicRecord{topic->id});
      if (!is_kept) add_tiering_change(decision.records, image, topic, {});
      replies.emplace_back(DeletedTopic{topic->name, topic->id});
      deleted.push_back(topic->name);
    }
  }
  decision.also = [deleted = std::move(deleted), now = context.now.monotonic,
                   old = session_ago(image, context)](ControllerState& after) {
    after.deletions.forget_until(old);
    for (const std::string& name : deleted) after.deletions.add(name, {after.image().applied, now});
  };
  return decision;
}

}  // namespace millrace::metadata
