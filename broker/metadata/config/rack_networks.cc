#include "broker/metadata/config/rack_networks.h"

#include <optional>

#include "broker/base/strings.h"

namespace millrace::metadata {

Result<std::vector<RackNetwork>> parse_rack_networks(std::string_view property, std::string_view text) {
  std::vector<RackNetwork> networks;
  for (const std::string& item : split_list(text)) {
    const std::vector<std::string_view> sides = split(item, '=');
    const std::optional<acl::HostRange> range =
        sides.size() == 2 ? acl::HostRange::parse(trim(sides[0])) : std::nullopt;
    if (!range || trim(sides[1]).empty()) {
      return Error{Errc::invalid_config, "'" + item + "' in " + std::string(property) +
                                             " is not a network and its rack, such as 10.0.0.0/20=zone-a"};
    }
    networks.push_back({*range, std::string(trim(sides[1]))});
  }
  return networks;
}

}  // namespace millrace::metadata
