#include "tests/sim/group_truth.h"

#include <algorithm>

namespace millrace::sim {

void GroupTruth::assigned(Stay& stay, const std::vector<Place>& places) {
  stay.assigned = begin();
  if (stay.joined < counts_from_[stay.group]) return;
  stays_[stay.group].push_back(stay);
  auto& owners = owners_[{stay.group, stay.generation}];
  for (const Place& place : places) {
    const std::string& owner = owners.try_emplace(place, stay.owner).first->second;
    if (owner == stay.owner) continue;
    trace_.violation("one owner in a generation", "generation " + std::to_string(stay.generation) + " of group " +
                                                      stay.group + " gives " + to_string(place) + " to " + owner +
                                                      " and to " + stay.owner);
  }
}

void GroupTruth::heard(const Stay& stay, Moment begun) {
  if (replaced(stay) > begun) return;
  trace_.violation("one owner at a time", stay.owner + " of group " + stay.group + " is told to stay in generation " +
                                              std::to_string(stay.generation) + " after it was replaced");
}

// The moment from which the group accepts no more commits of this stay. Then a later generation exists, or the same
// static member, which joined again after this stay was assigned.
Moment GroupTruth::replaced(const Stay& stay) const {
  if (stay.assigned == 0) return kNever;  // assigned by a deposed coordinator, so it never counted
  const auto stays = stays_.find(stay.group);
  if (stays == stays_.end()) return kNever;
  for (const Stay& other : stays->second) {  // in the order of assignment
    if (other.generation > stay.generation) return other.assigned;
    if (other.owner == stay.owner && other.joined > stay.assigned) return other.assigned;
  }
  return kNever;
}

Moment GroupTruth::ended(const Commit& commit) const {
  return commit.confirmed != kNever ? commit.confirmed : replaced(commit.by);
}

Moment GroupTruth::commits(const Stay& stay, const std::map<Place, int64_t>& offsets) {
  const Moment now = begin();
  for (const auto& [place, offset] : offsets) {
    commits_[{stay.group, place}].emplace(now, Commit{.by = stay, .offset = offset});
  }
  return now;
}

void GroupTruth::confirmed(const std::string& group, const Place& place, Moment begun) {
  Commit& commit = commits_[{group, place}].at(begun);
  commit.confirmed = begin();
  if (replaced(commit.by) > begun) return;
  trace_.violation("who has been replaced commits nothing",
                   commit.by.owner + " commits offset " + std::to_string(commit.offset) + " of " + to_string(place) +
                       " for group " + group + " in generation " + std::to_string(commit.by.generation));
}

void GroupTruth::given_up(const std::string& group) {
  counts_from_[group] = begin();
  stays_.erase(group);
  std::erase_if(owners_, [&](const auto& entry) { return entry.first.first == group; });
}

void GroupTruth::refused(const std::string& group, const Place& place, Moment begun) {
  commits_[{group, place}].erase(begun);
}

bool GroupTruth::may_have_passed(const std::string& group, const Place& place, int64_t offset) const {
  const auto found = commits_.find({group, place});
  return found != commits_.end() && std::any_of(found->second.begin(), found->second.end(),
                                                [&](const auto& each) { return each.second.offset >= offset; });
}

void GroupTruth::fetched(const std::string& group, const Place& place, int64_t offset, Moment begun) {
  const Commits& commits = commits_[{group, place}];
  // A newer commit that was confirmed before this request began replaces all older ones.
  Moment newest = 0;
  for (const auto& [at, commit] : commits) {
    if (commit.confirmed < begun && at > counts_from_[group]) newest = at;
  }
  if (offset == -1 && newest == 0) return;
  const bool may_be = std::any_of(commits.begin(), commits.end(), [&](const auto& each) {
    return each.second.offset == offset && ended(each.second) >= newest;
  });
  if (may_be) return;
  std::string known;
  for (const auto& [at, commit] : commits) {
    if (ended(commit) >= newest) known += " " + std::to_string(commit.offset);
  }
  trace_.violation("what a group commits stays", "group " + group + " is given offset " + std::to_string(offset) +
                                                     " of " + to_string(place) + "; it may be one of" + known);
}

}  // namespace millrace::sim
