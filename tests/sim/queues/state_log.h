#pragma once

#include <optional>
#include <string>

#include "tests/sim/truth.h"

#include "broker/base/strong_id.h"

namespace millrace::sim {

class Cluster;

// The partition of the offsets topic that stores a share group. An answer to a member binds the cluster unless an
// unclean election or a power cut takes records that this log had at the time of the answer.
class StateLog {
 public:
  struct Request {
    BrokerId broker;
    TimePoint sent{};
    Timestamp sent_ms = 0;
    std::optional<size_t> history{};  // none: a coordinator from before a loss may still serve the request
  };
  struct Promise {
    TimePoint made{};
    int64_t offset = -1;  // of the log's last record; -1: unknown
    int32_t epoch = 0;
  };

  StateLog(Cluster& cluster, const std::string& group);

  const Place& place() const { return place_; }
  Request begin(BrokerId broker) const;
  std::optional<Promise> promise(const Request& answered) const;
  bool has_lost(const Promise& promise) const;  // in the election that has just given up records

 private:
  Cluster& cluster_;
  Place place_;
};

}  // namespace millrace::sim
