// ShareGroupDescribe (77): the members of share groups, with their partitions.

#include "broker/protocol/messages/share_group_describe.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/state/partition_lists.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/share/share_group_answer.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::ShareGroupDescribeRequest;
using protocol::ShareGroupDescribeResponse;
using DescribedShareGroup = ShareGroupDescribeResponse::DescribedGroup;

DescribedShareGroup described_share_group(const std::string& id, const coordinator::ShareGroupDescription& group,
                                          const metadata::ClusterImage& image, const Access& access) {
  DescribedShareGroup to{.error_code = wire(group.error), .group_id = id};
  if (group.error == coordinator::GroupErrc::group_id_not_found) {
    to.error_message = about_group(id, group.has_other_type ? "is not a share group." : "not found.");
  }
  if (group.error != coordinator::GroupErrc::none) return to;
  to.group_state = group.state;
  to.group_epoch = to.assignment_epoch = group.epoch.value();
  to.assignor_name = coordinator::kShareAssignor;
  for (const auto& [member, profile, assignment] : group.members) {
    to.members.push_back({.member_id = member,
                          .rack_id = profile.rack,
                          .member_epoch = assignment.epoch.value(),
                          .client_id = profile.client_id,
                          .client_host = profile.client_host,
                          .subscribed_topic_names = profile.topics});
    for (auto& topic : coordinator::by_topic<ShareGroupDescribeResponse::TopicPartitions>(assignment.partitions)) {
      const metadata::TopicImage* const found = image.find_topic(topic.topic_id);
      if (found == nullptr) continue;
      if (!access.may(on_topic(Operation::describe, found->name))) {
        return {.error_code = protocol::wire(protocol::ErrorCode::topic_authorization_failed),
                .error_message = "The group has topics that the client may not describe.",
                .group_id = id};
      }
      topic.topic_name = found->name;
      to.members.back().assignment.topic_partitions.push_back(std::move(topic));
    }
  }
  return to;
}

void handle_share_group_describe(Services& services, RequestContext context, ShareGroupDescribeRequest request,
                                 Reply<ShareGroupDescribeResponse> reply) {
  using coordinator::ShareGroupDescription;
  const bool is_served = !deny_without_share_groups(*services.images->load());
  const Access access(services, context);
  limit_repeats(request.group_ids, kDescriptionsOfGroupMax);
  Gather<ShareGroupDescription>::run(
      request.group_ids.size(),
      [&](size_t i, std::function<void(ShareGroupDescription)> done) {
        if (!is_served) return done({coordinator::GroupErrc::unsupported_version});
        if (!access.may(on_group(Operation::describe, request.group_ids[i]))) return done({kGroupDenied});
        services.groups->describe_share_group(request.group_ids[i], std::move(done));
      },
      [&services, access, request, shared = share(std::move(reply))](const std::vector<ShareGroupDescription>& groups) {
        const metadata::ImagePointer image = services.images->load();
        ShareGroupDescribeResponse response;
        for (size_t i = 0; i < groups.size(); ++i) {
          auto& to =
              response.groups.emplace_back(described_share_group(request.group_ids[i], groups[i], *image, access));
          if (request.include_authorized_operations && to.error_code == 0) {
            to.authorized_operations = access.operations_on(ResourceType::group, to.group_id);
          }
        }
        shared->send(response);
      });
}

}  // namespace

void run_share_group_describe(RawRequest request) { run_typed<&handle_share_group_describe>(std::move(request)); }

}  // namespace millrace::server::handlers
