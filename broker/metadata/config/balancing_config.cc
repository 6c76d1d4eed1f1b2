#include "broker/metadata/config/balancing_config.h"

#include <array>

#include "broker/base/numbers.h"

namespace millrace::metadata {
namespace {

constexpr std::array<std::string_view, 4> kModeNames{"off", "advise", "leaders", "auto"};

}  // namespace

std::string_view to_string(BalancingMode mode) { return kModeNames.at(static_cast<size_t>(mode)); }

std::optional<BalancingMode> balancing_mode_of(std::string_view text) {
  for (size_t i = 0; i < kModeNames.size(); ++i) {
    if (kModeNames[i] == text) return static_cast<BalancingMode>(i);
  }
  return std::nullopt;
}

std::vector<BrokerId> demoted_brokers(const ClusterImage& image, const BrokerConfigView& controller) {
  std::vector<BrokerId> ids;
  for (const std::string& item : split_list(effective_broker_config(image, kDemotedBrokers, controller))) {
    if (const std::optional<int32_t> id = parse_number<int32_t>(item)) ids.emplace_back(*id);
  }
  return ids;
}

BalancingSettings balancing_settings(const ClusterImage& image, const BrokerConfigView& controller) {
  BrokerConfigView config = controller;
  config.self = kNoBroker;  // a dynamic value for one broker would apply only while that broker is the controller
  const auto number = [&](const ConfigKey& key) { return effective_broker_int(image, key, config); };
  return {
      .mode = balancing_mode_of(effective_broker_config(image, kBalancingMode, config)).value_or(BalancingMode::off),
      .after = std::chrono::seconds(number(kBalancingAfterSeconds)),
      .cooldown = std::chrono::seconds(number(kBalancingCooldownSeconds)),
      .threshold = static_cast<double>(number(kBalancingThresholdPercent)) / 100,
      .moves_max = static_cast<int32_t>(number(kBalancingMovesMax))};
}

bool opts_out_of_balancing(const TopicImage& topic) {
  const auto found = topic.config.find(topic_config::kBalancingEnable);
  return found != topic.config.end() && found->second == "false";
}

}  // namespace millrace::metadata
