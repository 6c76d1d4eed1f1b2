#include "broker/metadata/config/connection_overrides.h"

#include <algorithm>

#include "broker/base/config_table.h"
#include "broker/metadata/image/client_quotas.h"

namespace millrace::metadata {

Result<ConnectionOverrides> parse_connection_overrides(std::string_view text) {
  constexpr ConfigKey kCount{.name = kConnectionOverridesName, .type = ConfigType::int32, .min = 0};
  ConnectionOverrides overrides;
  for (const std::string& item : split_list(text)) {
    const size_t colon = item.rfind(':');
    const std::optional<std::string> ip = canonical_ip(std::string_view(item).substr(0, colon));
    if (colon == std::string::npos || !ip) {
      return Error{Errc::invalid_config,
                   "'" + item + "' in " + std::string(kCount.name) + " is not an IP address, a colon and a number"};
    }
    TRY_ASSIGN(const std::string count, normalize_config(kCount, std::string_view(item).substr(colon + 1)));
    overrides[*ip] = static_cast<int32_t>(config_int({{std::string(kCount.name), count}}, kCount));
  }
  return overrides;
}

bool admits_no_client(int64_t connections_max, int64_t per_ip_max, const ConnectionOverrides& overrides) {
  const auto admits = [](const auto& one) { return one.second > 0; };
  return connections_max == 0 || (per_ip_max == 0 && std::none_of(overrides.begin(), overrides.end(), admits));
}

}  // namespace millrace::metadata
