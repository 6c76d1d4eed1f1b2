#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/metadata/image/acls.h"

// Which names and users an ACL covers.
namespace millrace::mirror {

using metadata::Acl;
using metadata::ResourceType;
using Names = std::set<std::string, std::less<>>;

inline bool is_pattern(const Acl& acl) { return acl.is_prefix || acl.name == "*"; }
inline std::string_view stem_of(const Acl& acl) {
  return !acl.is_prefix && acl.name == "*" ? "" : std::string_view(acl.name);
}

inline bool covers(const Acl& acl, const std::string& name) {
  return is_pattern(acl) ? name.starts_with(stem_of(acl)) : name == acl.name;
}

inline bool covers_one(const Acl& acl, const Names& names) {
  const auto first = names.lower_bound(stem_of(acl));
  return first != names.end() && covers(acl, *first);
}

// Turns the wildcard into the empty prefix.
inline Acl normalized(Acl acl) {
  if (!acl.is_prefix && acl.name == "*") {
    acl.is_prefix = true;
    acl.name.clear();
  }
  return acl;
}

inline Acl without_name(Acl acl) {
  acl.is_prefix = false;
  acl.name.clear();
  return acl;
}

// Finds this ACL among the normalized ones, or a prefix that covers it and is otherwise the same.
inline std::optional<Acl> find_among(Acl acl, const std::set<Acl>& acls) {
  if (!acls.contains(acl)) acl.is_prefix = true;
  while (!acls.contains(acl) && !acl.name.empty()) acl.name.pop_back();
  if (!acls.contains(acl)) return std::nullopt;
  if (acl.name.empty()) {
    acl.is_prefix = false;
    acl.name = "*";
  }
  return acl;
}

inline bool is_among(Acl acl, const std::set<Acl>& acls) { return find_among(std::move(acl), acls).has_value(); }

// The members of a group are unknown, so its ACLs may concern any user.
inline bool may_concern_anyone(const Acl& acl) {
  return acl.principal == metadata::kAnyone || acl.principal.starts_with(metadata::kGroupPrefix);
}

struct Resources {
  Names literals, prefixes;

  // Whether one of the prefixes covers all that the ACL does.
  bool include(const Acl& acl) const {
    for (size_t size = 0; size <= std::min(stem_of(acl).size(), acl::kAclTextBytesMax); ++size) {
      if (prefixes.contains(stem_of(acl).substr(0, size))) return true;
    }
    return false;
  }
};

// Tells whether an ACL has a resource and a user in common with one of many others.
class Overlaps {
 public:
  void add(const Acl& acl) {
    const std::string principal = may_concern_anyone(acl) ? std::string(metadata::kAnyone) : acl.principal;
    for (Resources* const resources : {&of_all_[acl.type], &by_principal_[{acl.type, principal}]})
      (is_pattern(acl) ? resources->prefixes : resources->literals).emplace(stem_of(acl));
  }
  bool has(const Acl& acl) const {
    return std::ranges::any_of(of_same_users(acl), [&](const Resources* others) {
      return others->include(acl) || covers_one(acl, others->literals) || covers_one(acl, others->prefixes);
    });
  }
  std::vector<const Resources*> of_same_users(const Acl& acl) const {
    std::vector<const Resources*> all;
    const auto take = [&](const auto& index, const auto& key) {
      if (const auto found = index.find(key); found != index.end()) all.push_back(&found->second);
    };
    if (may_concern_anyone(acl)) {
      take(of_all_, acl.type);
    } else {
      take(by_principal_, std::pair(acl.type, acl.principal));
      take(by_principal_, std::pair(acl.type, std::string(metadata::kAnyone)));
    }
    return all;
  }

 private:
  std::map<ResourceType, Resources> of_all_;
  std::map<std::pair<ResourceType, std::string>, Resources> by_principal_;
};

}  // namespace millrace::mirror
