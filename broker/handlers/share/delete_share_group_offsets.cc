// DeleteShareGroupOffsets (92): a share group without members forgets its progress in topics.

#include "broker/protocol/messages/delete_share_group_offsets.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/share/share_group_answer.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::DeleteShareGroupOffsetsRequest;
using protocol::DeleteShareGroupOffsetsResponse;

void handle_delete_share_group_offsets(Services& services, RequestContext context,
                                       DeleteShareGroupOffsetsRequest request,
                                       Reply<DeleteShareGroupOffsetsResponse> reply) {
  using coordinator::GroupErrc;
  const Access access(services, context);
  const metadata::ImagePointer image = services.images->load();
  auto denied = deny_without_share_groups(*image);
  if (!denied) denied = access.deny_change(on_group(Operation::remove, request.group_id));
  if (denied) return reply.send(denied->as<DeleteShareGroupOffsetsResponse>());

  coordinator::ShareOffsetsChange command{request.group_id, coordinator::ShareOffsetsChange::Kind::remove};
  DeleteShareGroupOffsetsResponse response;
  for (auto& asked : request.topics) {
    auto& to = response.responses.emplace_back();
    to.topic_name = std::move(asked.topic_name);
    if (const auto of_topic = access.deny(on_topic(Operation::read, to.topic_name))) {
      of_topic->set(to);
    } else if (const metadata::TopicImage* const topic = image->find_topic(to.topic_name)) {
      to.topic_id = topic->id;
      command.items.push_back({topic->id});
    } else {
      to.error_code = wire(GroupErrc::unknown_topic_or_partition);
      to.error_message = "The topic does not exist.";
    }
  }
  auto answer = [group = request.group_id, response = std::move(response),
                 shared = share(std::move(reply))](const coordinator::ShareOffsetsChanged& changed) mutable {
    if (changed.error != GroupErrc::none) {
      return shared->send(refused_share_change<DeleteShareGroupOffsetsResponse>(group, changed.error));
    }
    auto next = changed.items.begin();
    for (auto& topic : response.responses) {
      if (topic.error_code != 0) continue;
      topic.error_code = wire(*next++);
      if (topic.error_code != 0) topic.error_message = "The group has no offsets of this topic.";
    }
    shared->send(response);
  };
  services.groups->change_share_offsets(std::move(command), std::move(answer));
}

}  // namespace

void run_delete_share_group_offsets(RawRequest request) {
  run_typed<&handle_delete_share_group_offsets>(std::move(request));
}

}  // namespace millrace::server::handlers
