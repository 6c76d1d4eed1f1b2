#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>
#include <vector>

namespace millrace::coordinator {

enum class Assignor : uint8_t { uniform, range };
constexpr std::string_view to_string(Assignor assignor) { return assignor == Assignor::range ? "range" : "uniform"; }

// The values that the configuration of a single group can override.
struct ConsumerTimes {
  std::chrono::milliseconds session_timeout{45'000};
  std::chrono::milliseconds heartbeat_interval{5'000};
  std::chrono::milliseconds assignment_interval{100};
  friend bool operator==(const ConsumerTimes&, const ConsumerTimes&) = default;
};

// The properties group.consumer.* of coordinator_config.h, for groups of KIP-848.
struct ConsumerConfig {
  ConsumerTimes times;
  // Limits of a group's own values.
  ConsumerTimes times_min{.assignment_interval = std::chrono::seconds(0)};
  ConsumerTimes times_max{std::chrono::seconds(60), std::chrono::seconds(15), std::chrono::seconds(15)};
  std::chrono::milliseconds rebalance_heartbeat_interval{250};
  int32_t size_max = INT32_MAX;
  std::vector<Assignor> assignors{Assignor::uniform, Assignor::range};  // never empty
  bool may_upgrade = true;                                              // a classic group with members
  bool may_downgrade = true;  // a group in which only classic members are left
  friend bool operator==(const ConsumerConfig&, const ConsumerConfig&) = default;
};

}  // namespace millrace::coordinator
