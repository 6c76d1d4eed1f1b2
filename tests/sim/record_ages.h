#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "tests/sim/truth.h"

#include "broker/base/clock.h"

namespace millrace::sim {

class Cluster;

// Records stay for retention.ms, unless the clocks of several machines were wrong and have misled their leader.
class RecordAges {
 public:
  explicit RecordAges(Cluster& cluster) : cluster_(cluster) {}

  void look();  // between two steps

 private:
  struct Known {
    int64_t start = 0;      // logs may begin there
    TimePoint ahead_until;  // a leader's clock ran ahead until a moment before
  };
  void look(const Place& place, int64_t retention_ms);

  Cluster& cluster_;
  std::map<Place, Known> known_;
  std::set<BrokerId> wrong_clocks_;  // so far
};

}  // namespace millrace::sim
