#include "operator/plan/cluster/restart_group.h"

namespace millrace::plan {

namespace {

constexpr int32_t kBrokersMin = 6;  // in smaller clusters, each broker is a large part of the capacity
constexpr int32_t kAwayOneIn = 3;   // at most this part of the brokers is away

bool serves(const PodFacts* pod, const metadata::BrokerReport* broker) {
  return pod != nullptr && pod->is_ready && !pod->is_deleting && broker != nullptr && !broker->fenced &&
         broker->out_of_sync() == 0;
}

}  // namespace

RestartGroup::RestartGroup(const api::KafkaCluster& cluster, std::string_view wanted_hash, std::string_view holder,
                           const ClusterObserved& observed) {
  if (cluster.replicas < kBrokersMin || !observed.kafka.is_certain()) return;
  int32_t away = 0;
  bool is_proven = false;
  for (int32_t id = 0; id < cluster.replicas; ++id) {
    const PodFacts* const pod = observed.find_pod(id);
    const metadata::BrokerReport* const broker = observed.kafka.find(id);
    if (serves(pod, broker)) {
      is_proven = is_proven || pod->template_hash == wanted_hash;
      continue;
    }
    const bool is_ours = broker != nullptr && broker->is_permitted_to(holder);
    if (!is_ours || (pod != nullptr && !pod->trouble.empty())) return;
    if (away++ == 0) rack_ = broker->rack;
  }
  is_open_ = is_proven && away > 0 && away < cluster.replicas / kAwayOneIn;
}

bool RestartGroup::is_near(int32_t broker, const ClusterObserved& observed) const {
  const metadata::BrokerReport* const known = observed.kafka.find(broker);
  return known != nullptr && !rack_.empty() && known->rack == rack_;
}

}  // namespace millrace::plan
