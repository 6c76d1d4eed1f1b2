#include <algorithm>
#include <set>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/metadata/config/added_listeners.h"
#include "broker/metadata/config/balancing_config.h"
#include "broker/metadata/config/client_metrics_config.h"
#include "broker/metadata/config/connection_overrides.h"
#include "broker/metadata/config/group_config.h"
#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/config/min_insync.h"
#include "broker/metadata/config/rack_networks.h"
#include "broker/metadata/controller/config_level.h"
#include "broker/metadata/controller/mirror_decisions.h"
#include "broker/metadata/controller/schema_decisions.h"
#include "broker/metadata/controller/tier_decisions.h"
#include "broker/metadata/image/bucket_folder.h"
#include "broker/metadata/image/earlier_backup.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/level_in_use.h"
#include "broker/metadata/image/listener.h"
#include "broker/metadata/image/topic_name.h"
#include "broker/metadata/image/topic_owner.h"
#include "broker/metadata/state/accepted_loss.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {
namespace {

// The current configuration of one resource, and the check for its values.
struct Subject {
  ConfigResourceType type;
  const ClusterImage& image;
  const BrokerConfigView& broker;  // the controller's
  const ConfigValues* current = nullptr;
  const BrokerImage* one_broker = nullptr;  // null unless the resource is a single broker
};

const ConfigValues kNothing;

// Controllers write these entries, and clients do not change them.
bool is_hidden(std::string_view name) {
  return name == kMinInsyncOfController || name == kAcceptedLoss || name == kLevelInUse || name == kTierId ||
         name == kFirstEpoch || name == kRestoreId || name == kTrashByDefault || name == kBucketFolder ||
         name == kEarlierBackup || name == kCopyId || name == kCopyTruncations;
}

Result<Subject> find_subject(const ClusterImage& image, const ConfigResource& resource,
                             const DecisionContext& context) {
  const auto type = static_cast<ConfigResourceType>(resource.type);
  if (type == ConfigResourceType::topic) {
    if (resource.name.empty()) return Error{Errc::invalid_argument, "the topic name is empty"};
    TRY(check_topic_name(resource.name));
    const TopicImage* topic = image.find_topic(resource.name);
    if (topic == nullptr) return Error{Errc::unknown_topic_or_partition, "topic " + resource.name};
    return Subject{type, image, context.config, &topic->config};
  }
  if (type == ConfigResourceType::group) {
    TRY(require_level(image, kConsumerGroupsLevel, "configurations of groups"));
    if (resource.name.empty() || resource.name.size() > kGroupConfigTextBytesMax) {
      return Error{Errc::invalid_argument,
                   "the group id must have 1 to " + std::to_string(kGroupConfigTextBytesMax) + " bytes"};
    }
    return Subject{type, image, context.config, &image.group_config(resource.name)};
  }
  if (type == ConfigResourceType::client_metrics) {
    TRY(require_level(image, kClientMetricsLevel, "subscriptions to client metrics"));
    if (resource.name.empty() || resource.name.size() > kSubscriptionTextBytesMax) {
      return Error{Errc::invalid_argument,
                   "the name of a subscription must have 1 to " + std::to_string(kSubscriptionTextBytesMax) + " bytes"};
    }
    return Subject{type, image, context.config, &image.metric_subscription(resource.name)};
  }
  if (type != ConfigResourceType::broker) {
    return Error{Errc::invalid_argument,
                 "configurations of resource type " + std::to_string(resource.type) + " cannot be changed"};
  }
  if (resource.name.empty()) return Subject{type, image, context.config, &image.cluster_config};
  const int32_t id = parse_number<int32_t>(resource.name).value_or(-1);
  // The record stores the name as text, so only the canonical form is valid.
  if (id < 0 || std::to_string(id) != resource.name) {
    return Error{Errc::invalid_argument, "'" + resource.name + "' is not a broker id"};
  }
  const BrokerImage* const broker = image.find_broker(BrokerId{id});
  if (broker == nullptr) return Error{Errc::broker_not_registered, "broker " + resource.name};
  const auto found = image.broker_config.find(BrokerId{id});
  return Subject{type, image, context.config, found == image.broker_config.end() ? &kNothing : &found->second, broker};
}

const ConfigKey* find_key(const Subject& subject, std::string_view name) {
  if (subject.type == ConfigResourceType::client_metrics) return find_config_key(subscription_config_table(), name);
  if (subject.type == ConfigResourceType::group) {
    const GroupConfigKey* key = find_group_config(name);
    return key == nullptr ? nullptr : &key->key;
  }
  if (subject.type == ConfigResourceType::broker) {
    const ConfigKey* key = find_config_key(subject.broker.keys, name);
    return key != nullptr ? key : find_config_key(idle_config(), name);
  }
  const TopicConfigKey* key = find_topic_config(name);
  return key == nullptr ? nullptr : &key->key;
}

Result<std::string> normalize(const Subject& subject, const std::string& name, const std::string& value) {
  if (subject.type == ConfigResourceType::client_metrics) return normalize_subscription_config(name, value);
  if (subject.type == ConfigResourceType::group) {
    return normalize_group_config(subject.image, name, value, subject.broker);
  }
  if (subject.type == ConfigResourceType::topic) {
    if (name != kTopicOwner) return normalize_topic_config(name, value);
    if (value.size() <= kTopicOwnerBytesMax) return value;
    return Error{Errc::invalid_config, name + " must be the name of a namespace"};
  }
  const ConfigKey* key = find_key(subject, name);
  if (key == nullptr && name.starts_with("listener.name.")) {
    return Error{Errc::invalid_argument,
                 name + " cannot be changed while the broker runs. The broker reads changed files by itself"};
  }
  if (key == nullptr) {
    std::string words = "unknown broker configuration " + name;
    const std::string_view near = nearest_config_name(subject.broker.keys, name);
    if (!near.empty()) words += "; did you mean " + std::string(near) + "?";
    return Error{Errc::invalid_config, std::move(words)};
  }
  if (!key->dynamic) {
    return Error{Errc::invalid_argument, name + " cannot be changed while the broker runs"};
  }
  if (subject.one_broker == nullptr && (name == kRack.name || name == kAdvertisedListeners.name ||
                                        name == kListenersName || name == kListenerProtocolsName)) {
    return Error{Errc::invalid_config, name + " can be set for a single broker only: specify the broker id"};
  }
  if (subject.one_broker != nullptr && (name == topic_config::kMinInsyncReplicas || name == kDemotedBrokers.name)) {
    return Error{Errc::invalid_config,
                 name + " can be set for all brokers together only, because leader elections depend on it"};
  }
  if (name == kListenersName || name == kListenerProtocolsName) {
    TRY(require_level(subject.image, kAddedListenersLevel, "changes of listeners"));
  }
  const auto is_id = [](const std::string& item) { return parse_number<int32_t>(item).value_or(-1) >= 0; };
  if (name == kDemotedBrokers.name && !std::ranges::all_of(split_list(value), is_id)) {
    return Error{Errc::invalid_config, name + " must be a list of broker IDs"};
  }
  if (name == kConnectionOverridesName) TRY(parse_connection_overrides(value));
  if (is_rack_networks_property(name)) TRY(parse_rack_networks(name, value));
  TRY_ASSIGN(std::string normalized, normalize_config(*key, value));
  for (const GroupConfigKey& of_groups : group_config_table()) {  // a default of groups has the limits of their values
    if (of_groups.synonym == name)
      TRY(normalize_group_config(subject.image, of_groups.key.name, value, subject.broker));
  }
  return normalized;
}

// Returns the current list, or the default if none is set, after the items of `change` are added or removed.
Result<std::string> edit_list(const Subject& subject, const ConfigChange& change, bool append) {
  const ConfigKey* key = find_key(subject, change.name);
  if (key == nullptr || key->type != ConfigType::list) {
    return Error{Errc::invalid_config,
                 change.name + " is not a list, so its value cannot be appended to or subtracted from"};
  }
  if ((change.name == kListenersName || change.name == kListenerProtocolsName) &&
      !subject.current->contains(change.name)) {
    return Error{Errc::invalid_config,
                 change.name + " is not set for this broker, and the controller does not know the broker's file: " +
                     "set the whole list"};
  }
  std::vector<std::string> items = config_list(*subject.current, *key);
  for (const std::string& item : split_list(*change.value)) {
    if (!append) {
      std::erase(items, item);
    } else if (std::find(items.begin(), items.end(), item) == items.end()) {
      items.push_back(item);
    }
  }
  // The topic may inherit more policies from the brokers than the built-in default has.
  if (items.empty() && change.name == topic_config::kCleanupPolicy && !subject.current->contains(change.name)) {
    return Error{Errc::invalid_config, change.name + " is not set on the topic: set it instead of subtracting from it"};
  }
  std::string list = join(items, ",");
  if (append && list.size() > INT16_MAX)  // the limit of a string in Kafka's protocol
    return Error{Errc::invalid_config, change.name + " would be longer than 32767 bytes"};
  return list;
}

// Returns the key's value after the change; none: removed.
Result<std::optional<std::string>> outcome_of(const Subject& subject, const ConfigChange& change) {
  const auto operation = static_cast<ConfigOperation>(change.operation);
  switch (operation) {
    case ConfigOperation::remove:
      // Removing an unset key succeeds: tools remove all keys that they know, set or not.
      if (is_hidden(change.name)) TRY(normalize(subject, change.name, ""));
      return std::optional<std::string>();
    case ConfigOperation::set:
    case ConfigOperation::append:
    case ConfigOperation::subtract: {
      if (!change.value) return Error{Errc::invalid_argument, change.name + " has no value"};
      std::string value = *change.value;
      if (operation != ConfigOperation::set) {
        TRY_ASSIGN(value, edit_list(subject, change, operation == ConfigOperation::append));
      }
      TRY_ASSIGN(std::string normalized, normalize(subject, change.name, value));
      return std::optional<std::string>(std::move(normalized));
    }
  }
  return Error{Errc::invalid_argument, "configuration operation " + std::to_string(change.operation)};
}

// Checks that the broker has these listeners, and that clients can connect to the addresses.
Status check_advertised(const BrokerImage& broker, const ConfigValues& after) {
  const auto refused = [](const std::string& why) {
    return Error{Errc::invalid_config, std::string(kAdvertisedListeners.name) + ": " + why};
  };
  const std::vector<ListenerEndpoint> added = advertised_added_listeners(broker, after);
  for (const std::string& item : config_list(after, kAdvertisedListeners)) {
    const Result<ListenerEndpoint> told = parse_listener(item);
    if (!told) return refused(told.error().context);
    if (find_listener(broker.listeners, told->listener) == nullptr && find_listener(added, told->listener) == nullptr) {
      return refused(name_of(broker.id) + " has no listener " + told->listener);
    }
    if (is_any_address(told->host) || told->port == 0) return refused("clients cannot connect to " + item);
  }
  return ok();
}

// Values of one broker come first, then those of all brokers, then the controller's file.
Status check_connection_limits(const Subject& subject, const ConfigValues& after) {
  const auto value = [&](std::string_view name) {
    const ConfigValues* const of_all = subject.one_broker != nullptr ? &subject.image.cluster_config : nullptr;
    for (const ConfigValues* values : {&after, of_all, subject.broker.static_values}) {
      if (values != nullptr && values->contains(name)) return values->find(name)->second;
    }
    return std::string();
  };
  const auto limit = [&](std::string_view name) { return value(name) == "0" ? 0 : 1; };
  const ConnectionOverrides overrides = parse_connection_overrides(value(kConnectionOverridesName)).value_or({});
  if (!admits_no_client(limit("max.connections"), limit("max.connections.per.ip"), overrides)) return ok();
  return Error{Errc::invalid_config,
               "with a limit of 0 connections, no client could connect, not even to undo this. For no limit, delete "
               "the property. To admit only some addresses, list them in max.connections.per.ip.overrides"};
}

// Returns the resource's whole configuration after the changes. If one change is invalid, none is applied.
Result<ConfigValues> plan(const Subject& subject, const AlterConfigs::Item& item, bool replace) {
  ConfigValues after = *subject.current;
  if (replace) std::erase_if(after, [](const auto& one) { return !is_hidden(one.first) && one.first != kTopicOwner; });
  std::set<std::string_view> seen;
  for (const ConfigChange& change : item.changes) {
    if (!seen.insert(change.name).second) {
      return Error{Errc::invalid_argument, change.name + " is changed more than once"};
    }
    ConfigChange effective = change;
    if (replace) effective.operation = static_cast<int8_t>(ConfigOperation::set);
    TRY_ASSIGN(std::optional<std::string> value, outcome_of(subject, effective));
    if (value) {
      after[change.name] = std::move(*value);
    } else {
      after.erase(change.name);
    }
  }
  if (subject.type == ConfigResourceType::group) TRY(check_group_config(subject.image, after, subject.broker));
  if (subject.type == ConfigResourceType::topic) TRY(check_topic_config(after));
  const auto limits_connections = [](std::string_view name) { return name.starts_with("max.connections"); };
  if (subject.type == ConfigResourceType::broker &&
      (replace || std::any_of(seen.begin(), seen.end(), limits_connections))) {
    TRY(check_connection_limits(subject, after));
  }
  if (subject.one_broker == nullptr) return after;
  // A restart with other listeners can outdate these values. That must not block changes of other properties.
  if (seen.contains(kListenersName) || seen.contains(kListenerProtocolsName)) {
    const ConfigValues* const file = subject.broker.static_values;
    TRY(check_added_listeners(*subject.one_broker, after, file == nullptr ? kNothing : *file));
  }
  TRY(check_advertised(*subject.one_broker, after));
  return after;
}

// Updates the number of resources that have a configuration, unless it would exceed the limit.
Status count_resource(size_t& count, size_t limit, const char* kind, const ConfigValues& before,
                      const ConfigValues& after) {
  if (before.empty() && count >= limit) {
    return Error{Errc::policy_violation, "at most " + std::to_string(limit) + " " + kind + " can have a configuration"};
  }
  if (before.empty()) ++count;
  if (after.empty()) --count;
  return ok();
}

void add_difference(std::vector<machine::Record>& records, const ConfigResource& resource, const ConfigValues& before,
                    const ConfigValues& after) {
  for (const auto& [name, value] : before) {
    if (!after.contains(name)) add(records, ConfigRecord{resource.type, resource.name, name, std::nullopt});
  }
  for (const auto& [name, value] : after) {
    const auto found = before.find(name);
    if (found == before.end() || found->second != value) {
      add(records, ConfigRecord{resource.type, resource.name, name, value});
    }
  }
}

// Records a change of min.insync.replicas, because in-sync sets depend on it. See MinInsyncChangedRecord.
void add_min_insync_change(std::vector<machine::Record>& records, const ClusterImage& image,
                           const ConfigResource& resource, const ConfigValues& before, const ConfigValues& after) {
  const auto value_in = [](const ConfigValues& values) {
    const auto found = values.find(topic_config::kMinInsyncReplicas);
    return found == values.end() ? std::string() : found->second;
  };
  if (value_in(before) == value_in(after)) return;
  const bool of_topic = resource.type == static_cast<int8_t>(ConfigResourceType::topic);
  add(records, MinInsyncChangedRecord{of_topic ? image.find_topic(resource.name)->id : Uuid{}});
}

}  // namespace

void add_min_insync_of_controller(std::vector<machine::Record>& records, const ClusterImage& image,
                                  const BrokerConfigView& config) {
  const std::string_view fallback = find_topic_config(topic_config::kMinInsyncReplicas)->key.fallback;
  const auto value_in = [&](const ConfigValues& values, std::string_view name) {
    const auto found = values.find(name);
    return found == values.end() ? std::string(fallback) : found->second;
  };
  const ConfigValues& file = config.static_values == nullptr ? kNothing : *config.static_values;
  const std::string value = value_in(file, topic_config::kMinInsyncReplicas);
  if (value == value_in(image.cluster_config, kMinInsyncOfController)) return;
  add(records,
      ConfigRecord{static_cast<int8_t>(ConfigResourceType::broker), "", std::string(kMinInsyncOfController), value});
  add(records, MinInsyncChangedRecord{});
}

Decision<AlterConfigsReply> decide(const ClusterImage& image, const AlterConfigs& command,
                                   const DecisionContext& context) {
  Decision<AlterConfigsReply> decision;
  std::map<ConfigResource, int> mentions;
  for (const AlterConfigs::Item& item : command.resources) ++mentions[item.resource];
  size_t groups = image.group_configs ? image.group_configs->size() : 0;
  size_t subscriptions = image.metric_subscriptions ? image.metric_subscriptions->size() : 0;
  int16_t level = 0;
  const auto alter = [&](const AlterConfigs::Item& item) -> Status {
    if (mentions[item.resource] > 1) {
      return Error{Errc::invalid_argument, "the resource appears more than once in the request"};
    }
    TRY_ASSIGN(const Subject subject, find_subject(image, item.resource, context));
    TRY_ASSIGN(ConfigValues after, plan(subject, item, command.replace));
    const TopicImage* const topic =
        subject.type == ConfigResourceType::topic ? image.find_topic(item.resource.name) : nullptr;
    if (topic != nullptr) TRY(check_mirrored_config(image, *topic, after));
    if (topic != nullptr) TRY(check_schema_config(topic->name, topic->config, after, context.config));
    if (topic != nullptr) TRY(plan_tiering(image, topic, after, context));
    const ConfigValues& before = *subject.current;
    if (after == before) return ok();
    if (topic != nullptr && is_being_restored(*topic) && tier_id_of(after) != tier_id_of(before))
      return Error{Errc::invalid_config, "tiered storage cannot be enabled or disabled until the topic is restored"};
    if (subject.type == ConfigResourceType::group)
      TRY(count_resource(groups, kConfiguredGroupsMax, "groups", before, after));
    if (subject.type == ConfigResourceType::client_metrics)
      TRY(count_resource(subscriptions, kMetricSubscriptionsMax, "subscriptions", before, after));
    if (command.validate_only) return ok();
    for (const auto& value : after) level = std::max(level, config_level(subject.type, value.first));
    add_difference(decision.records, item.resource, before, after);
    add_min_insync_change(decision.records, image, item.resource, before, after);
    if (topic != nullptr) add_tiering_change(decision.records, image, topic, after);
    return ok();
  };
  for (const AlterConfigs::Item& item : command.resources) {
    decision.reply.resources.emplace_back(item.resource, alter(item));
  }
  // A topic of the same request may have recorded kTieringLevel, and the higher level must come last.
  std::vector<machine::Record> in_use;
  add_level_in_use(in_use, image, level);
  decision.records.insert(level < kTieringLevel ? decision.records.begin() : decision.records.end(), in_use.begin(),
                          in_use.end());
  return decision;
}

}  // namespace millrace::metadata
