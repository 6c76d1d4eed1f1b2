#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/protocol/messages/manage_mirrors.h"

namespace millrace::metadata {
class ClusterImage;
}

namespace millrace::mirror {

struct Context;

// The values of one mirror for the metrics of one broker.
struct MirrorMetrics {
  std::string name;
  uint64_t copied_bytes = 0;
  bool has_status = false;  // only on the controller's broker; the other fields need it
  bool is_paused = false;
  bool is_source_reachable = false;
  int64_t lag_ms = 0;
  int64_t lag_records = 0;
  int64_t halted_partitions = 0;
  int64_t skipped_topics = 0;
  int64_t failing_tasks = 0;
  int64_t records_at_source = 0;
};

// The mirrors of one broker. It has no timers while the cluster has none. Thread-safe. Destroy it after its loop has
// stopped. See docs/internals/mirrors.md.
class Mirrors {
 public:
  explicit Mirrors(Context context);
  ~Mirrors();
  Mirrors(const Mirrors&) = delete;
  Mirrors& operator=(const Mirrors&) = delete;

  void apply(const metadata::ClusterImage& image);  // after the partitions have it
  // Answers all waiting and later calls with shutting_down, and closes the connections to sources on the loop.
  void stop();

  // Both call `done` exactly once, on any thread.
  void take_step(int8_t step, Bytes body, std::function<void(Result<Bytes>)> done);
  void manage(protocol::ManageMirrorsRequest request, std::string listener,
              std::function<void(Result<protocol::ManageMirrorsResponse>)> done);

  std::vector<MirrorMetrics> metrics() const;  // at most a second old

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

}  // namespace millrace::mirror
