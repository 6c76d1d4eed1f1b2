#pragma once

#include <map>
#include <optional>
#include <string>

#include "broker/tiering/bucket.h"

namespace millrace::tiering {

// Detects a copy of this cluster that uses the same objects, such as one that was started from volume snapshots. Each
// would delete what the other needs. Every broker process therefore keeps replacing a heartbeat object, and deletes
// nothing while it sees the heartbeat of a process that is not registered. A heartbeat that has not been replaced for
// kStaleChecks intervals belongs to a process that has ended.
class Ownership {
 public:
  static constexpr int kStaleChecks = 5;

  Ownership(const Context& context, Bucket& bucket) : context_(context), bucket_(bucket) {}

  Task<Done> run();  // never ends; makes no requests while the cluster has no objects
  bool may_delete() const { return context_.clock->now() < exclusive_until_; }
  bool has_other_writer() const { return has_other_writer_; }

 private:
  struct Stranger {
    std::string newest_key;
    int unchanged_checks = 0;
    int changes = 0;
  };
  Task<Status> check();
  std::vector<std::string> judge(const objects::Listing& listing, const std::string& own_key);  // returns stale keys

  const Context& context_;
  Bucket& bucket_;
  const Duration interval_ = context_.duration(metadata::kTieringDeleteDelayMs);
  uint64_t beat_ = 1'000'000'000'000;          // has a constant number of digits, so that keys sort by it
  std::map<std::string, Stranger> strangers_;  // by the prefix of their keys
  TimePoint exclusive_until_ = TimePoint::min();
  bool has_other_writer_ = false;
};

}  // namespace millrace::tiering
