#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/truth.h"

namespace millrace::sim {

// Numbers what happens, in its order.
using Moment = uint64_t;

// A member in one generation of its group.
struct Stay {
  std::string group;
  std::string owner;  // its instance id, or the id that the coordinator gave it
  int32_t generation = -1;
  Moment joined = 0;    // when it asked to
  Moment assigned = 0;  // when it was given its part
};

// What members of groups were told, and what follows from it: a partition has one owner in a generation and one at a
// time; who has been replaced commits nothing; the offset that a group is given is one that may be the last that it
// committed.
//
// A member counts from when it has its part: that is in the log, and known to every later coordinator.
class GroupTruth {
 public:
  explicit GroupTruth(Trace& trace) : trace_(trace) {}

  Moment begin() { return ++now_; }  // a request is sent
  void assigned(Stay& stay, const std::vector<Place>& places);
  void heard(const Stay& stay, Moment begun);  // a heartbeat succeeded, so the member keeps its partitions

  // A request is sent: what becomes of it is unknown until it is answered, perhaps for ever.
  Moment commits(const Stay& stay, const std::map<Place, int64_t>& offsets);
  void confirmed(const std::string& group, const Place& place, Moment begun);
  void refused(const std::string& group, const Place& place, Moment begun);

  void fetched(const std::string& group, const Place& place, int64_t offset, Moment begun);  // -1: none

  // Whether a member has sent a commit of that offset or a higher one that was not refused.
  bool may_have_passed(const std::string& group, const Place& place, int64_t offset) const;

  // Of its newest records some are gone: generations may come again, and offsets that it committed before.
  void given_up(const std::string& group);

 private:
  static constexpr Moment kNever = std::numeric_limits<Moment>::max();
  struct Commit {
    Stay by;
    int64_t offset = 0;
    Moment confirmed = kNever;
  };
  using Commits = std::map<Moment, Commit>;  // by when they began
  Moment replaced(const Stay& stay) const;
  Moment ended(const Commit& commit) const;

  Trace& trace_;
  Moment now_ = 0;
  std::map<std::string, std::vector<Stay>> stays_;
  std::map<std::pair<std::string, int32_t>, std::map<Place, std::string>> owners_;  // of each generation
  std::map<std::pair<std::string, Place>, Commits> commits_;
  std::map<std::string, Moment> counts_from_;  // of each group: what began before may have been given up
};

}  // namespace millrace::sim
