#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/schemas/formats/schema.h"

namespace millrace::schemas {

// Which schema counts if direct and indirect references give one name to several.
enum class Precedence : uint8_t {
  nearest,  // the one with the fewest references on its way, and among those the highest version
  first,    // the first in a depth-first search, as in other registries; some stored schemas parse only like this
};

// Lists what a schema references, each after those that it uses. `Store` has a type Node, and these functions:
//   references_of(const Node&)  its references, which have a name, a subject and a version
//   load(const Node&, reference)  a Result with a pointer to the target, which must outlive the list
template <class Store>
class ReferenceList {
 public:
  using Node = typename Store::Node;
  using Targets = std::vector<std::pair<std::string_view, const Node*>>;

  static Result<Targets> of(Store& store, const Node& root, Precedence precedence) {
    ReferenceList list(store);
    if (precedence == Precedence::nearest) TRY(list.choose_nearest(root));
    TRY(list.add_targets_of(root));
    return std::move(list.targets_);
  }

 private:
  explicit ReferenceList(Store& store) : store_(store) {}

  Result<const Node*> choose(const Node& referrer, const auto& reference) {
    if (const auto found = chosen_.find(reference.name); found != chosen_.end()) return found->second;
    if (chosen_.size() == kReferencesMax) {
      return Error{Errc::message_too_large,
                   "it has more than " + std::to_string(kReferencesMax) + " direct and indirect references"};
    }
    TRY_ASSIGN(const Node* const target, store_.load(referrer, reference));
    return chosen_[reference.name] = target;
  }

  Status choose_nearest(const Node& root) {
    for (std::vector<const Node*> level{&root}; !level.empty();) {
      std::map<std::string_view, std::pair<const Node*, decltype(&store_.references_of(root).front())>> best;
      for (const Node* const referrer : std::exchange(level, {})) {
        for (const auto& one : store_.references_of(*referrer)) {
          if (chosen_.contains(one.name) || best.size() > kReferencesMax) continue;
          auto& rival = best[one.name];
          if (rival.second == nullptr ||
              std::tie(rival.second->version, rival.second->subject) < std::tie(one.version, one.subject))
            rival = {referrer, &one};
        }
      }
      for (const auto& [name, winner] : best) {
        TRY_ASSIGN(level.emplace_back(), choose(*winner.first, *winner.second));
      }
    }
    return ok();
  }

  Status add_targets_of(const Node& referrer) {
    for (const auto& reference : store_.references_of(referrer)) {
      if (!listed_.insert(reference.name).second) continue;
      TRY_ASSIGN(const Node* const target, choose(referrer, reference));
      TRY(add_targets_of(*target));
      targets_.emplace_back(reference.name, target);
    }
    return ok();
  }

  Store& store_;
  std::map<std::string_view, const Node*> chosen_;
  std::set<std::string_view> listed_;
  Targets targets_;
};

}  // namespace millrace::schemas
