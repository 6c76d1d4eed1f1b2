#include "broker/protocol/messages/api_versions.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "broker/handlers/handlers.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/api_key.h"
#include "broker/protocol/error_code.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::ApiVersionsRequest;
using protocol::ApiVersionsResponse;
using protocol::ErrorCode;

// Consoles take the version of Apache Kafka from this feature. Those of all releases know this level, 4.0-IV3. The
// brokers do not use it, so it cannot change.
constexpr std::string_view kKafkaVersionFeature = "metadata.version";
constexpr int16_t kKafkaVersionLevel = 25;

// A feature of Kafka that has `level` from a level of millrace.version on, and 0 below it.
struct DerivedFeature {
  const char* name;
  int16_t level;
  int16_t from;
};
constexpr std::array kDerivedFeatures{
    DerivedFeature{"transaction.version", 2, metadata::kTransactionsLevel},  // leaders add partitions (KIP-890)
    DerivedFeature{"group.version", 1, metadata::kConsumerGroupsLevel},      // KIP-848
    DerivedFeature{"share.version", 2, metadata::kShareGroupsLevel},         // with dead letters (KIP-1191)
    DerivedFeature{"streams.version", 1, metadata::kStreamsGroupsLevel},     // KIP-1071
};

constexpr size_t kSoftwareBytesMax = 256;  // that a connection keeps of the name and of the version

// Clients use these APIs whenever a broker announces them, so it does that only while there is a subscription.
bool is_of_telemetry(protocol::ApiKey api) {
  return api == protocol::ApiKey::get_telemetry_subscriptions || api == protocol::ApiKey::push_telemetry;
}

bool is_letter_or_digit(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

// KIP-511: letters and digits, with '-' and '.' between them.
bool is_software_name(std::string_view text) {
  return !text.empty() && is_letter_or_digit(text.front()) && is_letter_or_digit(text.back()) &&
         std::all_of(text.begin(), text.end(), [](char c) { return is_letter_or_digit(c) || c == '-' || c == '.'; });
}

// KIP-1242: returns whether the request reached the cluster and the broker that the client expects. If not, the client
// must bootstrap again. A client without expectations sends neither id.
bool is_meant_for(const ApiVersionsRequest& request, const std::string& cluster, const Services& services) {
  const bool other_cluster = request.cluster_id && !cluster.empty() && *request.cluster_id != cluster;
  const bool other_broker =
      request.node_id >= 0 && services.broker != nullptr && BrokerId{request.node_id} != services.broker->self;
  return !other_cluster && !other_broker;
}

ApiVersionsResponse::ApiVersion range_of(const Handler& handler) {
  ApiVersionsResponse::ApiVersion range;
  range.api_key = static_cast<int16_t>(handler.api);
  range.min_version = handler.advertised_min;
  range.max_version = handler.version_max;
  return range;
}

}  // namespace

// Returns the APIs of the handler table, and the features of this build and of the cluster.
void handle_api_versions(Services& services, RequestContext context, ApiVersionsRequest request,
                         Reply<ApiVersionsResponse> reply) {
  ApiVersionsResponse response;
  const metadata::ImagePointer image = services.images->load();
  const int16_t level = metadata::version_level(*image);
  for (const Handler& handler : services.handlers) {
    if (is_of_telemetry(handler.api) && !image->metric_subscriptions) continue;
    if (level >= handler.level_min && !handler.is_private) response.api_keys.push_back(range_of(handler));
  }
  for (const auto& [name, range] : metadata::own_features()) {
    response.supported_features.push_back({.name = name, .min_version = range.min, .max_version = range.max});
  }
  const std::string kafka(kKafkaVersionFeature);
  response.supported_features.push_back({kafka, kKafkaVersionLevel, kKafkaVersionLevel});
  response.finalized_features.push_back({kafka, kKafkaVersionLevel, kKafkaVersionLevel});
  for (const DerivedFeature& feature : kDerivedFeatures) {
    // Older Java clients fail on a range that begins at 0, so Kafka omits it before version 4 (KAFKA-17492).
    if (context.version >= 4) response.supported_features.push_back({feature.name, 0, feature.level});
    if (level >= feature.from) response.finalized_features.push_back({feature.name, feature.level, feature.level});
  }
  // Java clients ignore features that come with the unknown epoch, -1.
  response.finalized_features_epoch = std::max<int64_t>(image->applied.value(), 0);
  for (const auto& [name, finalized] : image->features) {
    response.finalized_features.push_back(
        {.name = name, .max_version_level = finalized, .min_version_level = finalized});
  }
  const bool named = context.version >= 3;
  if (named && !(is_software_name(request.client_software_name) && is_software_name(request.client_software_version))) {
    response.error_code = static_cast<int16_t>(ErrorCode::invalid_request);
  } else if (!is_meant_for(request, image->cluster_id, services)) {
    response.error_code = static_cast<int16_t>(ErrorCode::rebootstrap_required);
  } else if (named && context.connection) {
    context.connection->software_name = request.client_software_name.substr(0, kSoftwareBytesMax);
    context.connection->software_version = request.client_software_version.substr(0, kSoftwareBytesMax);
  }
  reply.send(response);
}

void run_api_versions(RawRequest request) {
  const std::span<const Handler> handlers = request.services.handlers;
  const auto own = std::find_if(handlers.begin(), handlers.end(),
                                [&](const Handler& handler) { return handler.api == request.context.api; });
  if (own != handlers.end() && request.context.version > own->version_max) {
    // The version is newer than all supported ones: does not read the body, and answers with version 0, which every
    // client can read.
    ApiVersionsResponse response;
    response.error_code = static_cast<int16_t>(ErrorCode::unsupported_version);
    response.api_keys.push_back(range_of(*own));
    return Reply<ApiVersionsResponse>(std::move(request.reply)).send_as(response, 0);
  }
  run_typed<&handle_api_versions>(std::move(request));
}

}  // namespace millrace::server::handlers
