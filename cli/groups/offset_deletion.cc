#include "cli/groups/offset_deletion.h"

#include "broker/kafka_client/requests.h"
#include "broker/protocol/messages/offset_delete.h"

namespace millrace::cli {

Status resolve_committed(Session& session, const std::string& group, std::vector<TopicChoice>& choices) {
  TRY_ASSIGN(const kafka_client::Positions committed, kafka_client::committed_offsets(session.cluster(), group));
  const auto missing = [&](const std::string& place) {
    return Error{Errc::not_found, "group " + group + " has no offset in topic " + place};
  };
  for (TopicChoice& choice : choices) {
    for (const int32_t index : choice.partitions) {
      const kafka_client::TopicPartition partition{choice.topic, PartitionIndex(index)};
      if (!committed.contains(partition)) return missing(partition.to_string());
    }
    if (!choice.partitions.empty()) continue;
    for (const auto& [partition, offset] : committed) {
      if (partition.topic == choice.topic) choice.partitions.push_back(partition.index.value());
    }
    if (choice.partitions.empty()) return missing(choice.topic);
  }
  return ok();
}

Status delete_committed(Session& session, const std::string& group, const TopicChoice& choice) {
  protocol::OffsetDeleteRequest request;
  request.group_id = group;
  for (const int32_t index : choice.partitions) {
    kafka_client::entry_for(request.topics, choice.topic).partitions.emplace_back().partition_index = index;
  }
  const std::string subject = "group " + group + ", topic " + choice.topic;
  TRY_ASSIGN(const auto response, kafka_client::ask_coordinator(session.cluster(), group, request));
  TRY(kafka_client::accepted(response, subject));
  if (response.topics.empty()) return kafka_client::unanswered(subject);
  for (const auto& partition : response.topics.front().partitions) {
    if (kafka_client::is_code(partition.error_code, protocol::ErrorCode::group_subscribed_to_topic)) {
      return Error{Errc::conflict, subject + ": active members subscribe to the topic; stop them first"};
    }
    TRY(kafka_client::accepted(partition, subject));
  }
  return ok();
}

}  // namespace millrace::cli
