#pragma once

#include <array>
#include <cstdint>

#include "broker/base/metrics.h"

namespace millrace::objects {

enum class Operation : uint8_t { put, get, list, remove };
inline constexpr std::array kOperationNames{"put", "get", "list", "delete"};

struct ObjectMetrics {
  struct OfOperation {
    Counter requests;  // each retry counts
    Counter failed_requests;
    DurationHistogram durations;
  };
  std::array<OfOperation, kOperationNames.size()> operations;
  Counter sent_bytes;
  Counter received_bytes;
  Counter credential_failures;

  OfOperation& of(Operation operation) { return operations[static_cast<size_t>(operation)]; }
};

}  // namespace millrace::objects
