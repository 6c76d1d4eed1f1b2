#include "broker/app/node/client_limits.h"

#include <array>
#include <utility>

#include "broker/metadata/config/connection_overrides.h"
#include "broker/metadata/image/client_quotas.h"

namespace millrace::app {
namespace {

server::QuotaRules rules_of(std::shared_ptr<const metadata::ClientQuotas> all) {
  using metadata::QuotaKey;
  // In the order of server::QuotaKind.
  static constexpr std::array kClientKeys{QuotaKey::producer_byte_rate, QuotaKey::consumer_byte_rate,
                                          QuotaKey::request_percentage, QuotaKey::controller_mutation_rate};
  if (all == nullptr) return nullptr;
  return [quotas = std::move(all)](server::QuotaKind kind, std::string_view user,
                                   std::string_view client) -> std::optional<server::QuotaLimit> {
    if (kind == server::QuotaKind::connections) {
      const std::optional<double> rate = quotas->of_address(client);
      if (!rate) return std::nullopt;
      return server::QuotaLimit{.value = *rate, .by_client = true};
    }
    const auto quota = quotas->of_client(kClientKeys[static_cast<size_t>(kind)], user, client);
    if (!quota) return std::nullopt;
    return server::QuotaLimit{.value = quota->limit, .by_user = quota->by_user, .by_client = quota->by_client_id};
  };
}

}  // namespace

void ClientLimits::apply(const metadata::ClusterImage& image, const metadata::BrokerConfigView& broker,
                         server::Server& to) {
  if (std::exchange(applied_, image.quotas) != image.quotas) to.quotas()->set(rules_of(image.quotas));
  const auto number = [&](const ConfigKey& key) {
    return static_cast<int32_t>(metadata::effective_broker_int(image, key, broker));
  };
  // The controller and the broker's start refuse a value that does not parse.
  const auto overrides = metadata::parse_connection_overrides(
                             metadata::effective_broker_config(image, server::kConnectionsPerIpOverrides, broker))
                             .value_or({});
  int32_t all_max = number(server::kConnectionsMax);
  int32_t per_ip_max = number(server::kConnectionsPerIpMax);
  // Controllers refuse such values, but the metadata may have them. The file's values leave a way to remove them.
  if (metadata::admits_no_client(all_max, per_ip_max, overrides)) {
    all_max = static_cast<int32_t>(config_int(*broker.static_values, server::kConnectionsMax));
    per_ip_max = static_cast<int32_t>(config_int(*broker.static_values, server::kConnectionsPerIpMax));
  }
  to.limit_connections({.connections_max = all_max,
                        .connections_per_ip_max = per_ip_max,
                        .connections_by_address = overrides,
                        .connection_rate_max = number(server::kConnectionRateMax),
                        .reactors = number(server::kNetworkThreads)});
}

}  // namespace millrace::app
