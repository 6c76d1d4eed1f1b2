#include "operator/lag/utilization.h"

#include <cstdlib>
#include <optional>
#include <string>

#include "operator/kube/time.h"

namespace millrace::lag {

Result<double> utilization_of(const kube::Object& cluster, Timestamp now) {
  const auto unknown = [&](const std::string& why) {
    return Error{Errc::io, "the utilization of " + cluster.key().to_string() + " is unknown: " + why};
  };
  const int64_t percent = cluster.number_at({"status", "load", "utilizationPercent"}, -1);
  if (percent < 0) return unknown("not all brokers report their usage");
  const std::optional<Timestamp> checked = kube::time_of(cluster.text_at({"status", "checkedAt"}));
  if (!checked || std::chrono::milliseconds(std::abs(now - *checked)) > kUtilizationAgeMax) {
    return unknown("no operator has checked the brokers in the last " + std::to_string(kUtilizationAgeMax.count()) +
                   " seconds");
  }
  return static_cast<double>(percent) / 100;
}

}  // namespace millrace::lag
