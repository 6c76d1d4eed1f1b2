#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/acl/acl.h"
#include "broker/base/config_table.h"
#include "broker/base/result.h"

namespace millrace::metadata {

inline constexpr ConfigKey kRackNetworks{
    .name = "millrace.rack.networks",
    .type = ConfigType::list,
    .fallback = "",
    .dynamic = true,
    .doc =
        "Racks of the clients' networks, such as 10.0.0.0/20=zone-a,10.0.16.0/20=zone-b. The first entry that contains "
        "a client's address applies. The broker uses it only for the metrics of traffic between zones."};

inline constexpr ConfigKey kRackNodeNetworks{
    .name = "millrace.rack.node.networks",
    .type = ConfigType::list,
    .fallback = "",
    .dynamic = true,
    .doc =
        "Racks of the pod networks of Kubernetes nodes, which the operator sets. It has the format of "
        "millrace.rack.networks, and applies to the addresses that this property does not cover."};

inline bool is_rack_networks_property(std::string_view name) {
  return name == kRackNetworks.name || name == kRackNodeNetworks.name;
}

struct RackNetwork {
  acl::HostRange range;
  std::string rack;  // not empty
};

// Parses "RANGE=RACK,...", where a range is an IP address with an optional prefix length, or "*". Fails with
// invalid_config for other text, and names the `property` in the error.
Result<std::vector<RackNetwork>> parse_rack_networks(std::string_view property, std::string_view text);

}  // namespace millrace::metadata
