#pragma once

#include <array>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "broker/io/sim/sim_event_loop.h"
#include "broker/objects/object_metrics.h"
#include "broker/objects/object_store.h"

namespace millrace::objects {

// The probabilities are from 0 to 1, and apply to each request.
struct BucketFaults {
  Duration latency_min = std::chrono::milliseconds(1);
  Duration latency_max = std::chrono::milliseconds(5);
  bool outage = false;     // All requests fail with io.
  bool full = false;       // Puts fail with disk_full.
  double error = 0;        // The request fails with io and has no effect.
  double lost_answer = 0;  // The request takes effect, and then fails with io.
  double late_effect = 0;  // The request fails with io, and takes effect up to `lateness_max` afterwards.
  Duration lateness_max = std::chrono::minutes(5);
  double flipped_bit = 0;  // A get succeeds with one wrong bit.
};

// A bucket in memory, with faults that follow from the scheduler's seed. A request takes effect at a random time
// between the call and its answer. Callbacks run on the bucket's own loop. For the scheduler's thread only.
class SimBucket {
 public:
  explicit SimBucket(io::sim::SimScheduler& scheduler) : random_(scheduler.random()), loop_(scheduler.make_loop()) {}
  SimBucket(const SimBucket&) = delete;
  SimBucket& operator=(const SimBucket&) = delete;

  // Returns the store of one process, which the bucket must outlive. Destroying the store destroys its callbacks
  // without calling them, but its requests may still take effect. A put reads its tail during the call.
  std::unique_ptr<ObjectStore> connect();
  // Begins or ends an outage for one result of connect().
  void set_outage(const ObjectStore& connection, bool outage);
  // Counts all calls, including those that fail.
  uint64_t requests(Operation operation) const { return requests_[static_cast<size_t>(operation)]; }

  std::map<std::string, Bytes> objects;
  BucketFaults faults;
  size_t page_size = 1000;
  // The keys that were put with two different contents, even if a put failed or the object was removed in between.
  std::set<std::string> rewritten_keys;

 private:
  class Connection;

  bool strikes(double probability);
  Duration between(Duration min, Duration max);
  Result<Bytes> receive(const std::string& key, const Content& content);
  Result<Bytes> read(const std::string& key, ByteRange range);
  Listing list(const std::string& prefix, const std::string& after) const;

  io::Random& random_;
  std::array<uint64_t, kOperationNames.size()> requests_{};
  std::map<std::string, size_t> first_hashes_;
  std::unique_ptr<io::sim::SimEventLoop> loop_;
};

}  // namespace millrace::objects
