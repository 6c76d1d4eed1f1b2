#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "broker/base/shared_map.h"

// The limits that administrators set for clients (KIP-546). Each broker enforces them by itself.
namespace millrace::metadata {

inline constexpr size_t kQuotaEntitiesMax = 50'000;  // in a cluster
inline constexpr size_t kQuotaNameBytesMax = 1024;   // of a user or client id that has a quota

// The metadata log stores the numbers.
enum class QuotaKey : uint8_t {
  producer_byte_rate = 0,        // bytes per second
  consumer_byte_rate = 1,        // bytes per second
  request_percentage = 2,        // 100 is all the time of one thread
  controller_mutation_rate = 3,  // partitions per second
  connection_creation_rate = 4,  // connections per second; the only key of IP addresses, and only theirs
};
inline constexpr size_t kQuotaKeyCount = 5;
std::string_view quota_key_name(QuotaKey key);
std::optional<QuotaKey> quota_key_named(std::string_view name);

using QuotaLimits = std::map<QuotaKey, double>;  // finite and above 0

// The clients to which limits apply: a user, a client id, both, or an IP address. An empty name is Kafka's default
// entity, which stands for each name without a limit of its own.
struct QuotaEntity {
  using Part = std::optional<std::string>;
  Part user{};
  Part client_id{};
  Part ip{};  // as canonical_ip() returns it

  // For look-ups that allocate nothing.
  using PartView = std::optional<std::string_view>;
  using View = std::tuple<PartView, PartView, PartView>;
  View view() const { return {user, client_id, ip}; }

  friend bool operator==(const QuotaEntity&, const QuotaEntity&) = default;
  friend bool operator<(const QuotaEntity& a, const QuotaEntity& b) { return a.view() < b.view(); }
  friend bool operator<(const QuotaEntity& a, const View& b) { return a.view() < b; }
  friend bool operator<(const View& a, const QuotaEntity& b) { return a < b.view(); }
};

// The limit of one client. The flags name the clients that share it: those with the same user, with the same client
// id, or with both the same.
struct ClientQuota {
  double limit = 0;
  bool by_user = false;
  bool by_client_id = false;
  friend bool operator==(const ClientQuota&, const ClientQuota&) = default;
};

// All quotas of a cluster. Immutable once an image is published. The look-ups allocate nothing.
struct ClientQuotas {
  SharedMap<QuotaEntity, QuotaLimits> entities;  // each has at least one limit

  // Applies Kafka's precedence: the named user, then the default user, then no user; for each of these the named client
  // id, then the default one, then none. Returns nothing if the client has no such limit.
  std::optional<ClientQuota> of_client(QuotaKey key, std::string_view user, std::string_view client_id) const;
  // Returns connection_creation_rate of the address, or else that of the default entity. Addresses share no limit.
  std::optional<double> of_address(std::string_view ip) const;
};

// Returns an IP address as io::Endpoint has it for a peer: IPv6 in its short form, and IPv4 without an IPv6 prefix.
// Returns nothing for other text, such as a host name.
std::optional<std::string> canonical_ip(std::string_view text);

}  // namespace millrace::metadata
