#include "broker/mirror/control/access_rules.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>

#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::mirror {
namespace {

class Chooser {
 public:
  Chooser(const Spec& spec, const SourceAcls& source, const AccessHere& here)
      : spec_(spec), source_(source), here_(here) {
    for (const Acl& acl : source.invalid_denials) invalid_denials_.add(acl);
    for (const Acl& acl : source.valid) {
      if (acl.type == ResourceType::topic && is_selected(acl)) principals_.insert(acl.principal);
      if (!acl.allows) denials_.insert(normalized(acl));
    }
    for (const Acl& acl : here.own) {
      if (!here.trashed.empty()) granted_.insert(normalized(acl));
      if (acl.allows && acl.type == ResourceType::topic) own_permissions_.add(acl);
      if (!acl.allows) own_denials_.insert(normalized(acl));
    }
    for (const Acl& acl : here.copied) {
      if (!whole_.contains(acl)) present_parts_ += metadata::acl_weight(acl);
    }
    for (const Acl& acl : here.deleted) {
      if (acl.allows && !whole_.contains(acl)) deleted_parts_[without_name(acl)].insert(acl.name);
    }
    // The topics that a primary and its standby select belong to both, whichever of them a team has created them in.
    for (const std::string& name : here.own_topics) {
      std::string_view original = name;
      while (const auto from = acl::topic_of_saved(original)) original = *from;
      if (here.is_source_administrator && spec.has_topic(original)) continue;
      private_topics_.insert(name);
      has_other_teams_ = has_other_teams_ || !here.promoted.contains(name);
    }
    all_copies_.insert(here.coming.begin(), here.coming.end());
    unexposed_ = all_copies_;
  }

  AclChoice run() {
    parts_left_ = here_.room;
    for (const Acl& acl : source_.valid) {
      if (acl.allows && (here_.copied.contains(acl) || is_selected(acl))) take_permission(acl);
    }
    keep_copied_parts(/*allows=*/true);
    keep_deleted_permissions();
    for (const auto& [acl, is_created] : chosen_) {
      if ((!is_created && !here_.copied.contains(acl)) || here_.deleted.contains(acl)) continue;
      permissions_.add(acl);
      if (!covers_trash(acl)) continue;
      permissions_on_trash_.add(acl);
      granted_.insert(normalized(acl));
    }
    find_closed_copies();
    parts_left_ = here_.room;
    for (const Acl& acl : source_.valid) {
      const bool is_needed = !acl.allows && (is_selected(acl) || permissions_.has(acl) || covers_coming(acl));
      if (is_needed || (!acl.allows && here_.copied.contains(acl))) take_denial(acl);
    }
    parts_left_ = here_.room;
    for (const Acl& acl : wide_denials_) {
      if (!narrow(acl, all_copies_, /*is_created=*/true)) choose(acl, true);
    }
    keep_copied_parts(/*allows=*/false);
    keep_guarding_denials();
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
      // What was deleted here must stay listed, or it would return once that denial is gone.
      if (here_.deleted.contains(acl)) choose(acl, false);
      if (is_pattern(acl) && deleted_parts_.contains(without_name(acl))) unfinished_.insert(normalized(acl));
      return;
    }
    const bool is_too_wide = may_cover_own(acl) || covers_trash(acl);
    if (covers_trash(acl) && !here_.copied.contains(acl) && !here_.copies.empty()) {
      choice_.problem = "a permission of " + acl.principal +
                        " is narrowed or left out, because it covers the deleted topic " +
                        *here_.trashed.lower_bound(stem_of(acl)) + "; remove that with `millrace topic purge`";
      withheld_.push_back(acl);
    }
    const auto deleted = deleted_parts_.find(without_name(acl));
    if (!is_too_wide && !here_.copied.contains(acl) && deleted != deleted_parts_.end() &&
        covers_one(acl, deleted->second)) {
      choice_.problem = "a permission of " + acl.principal + " is not copied whole, because its part for " +
                        *deleted->second.lower_bound(stem_of(acl)) + " was deleted here";
      unfinished_.insert(normalized(acl));
      return choose(acl, false);
    }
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

  void find_closed_copies() {
    for (const std::string& name : here_.trashed) {
      const auto is_missing = [&](const Acl& acl) {
        if (!covers(acl, name)) return false;
        Acl part = acl;
        part.is_prefix = false;
        part.name = name;
        if (is_among(part, granted_)) return false;
        part.operation = acl::Operation::all;
        return !is_among(part, granted_);
      };
      if (here_.copies.contains(name) && std::ranges::any_of(withheld_, is_missing)) choice_.closed.insert(name);
    }
  }

  // A denial must not lock users out of what this cluster owns. It is needed only for the copies, and where it limits a
  // copied permission.
  void take_denial(const Acl& acl) {
    const std::vector<const Resources*> limited = permissions_.of_same_users(acl);
    const auto needs_all = [&](const Resources* others) {
      return others->include(acl) || (!is_pattern(acl) && others->literals.contains(acl.name));
    };
    const bool is_whole = here_.is_source_administrator || here_.copied.contains(acl) || !may_cover_own(acl) ||
                          std::ranges::any_of(limited, needs_all);
    choose(acl, is_whole);
    if (is_whole || !is_pattern(acl)) return;
    if (acl.type == ResourceType::topic) wide_denials_.push_back(acl);
    for (const Resources* const others : limited) {
      if (!narrow(acl, others->literals, /*is_created=*/true) ||
          !narrow(acl, others->prefixes, /*is_created=*/true, /*are_prefixes=*/true))
        choose(acl, true);
    }
  }

  void choose(const Acl& acl, bool is_created) { chosen_[acl] = chosen_[acl] || is_created; }

  bool covers_coming(const Acl& acl) const { return acl.type == ResourceType::topic && covers_one(acl, here_.coming); }
  bool covers_trash(const Acl& acl) const { return acl.type == ResourceType::topic && covers_one(acl, here_.trashed); }

  bool may_cover_own(const Acl& acl) const {
    if (acl.type == ResourceType::topic) {
      // The wildcard covers the internal topics and the registry's at the source as well.
      const std::string schemas(metadata::kSchemasTopic);
      if (!stem_of(acl).empty() && covers(acl, schemas) && !(acl.allows ? here_.copies : all_copies_).contains(schemas))
        return true;
      for (const std::string_view internal : {metadata::kOffsetsTopic, metadata::kTransactionsTopic}) {
        if (acl.is_prefix && internal.starts_with(acl.name)) return true;
      }
      // An ACL with the exact name of saved records opens them.
      for (auto from = acl::topic_of_saved(acl.name); from && !acl.is_prefix; from = acl::topic_of_saved(*from)) {
        if (here_.own_topics.contains(*from) && !here_.promoted.contains(*from)) return true;
      }
      return covers_one(acl, covers_one(acl, here_.copies) ? private_topics_ : here_.own_topics);
    }
    // The controller knows neither the groups nor the transactional IDs that belong to this cluster's own topics.
    if (!is_pattern(acl) || !has_other_teams_) return false;
    return acl.type == ResourceType::group ? !spec_.groups.has_all_with(stem_of(acl)) : stem_of(acl).empty();
  }

  // A new part displaces no copied one. But copied ones need room too, because a source can turn its ACLs into parts.
  bool reserve_room(const Acl& part, bool is_created) {
    const size_t parts_max = here_.capacity / 2;
    const bool is_new = !here_.copied.contains(part);
    if (whole_.contains(part) || (is_new && !is_created)) return true;
    const size_t weight = metadata::acl_weight(part);
    if (chosen_parts_ + weight > parts_max || (is_new && present_parts_ + weight > parts_max)) return false;
    chosen_parts_ += weight;
    if (is_new) present_parts_ += weight;
    return true;
  }

  // Returns false if there is no room for all parts.
  bool narrow(const Acl& pattern, const Names& names, bool is_created, bool are_prefixes = false) {
    for (auto at = names.lower_bound(stem_of(pattern)); at != names.end() && covers(pattern, *at); ++at) {
      if (pattern.allows && here_.trashed.contains(*at) && is_created) continue;
      Acl part = pattern;
      part.is_prefix = are_prefixes;
      part.name = *at;
      if (pattern.allows && has_other_teams_ && *at == metadata::kSchemasTopic && !here_.copied.contains(part)) {
        choice_.problem = "a permission of " + pattern.principal + " is left out for " + *at +
                          ", which will have the schemas of this cluster's own topics too";
        continue;
      }
      if (!chosen_.contains(part) && (parts_left_ == 0 || !reserve_room(part, is_created))) {
        unfinished_.insert(normalized(pattern));
        choice_.problem = "a pattern of " + pattern.principal + " on " + pattern.name +
                          " is not narrowed for all topics, because the room for narrowed ACLs is used up";
        return false;
      }
      if (!chosen_.contains(part)) --parts_left_;
      choose(part, is_created);
      if (is_created && pattern.allows) choice_.narrowed.insert(*at);
    }
    return true;
  }

  // The list is the only record of a deletion here, and a part would otherwise leave it together with its topic. A team
  // can replace its ACLs without end, so these get a small share of the room for parts.
  void keep_deleted_permissions() {
    if (here_.deleted.empty()) return;
    std::set<Acl> narrowed = unfinished_;
    for (const Acl& acl : source_.valid) {
      if (acl.allows && is_pattern(acl) && !here_.copied.contains(acl) && (may_cover_own(acl) || covers_trash(acl)))
        narrowed.insert(normalized(acl));
    }
    size_t weight = 0;
    for (const Acl& acl : here_.deleted) {
      if (!acl.allows || chosen_.contains(acl) || !is_among(normalized(acl), narrowed)) continue;
      weight += metadata::acl_weight(acl);
      if (weight > here_.capacity / 50 || !reserve_room(acl, false)) return;
      choose(acl, false);
    }
  }

  // A lack of room must not look like a revocation. A permission counts as a part only if it names a topic of the
  // mirror, because a team can replace its other ones without end.
  void keep_copied_parts(bool allows) {
    if (unfinished_.empty()) return;
    for (const Acl& acl : here_.copied) {
      if (acl.allows != allows || chosen_.contains(acl) || !is_among(acl, unfinished_)) continue;
      const bool has_topic = acl.type == ResourceType::topic && !is_pattern(acl) &&
                             (here_.copies.contains(acl.name) || here_.promoted.contains(acl.name));
      if ((!allows || (has_topic && !invalid_denials_.has(acl))) && reserve_room(acl, false)) choose(acl, false);
    }
  }

  // What must stay of a copied denial: one ACL for each topic that it guards, or the pattern if those are too many.
  std::vector<Acl> guards_of(const Acl& denial) const {
    constexpr size_t kTopicsMax = 100;
    std::vector<Acl> guards;
    const Names& guarded = here_.is_copied_by_source ? here_.own_topics : here_.promoted;
    for (const Names* const names : {&guarded, &here_.trashed}) {
      if (names != &guarded && !permissions_on_trash_.has(denial)) break;
      for (auto at = names->lower_bound(stem_of(denial)); at != names->end() && covers(denial, *at); ++at) {
        if (guards.size() == kTopicsMax || all_copies_.empty()) return {denial};  // Without copies, it creates nothing.
        Acl& part = guards.emplace_back(denial);
        part.is_prefix = false;
        part.name = *at;
      }
    }
    return guards;
  }

  // A team can make and lift denials without end, so each name gets its first one before any name gets its second.
  void keep_guarding_denials() {
    std::set<Acl> lifted;
    for (const Acl& acl : here_.copied) {
      if (acl.allows || acl.type != ResourceType::topic || here_.deleted.contains(acl) || chosen_.contains(acl))
        continue;
      const std::vector<Acl> guards = guards_of(acl);
      const bool is_on_own = !is_pattern(acl) && (here_.own_topics.contains(acl.name) || covers_trash(acl));
      const std::optional<Acl> live = find_among(normalized(acl), denials_);
      if (live && (is_on_own || !guards.empty())) {
        const bool has_room = reserve_room(acl, false);
        choose(has_room ? acl : *live, !has_room);
      } else {
        lifted.insert(guards.begin(), guards.end());
      }
    }
    std::map<std::string_view, size_t> weights;
    std::multimap<size_t, const Acl*> by_turn;
    for (const Acl& acl : lifted) by_turn.emplace(weights[acl.name] += metadata::acl_weight(acl), &acl);
    size_t weight = 0;
    for (const auto& [turn, acl] : by_turn) {
      weight += metadata::acl_weight(*acl);
      if (weight > here_.capacity / 10) {
        choice_.problem = "the mirror has no room to keep all deny rules that the source has lifted, such as that of " +
                          acl->principal + " on " + acl->name;
        return;
      }
      choose(*acl, !here_.copied.contains(*acl));
      if (!here_.deleted.contains(*acl)) choice_.lifted.push_back(*acl);
    }
  }

  // The mirror cannot remove a permission that was set here, as it does with those that it has copied.
  void note_exposed(const Acl& denial) {
    if (!covers_one(denial, unexposed_) || is_among(normalized(denial), own_denials_) || !own_permissions_.has(denial))
      return;
    for (auto at = unexposed_.lower_bound(stem_of(denial)); at != unexposed_.end() && covers(denial, *at);) {
      choice_.exposed.insert(*at);
      at = unexposed_.erase(at);
    }
  }

  void note_lack_of_room() {
    choice_.problem = "some are left out, because there is room for only " + std::to_string(here_.room) +
                      " ACLs with 2 MiB of names; revoke permissions in both clusters until that is corrected";
  }

  // What has been copied keeps its place, so that one team's new ACLs do not displace those of another.
  enum class Need : uint8_t { copied, limiting_denial, permission, other_denial, none };
  Need need_of(const Acl& acl, bool is_created) const {
    if (here_.copied.contains(acl)) return Need::copied;
    if (!is_created) return Need::none;
    if (acl.allows) return Need::permission;
    return permissions_.has(acl) ? Need::limiting_denial : Need::other_denial;
  }

  void fit_into_room() {
    std::vector<std::tuple<Need, Acl, bool /*is_created*/>> all;
    for (const auto& [acl, is_created] : chosen_) all.emplace_back(need_of(acl, is_created), acl, is_created);
    std::ranges::stable_sort(all, {}, [](const auto& one) { return std::get<Need>(one); });
    size_t bytes = 0;
    for (const auto& one : all) bytes += metadata::text_bytes(std::get<Acl>(one));
    const auto is_too_long = [&] {
      return bytes > metadata::kMirroredAclBytesMax && std::get<Need>(all.back()) != Need::copied;
    };
    for (; all.size() > here_.room || is_too_long(); all.pop_back()) {
      const auto& [need, acl, is_created] = all.back();
      bytes -= metadata::text_bytes(acl);
      if (need != Need::none) note_lack_of_room();
      if (!acl.allows && need <= Need::limiting_denial) missing_denials_.add(acl);
      if (!acl.allows && need != Need::none) note_exposed(acl);
    }
    for (auto& [need, acl, is_created] : all) {
      if (acl.allows && missing_denials_.has(acl) && !here_.deleted.contains(acl)) continue;
      (is_created ? choice_.created : choice_.kept).push_back(std::move(acl));
    }
  }

  const Spec& spec_;
  const SourceAcls& source_;
  const AccessHere& here_;
  const std::set<Acl> whole_{source_.valid.begin(), source_.valid.end()};
  Names private_topics_;                // the own ones that the source's patterns must not reach
  bool has_other_teams_ = false;        // some of those were never copies
  std::map<Acl, Names> deleted_parts_;  // of permissions, by the ACL without its name
  Overlaps invalid_denials_;
  std::set<Acl> denials_;       // of the source, normalized
  Names principals_;            // that have ACLs on the selected topics
  std::map<Acl, bool> chosen_;  // whether it may be created
  Overlaps permissions_;        // those that will exist
  Overlaps permissions_on_trash_;
  Overlaps own_permissions_;         // on topics
  Names all_copies_ = here_.copies;  // also the coming ones
  Names unexposed_;
  std::set<Acl> own_denials_;      // normalized
  std::set<Acl> granted_;          // those and this cluster's own ACLs, normalized
  std::vector<Acl> withheld_;      // new permissions that cover the trash
  Overlaps missing_denials_;       // that limit a permission, and have no room
  std::vector<Acl> wide_denials_;  // of topics
  size_t parts_left_ = 0;          // that narrow() may add
  size_t present_parts_ = 0;       // the weight of those that are copied or new
  size_t chosen_parts_ = 0;        // the weight of those that will exist
  std::set<Acl> unfinished_;       // the patterns that it has cut short, normalized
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
