#include "broker/protocol/messages/list_config_resources.h"

#include <algorithm>
#include <array>

#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/image_store.h"
#include "broker/protocol/error_code.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using protocol::ErrorCode;
using protocol::ListConfigResourcesRequest;
using protocol::ListConfigResourcesResponse;

constexpr int8_t kTopic = 2, kBroker = 4, kBrokerLogger = 8, kClientMetrics = 16, kGroup = 32;
constexpr std::array kKnown{kTopic, kBroker, kBrokerLogger, kClientMetrics, kGroup};

// Version 0 lists resources of client metrics only.
void handle_list_config_resources(Services& services, RequestContext context, ListConfigResourcesRequest request,
                                  Reply<ListConfigResourcesResponse> reply) {
  if (const auto denied = Access(services, context).deny(on_cluster(Operation::describe_configs))) {
    return reply.send(denied->as<ListConfigResourcesResponse>());
  }
  ListConfigResourcesResponse response;
  const std::vector<int8_t>& types = request.resource_types;
  const auto is_known = [](int8_t type) { return std::find(kKnown.begin(), kKnown.end(), type) != kKnown.end(); };
  if (!std::all_of(types.begin(), types.end(), is_known)) {
    response.error_code = protocol::wire(ErrorCode::unsupported_version);
    return reply.send(response);
  }
  const auto is_wanted = [&](int8_t type) {
    if (context.version == 0) return type == kClientMetrics;
    return types.empty() || std::find(types.begin(), types.end(), type) != types.end();
  };
  const auto add = [&](std::string name, int8_t type) {
    auto& resource = response.config_resources.emplace_back();
    resource.resource_name = std::move(name);
    resource.resource_type = type;
  };
  const metadata::ImagePointer image = services.images->load();
  if (is_wanted(kTopic)) {
    for (const auto& [name, topic] : image->topics()) add(name, kTopic);
  }
  if (is_wanted(kBroker)) {
    for (const auto& [id, broker] : image->brokers) add(std::to_string(id.value()), kBroker);
  }
  if (is_wanted(kClientMetrics) && image->metric_subscriptions) {
    for (const auto& [name, values] : *image->metric_subscriptions) add(name, kClientMetrics);
  }
  if (is_wanted(kGroup) && image->group_configs) {
    for (const auto& [group, values] : *image->group_configs) add(group, kGroup);
  }
  reply.send(response);
}

}  // namespace

void run_list_config_resources(RawRequest request) { run_typed<&handle_list_config_resources>(std::move(request)); }

}  // namespace millrace::server::handlers
