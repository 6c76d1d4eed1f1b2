#include "operator/plan/cluster/cluster_usage.h"

#include <algorithm>
#include <cmath>

#include "operator/api/quantity.h"

namespace millrace::plan {
namespace {

using metadata::BrokerReport;
using metadata::UsageRates;

constexpr double kPercentMax = 10'000;  // where no limit is enforced, usage can exceed the capacity

// Kubernetes enforces the limit, and brokers know it. On the local backend, only the operator does.
double cpu_percent(const api::KafkaCluster& cluster, const UsageRates& rates) {
  const double reported = rates.cpu_permille / 10.0;
  if (!cluster.resources || !cluster.resources->limits.contains("cpu")) return reported;
  const Result<double> cpus = api::cpus_of(cluster.resources->limits.at("cpu"));
  return cpus && *cpus > 0 ? std::clamp(rates.cpu_millicores / (10 * *cpus), reported, kPercentMax) : reported;
}

UsageRates minute_of(const BrokerReport& broker) {
  return broker.load.minute.value_or(UsageRates{.cpu_permille = broker.load.cpu_permille});
}

// Data of others on a shared disk only takes away from the capacity. Older brokers do not report the size of their
// logs, but a claim has no other data.
double disk_percent(const api::KafkaCluster& cluster, const metadata::BrokerLoad& load) {
  if (load.disk_used_bytes == 0 && load.disk_free_bytes == 0) return 0;
  const bool is_own_volume = cluster.storage.type == api::StorageType::persistent_claim;
  const auto own = static_cast<double>(load.log_bytes.value_or(is_own_volume ? load.disk_used_bytes : 0));
  return own > 0 ? 100 * own / (own + static_cast<double>(load.disk_free_bytes)) : 0;
}

using Brokers = std::vector<const BrokerReport*>;

Brokers brokers_up(const KafkaFacts& kafka, std::string_view rack = "") {
  Brokers up;
  for (const BrokerReport& broker : kafka.brokers) {
    if (!broker.fenced && (rack.empty() || broker.rack == rack)) up.push_back(&broker);
  }
  return up;
}

// The averages are the sums divided by `sharers`.
template <class OfBroker>
Usage summed(Resource resource, const Brokers& brokers, size_t sharers, OfBroker of) {
  Usage usage{.resource = resource};
  for (const BrokerReport* const broker : brokers) {
    const double minute = of(*broker, minute_of(*broker));
    usage.mean += minute;
    if (broker->load.recent && usage.is_load()) usage.recent += of(*broker, *broker->load.recent);
    if (minute <= usage.peak) continue;
    usage.peak = minute;
    usage.busiest = broker->id;
  }
  const auto count = static_cast<double>(std::max<size_t>(1, sharers));
  usage.mean /= count;
  usage.recent /= count;
  return usage;
}

std::vector<Usage> shared_usage(const api::KafkaCluster& cluster, const Brokers& brokers, size_t sharers) {
  std::vector<Usage> all;
  const auto add = [&](Resource resource, auto of) { all.push_back(summed(resource, brokers, sharers, of)); };
  add(Resource::cpu, [&](const BrokerReport&, const UsageRates& rates) { return cpu_percent(cluster, rates); });
  if (const Result<double> capacity = api::bytes_of(cluster.autoscaling ? cluster.autoscaling->network_capacity : "")) {
    add(Resource::network, [&](const BrokerReport&, const UsageRates& rates) {
      return std::min(kPercentMax,
                      100 * static_cast<double>(std::max(rates.received_bytes, rates.sent_bytes)) / *capacity);
    });
  }
  add(Resource::disk,
      [&](const BrokerReport& broker, const UsageRates&) { return disk_percent(cluster, broker.load); });
  add(Resource::partitions,
      [](const BrokerReport& broker, const UsageRates&) { return static_cast<double>(broker.counts.replicas); });
  return all;
}

// The share of the brokers' traffic that clients cause. The load of partitions includes their replication, but not the
// copying of new replicas.
double share_of_clients(const KafkaFacts& kafka, std::optional<UsageRates> metadata::BrokerLoad::*period) {
  if (kafka.replicas_being_added == 0) return 1;
  if (is_load_obscured(kafka)) return 0;
  double load = 0, traffic = 0;
  for (const BrokerReport& broker : kafka.brokers) {
    load += static_cast<double>(broker.partition_load.value_or(0));
    const UsageRates rates = (broker.load.*period).value_or(UsageRates());
    if (!broker.fenced) traffic += static_cast<double>(rates.received_bytes + rates.sent_bytes);
  }
  return load < traffic ? load / traffic : 1;
}

// A replica that is moving counts on two brokers.
double share_of_lasting_replicas(const KafkaFacts& kafka) {
  double replicas = 0;
  for (const BrokerReport& broker : kafka.brokers) replicas += broker.counts.replicas;
  return replicas > kafka.replicas_being_added ? 1 - kafka.replicas_being_added / replicas : 1;
}

bool is_possible(const std::optional<UsageRates>& rates) {
  constexpr uint64_t kBytesMax = 1'000'000'000'000;
  return !rates || (rates->cpu_permille >= 0 && rates->cpu_permille <= 1000 && rates->cpu_millicores >= 0 &&
                    rates->received_bytes <= kBytesMax && rates->sent_bytes <= kBytesMax);
}

int32_t rounded(double percent) { return static_cast<int32_t>(std::lround(percent)); }

}  // namespace

std::string why_usage_is_unknown(const KafkaFacts& kafka) {
  if (!kafka.is_certain() || brokers_up(kafka).empty()) return "the CPU usage of the cluster is unknown";
  for (const BrokerReport& broker : kafka.brokers) {
    if (broker.fenced) continue;
    const metadata::BrokerLoad& load = broker.load;
    if (load.cpu_permille < 0) return "the CPU usage of " + name_of(broker.id) + " is unknown";
    if (load.cpu_permille > 1000 || !is_possible(load.minute) || !is_possible(load.recent)) {
      return name_of(broker.id) + " reports an impossible usage";
    }
  }
  return "";
}

std::vector<Usage> usage_of(const api::KafkaCluster& cluster, const KafkaFacts& kafka) {
  const Brokers up = brokers_up(kafka);
  return shared_usage(cluster, up, up.size());
}

std::vector<Usage> demand_of(const api::KafkaCluster& cluster, const KafkaFacts& kafka, int32_t brokers,
                             std::string_view rack) {
  const Brokers up = brokers_up(kafka, rack);
  const auto sharers = std::ranges::count_if(up, [&](const BrokerReport* one) { return one->id.value() < brokers; });
  std::vector<Usage> all = shared_usage(cluster, up, static_cast<size_t>(sharers));
  const double of_clients = share_of_clients(kafka, &metadata::BrokerLoad::minute);
  for (Usage& usage : all) {
    if (usage.resource == Resource::partitions) usage.mean *= share_of_lasting_replicas(kafka);
    if (!usage.is_load()) continue;
    usage.mean *= of_clients;
    usage.peak *= of_clients;
    usage.recent *= share_of_clients(kafka, &metadata::BrokerLoad::recent);
  }
  return all;
}

bool is_load_obscured(const KafkaFacts& kafka) {
  const auto reports_load = [](const BrokerReport& broker) { return broker.partition_load.has_value(); };
  return kafka.replicas_being_added > 0 && std::ranges::none_of(kafka.brokers, reports_load);
}

std::optional<api::LoadStatus> load_status(const api::KafkaCluster& cluster, const KafkaFacts& kafka) {
  if (!why_usage_is_unknown(kafka).empty()) return std::nullopt;
  api::LoadStatus status{.resource = "cpu"};
  for (const Usage& usage : usage_of(cluster, kafka)) {
    if (usage.resource == Resource::partitions || rounded(usage.mean) <= status.utilization_percent) continue;
    status.utilization_percent = rounded(usage.mean);
    status.resource = usage.resource == Resource::cpu ? "cpu" : (usage.resource == Resource::disk ? "disk" : "network");
  }
  for (const BrokerReport& broker : kafka.brokers) {
    if (broker.fenced) continue;
    api::BrokerLoadStatus& row = status.brokers.emplace_back();
    row = {.id = broker.id.value(), .cpu_percent = rounded(cpu_percent(cluster, minute_of(broker)))};
    if (broker.load.log_bytes) row.log_bytes = static_cast<int64_t>(*broker.load.log_bytes);
    if (!broker.load.minute) continue;
    row.received_bytes = static_cast<int64_t>(broker.load.minute->received_bytes);
    row.sent_bytes = static_cast<int64_t>(broker.load.minute->sent_bytes);
  }
  return status;
}

}  // namespace millrace::plan
