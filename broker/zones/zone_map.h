#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/metadata/config/rack_networks.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/zones/zone_metrics.h"

namespace millrace::zones {

// Tells whether an address or a rack is in this broker's zone. Immutable.
class ZoneMap {
 public:
  // The parts of the metadata that define a map.
  struct Source {
    std::string own_rack;
    std::set<std::string, std::less<>> racks;  // of all brokers
    std::string networks;                      // see metadata::parse_rack_networks()

    static Source of(const metadata::ClusterImage& image, const metadata::BrokerConfigView& broker);
    friend bool operator==(const Source&, const Source&) = default;
  };

  explicit ZoneMap(Source source);

  const Source& source() const { return source_; }
  Locality of_address(std::string_view host) const;
  // A rack that neither a broker nor a network has is unknown, because it may be another name of this broker's zone.
  Locality of_rack(std::string_view rack) const;

 private:
  Source source_;
  std::vector<metadata::RackNetwork> networks_;
  std::set<std::string, std::less<>> known_racks_;
};

}  // namespace millrace::zones
