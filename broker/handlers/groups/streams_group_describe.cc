// StreamsGroupDescribe (89): the topologies of streams groups, and their members with their tasks and their targets.

#include "broker/protocol/messages/streams_group_describe.h"

#include <algorithm>

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/state/streams_lists.h"
#include "broker/groups/streams/sticky_assignor.h"
#include "broker/groups/streams/streams_commands.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

namespace streams = coordinator::streams;
using DescribedStreams = protocol::StreamsGroupDescribeResponse;

std::vector<DescribedStreams::TopicInfo> described_internal_topics(
    const std::vector<streams::Topology::TopicInfo>& topics, const streams::Layout& layout) {
  std::vector<DescribedStreams::TopicInfo> all;
  for (const auto& topic : topics) {
    const auto count = layout.partitions.find(topic.name);
    all.push_back(
        {topic.name, count != layout.partitions.end() ? count->second : topic.partitions, topic.replication_factor});
    for (const auto& [name, value] : topic.topic_configs) all.back().topic_configs.push_back({name, value});
  }
  return all;
}

DescribedStreams::Member described_thread(const streams::Member& member, const streams::Progress& progress) {
  const streams::Profile& profile = member.profile();
  DescribedStreams::Member to{.member_id = member.id,
                              .member_epoch = member.holding().epoch.value(),
                              .instance_id = profile.instance_id,
                              .rack_id = profile.rack,
                              .client_id = profile.client_id,
                              .client_host = profile.client_host,
                              .topology_epoch = profile.topology_epoch,
                              .process_id = profile.process};
  if (profile.endpoint) {
    to.user_endpoint.emplace().host = profile.endpoint->first;
    to.user_endpoint->port = profile.endpoint->second;
  }
  for (const auto& [name, value] : profile.tags) to.client_tags.push_back({name, value});
  for (const auto& [task, offset] : streams::or_default(progress.offsets.get())) {
    to.task_offsets.push_back({task.subtopology, task.partition, offset});
  }
  for (const auto& [task, offset] : streams::or_default(progress.end_offsets.get())) {
    to.task_end_offsets.push_back({task.subtopology, task.partition, offset});
  }
  streams::set_lists<DescribedStreams::TaskIds>(to.assignment, streams::tasks_of(member.holding().assigned));
  streams::set_lists<DescribedStreams::TaskIds>(to.target_assignment, member.target());
  return to;
}

DescribedStreams::DescribedGroup described_streams(const streams::Description& group, const Access& access) {
  DescribedStreams::DescribedGroup to{.error_code = wire(group.error), .group_id = group.id};
  if (group.error == coordinator::GroupErrc::group_id_not_found) {
    to.error_message = about_group(group.id, group.has_other_type ? "is not a streams group." : "not found.");
  }
  if (group.error != coordinator::GroupErrc::none) return to;
  const streams::Topology& topology = streams::or_default(group.topology.get());
  for (const std::string& topic : streams::all_topics(topology)) {
    if (access.may(on_topic(Operation::describe, topic))) continue;
    to.error_code = wire(coordinator::GroupErrc::topic_authorization_failed);
    to.error_message = "The group has topics that the client may not describe.";
    return to;
  }
  to.group_state = group.state;
  to.group_epoch = group.epoch.value();
  to.assignment_epoch = group.assignment_epoch.value();
  to.assignor_name = streams::kAssignorName;
  to.topology.emplace().epoch = topology.epoch;
  auto& subtopologies = to.topology->subtopologies.emplace();
  for (const auto& each : topology.subtopologies) {
    subtopologies.push_back({each.subtopology_id, each.source_topics, each.repartition_sink_topics,
                             described_internal_topics(each.state_changelog_topics, *group.layout),
                             described_internal_topics(each.repartition_source_topics, *group.layout)});
  }
  for (const auto& [member, progress] : group.members) to.members.push_back(described_thread(member, progress));
  return to;
}

void handle_streams_group_describe(Services& services, RequestContext context,
                                   protocol::StreamsGroupDescribeRequest request, Reply<DescribedStreams> reply) {
  constexpr int8_t kDescriptionNotStored = 1;  // the broker keeps no description of a topology's processors
  const bool is_served = metadata::version_level(*services.images->load()) >= metadata::kStreamsGroupsLevel;
  const Access access(services, context);
  limit_repeats(request.group_ids, kDescriptionsOfGroupMax);
  Gather<streams::Description>::run(
      request.group_ids.size(),
      [&](size_t i, std::function<void(streams::Description)> done) {
        const std::string& id = request.group_ids[i];
        if (!is_served) return done({coordinator::GroupErrc::unsupported_version, id});
        if (!access.may(on_group(Operation::describe, id))) return done({kGroupDenied, id});
        services.groups->describe_streams(id, std::move(done));
      },
      [access, with_operations = request.include_authorized_operations,
       with_description = request.include_topology_description,
       shared = share(std::move(reply))](const std::vector<streams::Description>& groups) {
        DescribedStreams response;
        for (const streams::Description& group : groups) {
          auto& to = response.groups.emplace_back(described_streams(group, access));
          if (to.error_code != 0) continue;
          if (with_operations) to.authorized_operations = access.operations_on(ResourceType::group, group.id);
          if (with_description) to.topology_description_status = kDescriptionNotStored;
        }
        shared->send(response);
      });
}

}  // namespace

void run_streams_group_describe(RawRequest request) { run_typed<&handle_streams_group_describe>(std::move(request)); }

}  // namespace millrace::server::handlers
