#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <optional>
#include <string>

#include "broker/base/clock.h"
#include "operator/kube/client.h"

namespace millrace::app {

struct LeadershipOptions {
  kube::Client* kube = nullptr;
  const Clock* clock = nullptr;
  std::string name_space;  // namespace of the Lease
  std::string lease;
  // A Lease that all operators of the namespace shared in older releases; "": none. An operator also needs it while it
  // belongs to its Deployment, because pods of an older release may still run or come back.
  std::string former_lease;
  std::string deployment;  // in the same namespace; Kubernetes deletes the Lease with it. "": the Lease stays
  std::string self;        // unique among all processes, past and future
};

// Elects the active operator: the holder of a Lease (coordination.k8s.io/v1). The others wait until the holder releases
// the lease, or until it has not been renewed for its duration. They measure that time with their own clock from the
// last change that they saw, so that clocks of different machines are never compared. A holder that cannot renew the
// lease must stop working earlier, after kGiveUpAfter.
//
// A holder renews the lease without reading it first, because an update fails if another process has changed the lease.
//
// Call step() and release() from one thread. All other methods are thread-safe.
class Leadership {
 public:
  static constexpr std::chrono::seconds kLeaseTime{15};
  static constexpr std::chrono::seconds kRenewEvery{3};
  static constexpr std::chrono::seconds kGiveUpAfter{10};

  explicit Leadership(LeadershipOptions options)
      : options_(std::move(options)), leases_{Needed{.name = options_.former_lease}, Needed{.name = options_.lease}} {}

  // Renews the lease, or tries to acquire it. Call it again after kRenewEvery. Returns whether this process is the
  // leader. Errors: those of kube::Client; a leader then stays leader until has_lapsed().
  Result<bool> step();
  // Releases the lease, so that the next operator can start at once. Call it after all work has stopped.
  void release();

  bool leads() const { return renewed_at_.load() != kNever; }
  // True if this process was the leader, but has not renewed the lease in time or has seen another leader. It must then
  // stop at once.
  bool has_lapsed() const;

 private:
  static constexpr TimePoint kNever = TimePoint::min();  // this process is not the leader

  struct Needed {
    std::string name;
    std::string seen_version;  // version of the lease at its last change, and when this process saw the change
    TimePoint seen_at{};
    bool is_held = false;
    std::optional<kube::Object> renewed;  // as this process last renewed it; none: it must be read
  };

  Result<std::optional<kube::Object>> read(Needed& lease);
  bool belongs_to_others(const kube::Object& lease) const;
  Result<bool> take(const kube::Object& lease, Needed& known);
  void learn_owner();
  bool is_free(const kube::Object& lease, Needed& known);
  kube::Object renewed(const kube::Object& lease) const;

  const LeadershipOptions options_;
  std::array<Needed, 2> leases_;  // the former one first
  std::string owner_uid_;         // uid of the Deployment; "": unknown
  bool has_warned_of_owner_ = false;
  std::atomic<TimePoint> renewed_at_{kNever};
  std::atomic<bool> is_lost_{false};
};

}  // namespace millrace::app
