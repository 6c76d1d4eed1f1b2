#pragma once

#include <functional>
#include <variant>
#include <vector>

#include "broker/base/clock.h"
#include "broker/machine/record.h"

namespace millrace::machine {

// The time of a decision. The machine gets it as an argument and never reads a clock.
struct Now {
  TimePoint monotonic;
  Timestamp wall_ms = kNoTimestamp;
  int64_t doubt_ms = 0;  // by which wall_ms may be ahead

  Timestamp earliest_ms() const { return wall_ms - doubt_ms; }  // see Clock::earliest_ms()
};

// The result of a command: the records that change the state, and the reply, which is sent once they are committed.
// `also` changes state that exists in memory only (such as when a member was last heard from). It runs right after the
// records were applied, is not logged, and is lost in a restart. `State` is the machine's type; only `also` needs it.
template <class Reply, class State = std::monostate>
struct Decision {
  std::vector<Record> records;
  Reply reply;
  std::function<void(State&)> also;
};

}  // namespace millrace::machine
