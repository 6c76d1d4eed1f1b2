#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/result.h"

// Access control lists as Apache Kafka has them. The enumerators have the numbers of Kafka's protocol, which the
// metadata log stores, too. `any` and `match` are only for filters.
namespace millrace::acl {

inline constexpr size_t kAclTextBytesMax = 1024;  // of a resource name or principal

enum class ResourceType : int8_t { any = 1, topic, group, cluster, transactional_id, delegation_token, user };

enum class PatternType : int8_t { any = 1, match, literal, prefixed };
enum class Permission : int8_t { any = 1, deny, allow };

enum class Operation : int8_t {
  any = 1,
  all,
  read,
  write,
  create,
  remove,
  alter,
  describe,
  cluster_action,
  describe_configs,
  alter_configs,
  idempotent_write,
  create_tokens,
  describe_tokens,
  two_phase_commit,
};

std::string_view to_string(ResourceType type);    // such as "transactional id"
std::string_view to_string(Operation operation);  // such as "DESCRIBE_CONFIGS"

inline constexpr std::string_view kClusterResource = "kafka-cluster";  // the only name of its type
inline constexpr std::string_view kUserPrefix = "User:";               // of principals
inline constexpr std::string_view kGroupPrefix = "Group:";             // for a group of users, not a consumer group
inline constexpr std::string_view kAnyone = "User:*";

// An ACL in the numbers of Kafka's protocol, or a filter for ACLs. In a filter, null and 1 match anything.
struct AclFields {
  int8_t resource_type = 0;
  std::optional<std::string> name;
  int8_t pattern_type = 0;  // 3: literal, 4: prefixed. A filter with 2 matches all ACLs that apply to the name
  std::optional<std::string> principal;
  std::optional<std::string> host;
  int8_t operation = 0;
  int8_t permission = 0;  // 2: deny, 3: allow
};

// A filter for the ACLs of all principals, hosts and operations. The defaults match every resource.
AclFields resource_filter(ResourceType type = ResourceType::any, std::optional<std::string> name = std::nullopt,
                          PatternType pattern = PatternType::any);

struct Acl {
  ResourceType type = ResourceType::topic;
  bool is_prefix = false;
  std::string name;       // "*" that is no prefix stands for all names
  std::string principal;  // such as User:anna
  std::string host;       // "*", an IP address, or a range such as 10.0.0.0/8
  Operation operation = Operation::all;
  bool allows = true;

  // Error: invalid_argument.
  static Result<Acl> from(const AclFields& fields);
  PatternType pattern() const { return is_prefix ? PatternType::prefixed : PatternType::literal; }
  Permission permission() const { return allows ? Permission::allow : Permission::deny; }
  AclFields fields() const;
  bool matches(const AclFields& filter) const;
  std::string to_string() const;
  friend auto operator<=>(const Acl&, const Acl&) = default;
};

// A mirror saves the records that it truncates in the topic NAME.diverged.SECONDS. Returns NAME if `name` has this
// form.
inline constexpr std::string_view kSavedInfix = ".diverged.";
inline constexpr size_t kShortenedSavedBytes = 249;  // NAME has lost its end in a name that is this long
std::optional<std::string_view> topic_of_saved(std::string_view name);

// Fails with invalid_argument if the filter has an unknown number.
Status check_filter(const AclFields& filter);

// A range of IP addresses. Those of IPv4 are mapped into IPv6.
class HostRange {
 public:
  using Address = std::array<uint8_t, 16>;
  static std::optional<Address> address_of(std::string_view text);
  static std::optional<HostRange> parse(std::string_view text);  // see Acl::host

  bool is_everywhere() const { return bits_ == 0; }
  bool contains(const Address& address) const;
  friend auto operator<=>(const HostRange&, const HostRange&) = default;

 private:
  Address first_{};
  uint8_t bits_ = 0;
};

}  // namespace millrace::acl
