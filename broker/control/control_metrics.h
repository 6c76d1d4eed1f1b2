#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <variant>

#include "broker/base/metrics.h"
#include "broker/control/controller_calls.h"

namespace millrace::control {

// In the order of ControllerCall.
inline constexpr std::array<std::string_view, std::variant_size_v<ControllerCall>> kCallNames{
    "register_broker",
    "broker_heartbeat",
    "alter_partition",
    "allocate_producer_ids",
    "ensure_offsets_topic",
    "create_topic_by_name",
    "forwarded_request",
    "may_stop",
    "release_permit",
    "drain_leadership",
    "decommission",
    "cancel_decommission",
    "rebalance",
    "plan_moves",
    "unregister_broker",
    "describe_cluster",
    "ensure_transactions_topic",
    "broker_request",
    "preview_balance",
    "commit_remote_log",
    "forget_tier"};

// The outcome of a call to the controller, in the order of the names below.
enum class CallOutcome : uint8_t { answered, refused, timed_out };
inline constexpr std::array<std::string_view, 3> kCallOutcomes{
    "answered",
    "refused",    // the controller returned an error
    "timed_out",  // no controller was found, or it did not answer in time
};

// Counters of a broker's cluster membership, and of the controller while it runs here. app/ names and exports them.
struct ControlMetrics {
  Counter heartbeats;         // answered heartbeats
  Counter failed_heartbeats;  // unanswered or refused heartbeats
  std::array<Counter, kCallOutcomes.size()> calls;
  Counter call_retries;  // repeated attempts of calls

  // Time that the controller on this broker takes for each call, from arrival to answer, including the commit.
  std::array<DurationHistogram, kCallNames.size()> served;
};

}  // namespace millrace::control
