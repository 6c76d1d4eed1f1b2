#include "broker/protocol/messages/list_partition_reassignments.h"

#include "broker/handlers/admin/cluster_answer.h"
#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/commands/commands.h"
#include "broker/metadata/image/image_store.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::ListPartitionReassignmentsRequest;
using protocol::ListPartitionReassignmentsResponse;

std::optional<std::vector<metadata::PartitionName>> asked_partitions(const ListPartitionReassignmentsRequest& request) {
  if (!request.topics) return std::nullopt;
  std::vector<metadata::PartitionName> names;
  for (const auto& topic : *request.topics) {
    for (const int32_t index : topic.partition_indexes) names.push_back({topic.name, PartitionIndex{index}});
  }
  return names;
}

// Runs on the controller. Its image contains every reassignment that has been acknowledged.
void handle_list_partition_reassignments(Services& services, RequestContext context,
                                         ListPartitionReassignmentsRequest request,
                                         Reply<ListPartitionReassignmentsResponse> reply) {
  if (const auto denied = Access(services, context).deny(on_cluster(Operation::describe))) {
    return reply.send(denied->as<ListPartitionReassignmentsResponse>());
  }
  const metadata::ImagePointer image = services.images->load();
  ListPartitionReassignmentsResponse response;
  set_outcome(response, Unit{});
  for (const metadata::Reassignment& one : metadata::list_reassignments(*image, asked_partitions(request))) {
    if (response.topics.empty() || response.topics.back().name != one.partition.topic) {
      response.topics.emplace_back().name = one.partition.topic;
    }
    auto& out = response.topics.back().partitions.emplace_back();
    out.partition_index = one.partition.partition.value();
    out.replicas = ids_of(one.replicas);
    out.adding_replicas = ids_of(one.adding);
    out.removing_replicas = ids_of(one.removing);
  }
  reply.send(response);
}

}  // namespace

void run_list_partition_reassignments(RawRequest request) {
  run_typed<&handle_list_partition_reassignments>(std::move(request));
}

}  // namespace millrace::server::handlers
