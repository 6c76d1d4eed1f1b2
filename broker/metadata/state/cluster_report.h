#pragma once

#include "broker/metadata/commands/admin_types.h"
#include "broker/metadata/state/decisions.h"

namespace millrace::metadata {

// `now.monotonic` must come from the clock that the state uses. A state built from an image alone has no heartbeats.
ClusterReport report_of(const ControllerState& state, machine::Now now, const QuorumView& quorum,
                        const BrokerConfigView& config);

}  // namespace millrace::metadata
