#include "broker/queues/host/dead_letter_sender.h"

#include "broker/base/numbers.h"
#include "broker/metadata/config/group_properties.h"
#include "broker/metadata/config/refused_letters.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/frame.h"
#include "broker/protocol/messages/create_topics.h"
#include "broker/protocol/messages/produce.h"
#include "broker/protocol/writer.h"
#include "broker/replication/partition_config.h"
#include "broker/server/controller_route.h"
#include "broker/storage/batch/batch_check.h"

namespace millrace::queues {

using metadata::topic_config::kDeadLetterGroupEnable;

Result<DeadLetterDestination> DeadLetterSender::find(const std::string& topic, PartitionIndex source) {
  if (topic.ends_with(metadata::kRefusedLettersSuffix))
    return Error{Errc::invalid_config,
                 "the operator or a mirror has refused the topic; name another one for the group"};
  const metadata::ImagePointer image = services_.images->load();
  const metadata::BrokerConfigView& broker = *services_.broker;
  const std::string prefix = metadata::effective_broker_config(*image, metadata::kDeadLetterPrefix, broker);
  if (!topic.starts_with(prefix)) return Error{Errc::invalid_config, "the topic's name must begin with " + prefix};
  const metadata::TopicImage* const found = image->find_topic(topic);
  if (found == nullptr || found->partitions.empty()) {
    if (metadata::effective_broker_config(*image, metadata::kDeadLetterAutoCreate, broker) == "true") create(topic);
    return Error{Errc::unknown_topic_or_partition, "the topic does not exist"};
  }
  if (!metadata::effective_topic_bool(*image, found->config, broker, kDeadLetterGroupEnable)) {
    return Error{Errc::invalid_config, "the topic needs " + std::string(kDeadLetterGroupEnable) + "=true"};
  }
  const size_t index = static_cast<size_t>(source.value()) % found->partitions.size();
  const BrokerId leader = found->partitions[index].leader;
  if (leader == kNoBroker) return Error{Errc::not_leader, "a partition of the topic has no leader"};
  const auto size_of = [&](std::string_view name) {
    return parse_number<size_t>(metadata::effective_topic_value(*image, found->config, broker, name))
        .value_or(SIZE_MAX);
  };
  return DeadLetterDestination{
      topic, PartitionIndex(static_cast<int32_t>(index)), leader,
      std::min(size_of(metadata::topic_config::kMaxMessageBytes), size_of(metadata::topic_config::kSegmentBytes))};
}

bool DeadLetterSender::accepts_dead_letters(const std::string& topic) const {
  const metadata::ImagePointer image = services_.images->load();
  const metadata::TopicImage* const found = image->find_topic(topic);
  return found != nullptr &&
         metadata::effective_topic_bool(*image, found->config, *services_.broker, kDeadLetterGroupEnable);
}

void DeadLetterSender::create(const std::string& topic) {
  constexpr int kCreationsMax = 16;
  if (*creations_ >= kCreationsMax) return;
  ++*creations_;
  constexpr int16_t kCreateVersion = 7;
  protocol::CreateTopicsRequest request;
  request.topics.push_back({.name = topic,
                            .num_partitions = -1,
                            .replication_factor = -1,
                            .configs = {{std::string(kDeadLetterGroupEnable), "true"}}});
  protocol::Writer writer;
  protocol::begin_request(writer, protocol::ApiKey::create_topics, kCreateVersion, 0, "millrace-broker");
  request.encode(writer, kCreateVersion);
  const server::RequestContext as_broker{.api = protocol::ApiKey::create_topics,
                                         .connection = std::make_shared<server::ConnectionInfo>()};
  services_.route->forward(server::without_size(protocol::finish_frame(writer)), as_broker,
                           [creations = creations_](const Result<Bytes>&) { --*creations; });
}

bool DeadLetterSender::exceeds_limits(const std::string& topic, BytesView batch) const {
  const metadata::ImagePointer image = services_.images->load();
  const metadata::TopicImage* const found = image->find_topic(topic);
  if (found == nullptr) return false;
  const Result<storage::CheckedBatch> checked = storage::check_client_batch(
      Bytes::copy_of(batch), replication::partition_config(*image, *found, *services_.broker).log,
      services_.clock->wall_ms());
  return !checked &&
         (checked.error().code == Errc::message_too_large || checked.error().code == Errc::batch_larger_than_segment);
}

void DeadLetterSender::send(const DeadLetterDestination& to, Bytes batch, std::function<void(Status)> done) {
  constexpr int16_t kProduceVersion = 9;
  constexpr int32_t kReplicationTimeoutMs = 5'000;
  protocol::ProduceRequest request;
  request.transactional_id.reset();
  request.acks = -1;
  request.timeout_ms = kReplicationTimeoutMs;
  auto& data = request.topic_data.emplace_back();
  data.name = to.topic;
  data.partition_data.push_back({.index = to.partition.value(), .records = protocol::Records(std::move(batch))});
  peers_.send(to.leader, request, kProduceVersion, 2 * std::chrono::milliseconds(kReplicationTimeoutMs),
              [done = std::move(done)](const Result<protocol::ProduceResponse>& answer) {
                if (!answer) return done(answer.error());
                if (answer->responses.size() != 1 || answer->responses[0].partition_responses.size() != 1)
                  return done(Errc::malformed);
                const auto& result = answer->responses[0].partition_responses[0];
                if (result.error_code == 0) return done(ok());
                const auto code = static_cast<protocol::ErrorCode>(result.error_code);
                const bool is_too_large = code == protocol::ErrorCode::message_too_large ||
                                          code == protocol::ErrorCode::record_list_too_large;
                done(Error{is_too_large ? Errc::message_too_large : Errc::io,
                           "the topic's leader answered " + std::string(protocol::name(code)) + " " +
                               result.error_message.value_or("")});
              });
}

}  // namespace millrace::queues
