#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "operator/plan/observed.h"

// What the racks of the brokers mean for their number. Brokers leave from the highest id down, and Kubernetes puts a
// new broker into a rack with the fewest.
namespace millrace::plan {

using RackSizes = std::map<std::string, int32_t>;

// The number of registered brokers in each rack, of those with an id below `brokers`. Empty if one of them has no rack.
RackSizes rack_sizes(const KafkaFacts& kafka, int32_t brokers);

// Whether most partitions have a replica in each of several racks. A new broker then relieves only its own rack.
bool fills_every_rack(const KafkaFacts& kafka, const RackSizes& racks);

// The number of brokers at which every rack has at least `each`.
int32_t brokers_for(const RackSizes& racks, int32_t each);

// Whether the voters of a cluster of this size keep their majority if any one rack fails. Brokers without a rack count
// as racks of their own.
bool quorum_survives_a_rack(const KafkaFacts& kafka, int32_t brokers);

// Why the loss of a rack would do more harm with only `fewer` of `now` brokers; "": it would not. Before
// ClusterObserved::widest is read, it may miss a reason.
std::string why_less_safe(const ClusterObserved& observed, int32_t now, int32_t fewer);

}  // namespace millrace::plan
