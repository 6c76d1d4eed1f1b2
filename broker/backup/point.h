#pragma once

#include <map>

#include "broker/base/result.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/records/field_codec.h"
#include "broker/metadata/records/tier_records.h"
#include "broker/storage/log/tier_types.h"

// The contents of a backup: docs/internals/backup.md#formats.
namespace millrace::backup {

using metadata::ObjectId;
using PartitionId = metadata::RemoteLogId;  // with the topic's ID in place of a tier ID

// Where a restore point has the records of a partition:
//   start ── tiered objects ── floor() ── archive ── archived.end ── packs ── packed.end
struct PartitionBackup {
  Offset start{0};
  std::optional<metadata::RemoteLog> remote{};

  storage::LogMark archived{};
  uint64_t last_object = 0;     // each object names its predecessor
  uint64_t archived_bytes = 0;  // These two include objects that have expired.
  uint32_t archived_objects = 0;
  Timestamp rewriting_since = 0;  // The objects of a new archive have this sequence, although no point names them yet.

  storage::LogMark packed{};
  uint64_t packed_bytes = 0;
  Timestamp packed_since = 0;  // Only the packs from this time on count. 0: none does.
  Timestamp unarchived_since = 0;

  uint64_t local_bytes = 0;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  // of the leader that has compared the marks with its log
  int64_t broker_epoch = -1;
  bool has_caught_up = false;

  Offset floor() const { return remote ? remote->end() : start; }
  uint64_t tiered_bytes() const { return remote ? remote->all.bytes : 0; }
  uint64_t untiered_bytes() const { return std::min(archived_bytes + packed_bytes, local_bytes); }  // an estimate
  void drop_packs();
  void drop_archive();  // It begins anew at the floor.

  static auto fields(auto& s) {
    return std::tie(s.start, s.remote, s.archived, s.last_object, s.archived_bytes, s.archived_objects,
                    s.rewriting_since, s.packed, s.packed_bytes, s.packed_since, s.unarchived_since, s.local_bytes,
                    s.leader_epoch, s.broker_epoch, s.has_caught_up);
  }
  friend bool operator==(const PartitionBackup&, const PartitionBackup&) = default;
};
using PartitionBackups = std::map<PartitionId, PartitionBackup>;

// An object with recent records of many partitions. It consists of a list of extents, followed by their batches.
struct Pack {
  ObjectId id;  // Its sequence is the time of the restore point for which it was written.
  uint32_t list_bytes = 0;
  uint32_t record_bytes = 0;

  static auto fields(auto& s) { return std::tie(s.id, s.list_bytes, s.record_bytes); }
};

struct Extent {
  PartitionId partition;
  Offset end;
  uint32_t bytes = 0;
  uint32_t crc = 0;

  static auto fields(auto& s) { return std::tie(s.partition, s.end, s.bytes, s.crc); }
};

struct Point {
  Timestamp time = 0;
  std::string inconsistency{};          // "": every transaction is whole, and no offset is ahead of its log
  std::vector<std::string> metadata{};  // encoded records of the metadata log
  std::vector<Pack> packs{};            // in the order of their records
  PartitionBackups partitions{};
  metadata::ImagePointer image{};  // decode_point() builds it from `metadata`

  // Returns an empty log if the point lacks the partition. The result is valid while `partitions` has the entry.
  const PartitionBackup& find(const PartitionId& id) const;
  // The folder with its tiered objects. It takes the place of the cluster ID, where all releases look for it.
  const std::string& folder() const { return image->cluster_id; }
  static auto fields(auto& s) { return std::tie(s.time, s.inconsistency, s.metadata, s.packs, s.partitions); }
};
using PointPointer = std::shared_ptr<const Point>;

bool is_backed_up(const metadata::TopicImage& topic);
// Leaves out what belongs to this cluster's brokers and bucket, and delegation tokens.
std::vector<std::string> metadata_for_point(const metadata::ClusterImage& image);
// Drops the partitions of the topics that a mirror has copied again. Their new logs would seem to continue the old
// ones.
void drop_earlier_copies(const metadata::ClusterImage& before, const metadata::ClusterImage& now,
                         PartitionBackups& partitions);
Result<Bytes> encode_point(const Point& point);
Result<PointPointer> decode_point(const Bytes& bytes, Timestamp time);

std::string partition_name(const metadata::ClusterImage& image, const PartitionId& id);
std::string format_time(Timestamp time);  // RFC 3339
inline std::string message_of(const Error& error) { return error.context.empty() ? error.to_string() : error.context; }

using metadata::decode_value;
using metadata::encode_value;

}  // namespace millrace::backup
