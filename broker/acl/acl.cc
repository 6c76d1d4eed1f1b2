#include "broker/acl/acl.h"

#include <algorithm>
#include <utility>

#include <arpa/inet.h>

#include "broker/base/numbers.h"

namespace millrace::acl {
namespace {

constexpr int8_t kAny = 1, kMatch = 2, kLiteral = 3, kPrefixed = 4, kDeny = 2, kAllow = 3;
constexpr int8_t kFirstKnown = 2;  // of resource types and operations
constexpr int kMappedBits = 96;    // before an address of IPv4

constexpr auto kResourceWords =
    std::to_array<std::string_view>({"topic", "group", "cluster", "transactional id", "delegation token", "user"});
constexpr auto kOperationWords = std::to_array<std::string_view>(
    {"ALL", "READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "DESCRIBE_CONFIGS",
     "ALTER_CONFIGS", "IDEMPOTENT_WRITE", "CREATE_TOKENS", "DESCRIBE_TOKENS", "TWO_PHASE_COMMIT"});

Error bad_acl(std::string why) { return {Errc::invalid_argument, std::move(why)}; }

Status check_numbers(const AclFields& fields, bool is_filter) {
  const auto check = [&](const char* what, int number, int first, int last) {
    if (number >= (is_filter ? kAny : first) && number <= last) return ok();
    return Status(bad_acl(std::string(what) + " " + std::to_string(number) + " is not valid here"));
  };
  TRY(check("resource type", fields.resource_type, kFirstKnown, static_cast<int>(ResourceType::user)));
  TRY(check("pattern type", fields.pattern_type, kLiteral, kPrefixed));
  TRY(check("operation", fields.operation, kFirstKnown, static_cast<int>(Operation::two_phase_commit)));
  return check("permission type", fields.permission, kDeny, kAllow);
}

}  // namespace

std::string_view to_string(ResourceType type) { return kResourceWords.at(static_cast<size_t>(type) - kFirstKnown); }

std::string_view to_string(Operation operation) {
  return kOperationWords.at(static_cast<size_t>(operation) - kFirstKnown);
}

AclFields resource_filter(ResourceType type, std::optional<std::string> name, PatternType pattern) {
  return {.resource_type = static_cast<int8_t>(type),
          .name = std::move(name),
          .pattern_type = static_cast<int8_t>(pattern),
          .principal = std::nullopt,
          .host = std::nullopt,
          .operation = kAny,
          .permission = kAny};
}

std::optional<std::string_view> topic_of_saved(std::string_view name) {
  const size_t digits = name.find_last_not_of("0123456789") + 1;
  if (digits == name.size() || !name.substr(0, digits).ends_with(kSavedInfix)) return std::nullopt;
  return name.substr(0, digits - kSavedInfix.size());
}

Status check_filter(const AclFields& filter) { return check_numbers(filter, true); }

Result<Acl> Acl::from(const AclFields& fields) {
  TRY(check_numbers(fields, false));
  Acl acl{.type = static_cast<ResourceType>(fields.resource_type),
          .is_prefix = fields.pattern_type == kPrefixed,
          .name = fields.name.value_or(""),
          .principal = fields.principal.value_or(""),
          .host = fields.host.value_or(""),
          .operation = static_cast<Operation>(fields.operation),
          .allows = fields.permission == kAllow};
  if (std::max({acl.name.size(), acl.principal.size(), acl.host.size()}) > kAclTextBytesMax) {
    return bad_acl("a resource name, principal or host has at most " + std::to_string(kAclTextBytesMax) + " bytes");
  }
  if (acl.name.empty()) return bad_acl("the resource name is empty");
  if (acl.type == ResourceType::cluster && acl.name != kClusterResource) {
    return bad_acl("the only name of a cluster is " + std::string(kClusterResource));
  }
  if (acl.principal.find(':') == std::string::npos) {
    return bad_acl("the principal '" + acl.principal + "' lacks its type: write User:" + acl.principal);
  }
  if (!HostRange::parse(acl.host)) {
    return bad_acl("the host '" + acl.host + "' must be *, an IP address, or a range such as 10.0.0.0/8");
  }
  return acl;
}

AclFields Acl::fields() const {
  return {.resource_type = static_cast<int8_t>(type),
          .name = name,
          .pattern_type = is_prefix ? kPrefixed : kLiteral,
          .principal = principal,
          .host = host,
          .operation = static_cast<int8_t>(operation),
          .permission = allows ? kAllow : kDeny};
}

bool Acl::matches(const AclFields& filter) const {
  const auto fits = [](int8_t wanted, auto own) { return wanted == kAny || wanted == static_cast<int8_t>(own); };
  if (!fits(filter.resource_type, type) || !fits(filter.operation, operation) ||
      !fits(filter.permission, allows ? kAllow : kDeny) || (filter.principal && *filter.principal != principal) ||
      (filter.host && *filter.host != host)) {
    return false;
  }
  if (filter.pattern_type != kMatch) {
    return fits(filter.pattern_type, is_prefix ? kPrefixed : kLiteral) && (!filter.name || *filter.name == name);
  }
  return !filter.name || (is_prefix ? filter.name->starts_with(name) : *filter.name == name || name == "*");
}

std::string Acl::to_string() const {
  return std::string(allows ? "allow " : "deny ") + std::string(acl::to_string(operation)) + " on " +
         std::string(acl::to_string(type)) + (is_prefix ? " prefix " : " ") + name + " to " + principal + " from " +
         host;
}

std::optional<HostRange::Address> HostRange::address_of(std::string_view text) {
  std::array<char, INET6_ADDRSTRLEN> ended{};
  text = text.substr(0, text.find('%'));  // the interface of a link-local address
  if (text.size() >= ended.size() || text.find('\0') != std::string_view::npos) return std::nullopt;
  std::copy(text.begin(), text.end(), ended.begin());
  Address address{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  if (inet_pton(AF_INET, ended.data(), &address[kMappedBits / 8]) == 1) return address;
  if (inet_pton(AF_INET6, ended.data(), address.data()) == 1) return address;
  return std::nullopt;
}

std::optional<HostRange> HostRange::parse(std::string_view text) {
  HostRange range;
  if (text == "*") return range;
  const size_t slash = text.find('/');
  const std::optional<Address> first = address_of(text.substr(0, slash));
  if (!first) return std::nullopt;
  const int skipped = text.find(':') == std::string_view::npos ? kMappedBits : 0;
  int bits = 128 - skipped;
  if (slash != std::string_view::npos) {
    bits = parse_number<int>(text.substr(slash + 1)).value_or(-1);
    if (bits < 0 || bits > 128 - skipped) return std::nullopt;
  }
  range.first_ = *first;
  range.bits_ = static_cast<uint8_t>(skipped + bits);
  return range;
}

bool HostRange::contains(const Address& address) const {
  const size_t whole = bits_ / 8U;
  const unsigned rest = bits_ % 8U;
  if (!std::equal(first_.begin(), first_.begin() + whole, address.begin())) return false;
  return rest == 0 || (first_[whole] ^ address[whole]) >> (8 - rest) == 0;
}

}  // namespace millrace::acl
