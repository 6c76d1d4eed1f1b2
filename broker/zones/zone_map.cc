#include "broker/zones/zone_map.h"

#include <optional>
#include <utility>

namespace millrace::zones {

ZoneMap::Source ZoneMap::Source::of(const metadata::ClusterImage& image, const metadata::BrokerConfigView& broker) {
  Source source;
  for (const auto& [id, each] : image.brokers) {
    if (id == broker.self) source.own_rack = each.rack;
    if (!each.rack.empty()) source.racks.insert(each.rack);
  }
  source.networks = metadata::effective_broker_config(image, metadata::kRackNetworks, broker) + "," +
                    metadata::effective_broker_config(image, metadata::kRackNodeNetworks, broker);
  return source;
}

// The controller and the broker's start refuse networks that do not parse.
ZoneMap::ZoneMap(Source source)
    : source_(std::move(source)),
      networks_(metadata::parse_rack_networks({}, source_.networks).value_or({})),
      known_racks_(source_.racks) {
  for (const metadata::RackNetwork& network : networks_) known_racks_.insert(network.rack);
}

Locality ZoneMap::of_address(std::string_view host) const {
  const std::optional<acl::HostRange::Address> address = acl::HostRange::address_of(host);
  for (const metadata::RackNetwork& network : networks_) {
    if (address && network.range.contains(*address)) return of_rack(network.rack);
  }
  return Locality::unknown;
}

Locality ZoneMap::of_rack(std::string_view rack) const {
  if (source_.own_rack.empty() || !known_racks_.contains(rack)) return Locality::unknown;
  return rack == source_.own_rack ? Locality::same : Locality::cross;
}

}  // namespace millrace::zones
