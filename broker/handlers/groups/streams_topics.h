#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/streams/topic_creation.h"
#include "broker/groups/streams/topology.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/commands/commands.h"
#include "broker/protocol/frame.h"
#include "broker/protocol/messages/create_topics.h"
#include "broker/protocol/writer.h"
#include "broker/server/controller_route.h"
#include "broker/server/peer_requests.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {

// Creates the internal topics of a streams group for the sender of a heartbeat. The controller gets an ordinary
// CreateTopics request in the sender's name, so ACLs, quotas and the audit log apply as if the client had sent it.
class StreamsTopics {
 public:
  using Topics = std::vector<coordinator::streams::Topology::TopicInfo>;

  StreamsTopics(const Services& services, RequestContext context) : services_(services), context_(std::move(context)) {}

  // Starts an attempt if one is due, and does not wait for it. Returns a sentence that says why the topics could not be
  // created so far, or "". Any thread.
  std::string create(const Topics& topics, const Access& access,
                     const std::shared_ptr<coordinator::streams::TopicCreation>& creation) const {
    std::vector<std::string> denied;
    if (!access.has(on_cluster(Operation::create))) {
      for (const auto& topic : topics) {
        if (!access.may(on_topic(Operation::create, topic.name))) denied.push_back(topic.name);
      }
    }
    if (!denied.empty()) return "Unauthorized to CREATE on topics " + coordinator::streams::name_some(denied) + ".";
    if (services_.route != nullptr && creation->begin(context_.received_at)) {
      services_.route->forward(frame_for(topics), context_,
                               [creation](const Result<Bytes>& reply) { creation->end(failure_in(reply)); });
    }
    return creation->last_failure();
  }

 private:
  static constexpr int16_t kVersion = 7;
  static constexpr size_t kReplyHeaderBytes = sizeof(int32_t) + 1;  // the correlation id and an empty list of tags
  static constexpr int32_t kTimeoutMs = 20'000;
  static constexpr size_t kQuotedBytesMax = 1'000;

  Bytes frame_for(const Topics& topics) const {
    protocol::CreateTopicsRequest request;
    request.timeout_ms = kTimeoutMs;
    for (const auto& topic : topics) {
      auto& to = request.topics.emplace_back();
      to.name = topic.name;
      to.num_partitions = topic.partitions;
      to.replication_factor =
          topic.replication_factor != 0 ? topic.replication_factor : int16_t{metadata::kDefaultCount};
      for (const auto& [name, value] : topic.topic_configs) to.configs.push_back({name, value});
    }
    protocol::Writer writer;
    protocol::begin_request(writer, protocol::ApiKey::create_topics, kVersion, 0, *context_.client_id);
    request.encode(writer, kVersion);
    return without_size(protocol::finish_frame(writer));
  }

  static std::string failure_in(const Result<Bytes>& reply) {
    if (!reply || reply->size() < kReplyHeaderBytes) return "The controller did not answer the request to create them.";
    const auto response = protocol::CreateTopicsResponse::decode(
        reply->slice(kReplyHeaderBytes, reply->size() - kReplyHeaderBytes), kVersion);
    if (!response) return "The controller's answer to the request to create them is malformed.";
    for (const auto& topic : response->topics) {
      if (topic.error_code == 0 || topic.error_code == protocol::wire(protocol::ErrorCode::topic_already_exists))
        continue;
      return "The creation of " + topic.name + " failed: " +
             topic.error_message.value_or("error " + std::to_string(topic.error_code)).substr(0, kQuotedBytesMax);
    }
    return "";
  }

  const Services& services_;
  RequestContext context_;
};

}  // namespace millrace::server::handlers
