#pragma once

#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"

namespace millrace::coordinator {

inline constexpr Timestamp kForEver = std::numeric_limits<Timestamp>::max();

struct CommittedOffset {
  Offset offset{-1};
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::string metadata;
  Timestamp committed_at = kNoTimestamp;
  std::optional<Timestamp> expires_at;  // set if the client gave a retention (OffsetCommit 2 to 4)
  Uuid topic_id{};  // a later topic with the same name ignores the offset; zero: unknown, from older versions
  // Where the log has the record of the client's commit. Of two commits for a partition the one with the higher
  // position counts, also if a transaction ends later.
  Offset position = kNoOffset;
  bool is_copied = false;  // a mirror has committed it
  friend bool operator==(const CommittedOffset&, const CommittedOffset&) = default;
};

// All committed offsets of one group: topic -> partition -> offset.
using GroupOffsets = std::map<std::string, std::map<PartitionIndex, CommittedOffset>, std::less<>>;

using GroupNames = std::set<std::string, std::less<>>;

// A deleted topic. It owns the offsets with its id, and those with its name and no id.
struct DeletedTopic {
  std::string name;
  Uuid id;
  // Unless this name is empty, the committed offsets move there: into the trash, or out of it.
  std::string heir_name{};
  Uuid heir_id{};
  Timestamp moved_at = kNoTimestamp;  // their retention starts anew then
};
using DeletedTopics = std::vector<DeletedTopic>;

}  // namespace millrace::coordinator
