#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/kafka_cluster.h"
#include "operator/api/kafka_mirror.h"
#include "operator/controller/engine/kind.h"
#include "operator/plan/mirrors/mirror_report.h"
#include "operator/plan/observed.h"

namespace millrace::controller {

// Why the cluster does not allow this mirror of a tenant to copy; "" if it does, or if no tenant owns the mirror.
std::string why_mirror_must_pause(const plan::MirrorReport& mirror, const api::KafkaCluster& cluster);

// Why the mirror cannot be created, if its tenant has too many of `all`. The controller also counts concurrent
// requests.
std::optional<plan::Condition> lack_of_room(const api::KafkaMirror& mirror, const std::vector<plan::MirrorReport>& all);

// Pauses the mirrors of namespaces that have lost their permission or a prefix. It works from the brokers' list,
// because a tenant can make its KafkaMirror invalid, or delete it without the finalizer.
//
// The pause also releases the mirror. That tells it from the pause of an administrator: a KafkaMirror that is admitted
// and valid adopts the mirror with the current prefixes, and resumes it.
class TenantMirrors {
 public:
  static constexpr std::chrono::seconds kRetry{5};
  // An update with the former prefixes may still be waiting for its source during the first check.
  static constexpr std::chrono::minutes kSecondCheck{1};

  // Checks the mirrors twice for each generation of the cluster, and repeats a check that fails. A failure is only
  // logged. Returns whether a retry is pending.
  bool check(const Services& services, const api::KafkaCluster& cluster, const plan::ClusterObserved& observed);

 private:
  int64_t generation_ = -1;
  int checks_left_ = 0;
  TimePoint due_at_{};
  bool has_failed_ = false;
};

}  // namespace millrace::controller
