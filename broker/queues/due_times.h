#pragma once

#include <optional>

#include "broker/protocol/record_batch.h"
#include "broker/queues/share_config.h"

namespace millrace::queues {

// These functions return the earliest time of a delivery, or 0 if it need not wait.

Timestamp due_by_fixed_delay(const Scheduling& scheduling, const protocol::BatchHeader& batch);
// Returns nothing if the header is malformed.
std::optional<Timestamp> due_by_header(const Scheduling& scheduling, const protocol::BatchHeader& batch,
                                       const protocol::RecordView& record, Timestamp now);
Timestamp due_by_backoff(const ShareConfig& config, int deliveries, Timestamp now);

}  // namespace millrace::queues
