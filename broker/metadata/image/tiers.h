#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <tuple>

#include "broker/base/clock.h"
#include "broker/base/config_table.h"
#include "broker/base/shared_map.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"

// What the metadata log knows about tiered storage. See docs/internals/tiered-storage.md.
namespace millrace::metadata {

class ClusterImage;

// A hidden entry of a topic's configuration, which exists while the topic is tiered. The controller chooses a new
// random ID each time that tiered storage is enabled. The ID is a part of the keys of all objects of the topic.
inline constexpr std::string_view kTierId = "millrace.controller.tier.id";
Uuid tier_id_of(const ConfigValues& topic_config);  // zero: the topic is not tiered

// Identifies the records of one partition in the bucket.
struct RemoteLogId {
  Uuid tier;
  PartitionIndex partition;
  static auto fields(auto& s) { return std::tie(s.tier, s.partition); }
  friend auto operator<=>(const RemoteLogId&, const RemoteLogId&) = default;
};

// A summary of the batches in one object, or in consecutive objects.
struct RemoteSpan {
  Offset base{0};
  Offset end{0};
  uint64_t bytes = 0;
  Timestamp max_timestamp = kNoTimestamp;
  Timestamp ages_from = kNoTimestamp;  // max_timestamp, or the time of the upload for records without timestamps
  friend bool operator==(const RemoteSpan&, const RemoteSpan&) = default;
};

// Makes the key of an object unique within its remote log.
struct ObjectId {
  int64_t sequence = 0;  // of the commit for which the object was written
  uint64_t random = 0;
  friend auto operator<=>(const ObjectId&, const ObjectId&) = default;
};

// The committed state of a partition in the bucket. Its size does not depend on the number of objects, which the
// manifest in the bucket lists.
struct RemoteLog {
  RemoteLogId id;
  int64_t sequence = 0;  // rises with each commit
  ObjectId manifest;     // It may still list objects below all.base. An empty log has no manifest.
  Offset start{0};       // the records below it are deleted
  RemoteSpan all;
  RemoteSpan oldest;                        // the first object, so that retention needs no request until it is due
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the record before end()
  uint64_t last_object = 0;                 // the random part of its ID
  Uuid store{};                             // identifies the bucket and the prefix; all logs of a cluster have the same
  // For compaction in the bucket:
  Offset cleaned_to{0};                  // no two records below it have the same key
  uint64_t dirty_bytes = 0;              // at least the size of the later objects
  Timestamp dirty_since = kNoTimestamp;  // at most `ages_from` of the first of them
  int64_t rewritten = 0;                 // the last sequence that has replaced objects

  Offset end() const { return all.end; }
  bool empty() const { return start >= end(); }
  static auto fields(auto& s) {
    return std::tie(s.id, s.sequence, s.manifest, s.start, s.all, s.oldest, s.last_epoch, s.last_object, s.store,
                    s.cleaned_to, s.dirty_bytes, s.dirty_since, s.rewritten);
  }
  friend bool operator==(const RemoteLog&, const RemoteLog&) = default;
};
using RemoteLogPointer = std::shared_ptr<const RemoteLog>;

struct Tiers {
  SharedMap<RemoteLogId, RemoteLogPointer> logs;
  SharedMap<Uuid, bool> retired;  // the set of tier IDs that no topic has any more, and whose objects must be deleted

  friend bool operator==(const Tiers& a, const Tiers& b);  // compares contents
};

const Tiers& tiers_of(const ClusterImage& image);
Uuid store_of(const ClusterImage& image);  // zero while there is no remote log
RemoteLogPointer find_remote_log(const ClusterImage& image, const RemoteLogId& id);  // null before its first commit

}  // namespace millrace::metadata
