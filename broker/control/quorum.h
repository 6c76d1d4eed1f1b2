#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/metadata/state/decisions.h"
#include "broker/raft/node/node.h"

namespace millrace::control {

// Limit for one payload. The largest command, 10,000 partitions with many replicas, fits.
inline constexpr size_t kPayloadBytesMax = size_t{8} << 20;

// The functions of the metadata quorum that this folder needs. Implemented by MetadataQuorum and by tests. Thread-safe.
class Quorum {
 public:
  virtual ~Quorum() = default;
  // Appends one payload on behalf of `tenure`. Calls `done` once, in any order, on any thread and never from within
  // propose(). Without an error the payload is committed and applied here. If nothing was appended: not_controller,
  // conflict (an earlier payload of this tenure was refused), overloaded, message_too_large. After a loss of
  // leadership: outcome_unknown, and the payload may still be committed.
  virtual void propose(raft::Tenure tenure, Bytes payload, std::function<void(Status)> done) = 0;
  // This node's current view of the quorum; cheap, never blocks.
  virtual metadata::QuorumView view() const = 0;
  virtual BrokerId leader() const = 0;  // kNoBroker if this node knows no leader
  // Upper limit of the time since a majority last confirmed this node as leader; none if it does not lead.
  virtual std::optional<std::chrono::milliseconds> confirmed_ago() const = 0;
};

}  // namespace millrace::control
