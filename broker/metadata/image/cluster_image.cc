#include "broker/metadata/image/cluster_image.h"

#include <algorithm>

#include "broker/metadata/image/client_quotas.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/image/recovery.h"
#include "broker/metadata/image/tiers.h"
#include "broker/metadata/image/users.h"

namespace millrace::metadata {

const ListenerEndpoint* find_listener(const std::vector<ListenerEndpoint>& listeners, std::string_view name) {
  const auto found = std::find_if(listeners.begin(), listeners.end(),
                                  [&](const ListenerEndpoint& each) { return each.listener == name; });
  return found == listeners.end() ? nullptr : &*found;
}

const ListenerEndpoint* BrokerImage::endpoint(std::string_view listener) const {
  const ListenerEndpoint* const started = find_listener(listeners, listener);
  return started != nullptr ? started : find_listener(added_listeners, listener);
}

const TopicImage* ClusterImage::find_topic(std::string_view name) const {
  const auto* const found = topics_->find(name);
  return found == nullptr ? nullptr : found->get();
}

const TopicImage* ClusterImage::find_topic(const Uuid& id) const {
  const auto* const found = topics_by_id_->find(id);
  return found == nullptr ? nullptr : found->get();
}

const PartitionImage* ClusterImage::find_partition(std::string_view topic, PartitionIndex index) const {
  const TopicImage* image = find_topic(topic);
  if (image == nullptr || index.value() < 0 || static_cast<size_t>(index.value()) >= image->partitions.size()) {
    return nullptr;
  }
  return &image->partitions[static_cast<size_t>(index.value())];
}

const BrokerImage* ClusterImage::find_broker(BrokerId id) const {
  const auto found = brokers.find(id);
  return found == brokers.end() ? nullptr : &found->second;
}

namespace {

const ConfigValues& values_in(const GroupConfigs* configs, std::string_view name) {
  static const ConfigValues kNone;
  const ConfigValues* const found = configs != nullptr ? configs->find(name) : nullptr;
  return found == nullptr ? kNone : *found;
}

}  // namespace

const ConfigValues& ClusterImage::group_config(std::string_view group) const {
  return values_in(group_configs.get(), group);
}

const ConfigValues& ClusterImage::metric_subscription(std::string_view name) const {
  return values_in(metric_subscriptions.get(), name);
}

bool PartitionImage::seeks_longest_log() const {
  const auto is_lost = [this](BrokerId id) {
    return std::find(last_known_elr.begin(), last_known_elr.end(), id) != last_known_elr.end();
  };
  return leader == kNoBroker && !isr.empty() && std::all_of(isr.begin(), isr.end(), is_lost);
}

size_t PartitionImage::in_sync_needed(int32_t min_insync) const {
  const auto is_old = [this](BrokerId id) { return std::find(adding.begin(), adding.end(), id) == adding.end(); };
  const auto old = static_cast<size_t>(std::count_if(replicas.begin(), replicas.end(), is_old));
  return std::min(static_cast<size_t>(std::max(min_insync, 1)), std::max<size_t>(old, 1));
}

std::vector<BrokerId> ClusterImage::alive_brokers() const {
  std::vector<BrokerId> alive;
  for (const auto& [id, broker] : brokers) {
    if (!broker.fenced) alive.push_back(id);
  }
  return alive;
}

size_t ClusterImage::placeable_brokers() const {
  return static_cast<size_t>(
      std::count_if(brokers.begin(), brokers.end(), [](const auto& each) { return each.second.takes_replicas(); }));
}

bool operator==(const ClusterImage& a, const ClusterImage& b) {
  if (tiers_of(a) != tiers_of(b) || recovery_of(a) != recovery_of(b) || mirrors_of(a) != mirrors_of(b)) return false;
  const auto same_topic = [](const auto& one, const auto& other) {
    return one.first == other.first && (one.second == other.second || *one.second == *other.second);
  };
  const auto same = [](const auto& one, const auto& other) {
    return std::equal(one.begin(), one.end(), other.begin(), other.end());
  };
  const bool same_quotas = a.quotas && b.quotas ? same(a.quotas->entities, b.quotas->entities) : a.quotas == b.quotas;
  const auto same_map = [&](const auto& one, const auto& other) {
    return one && other ? same(*one, *other) : one == other;
  };
  const bool same_configs =
      same_map(a.group_configs, b.group_configs) && same_map(a.metric_subscriptions, b.metric_subscriptions);
  const bool same_acls = a.acls && b.acls ? same(a.acls->all, b.acls->all) : a.acls == b.acls;
  const bool same_users = a.users && b.users
                              ? a.users->secret == b.users->secret && same(a.users->by_name, b.users->by_name) &&
                                    same(a.users->tokens, b.users->tokens)
                              : a.users == b.users;
  return same_quotas && same_configs && same_acls && same_users && a.applied == b.applied &&
         a.cluster_id == b.cluster_id && a.controller == b.controller && a.features == b.features &&
         a.brokers == b.brokers && a.cluster_config == b.cluster_config && a.broker_config == b.broker_config &&
         a.permits == b.permits && a.voters == b.voters && a.next_producer_id == b.next_producer_id &&
         std::equal(a.topics_->begin(), a.topics_->end(), b.topics_->begin(), b.topics_->end(), same_topic) &&
         std::equal(a.topics_by_id_->begin(), a.topics_by_id_->end(), b.topics_by_id_->begin(), b.topics_by_id_->end(),
                    same_topic);
}

bool is_internal_topic(std::string_view name) { return name == kOffsetsTopic || name == kTransactionsTopic; }

std::vector<TopicChange> TopicChanges::between(const ClusterImage& before, const ClusterImage& now) {
  std::vector<TopicChange> changes;
  if (before.topics_ == now.topics_) return changes;
  using Pointer = std::shared_ptr<const TopicImage>;
  Topics::compare(*before.topics_, *now.topics_, [&](const Pointer* old, const Pointer* next) {
    const bool is_same = old != nullptr && next != nullptr && (*old)->id == (*next)->id;
    if (is_same) return changes.push_back({*old, *next});
    if (old != nullptr) changes.push_back({*old, nullptr});
    if (next != nullptr) changes.push_back({nullptr, *next});
  });
  return changes;
}

bool broker_config_differs(const ClusterImage& before, const ClusterImage& now, BrokerId broker) {
  if (before.cluster_config != now.cluster_config) return true;
  static const ConfigValues kNone;
  const auto of = [&](const ClusterImage& image) -> const ConfigValues& {
    const auto found = image.broker_config.find(broker);
    return found == image.broker_config.end() ? kNone : found->second;
  };
  return of(before) != of(now);
}

}  // namespace millrace::metadata
