#include "broker/protocol/messages/describe_topic_partitions.h"

#include <algorithm>
#include <set>

#include "broker/handlers/admin/cluster_answer.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/topic_name.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using metadata::ClusterImage;
using protocol::DescribeTopicPartitionsRequest;
using protocol::DescribeTopicPartitionsResponse;
using protocol::ErrorCode;

constexpr int32_t kPartitionsMax = 2000;  // of one reply, even if the client allows more

constexpr int16_t code_of(ErrorCode error) { return static_cast<int16_t>(error); }

// Returns the requested topics from the cursor on, sorted by name. Returns all topics if the request names none.
// Leaves out topics that the client may not describe.
std::set<std::string> names_from_cursor(const ClusterImage& image, const Access& access,
                                        const DescribeTopicPartitionsRequest& request) {
  std::set<std::string> names;
  for (const auto& topic : request.topics) names.insert(topic.name);
  if (request.topics.empty()) {
    for (const auto& [name, topic] : image.topics()) names.insert(name);
  }
  if (request.cursor) names.erase(names.begin(), names.lower_bound(request.cursor->topic_name));
  std::erase_if(names, [&](const std::string& name) { return !access.has(on_topic(Operation::describe, name)); });
  return names;
}

void add_partition(auto& topic, const ClusterImage& image, const metadata::PartitionImage& partition, int32_t index,
                   const std::string& listener) {
  auto& out = topic.partitions.emplace_back();
  const LeaderAnswer leader = leader_on(image, partition, listener);
  out.error_code = code_of(leader.error);
  out.partition_index = index;
  out.leader_id = leader.leader;
  out.leader_epoch = partition.leader_epoch.value();
  out.replica_nodes = ids_of(partition.replicas);
  out.isr_nodes = ids_of(partition.isr);
  out.offline_replicas = offline_of(image, partition.replicas);
  out.eligible_leader_replicas = ids_of(partition.elr.get());  // null is legal, but Java's admin client fails on it
  out.last_known_elr = ids_of(partition.last_known_elr.get());
}

DescribeTopicPartitionsResponse answer(const ClusterImage& image, const Access& access,
                                       const DescribeTopicPartitionsRequest& request, const std::string& listener) {
  DescribeTopicPartitionsResponse response;
  int32_t left = std::clamp(request.response_partition_limit, 1, kPartitionsMax);
  for (const std::string& name : names_from_cursor(image, access, request)) {
    const metadata::TopicImage* topic = image.find_topic(name);
    int32_t index = request.cursor && request.cursor->topic_name == name ? request.cursor->partition_index : 0;
    if (left == 0) {
      auto& next = response.next_cursor.emplace();
      next.topic_name = name;
      next.partition_index = index;
      return response;
    }
    auto& out = response.topics.emplace_back();
    out.name = name;
    out.is_internal = metadata::is_internal_topic(name);
    out.topic_authorized_operations = access.operations_on(ResourceType::topic, name);
    if (topic == nullptr) {
      out.error_code = code_of(metadata::check_topic_name(name) ? ErrorCode::unknown_topic_or_partition
                                                                : ErrorCode::invalid_topic_exception);
      continue;
    }
    out.topic_id = topic->id;
    const int32_t count = static_cast<int32_t>(topic->partitions.size());
    for (; index < count && left > 0; ++index, --left) {
      add_partition(out, image, topic->partitions[static_cast<size_t>(index)], index, listener);
    }
    if (index < count) {
      auto& next = response.next_cursor.emplace();
      next.topic_name = name;
      next.partition_index = index;
      return response;
    }
  }
  return response;
}

bool has_valid_cursor(const DescribeTopicPartitionsRequest& request) {
  if (!request.cursor) return true;
  const auto is_at_cursor = [&name = request.cursor->topic_name](const auto& topic) { return topic.name == name; };
  return request.cursor->partition_index >= 0 &&
         (request.topics.empty() || std::any_of(request.topics.begin(), request.topics.end(), is_at_cursor));
}

void handle_describe_topic_partitions(Services& services, RequestContext context,
                                      DescribeTopicPartitionsRequest request,
                                      Reply<DescribeTopicPartitionsResponse> reply) {
  if (!has_valid_cursor(request)) {
    DescribeTopicPartitionsResponse response;  // the response has no top-level error
    for (const auto& topic : request.topics) {
      auto& out = response.topics.emplace_back();
      out.name = topic.name;
      out.error_code = code_of(ErrorCode::invalid_request);
    }
    return reply.send(response);
  }
  const Access access(services, context);
  DescribeTopicPartitionsResponse response =
      answer(*services.images->load(), access, request, context.connection->listener);
  for (const auto& topic : request.topics) {
    if (const auto denied = access.deny(on_topic(Operation::describe, topic.name))) {
      response.topics.emplace_back().name = topic.name;
      denied->set(response.topics.back());
    }
  }
  reply.send(response);
}

}  // namespace

void run_describe_topic_partitions(RawRequest request) {
  run_typed<&handle_describe_topic_partitions>(std::move(request));
}

}  // namespace millrace::server::handlers
