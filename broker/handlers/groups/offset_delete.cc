#include "broker/protocol/messages/offset_delete.h"

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/handlers/groups/group_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/error_code.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using coordinator::DeleteOffsetsCommand;
using coordinator::DeleteOffsetsReply;
using coordinator::GroupErrc;
using protocol::ErrorCode;
using protocol::OffsetDeleteRequest;
using protocol::OffsetDeleteResponse;

// For each item of the command, the position of its answer in the response.
using Places = std::vector<std::pair<size_t, size_t>>;

OffsetDeleteResponse answer(OffsetDeleteResponse response, const Places& places, const DeleteOffsetsReply& reply) {
  if (reply.error != GroupErrc::none) {
    response.topics.clear();
    response.error_code = wire(reply.error);
    return response;
  }
  for (size_t i = 0; i < places.size(); ++i) {
    response.topics[places[i].first].partitions[places[i].second].error_code = wire(reply.items[i]);
  }
  return response;
}

void handle_offset_delete(Services& services, RequestContext context, OffsetDeleteRequest request,
                          Reply<OffsetDeleteResponse> reply) {
  const Access access(services, context);
  if (access.deny_change(on_group(Operation::remove, request.group_id)))
    return reply.send(answer({}, {}, {kGroupDenied}));
  if (request.group_id.empty()) return reply.send(answer({}, {}, {GroupErrc::invalid_group_id}));
  const metadata::ImagePointer image = services.images->load();
  DeleteOffsetsCommand command{.group = std::move(request.group_id), .items = {}};
  OffsetDeleteResponse response;
  Places places;
  for (const auto& asked : request.topics) {
    auto& topic = response.topics.emplace_back();
    topic.name = asked.name;
    const auto denied = access.deny(on_topic(Operation::read, asked.name));
    for (const auto& [index] : asked.partitions) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      if (denied) {
        denied->set(partition);
        continue;
      }
      if (image->find_partition(asked.name, PartitionIndex{index}) == nullptr) {
        partition.error_code = protocol::wire(ErrorCode::unknown_topic_or_partition);
        continue;
      }
      places.emplace_back(response.topics.size() - 1, topic.partitions.size() - 1);
      command.items.emplace_back(asked.name, PartitionIndex{index});
    }
  }
  services.groups->delete_offsets(
      std::move(command),
      [response = std::move(response), places = std::move(places), shared = share(std::move(reply))](
          const DeleteOffsetsReply& deleted) mutable { shared->send(answer(std::move(response), places, deleted)); });
}

}  // namespace

void run_offset_delete(RawRequest request) { run_typed<&handle_offset_delete>(std::move(request)); }

}  // namespace millrace::server::handlers
