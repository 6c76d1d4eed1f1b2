#include "broker/protocol/messages/describe_configs.h"

#include <algorithm>

#include "broker/handlers/admin_reply.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/config/client_metrics_config.h"
#include "broker/metadata/config/group_config.h"
#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/image_store.h"
#include "broker/metadata/image/topic_name.h"
#include "broker/metadata/image/topic_owner.h"
#include "broker/security/security_config.h"
#include "broker/server/handler.h"
#include "broker/server/services.h"

namespace millrace::server::handlers {
namespace {

using metadata::BrokerConfigView;
using metadata::ClusterImage;
using metadata::EffectiveConfig;
using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;

constexpr int8_t kTopicResource = 2, kBrokerResource = 4, kClientMetricsResource = 16, kGroupResource = 32;

// A short request can ask for a huge response. One request may read the properties of all topics, and this many more.
constexpr size_t kExtraPropertiesMax = 300'000;
constexpr size_t kPropertyBytes = 128;  // a longer value of a subscription counts as several properties

int8_t wire_type(ConfigType type) {
  switch (type) {
    case ConfigType::boolean:
      return 1;
    case ConfigType::string:
      return 2;
    case ConfigType::int32:
      return 3;
    case ConfigType::int64:
      return 5;
    case ConfigType::float64:
      return 6;
    case ConfigType::list:
      return 7;
  }
  return 0;
}

Result<std::vector<EffectiveConfig>> describe_topic(const ClusterImage& image, const std::string& name,
                                                    const BrokerConfigView& broker) {
  TRY(metadata::check_topic_name(name));
  const metadata::TopicImage* topic = image.find_topic(name);
  if (topic == nullptr) return Error{Errc::unknown_topic_or_partition, "topic " + name};
  return metadata::describe_topic_config(image, topic->config, broker);
}

Result<std::vector<EffectiveConfig>> describe_broker(const ClusterImage& image, const std::string& name,
                                                     const BrokerConfigView& broker) {
  std::vector<EffectiveConfig> configs;
  if (name.empty()) {  // only values that are set for all brokers
    for (const auto& [key, value] : image.cluster_config) {
      const ConfigKey* known = find_config_key(broker.keys, key);
      if (known == nullptr) known = find_config_key(metadata::idle_config(), key);
      if (known == nullptr) continue;
      EffectiveConfig config = metadata::describe_broker_config(image, *known, broker);
      config.value = value;
      config.source = metadata::ConfigSource::default_broker;
      std::erase_if(config.synonyms,
                    [](const auto& synonym) { return synonym.source < metadata::ConfigSource::default_broker; });
      configs.push_back(std::move(config));
    }
    return configs;
  }
  if (name != std::to_string(broker.self.value())) {
    return Error{Errc::invalid_argument, "this is broker " + std::to_string(broker.self.value()) + ": ask broker '" +
                                             name + "' itself, or use '' for the defaults of all brokers"};
  }
  for (const std::span<const ConfigKey> keys : {broker.keys, metadata::idle_config()}) {
    for (const ConfigKey& key : keys) configs.push_back(metadata::describe_broker_config(image, key, broker));
  }
  return configs;
}

Result<std::vector<EffectiveConfig>> describe(const ClusterImage& image, int8_t type, const std::string& name,
                                              const BrokerConfigView& broker) {
  if (type == kTopicResource) return describe_topic(image, name, broker);
  if (type == kBrokerResource) return describe_broker(image, name, broker);
  if (type == kClientMetricsResource) {
    if (name.empty()) return Error{Errc::invalid_argument, "the name of the subscription is empty"};
    return metadata::describe_subscription_config(image.metric_subscription(name));
  }
  if (type == kGroupResource) {
    if (name.empty()) return Error{Errc::invalid_argument, "the group id is empty"};
    return metadata::describe_group_config(image, image.group_config(name), broker);
  }
  return Error{Errc::invalid_argument, "resource type " + std::to_string(type) + " has no configuration"};
}

std::string documentation_of(const EffectiveConfig& config) {
  std::string text(config.doc);
  if (config.idle.empty()) return text;
  return text.append(text.empty() ? "" : " ").append("The property has no effect: ").append(config.idle).append(".");
}

void add_config(auto& result, const EffectiveConfig& config, const DescribeConfigsRequest& request) {
  auto& out = result.configs.emplace_back();
  out.name = config.name;
  out.value = config.value;
  out.read_only = config.read_only;
  out.is_sensitive = security::is_secret(config.name);  // the configuration has no such value
  out.config_source = static_cast<int8_t>(config.source);
  out.is_default = config.source == metadata::ConfigSource::fallback;  // version 0 has only this flag
  out.config_type = wire_type(config.type);
  out.documentation = request.include_documentation ? std::optional(documentation_of(config)) : std::nullopt;
  if (!request.include_synonyms) return;
  for (const metadata::ConfigSynonymValue& synonym : config.synonyms) {
    auto& each = out.synonyms.emplace_back();
    each.name = synonym.name;
    each.value = synonym.value;
    each.source = static_cast<int8_t>(synonym.source);
  }
}

void add_owner(auto& result, const metadata::TopicImage& topic) {
  const auto owner = topic.config.find(metadata::kTopicOwner);
  const bool is_set = owner != topic.config.end();
  auto& out = result.configs.emplace_back();
  out.name = metadata::kTopicOwner;
  out.value = is_set ? owner->second : "";
  out.config_source = static_cast<int8_t>(is_set ? metadata::ConfigSource::topic : metadata::ConfigSource::fallback);
  out.is_default = !is_set;
  out.config_type = wire_type(ConfigType::string);
}

void handle_describe_configs(Services& services, RequestContext context, DescribeConfigsRequest request,
                             Reply<DescribeConfigsResponse> reply) {
  const metadata::ImagePointer image = services.images->load();
  DescribeConfigsResponse response;
  const size_t read_max = kExtraPropertiesMax + image->topics().size() * metadata::topic_config_table().size();
  size_t read = 0;
  const Access access(services, context);
  for (const auto& resource : request.resources) {
    auto& result = response.results.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    if (const auto denied =
            access.deny(on_config(Operation::describe_configs, resource.resource_type, resource.resource_name))) {
      denied->set(result);
      continue;
    }
    if (read >= read_max) {
      set_outcome(result, Error{Errc::invalid_argument, "too many resources in one request"});
      continue;
    }
    const auto configs = describe(*image, resource.resource_type, resource.resource_name, *services.broker);
    if (!configs) {
      set_outcome(result, configs.error());
      continue;
    }
    set_outcome(result, Unit{});
    read += configs->size();
    if (resource.resource_type == kClientMetricsResource) {
      for (const EffectiveConfig& config : *configs) read += config.value->size() / kPropertyBytes;
    }
    const auto& keys = resource.configuration_keys;
    for (const EffectiveConfig& config : *configs) {
      const bool wanted = !keys || keys->empty() || std::find(keys->begin(), keys->end(), config.name) != keys->end();
      if (wanted) add_config(result, config, request);
    }
    const bool wants_owner = keys && std::find(keys->begin(), keys->end(), metadata::kTopicOwner) != keys->end();
    if (wants_owner && resource.resource_type == kTopicResource && metadata::keeps_topic_owners(*image)) {
      add_owner(result, *image->find_topic(resource.resource_name));
    }
  }
  reply.send(response);
}

}  // namespace

void run_describe_configs(RawRequest request) { run_typed<&handle_describe_configs>(std::move(request)); }

}  // namespace millrace::server::handlers
