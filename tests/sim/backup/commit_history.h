#pragma once

#include <map>
#include <set>
#include <vector>

#include "broker/backup/point.h"

namespace millrace::sim {

class Cluster;
class Ledger;

// Remembers what was committed at which time, and so what a restore point must have.
class CommitHistory {
 public:
  struct Committed {
    std::map<backup::PartitionId, Offset> high_watermarks;
    std::map<int64_t, int64_t> transactions;  // the last acknowledged commit of each producer
  };

  CommitHistory(Cluster& cluster, const Ledger& ledger) : cluster_(cluster), ledger_(ledger) {}

  void note_claim(Timestamp point) { claims_.insert(point); }
  void look();  // between two steps
  const Committed& before(Timestamp point) const;

 private:
  struct Sample {
    Timestamp claimed = 0;
    Timestamp time = 0;
    Timestamp ahead = 0;  // of the wall clock that is furthest ahead
    Committed committed{};
  };

  void forget_truncated();

  Cluster& cluster_;
  const Ledger& ledger_;
  std::set<Timestamp> claims_{0};
  std::vector<Sample> samples_;
};

}  // namespace millrace::sim
