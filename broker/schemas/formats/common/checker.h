#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/base/result.h"
#include "broker/schemas/formats/schema.h"

namespace millrace::schemas {

inline constexpr size_t kFindingsMax = 20;
inline constexpr size_t kPairsMax = 1'000'000;  // that one comparison looks at, which bounds its memory

// Decides whether a reader's graph of types can read a writer's. A subclass has the rules for one pair of types.
//
// A pair counts as compatible until it fails, and then the pairs that relied on it are examined again. That makes
// cycles exact, and lets deep pairs wait in a list instead of on the stack. If there is something to report, a second
// pass examines the pairs again, breadth first, to word the findings. An object serves one comparison.
class Checker {
 public:
  struct Pair {
    const void* reader = nullptr;
    const void* writer = nullptr;
    unsigned variant = 0;  // any further input of the rules
    bool operator==(const Pair&) const = default;
  };

  Checker(const Comparison& how, int64_t& steps_left) : how_(how), steps_left_(steps_left) {}
  virtual ~Checker() = default;

  // `path` is the beginning of all paths.
  Result<std::vector<Finding>> run(const Pair& root, std::string_view path);

 protected:
  // Applies the rules with the functions below. Their `step` extends the path. It may be empty, and must outlive run().
  virtual void examine(const Pair& pair) = 0;

  bool holds(const Pair& pair);
  // The current pair fails if this one does, and gets its findings.
  void require(const Pair& pair, std::string_view step);

  // refuse() makes the current pair fail. Both return whether to call report(), so that no words are wasted.
  bool refuse();
  bool warn();
  void report(std::string_view step, std::string reason, std::string remedy);

  // Returns whether further work on the current pair is of use. A step is about one comparison of short names.
  bool spend(size_t steps) {
    steps_left_ -= static_cast<int64_t>(steps);
    return !is_exhausted() && (is_explaining_ ? errors_.size() < kFindingsMax : !goals_[current_].has_failed);
  }
  static size_t steps_for(std::string_view name) { return 1 + name.size() / 128; }

  // Words for findings.
  std::string the_reader() const { return by_direction("the new schema", "the old schema"); }
  std::string the_writer() const { return by_direction("the old schema", "the new schema"); }
  std::string by_direction(const std::string& backward, const std::string& forward) const;
  // "SUBJECT is ... in the old schema and ... in the new schema."
  std::string contrast(const std::string& subject, const std::string& of_reader, const std::string& of_writer) const;

 private:
  static constexpr uint32_t kNone = UINT32_MAX;

  struct Goal {
    Pair pair;
    uint32_t last_use = kNone;
    bool has_failed = false;
    bool is_waiting = false;
    bool is_explained = false;
  };
  // An entry in the list of the goals that relied on one goal.
  struct Use {
    uint32_t user;
    uint32_t previous;
  };
  struct Place {
    uint32_t goal;
    uint32_t parent;
    std::string_view step;
  };
  struct PairHash {
    size_t operator()(const Pair& pair) const noexcept;
  };

  bool is_exhausted() const { return steps_left_ < 0 || pairs_ > kPairsMax; }
  uint32_t goal_of(const Pair& pair);
  void decide(uint32_t goal);
  void postpone(uint32_t goal);
  void explain();
  std::string path_to(std::string_view step) const;

  const Comparison how_;
  int64_t& steps_left_;
  size_t pairs_ = 0;

  std::unordered_map<Pair, uint32_t, PairHash> indexes_;
  std::vector<Goal> goals_;
  std::vector<Use> uses_;
  std::vector<uint32_t> waiting_;
  uint32_t current_ = kNone;
  int depth_ = 0;
  bool has_warnings_ = false;

  bool is_explaining_ = true;  // outside of decide()
  bool reports_warning_ = false;
  std::vector<Place> places_;
  uint32_t place_ = 0;
  std::vector<Finding> errors_;
  std::vector<Finding> warnings_;
};

}  // namespace millrace::schemas
