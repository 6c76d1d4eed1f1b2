#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/base/config_table.h"
#include "broker/metadata/config/topic_config.h"

namespace millrace::metadata {

inline constexpr ConfigKey kBalancingMode{
    .name = "millrace.balancing.mode",
    .type = ConfigType::string,
    .fallback = "off",
    .valid = "off,advise,leaders,auto",
    .dynamic = true,
    .doc =
        "What the controller does about uneven load: nothing (off), report the moves that it would make (advise), "
        "even out the numbers of leaders without copying data (leaders), or move leaders and replicas (auto)."};
inline constexpr ConfigKey kBalancingAfterSeconds{
    .name = "millrace.balancing.after.seconds",
    .type = ConfigType::int32,
    .fallback = "300",
    .min = 0,
    .max = 86'400,
    .dynamic = true,
    .doc =
        "Time in seconds for which an imbalance must last before the controller moves partitions. It waits at most 30 "
        "seconds while a broker's CPU is saturated, and 3 seconds before it fills a new broker."};
inline constexpr ConfigKey kBalancingThresholdPercent{
    .name = "millrace.balancing.threshold.percent",
    .type = ConfigType::int32,
    .fallback = "10",
    .min = 2,
    .max = 100,
    .dynamic = true,
    .doc =
        "Percentage by which a broker's load may exceed the mean before the cluster counts as imbalanced. Disk usage "
        "may exceed the mean by twice this percentage."};
inline constexpr ConfigKey kBalancingCooldownSeconds{
    .name = "millrace.balancing.cooldown.seconds",
    .type = ConfigType::int32,
    .fallback = "1800",
    .min = 1,
    .max = 604'800,
    .dynamic = true,
    .doc =
        "Time in seconds for which the balancer leaves a partition alone after it has moved. If brokers are added or "
        "removed, this still applies to partitions that a user has reassigned, but not to others."};
inline constexpr ConfigKey kBalancingMovesMax{
    .name = "millrace.balancing.max.concurrent.moves",
    .type = ConfigType::int32,
    .fallback = "20",
    .min = 1,
    .max = 1'000,
    .dynamic = true,
    .doc = "The balancer starts no reassignment while this number of partitions are being reassigned."};
inline constexpr ConfigKey kDemotedBrokers{
    .name = "millrace.balancing.demoted.brokers",
    .type = ConfigType::list,
    .fallback = "",
    .dynamic = true,
    .doc = "IDs of brokers that keep their replicas, but lead only the partitions that no other broker can lead."};

std::vector<BrokerId> demoted_brokers(const ClusterImage& image, const BrokerConfigView& controller);

enum class BalancingMode : uint8_t { off, advise, leaders, automatic };
std::string_view to_string(BalancingMode mode);  // the value of kBalancingMode
std::optional<BalancingMode> balancing_mode_of(std::string_view text);

struct BalancingSettings {
  BalancingMode mode = BalancingMode::off;
  std::chrono::seconds after{0};
  std::chrono::seconds cooldown{0};
  double threshold = 0;  // a share
  int32_t moves_max = 0;

  bool moves() const { return mode == BalancingMode::leaders || mode == BalancingMode::automatic; }
};
BalancingSettings balancing_settings(const ClusterImage& image, const BrokerConfigView& config);

bool opts_out_of_balancing(const TopicImage& topic);

}  // namespace millrace::metadata
