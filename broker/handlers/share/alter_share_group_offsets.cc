// AlterShareGroupOffsets (91): sets where a share group without members continues.

#include "broker/protocol/messages/alter_share_group_offsets.h"

#include <algorithm>

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/share/share_group_answer.h"
#include "broker/metadata/image/image_store.h"
#include "broker/queues/epoch_history.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::AlterShareGroupOffsetsRequest;
using protocol::AlterShareGroupOffsetsResponse;

void handle_alter_share_group_offsets(Services& services, RequestContext context, AlterShareGroupOffsetsRequest request,
                                      Reply<AlterShareGroupOffsetsResponse> reply) {
  using coordinator::GroupErrc;
  const Access access(services, context);
  const metadata::ImagePointer image = services.images->load();
  auto denied = deny_without_share_groups(*image);
  if (!denied) denied = access.deny_change(on_group(Operation::read, request.group_id));
  if (denied) return reply.send(denied->as<AlterShareGroupOffsetsResponse>());

  coordinator::ShareOffsetsChange command{request.group_id, coordinator::ShareOffsetsChange::Kind::reset};
  AlterShareGroupOffsetsResponse response;
  for (const auto& asked : request.topics) {
    const bool is_allowed = access.may(on_topic(Operation::read, asked.topic_name));
    const metadata::TopicImage* const topic = is_allowed ? image->find_topic(asked.topic_name) : nullptr;
    auto& to = response.responses.emplace_back();
    to.topic_name = asked.topic_name;
    if (topic != nullptr) to.topic_id = topic->id;
    for (const auto& partition : asked.partitions) {
      const PartitionIndex index{partition.partition_index};
      protocol::ErrorCode error = protocol::ErrorCode::none;
      if (!is_allowed) {
        error = protocol::ErrorCode::topic_authorization_failed;
      } else if (image->find_partition(asked.topic_name, index) == nullptr) {
        error = protocol::ErrorCode::unknown_topic_or_partition;
      } else {
        // The log may lose records before the group next fetches. The offset must not skip those that replace them.
        const Offset start{partition.start_offset};
        queues::EpochHistory epochs;
        epochs.note(image->find_partition(asked.topic_name, index)->leader_epoch, start);
        command.items.push_back({to.topic_id, index, start, epochs.encode()});
      }
      to.partitions.push_back({.partition_index = index.value(), .error_code = protocol::wire(error)});
    }
  }
  auto answer = [group = request.group_id, response = std::move(response),
                 shared = share(std::move(reply))](coordinator::ShareOffsetsChanged changed) mutable {
    // The coordinator learns of a new partition a moment after the handlers. The client then repeats its request.
    if (std::count(changed.items.begin(), changed.items.end(), GroupErrc::unknown_topic_or_partition) > 0) {
      changed.error = GroupErrc::coordinator_load_in_progress;
    }
    if (changed.error != GroupErrc::none) {
      return shared->send(refused_share_change<AlterShareGroupOffsetsResponse>(group, changed.error));
    }
    auto next = changed.items.begin();
    for (auto& topic : response.responses) {
      for (auto& partition : topic.partitions) {
        if (partition.error_code == 0) partition.error_code = wire(*next++);
      }
    }
    shared->send(response);
  };
  services.groups->change_share_offsets(std::move(command), std::move(answer));
}

}  // namespace

void run_alter_share_group_offsets(RawRequest request) {
  run_typed<&handle_alter_share_group_offsets>(std::move(request));
}

}  // namespace millrace::server::handlers
