#include "operator/kafka_client/groups.h"

#include <algorithm>

#include "broker/protocol/error_code.h"
#include "broker/protocol/messages/consumer_group_describe.h"
#include "broker/protocol/messages/delete_groups.h"
#include "broker/protocol/messages/describe_groups.h"
#include "broker/protocol/messages/list_groups.h"
#include "operator/admin/error_words.h"
#include "operator/kafka_client/assignment.h"
#include "operator/kafka_client/coordinator.h"

namespace millrace::kafka_client {

using protocol::ErrorCode;

namespace {

constexpr std::string_view kDead = "Dead";  // the state of a group that does not exist

Error no_group(const std::string& group) { return {Errc::not_found, "group " + group + " does not exist"}; }

Error group_error(const std::string& group, int16_t code, const std::optional<std::string>& message = {}) {
  const auto error = static_cast<ErrorCode>(code);
  if (error == ErrorCode::group_id_not_found) return no_group(group);
  const bool is_conflict = error == ErrorCode::non_empty_group;
  return {is_conflict ? Errc::conflict : Errc::invalid_argument,
          "group " + group + ": " + admin::words_of(code, message)};
}

std::vector<TopicPartition> partitions_in(const auto& assignment) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : assignment.topic_partitions) {
    for (const int32_t index : topic.partitions) partitions.push_back({topic.topic_name, PartitionIndex(index)});
  }
  return partitions;
}

// Groups of KIP-848, whose members tell the broker their topics. Only newer brokers have them.
Result<GroupDescription> describe_newer(Cluster& cluster, const std::string& group) {
  protocol::ConsumerGroupDescribeRequest request;
  request.group_ids = {group};
  const Result<protocol::ConsumerGroupDescribeResponse> response = ask_coordinator(cluster, group, request);
  if (!response && response.error().code == Errc::unsupported_version) return no_group(group);
  TRY(response);
  if (response->groups.empty()) return no_group(group);
  const auto& answer = response->groups.front();
  if (answer.error_code != 0) return group_error(group, answer.error_code, answer.error_message);
  GroupDescription result{.id = group,
                          .state = answer.group_state,
                          .strategy = answer.assignor_name,
                          .type = "consumer",
                          .epoch = answer.group_epoch};
  for (const auto& member : answer.members) {
    result.members.push_back({.id = member.member_id,
                              .instance = member.instance_id.value_or(""),
                              .client = member.client_id,
                              .host = member.client_host,
                              .partitions = partitions_in(member.assignment),
                              .epoch = member.member_epoch,
                              .target = partitions_in(member.target_assignment)});
  }
  return result;
}

}  // namespace

Result<std::vector<GroupSummary>> list_groups(Cluster& cluster) {
  TRY(cluster.view(std::vector<std::string>{}));
  std::vector<GroupSummary> groups;
  for (const admin::BrokerDescription& broker : std::vector(cluster.brokers())) {
    TRY_ASSIGN(Connection* const connection, cluster.at(broker.id));
    TRY_ASSIGN(const protocol::ListGroupsResponse response, connection->call(protocol::ListGroupsRequest{}));
    if (response.error_code != 0) {
      return Error{Errc::invalid_argument, name_of(broker.id) + ": " + admin::words_of(response.error_code)};
    }
    for (const auto& group : response.groups) {
      groups.push_back({group.group_id, group.group_state, group.protocol_type, broker.id,
                        group.group_type.empty() ? "classic" : group.group_type});
    }
  }
  std::sort(groups.begin(), groups.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  return groups;
}

Result<GroupDescription> describe_group(Cluster& cluster, const std::string& group) {
  protocol::DescribeGroupsRequest request;
  request.groups = {group};
  TRY_ASSIGN(const protocol::DescribeGroupsResponse response, ask_coordinator(cluster, group, request));
  if (response.groups.empty()) return no_group(group);
  const auto& answer = response.groups.front();
  const bool is_unknown =
      static_cast<ErrorCode>(answer.error_code) == ErrorCode::group_id_not_found || answer.group_state == kDead;
  if (!is_unknown && answer.error_code != 0) return group_error(group, answer.error_code, answer.error_message);
  GroupDescription result{.id = group, .state = answer.group_state, .strategy = answer.protocol_data};
  if (is_unknown) {
    TRY_ASSIGN(result, describe_newer(cluster, group));
  }
  TRY_ASSIGN(Connection* const coordinator, cluster.at_group_coordinator(group));
  for (const admin::BrokerDescription& broker : cluster.brokers()) {
    if (io::Endpoint{broker.host, broker.port} == coordinator->address()) result.coordinator = broker.id;
  }
  if (is_unknown) return result;
  for (const auto& member : answer.members) {
    result.members.push_back({.id = member.member_id,
                              .instance = member.group_instance_id.value_or(""),
                              .client = member.client_id,
                              .host = member.client_host,
                              .partitions = assignment_of(member.member_assignment)});
  }
  return result;
}

Status delete_group(Cluster& cluster, const std::string& group) {
  protocol::DeleteGroupsRequest request;
  request.groups_names = {group};
  TRY_ASSIGN(const protocol::DeleteGroupsResponse response, ask_coordinator(cluster, group, request));
  if (response.results.empty()) return no_group(group);
  const auto& answer = response.results.front();
  return answer.error_code == 0 ? ok() : Status(group_error(group, answer.error_code, answer.error_message));
}

}  // namespace millrace::kafka_client
