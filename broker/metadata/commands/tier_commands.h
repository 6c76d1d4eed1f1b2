#pragma once

#include <cstdint>

#include "broker/metadata/image/tiers.h"

namespace millrace::metadata {

// A partition's leader replaces the state of its remote log. The result is Unit, also for a repetition. The error
// conflict means that this commit is not the current one and cannot take effect any more: the broker's registration,
// the leader epoch, the topic's tier ID or the log's sequence has changed.
// If `replaces` is the sequence of `log`, the call only confirms a move; see image/move_check.h.
struct CommitRemoteLog {
  BrokerId leader;
  int64_t broker_epoch = -1;
  Uuid topic;
  LeaderEpoch leader_epoch;
  int64_t replaces = 0;  // the current sequence; 0 for the first commit
  RemoteLog log;
};

// All objects of a retired tier ID are deleted. The result is Unit.
struct ForgetTier {
  Uuid tier;
};

}  // namespace millrace::metadata
