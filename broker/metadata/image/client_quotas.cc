#include "broker/metadata/image/client_quotas.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>

namespace millrace::metadata {
namespace {

constexpr std::array<std::string_view, kQuotaKeyCount> kQuotaKeyNames{"producer_byte_rate", "consumer_byte_rate",
                                                                      "request_percentage", "controller_mutation_rate",
                                                                      "connection_creation_rate"};

std::optional<double> limit_of(const ClientQuotas& quotas, const QuotaEntity::View& entity, QuotaKey key) {
  const QuotaLimits* const limits = quotas.entities.find(entity);
  if (limits == nullptr) return std::nullopt;
  const auto found = limits->find(key);
  return found == limits->end() ? std::nullopt : std::optional(found->second);
}

std::array<QuotaEntity::PartView, 3> by_precedence(std::string_view name) {
  return {name, std::string_view(), std::nullopt};
}

}  // namespace

std::string_view quota_key_name(QuotaKey key) { return kQuotaKeyNames[static_cast<size_t>(key)]; }

std::optional<QuotaKey> quota_key_named(std::string_view name) {
  const auto* const found = std::find(kQuotaKeyNames.begin(), kQuotaKeyNames.end(), name);
  if (found == kQuotaKeyNames.end()) return std::nullopt;
  return static_cast<QuotaKey>(found - kQuotaKeyNames.begin());
}

std::optional<ClientQuota> ClientQuotas::of_client(QuotaKey key, std::string_view user,
                                                   std::string_view client_id) const {
  for (const QuotaEntity::PartView& as_user : by_precedence(user)) {
    for (const QuotaEntity::PartView& as_client : by_precedence(client_id)) {
      const std::optional<double> limit = limit_of(*this, {as_user, as_client, std::nullopt}, key);
      if (limit) return ClientQuota{*limit, as_user.has_value(), as_client.has_value()};
    }
  }
  return std::nullopt;
}

std::optional<double> ClientQuotas::of_address(std::string_view ip) const {
  for (const std::string_view name : {ip, std::string_view()}) {
    const auto limit = limit_of(*this, {std::nullopt, std::nullopt, name}, QuotaKey::connection_creation_rate);
    if (limit) return *limit;
  }
  return std::nullopt;
}

std::optional<std::string> canonical_ip(std::string_view text) {
  if (text.find('\0') != std::string_view::npos) return std::nullopt;
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  const int family = text.find(':') == std::string_view::npos ? AF_INET : AF_INET6;
  in6_addr address{};
  std::array<char, INET6_ADDRSTRLEN> printed{};
  if (::inet_pton(family, std::string(text).c_str(), &address) != 1 ||
      ::inet_ntop(family, &address, printed.data(), printed.size()) == nullptr) {
    return std::nullopt;
  }
  const std::string_view result(printed.data());
  const bool is_mapped = family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&address);
  return std::string(is_mapped ? result.substr(result.rfind(':') + 1) : result);
}

}  // namespace millrace::metadata
