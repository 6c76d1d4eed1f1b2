#pragma once

#include <functional>
#include <map>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/control/controller_client.h"
#include "broker/replication/isr_changes.h"

namespace millrace::control {

inline constexpr size_t kIsrChangesPerCallMax = 2000;  // Heartbeats wait for the call before them.
// After this time the outcome is unknown and the leader repeats the change. A working controller answers in
// milliseconds.
inline constexpr std::chrono::seconds kIsrCallTimeout{3};

// Sends leaders' changes of in-sync sets to the controller, one call at a time. The next call has all changes that
// arrived meanwhile, so a broker whose thousand partitions lose a follower makes few calls. Thread-safe.
class IsrChanger final : public replication::IsrChanges {
 public:
  // `registration` returns this broker's id and the epoch of its registration; each call reads it.
  IsrChanger(ControllerClient& client, io::EventLoop& loop, std::function<std::pair<BrokerId, int64_t>()> registration)
      : client_(client), loop_(loop), registration_(std::move(registration)) {}

  void propose(replication::IsrChange change, std::function<void(replication::IsrOutcome)> done) override
      EXCLUDES(mutex_);

 private:
  struct Proposal {
    replication::IsrChange change;
    std::function<void(replication::IsrOutcome)> done;
  };
  void send_next() EXCLUDES(mutex_);
  static void settle(std::vector<Proposal> proposals, const Result<ControllerAnswer>& answer);

  ControllerClient& client_;
  io::EventLoop& loop_;
  const std::function<std::pair<BrokerId, int64_t>()> registration_;
  Mutex mutex_;
  std::vector<Proposal> waiting_ GUARDED_BY(mutex_);  // at most one for each partition that this broker leads
  bool calling_ GUARDED_BY(mutex_) = false;
};

// Translates the controller's answer for one partition to the outcome for its leader.
replication::IsrOutcome isr_outcome(const Status& answer);

}  // namespace millrace::control
