#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "operator/connect/connectors/observed_group.h"

namespace millrace::kafka_connect {

inline constexpr std::string_view kConnectorFinalizer = "millrace.dev/connector";
inline constexpr std::chrono::seconds kPollInterval{10};  // Kafka Connect has no watch.

// Write the finalizer and the status before sending the change. These invariants then hold at any point:
// - A connector is changed or deleted only by the resource that has its name in status.name.
// - Offsets are deleted only with deletionPolicy DeleteWithOffsets, and never together with a namespace or the CRD.
//   They stay if another sink uses the same consumer group.
// - The count of automatic restarts is never too low.
struct Decision {
  bool has_finalizer = false;
  api::KafkaConnectorStatus status;
  plan::Condition ready;
  std::optional<Change> change;
  std::vector<plan::Note> notes;
  Duration check_again = kPollInterval;
};

// Pure.
Decision decide(const Declared& declared, const ObservedGroup& observed, const Attempts& attempts,
                const Redactor& redactor);

}  // namespace millrace::kafka_connect
