#include "broker/schemas/formats/common/checker.h"

#include <utility>

#include "broker/base/strings.h"
#include "broker/schemas/formats/common/hashes.h"
#include "broker/schemas/formats/common/input.h"

namespace millrace::schemas {

size_t Checker::PairHash::operator()(const Pair& pair) const noexcept {
  return mixed(reinterpret_cast<uintptr_t>(pair.reader), reinterpret_cast<uintptr_t>(pair.writer)) + pair.variant;
}

Result<std::vector<Finding>> Checker::run(const Pair& root, std::string_view path) {
  const uint32_t goal = goal_of(root);
  if (is_exhausted()) {
    return Error{Errc::message_too_large,
                 steps_left_ < 0 ? "the comparison needs more than " + std::to_string(kComparisonStepsMax) + " steps"
                                 : "the comparison needs more than " + std::to_string(kPairsMax) + " pairs of types"};
  }
  const bool has_failed = goals_[goal].has_failed;
  if (has_failed || has_warnings_) {
    places_.push_back({goal, kNone, path});
    explain();
  }
  if (has_failed && errors_.empty()) {
    errors_.push_back({excerpt(path), "Data of " + the_writer() + " cannot be read with " + the_reader() + ".",
                       "Check the changes one by one to find the cause."});
  }
  for (Finding& warning : warnings_) {
    if (errors_.size() < kFindingsMax) errors_.push_back(std::move(warning));
  }
  return std::move(errors_);
}

uint32_t Checker::goal_of(const Pair& pair) {
  constexpr int kRecursionMax = 64, kStepsOfPair = 4;
  steps_left_ -= kStepsOfPair;
  ++pairs_;
  const auto [entry, is_new] = indexes_.try_emplace(pair, static_cast<uint32_t>(goals_.size()));
  const uint32_t goal = entry->second;
  if (!is_new) return goal;
  goals_.push_back({.pair = pair});
  if (depth_ < kRecursionMax) {
    decide(goal);
  } else {
    postpone(goal);
  }
  while (depth_ == 0 && !waiting_.empty() && !is_exhausted()) {
    const uint32_t next = waiting_.back();
    waiting_.pop_back();
    goals_[next].is_waiting = false;
    if (!goals_[next].has_failed) decide(next);
  }
  return goal;
}

void Checker::postpone(uint32_t goal) {
  if (!std::exchange(goals_[goal].is_waiting, true)) waiting_.push_back(goal);
}

void Checker::decide(uint32_t goal) {
  const uint32_t outer = std::exchange(current_, goal);
  const bool was_explaining = std::exchange(is_explaining_, false);
  const Pair pair = goals_[goal].pair;
  ++depth_;
  examine(pair);
  --depth_;
  is_explaining_ = was_explaining;
  current_ = outer;
  if (!goals_[goal].has_failed) return;
  for (uint32_t use = goals_[goal].last_use; use != kNone; use = uses_[use].previous) postpone(uses_[use].user);
}

bool Checker::holds(const Pair& pair) {
  if (!spend(0)) return true;  // The answer no longer matters, and this one ends searches.
  const uint32_t goal = goal_of(pair);
  if (goals_[goal].has_failed) return false;
  if (!is_explaining_) {
    uses_.push_back({current_, goals_[goal].last_use});
    goals_[goal].last_use = static_cast<uint32_t>(uses_.size() - 1);
  }
  return true;
}

void Checker::require(const Pair& pair, std::string_view step) {
  if (!is_explaining_) {
    if (!holds(pair)) refuse();
  } else if (spend(0)) {
    const uint32_t goal = goal_of(pair);
    if (goals_[goal].has_failed || has_warnings_) places_.push_back({goal, place_, step});
  }
}

bool Checker::refuse() {
  if (!is_explaining_) goals_[current_].has_failed = true;
  reports_warning_ = false;
  return is_explaining_ && spend(0);
}

bool Checker::warn() {
  has_warnings_ = reports_warning_ = true;
  return is_explaining_ && warnings_.size() < kFindingsMax;
}

void Checker::explain() {
  for (place_ = 0; place_ < places_.size() && spend(1); ++place_) {
    const Goal goal = goals_[places_[place_].goal];
    if (goal.is_explained) continue;
    const size_t places = places_.size();
    examine(goal.pair);
    // Many fields share a pair such as int and string, and each of them gets its finding.
    goals_[places_[place_].goal].is_explained = !goal.has_failed || places_.size() > places;
  }
}

std::string Checker::path_to(std::string_view step) const {
  constexpr size_t kPathBytesMax = 400;
  std::string path = excerpt(step);
  for (uint32_t at = place_; at != kNone; at = places_[at].parent) {
    if (places_[at].step.empty()) continue;
    if (path.size() > kPathBytesMax) return "..." + path;
    path.insert(0, excerpt(places_[at].step) + (path.empty() || path[0] == '[' ? "" : "."));
  }
  return path;
}

void Checker::report(std::string_view step, std::string reason, std::string remedy) {
  reason[0] = to_upper(reason[0]);
  (reports_warning_ ? warnings_ : errors_)
      .push_back({path_to(step), std::move(reason), std::move(remedy), reports_warning_});
}

std::string Checker::by_direction(const std::string& backward, const std::string& forward) const {
  return how_.reader_is_new ? backward : forward;
}

std::string Checker::contrast(const std::string& subject, const std::string& of_reader,
                              const std::string& of_writer) const {
  return subject + " is " + excerpt(by_direction(of_writer, of_reader)) + " in the old schema and " +
         excerpt(by_direction(of_reader, of_writer)) + " in the new schema.";
}

}  // namespace millrace::schemas
