#pragma once

#include <string>
#include <string_view>

#include "operator/api/kafka_cluster.h"
#include "operator/plan/observed.h"

namespace millrace::plan {

// The brokers that are away for a restart. In a large cluster another broker of their rack may join them, so that a
// roll takes minutes instead of hours. A rack has one replica of a partition, so the others keep serving. The
// controller still decides about each broker.
class RestartGroup {
 public:
  // `holder`: of the operator's permits.
  RestartGroup(const api::KafkaCluster& cluster, std::string_view wanted_hash, std::string_view holder,
               const ClusterObserved& observed);

  // Whether one more may go. It may not if a broker is away for another reason, or before the first restarted broker
  // has shown that the new pod template works.
  bool is_open() const { return is_open_; }
  // Whether the broker is in the rack of those that are away.
  bool is_near(int32_t broker, const ClusterObserved& observed) const;

 private:
  bool is_open_ = false;
  std::string rack_;
};

}  // namespace millrace::plan
