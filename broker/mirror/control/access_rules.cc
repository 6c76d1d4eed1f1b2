#include "broker/mirror/control/access_rules.h"

#include <algorithm>
#include <map>

#include "broker/base/ensure.h"
#include "broker/metadata/config/schemas_config.h"

namespace millrace::mirror {
namespace {

using metadata::Acl;
using metadata::ResourceType;

bool is_pattern(const Acl& acl) { return acl.is_prefix || acl.name == "*"; }
std::string_view stem_of(const Acl& acl) { return !acl.is_prefix && acl.name == "*" ? "" : std::string_view(acl.name); }

bool covers(const Acl& acl, const std::string& name) {
  return is_pattern(acl) ? name.starts_with(stem_of(acl)) : name == acl.name;
}

bool covers_one(const Acl& acl, const Names& names) {
  const auto first = names.lower_bound(stem_of(acl));
  return first != names.end() && covers(acl, *first);
}

// The members of a group are unknown, so its ACLs may concern any user.
bool may_concern_anyone(const Acl& acl) {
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

class Chooser {
 public:
  Chooser(const Spec& spec, const SourceAcls& source, const AccessHere& here)
      : spec_(spec), source_(source), here_(here) {
    for (const Acl& acl : source.invalid_denials) invalid_denials_.add(acl);
    for (const Acl& acl : source.valid) {
      if (acl.type == ResourceType::topic && is_selected(acl)) principals_.insert(acl.principal);
    }
  }

  AclChoice run() {
    for (const Acl& acl : source_.valid) {
      if (acl.allows && (here_.copied.contains(acl) || is_selected(acl))) take_permission(acl);
    }
    Overlaps permissions;
    for (const auto& [acl, is_created] : chosen_) {
      if (is_created || here_.copied.contains(acl)) permissions.add(acl);
    }
    for (const Acl& acl : source_.valid) {
      if (!acl.allows && (here_.copied.contains(acl) || is_selected(acl) || permissions.has(acl)))
        take_denial(acl, permissions);
    }
    for (const Acl& acl : here_.copied) {
      if (!acl.allows && acl.type == ResourceType::topic && covers_one(acl, here_.promoted)) choose(acl, false);
    }
    fit_into_room();
    return std::move(choice_);
  }

 private:
  // ACLs on the cluster are left out, because they would let the source choose this cluster's administrators.
  bool is_selected(const Acl& acl) const {
    if (acl.type == ResourceType::transactional_id) return !acl.allows || principals_.contains(acl.principal);
    if (acl.type == ResourceType::group)
      return stem_of(acl).empty() || covers_one(acl, here_.groups) || spec_.has_group(acl.name);
    return acl.type == ResourceType::topic && (stem_of(acl).empty() || covers_one(acl, here_.copies) ||
                                               covers_one(acl, here_.promoted) || spec_.has_topic(acl.name));
  }

  void take_permission(const Acl& acl) {
    if (invalid_denials_.has(acl)) {
      choice_.problem =
          "permissions of " + acl.principal + " are left out, because a denial that limits them is not valid here";
      return;
    }
    const bool is_too_wide = may_cover_own(acl);
    choose(acl, !is_too_wide);
    if (!is_too_wide || !is_pattern(acl) || here_.copied.contains(acl)) return;
    if (acl.type == ResourceType::topic) {
      narrow(acl, here_.copies, /*is_created=*/true);
      narrow(acl, here_.promoted, /*is_created=*/false);
    } else {
      choice_.problem = "a permission of " + acl.principal + " is left out, because it may cover " +
                        (acl.type == ResourceType::group ? "groups" : "transactional IDs") +
                        " of this cluster's own topics; grant what the applications need here";
    }
  }

  // A denial must not lock users out of what this cluster owns. It is needed only for the copies, and where it limits a
  // copied permission.
  void take_denial(const Acl& acl, const Overlaps& permissions) {
    const std::vector<const Resources*> limited = permissions.of_same_users(acl);
    const auto needs_all = [&](const Resources* others) {
      return others->include(acl) || (!is_pattern(acl) && others->literals.contains(acl.name));
    };
    const bool is_whole = here_.copied.contains(acl) || !may_cover_own(acl) || std::ranges::any_of(limited, needs_all);
    choose(acl, is_whole);
    if (is_whole || !is_pattern(acl)) return;
    if (acl.type == ResourceType::topic) narrow(acl, here_.copies, /*is_created=*/true);
    for (const Resources* const others : limited) {
      narrow(acl, others->literals, /*is_created=*/true);
      narrow(acl, others->prefixes, /*is_created=*/true, /*are_prefixes=*/true);
    }
  }

  void choose(const Acl& acl, bool is_created) {
    const auto [at, is_new] = chosen_.emplace(acl, false);
    at->second = at->second || is_created;
    if (is_new && !acl.allows) ++denials_;
  }

  bool may_cover_own(const Acl& acl) const {
    if (acl.type == ResourceType::topic) {
      // The wildcard covers the registry's topic at the source as well.
      const std::string schemas(metadata::kSchemasTopic);
      if (!stem_of(acl).empty() && covers(acl, schemas) && !here_.copies.contains(schemas)) return true;
      // An ACL with the exact name of saved records opens them.
      for (auto from = acl::topic_of_saved(acl.name); from && !acl.is_prefix; from = acl::topic_of_saved(*from)) {
        if (here_.deleted.contains(*from)) return true;
        if (here_.own_topics.contains(*from) && !here_.promoted.contains(*from)) return true;
      }
      return covers_one(acl, here_.own_topics) || (acl.allows && covers_one(acl, here_.deleted));
    }
    // The controller knows neither the groups nor the transactional IDs that belong to this cluster's own topics.
    if (!is_pattern(acl) || here_.own_topics.size() <= here_.promoted.size()) return false;
    return acl.type == ResourceType::group ? !spec_.groups.has_all_with(stem_of(acl)) : stem_of(acl).empty();
  }

  void narrow(const Acl& pattern, const Names& names, bool is_created, bool are_prefixes = false) {
    for (auto at = names.lower_bound(stem_of(pattern)); at != names.end() && covers(pattern, *at); ++at) {
      // fit_into_room() reports it, and keeps no permission if the denials alone are too many.
      if (pattern.allows ? chosen_.size() > source_.valid.size() + here_.room : denials_ > here_.room) return;
      Acl part = pattern;
      part.is_prefix = are_prefixes;
      part.name = *at;
      choose(part, is_created);
      if (is_created && pattern.allows) choice_.narrowed.insert(*at);
    }
  }

  // Denials come first, and then what has been copied already.
  void fit_into_room() {
    std::vector<std::pair<Acl, bool>> all(chosen_.begin(), chosen_.end());
    std::ranges::stable_sort(all, {}, [&](const auto& one) {
      return std::tuple(one.first.allows, !here_.copied.contains(one.first), !one.second);
    });
    if (all.size() > here_.room) {
      choice_.problem = "some are left out, because there is room for only " + std::to_string(here_.room) + " ACLs";
      ENSURE(all[here_.room].first.allows || here_.room == 0 || !all[here_.room - 1].first.allows);
      all.resize(here_.room);
    }
    for (auto& [acl, is_created] : all) {
      if (may_cover_own(acl)) choice_.on_own_resources.insert(acl);
      (is_created ? choice_.created : choice_.kept).push_back(std::move(acl));
    }
  }

  const Spec& spec_;
  const SourceAcls& source_;
  const AccessHere& here_;
  Overlaps invalid_denials_;
  Names principals_;            // that have ACLs on the selected topics
  std::map<Acl, bool> chosen_;  // whether it may be created
  size_t denials_ = 0;          // in chosen_
  AclChoice choice_;
};

}  // namespace

std::string principal_of_acl(const Spec& spec, const std::string& at_source, bool allows) {
  std::string renamed = spec.principal_here(at_source);
  const bool keeps_name =
      at_source == metadata::kAnyone ? !allows : renamed == metadata::kAnyone && at_source.ends_with('*');
  return keeps_name ? at_source : renamed;
}

AclChoice choose_acls(const Spec& spec, const SourceAcls& source, const AccessHere& here) {
  return Chooser(spec, source, here).run();
}

}  // namespace millrace::mirror
