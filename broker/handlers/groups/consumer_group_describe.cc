// ConsumerGroupDescribe (69): the members of groups of KIP-848, with their partitions and their targets.

#include "broker/protocol/messages/consumer_group_describe.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/state/partition_lists.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using coordinator::ConsumerGroupDescription;
using coordinator::GroupErrc;
using protocol::ConsumerGroupDescribeRequest;
using protocol::ConsumerGroupDescribeResponse;

constexpr int8_t kClassicMember = 0;
constexpr int8_t kConsumerMember = 1;

// Leaves out deleted topics.
ConsumerGroupDescribeResponse::Assignment with_names(const coordinator::Partitions& partitions,
                                                     const metadata::ClusterImage& image) {
  ConsumerGroupDescribeResponse::Assignment assignment;
  for (auto& topic : coordinator::by_topic<ConsumerGroupDescribeResponse::TopicPartitions>(partitions)) {
    const metadata::TopicImage* found = image.find_topic(topic.topic_id);
    if (found == nullptr) continue;
    topic.topic_name = found->name;
    assignment.topic_partitions.push_back(std::move(topic));
  }
  return assignment;
}

ConsumerGroupDescribeResponse::DescribedGroup described_consumers(const ConsumerGroupDescription& group,
                                                                  const metadata::ClusterImage& image) {
  ConsumerGroupDescribeResponse::DescribedGroup to{.error_code = wire(group.error),
                                                   .group_id = group.id,
                                                   .group_state = std::string(group.state),
                                                   .group_epoch = group.epoch.value(),
                                                   .assignment_epoch = group.assignment_epoch.value(),
                                                   .assignor_name = std::string(group.assignor)};
  if (group.error == GroupErrc::group_id_not_found) {
    to.error_message = about_group(group.id, group.is_classic ? "is not a consumer group." : "not found.");
  }
  for (const coordinator::ConsumerMember& member : group.members) {
    const coordinator::Profile& profile = member.profile();
    to.members.push_back({.member_id = member.id,
                          .instance_id = profile.instance_id,
                          .rack_id = profile.rack,
                          .member_epoch = member.holding().epoch.value(),
                          .client_id = profile.client_id,
                          .client_host = profile.client_host,
                          .subscribed_topic_names = profile.topics,
                          .subscribed_topic_regex = profile.pattern,
                          .assignment = with_names(member.holding().owned(), image),
                          .target_assignment = with_names(member.target(), image),
                          .member_type = member.is_classic() ? kClassicMember : kConsumerMember});
  }
  return to;
}

// The partitions of a group would tell of topics that the client must not know.
bool shows_hidden_topics(const ConsumerGroupDescribeResponse::DescribedGroup& group, const Access& access) {
  if (!access.is_enforced()) return false;
  for (const auto& member : group.members) {
    for (const auto* assignment : {&member.assignment, &member.target_assignment}) {
      for (const auto& topic : assignment->topic_partitions) {
        if (!access.may(on_topic(Operation::describe, topic.topic_name))) return true;
      }
    }
  }
  return false;
}

void handle_consumer_group_describe(Services& services, RequestContext context, ConsumerGroupDescribeRequest request,
                                    Reply<ConsumerGroupDescribeResponse> reply) {
  const bool is_served = metadata::has_consumer_groups(*services.images->load());
  const Access access(services, context);
  limit_repeats(request.group_ids, kDescriptionsOfGroupMax);
  Gather<ConsumerGroupDescription>::run(
      request.group_ids.size(),
      [&](size_t i, std::function<void(ConsumerGroupDescription)> done) {
        if (!is_served) return done({GroupErrc::unsupported_version, request.group_ids[i]});
        if (!access.may(on_group(Operation::describe, request.group_ids[i])))
          return done({kGroupDenied, request.group_ids[i]});
        services.groups->describe_consumers(std::move(request.group_ids[i]), std::move(done));
      },
      [&services, access, with_operations = request.include_authorized_operations,
       shared = share(std::move(reply))](const std::vector<ConsumerGroupDescription>& groups) {
        const metadata::ImagePointer image = services.images->load();
        ConsumerGroupDescribeResponse response;
        for (const ConsumerGroupDescription& group : groups) {
          auto& to = response.groups.emplace_back(described_consumers(group, *image));
          if (shows_hidden_topics(to, access)) {
            to = {.error_code = protocol::wire(protocol::ErrorCode::topic_authorization_failed),
                  .error_message = "The group has topics that the client may not describe.",
                  .group_id = group.id};
          } else if (with_operations && group.error == GroupErrc::none) {
            to.authorized_operations = access.operations_on(ResourceType::group, group.id);
          }
        }
        shared->send(response);
      });
}

}  // namespace

void run_consumer_group_describe(RawRequest request) { run_typed<&handle_consumer_group_describe>(std::move(request)); }

}  // namespace millrace::server::handlers
