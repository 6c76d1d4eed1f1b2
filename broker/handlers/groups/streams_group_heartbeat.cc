// StreamsGroupHeartbeat (88): a thread of Kafka Streams joins a group, reports its tasks, gets others, or leaves.

#include "broker/protocol/messages/streams_group_heartbeat.h"

#include <algorithm>

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/state/streams_lists.h"
#include "broker/groups/streams/endpoints.h"
#include "broker/groups/streams/streams_commands.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/groups/streams_topics.h"
#include "broker/handlers/handlers.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/topic_name.h"
#include "broker/server/handler.h"

namespace millrace::server::handlers {
namespace {

namespace streams = coordinator::streams;
using protocol::StreamsGroupHeartbeatRequest;
using protocol::StreamsGroupHeartbeatResponse;

// A request and a record encode a topology alike. The context of an error is a sentence for the client.
Result<streams::Topology> read_topology(const StreamsGroupHeartbeatRequest::Topology& sent) {
  protocol::Writer writer;
  sent.encode(writer, 0);
  const Bytes encoded = writer.take_bytes();
  if (encoded.size() > streams::kTopologyBytesMax) {
    return Error{Errc::invalid_argument,
                 "A topology can have at most " + std::to_string(streams::kTopologyBytesMax) + " bytes."};
  }
  TRY_ASSIGN(streams::Topology topology, streams::Topology::decode(encoded, 0));
  // Partition counts are derived in this order. Kafka Streams numbers subtopologies as the application defines them, so
  // "10" must come after "9", whose output it may read.
  const auto rank = [](const std::string& id) { return std::pair(id.size(), std::string_view(id)); };
  std::sort(topology.subtopologies.begin(), topology.subtopologies.end(),
            [&](const auto& a, const auto& b) { return rank(a.subtopology_id) < rank(b.subtopology_id); });
  for (const std::string& topic : streams::all_topics(topology)) {
    if (const Status valid = metadata::check_topic_name(topic); !valid) {
      return Error{Errc::invalid_topic, "The topology has an invalid topic name: " + valid.error().context + "."};
    }
    if (metadata::is_internal_topic(topic)) {
      return Error{Errc::invalid_topic, "A topology must not use the internal topic " + topic + "."};
    }
  }
  return topology;
}

// The limits apply before the lists are expanded, because each task then has a copy of its subtopology's id.
const char* find_fault_in_tasks(const StreamsGroupHeartbeatRequest& request) {
  size_t tasks = 0;
  size_t id_bytes = 0;
  for (const auto* list : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    if (list->has_value() != request.active_tasks.has_value())
      return "Either all lists of tasks must be null, or none.";
    if (!*list) continue;
    for (const auto& ids : **list) {
      tasks += ids.partitions.size();
      id_bytes = std::max(id_bytes, ids.subtopology_id.size());
    }
  }
  for (const auto* list : {&request.task_offsets, &request.task_end_offsets}) {
    if (!*list) continue;
    tasks = std::max(tasks, (*list)->size());
    for (const auto& offset : **list) id_bytes = std::max(id_bytes, offset.subtopology_id.size());
  }
  if (tasks > streams::kTasksMax) return "The member reports more tasks than a group can have.";
  return id_bytes > streams::kSubtopologyIdBytesMax ? "The id of a subtopology is too long." : nullptr;
}

std::shared_ptr<const streams::TaskOffsets> read_task_offsets(
    const std::optional<std::vector<StreamsGroupHeartbeatRequest::TaskOffset>>& list) {
  if (!list) return nullptr;
  auto offsets = std::make_shared<streams::TaskOffsets>();
  for (const auto& each : *list) offsets->emplace(streams::Task{each.subtopology_id, each.partition}, each.offset);
  return offsets;
}

streams::Heartbeat streams_command(StreamsGroupHeartbeatRequest request, const RequestContext& context) {
  constexpr int16_t kMissingTagsSince = 1;
  constexpr int32_t kSameTimeout = -1;
  streams::Heartbeat command{
      .group = std::move(request.group_id),
      .member_id = std::move(request.member_id),
      .epoch = coordinator::Epoch{request.member_epoch},
      .instance_id = std::move(request.instance_id),
      .rack = std::move(request.rack_id),
      .process = std::move(request.process_id),
      .progress = {read_task_offsets(request.task_offsets), read_task_offsets(request.task_end_offsets)},
      .endpoints_epoch = request.endpoint_information_epoch,
      .asks_for_shutdown = request.shutdown_application,
      .client_id = *context.client_id,
      .client_host = "/" + context.client_host(),  // Kafka's format
      .knows_missing_tags = context.version >= kMissingTagsSince};
  if (request.rebalance_timeout_ms != kSameTimeout) command.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.active_tasks)
    command.owned = streams::tasks_in(*request.active_tasks, *request.standby_tasks, *request.warmup_tasks);
  if (request.user_endpoint) command.endpoint.emplace(request.user_endpoint->host, request.user_endpoint->port);
  if (request.client_tags) {
    command.tags.emplace();
    for (auto& tag : *request.client_tags) command.tags->emplace(std::move(tag.key), std::move(tag.value));
  }
  return command;
}

// The list of statuses is never null, because clients would then keep the last one.
StreamsGroupHeartbeatResponse streams_response(streams::HeartbeatReply reply) {
  StreamsGroupHeartbeatResponse response{
      .error_code = wire(reply.error),
      .member_id = std::move(reply.member_id),
      .member_epoch = reply.epoch.value(),
      .heartbeat_interval_ms = static_cast<int32_t>(reply.heartbeat_interval.count()),
      .acceptable_recovery_lag_legacy =
          static_cast<int32_t>(std::clamp<int64_t>(reply.acceptable_recovery_lag, 0, INT32_MAX)),
      .task_offset_interval_ms = reply.task_offset_interval_ms,
      .acceptable_recovery_lag = reply.acceptable_recovery_lag,
      .endpoint_information_epoch = reply.endpoints_epoch};
  if (!reply.message.empty()) response.error_message = std::move(reply.message);
  for (auto& [code, detail] : reply.notices) response.status->push_back({static_cast<int8_t>(code), std::move(detail)});
  if (reply.assignment) streams::set_lists<StreamsGroupHeartbeatResponse::TaskIds>(response, *reply.assignment);
  if (reply.endpoints) response.partitions_by_user_endpoint = reply.endpoints->entries;
  return response;
}

void handle_streams_group_heartbeat(Services& services, RequestContext context, StreamsGroupHeartbeatRequest request,
                                    Reply<StreamsGroupHeartbeatResponse> reply) {
  const auto fail = [&](coordinator::GroupErrc error, std::string message) {
    reply.send(streams_response({error, std::move(message)}));
  };
  if (metadata::version_level(*services.images->load()) < metadata::kStreamsGroupsLevel) {
    return fail(coordinator::GroupErrc::unsupported_version,
                "group.protocol=streams needs level 7 of millrace.version.");
  }
  const Access access(services, context);
  auto denied = access.deny(on_group(Operation::read, request.group_id));
  std::shared_ptr<const streams::Topology> topology;
  if (!denied && request.topology) {
    Result<streams::Topology> sent = read_topology(*request.topology);
    if (!sent) return fail(coordinator::GroupErrc::streams_invalid_topology, sent.error().context);
    topology = std::make_shared<const streams::Topology>(std::move(*sent));
    for (const std::string& topic : streams::all_topics(*topology)) {
      if (!denied) denied = access.deny(on_topic(Operation::describe, topic));
    }
  }
  if (denied) return reply.send(denied->as<StreamsGroupHeartbeatResponse>());
  if (const char* fault = find_fault_in_tasks(request)) return fail(coordinator::GroupErrc::invalid_request, fault);
  streams::Heartbeat command = streams_command(std::move(request), context);
  command.topology = std::move(topology);
  command.may_describe = [access](const std::string& topic) {
    return access.has(on_topic(Operation::describe, topic));
  };
  auto respond = [access, topics = StreamsTopics(services, std::move(context)),
                  shared = share(std::move(reply))](streams::HeartbeatReply decided) {
    for (streams::Notice& notice : decided.notices) {
      if (notice.code != streams::Notice::Code::missing_internal_topics) continue;
      const std::string failure = topics.create(decided.layout->missing, access, decided.creation);
      if (!failure.empty()) notice.detail.append(" ").append(failure);
    }
    shared->send(streams_response(std::move(decided)));
  };
  services.groups->streams_heartbeat(std::move(command), std::move(respond));
}

}  // namespace

void run_streams_group_heartbeat(RawRequest request) { run_typed<&handle_streams_group_heartbeat>(std::move(request)); }

}  // namespace millrace::server::handlers
