#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/metadata/image/acls.h"
#include "broker/security/prefix_filter.h"

namespace millrace::security {

using metadata::Operation;
using metadata::ResourceType;

struct Caller {
  std::string_view user;  // without "User:"
  std::string_view host;
};

// The ACLs of one image, arranged for checks. A check allocates nothing. It costs a hash look-up for the name, one for
// "*", and about one for each prefix that matches, whatever the number of ACLs. Immutable.
class AclIndex {
 public:
  // `acls` may be null.
  AclIndex(std::shared_ptr<const metadata::Acls> acls, bool is_open_without_acls);

  // Bit n is set if the operation with number n is allowed. A DENY beats every ALLOW. For the saved records of a
  // topic (acl::topic_of_saved()), the caller also needs the permission on that topic, or an ACL with their exact name.
  uint32_t allowed(const Caller& caller, ResourceType type, std::string_view name) const;
  // Whether the caller may write to a topic of any name, whether it exists or not.
  bool may_write_a_topic(const Caller& caller) const;

  static constexpr uint32_t bit_of(Operation operation) { return 1U << static_cast<unsigned>(operation); }

 private:
  struct Rule {
    metadata::HostRange hosts;
    uint32_t allows = 0, denies = 0;
  };
  // The keys point into acls_.
  template <class Value>
  using ByName = std::unordered_map<std::string_view, Value>;
  struct Resource {
    ByName<std::vector<Rule>> of_users;
    std::vector<Rule> of_anyone;
  };
  struct Resources {
    ByName<Resource> literal, prefixed;
    PrefixFilter prefixes;
    ByName<std::vector<const metadata::Acl*>> writers;  // topics only: ALLOW of WRITE by user, or by "*"
  };
  struct Verdict {
    bool has_acls = false;
    uint32_t allows = 0, denies = 0;
  };
  static void consult(const ByName<Resource>& resources, std::string_view name, const Caller& caller, Verdict& verdict);
  Verdict verdict_on(const Caller& caller, ResourceType type, std::string_view name, bool is_prefix) const;
  uint32_t operations_of(const Verdict& verdict) const;

  std::shared_ptr<const metadata::Acls> acls_;
  bool is_open_without_acls_;
  std::array<Resources, static_cast<size_t>(ResourceType::user) + 1> by_type_;
};

}  // namespace millrace::security
