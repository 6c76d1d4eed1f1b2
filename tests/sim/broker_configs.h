#pragma once

#include <chrono>

#include "broker/base/config_table.h"
#include "broker/io/sim/sim_random.h"

namespace millrace::sim {

inline constexpr std::chrono::milliseconds kDiskTimeout{2000};

inline constexpr std::chrono::milliseconds kConsumerSession{3000};  // of members of KIP-848

// Of every broker: what takes minutes elsewhere takes seconds here.
ConfigValues broker_config();

// The same with some values that one broker's configuration file alone has.
ConfigValues own_broker_config(io::sim::SimRandom& random);
// The properties of tiered storage, with sizes and intervals that suit a short run.
ConfigValues tiers_config(io::sim::SimRandom& random);

}  // namespace millrace::sim
