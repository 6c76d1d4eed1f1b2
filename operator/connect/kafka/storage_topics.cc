#include "operator/connect/kafka/storage_topics.h"

#include <algorithm>

#include "broker/kafka_client/admin/admin_requests.h"
#include "broker/kafka_client/requests.h"
#include "broker/protocol/messages/manage_mirrors.h"
#include "broker/protocol/mirror_api.h"
#include "operator/plan/topics/topic_plan.h"

namespace millrace::kafka_connect {
namespace {

constexpr const char* kTopicOwner = "millrace.owner.namespace";
constexpr const char* kTopicCleanup = "cleanup.policy";
constexpr const char* kKeyValidation = "confluent.key.schema.validation";
constexpr const char* kValueValidation = "confluent.value.schema.validation";

bool is_storage_topic(const std::string& topic, const GroupNames& names) {
  return topic == names.config_topic || topic == names.offset_topic || topic == names.status_topic;
}

// Continues a sentence that begins with the topic.
std::string flaw_of_topic(const admin::TopicDescription& topic, const std::vector<kafka_client::ConfigEntry>& config,
                          const Group& group) {
  const std::string owner = kafka_client::value_of(config, kTopicOwner);
  // The cluster's administrators may create the topics for a team.
  if (owner != group.connect.cluster.name_space &&
      !plan::may_manage(group.connect.name_space, owner, group.connect.cluster)) {
    return "belongs to namespace " + owner + ". Create the KafkaConnect again with other topics";
  }
  if (topic.name == group.names.config_topic && topic.partition_count() != 1) {
    return "has " + std::to_string(topic.partition_count()) +
           " partitions, but the workers' config topic must have exactly one. Delete the topic, or create the "
           "KafkaConnect again with another spec.configStorageTopic";
  }
  if (const std::string policy = kafka_client::value_of(config, kTopicCleanup); policy != "compact") {
    return "has cleanup.policy=" + policy + ", so the workers would lose their state. Set it to compact";
  }
  for (const char* const key : {kKeyValidation, kValueValidation}) {
    if (kafka_client::value_of(config, key) == "true") {
      return std::string("rejects the workers' records, which have no schema. Set ") + key + " to false";
    }
  }
  return {};
}

Result<std::string> find_trashed_storage(admin::Client& kafka, const std::string& topic) {
  TRY_ASSIGN(const std::optional<admin::DeletedTopic> deleted, kafka.describe_deleted(topic));
  if (!deleted) return std::string();
  return "topic " + topic +
         " was deleted with the workers' state. Scale the workers to 0, delete any new topic of that name, and run "
         "`millrace topic undelete " +
         deleted->id.to_string() + "`";
}

Result<std::string> find_mirrored_storage(admin::Client& kafka, const GroupNames& names) {
  namespace state = protocol::mirror_state;
  protocol::ManageMirrorsRequest request;
  request.action = static_cast<int8_t>(protocol::MirrorAction::list);
  const Result<protocol::ManageMirrorsResponse> response = kafka.manage_mirrors(request);
  if (!response && response.error().code == Errc::unsupported_version) return std::string();
  if (!response) return response.error();
  TRY(kafka_client::accepted(*response, "mirrors"));
  for (const auto& mirror : response->mirrors) {
    for (const auto& topic : mirror.topics) {
      if (topic.state == state::kPromoted || topic.state == state::kSkipped || topic.state == state::kDeleted) continue;
      if (!is_storage_topic(topic.name, names)) continue;
      return "topic " + topic.name + " is read-only, because it belongs to mirror " + mirror.name +
             ". To run the workers in this cluster, stop those of the other cluster and promote the mirror";
    }
  }
  return std::string();
}

}  // namespace

Result<std::string> check_storage_topics(kafka_client::Cluster& cluster, admin::Client& kafka,
                                         const kafka_client::ClusterView& view, const Group& group) {
  for (const admin::TopicDescription& topic : view.topics) {
    if (!is_storage_topic(topic.name, group.names)) continue;
    protocol::DescribeConfigsRequest request;
    kafka_client::add_resource(request, admin::topic_resource(topic.name),
                               std::vector<std::string>{kTopicOwner, kTopicCleanup, kKeyValidation, kValueValidation});
    TRY_ASSIGN(const protocol::DescribeConfigsResponse response, kafka_client::ask_any(cluster, request));
    if (response.results.empty()) return kafka_client::unanswered(topic.name);
    TRY(kafka_client::accepted(response.results.front(), topic.name));
    const std::vector<kafka_client::ConfigEntry> config = kafka_client::entries_of(response.results.front());
    // Running workers make the brokers create a deleted topic again, with the default policy. Correcting only the
    // policy would lose their state.
    if (!group.workers.empty() && kafka_client::value_of(config, kTopicCleanup) == "delete") {
      Result<std::string> trashed = find_trashed_storage(kafka, topic.name);
      if (!trashed || !trashed->empty()) return trashed;
    }
    const std::string flaw = flaw_of_topic(topic, config, group);
    if (!flaw.empty()) return "topic " + topic.name + " " + flaw;
  }
  // A worker becomes ready only after it has created its topics.
  const bool is_running =
      std::any_of(group.workers.begin(), group.workers.end(), [](const Worker& one) { return one.is_ready; });
  for (const auto& [topic, error] : view.errors) {
    if (!is_running || !is_storage_topic(topic, group.names)) continue;
    Result<std::string> trashed = find_trashed_storage(kafka, topic);
    if (!trashed || !trashed->empty()) return trashed;
  }
  return find_mirrored_storage(kafka, group.names);
}

}  // namespace millrace::kafka_connect
