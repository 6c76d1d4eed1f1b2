#pragma once

#include <map>
#include <tuple>
#include <vector>

#include "broker/metadata/image/cluster_image.h"

// What the metadata log knows about backups, restores and the trash. See docs/internals/backup.md.
namespace millrace::metadata {

// Hidden entries of the configuration of a topic that was restored or undeleted. Records with a leader epoch below the
// first one belong to its predecessor. A partition whose own epoch is below it is still being restored.
inline constexpr std::string_view kFirstEpoch = "millrace.controller.first.epoch";
inline constexpr std::string_view kRestoreId = "millrace.controller.restore.id";  // suspends retention by time
// A hidden entry of the configuration of clusters that were created with a trash.
inline constexpr std::string_view kTrashByDefault = "millrace.controller.trash.by.default";

LeaderEpoch first_epoch_of(const TopicImage& topic);
Uuid restore_id_of(const TopicImage& topic);  // zero if it has none
bool is_being_restored(const TopicImage& topic);

// The cluster's own backup. A restore point is identified by its time, and 0 stands for none.
struct BackupState {
  Uuid id;                // While it is set, only the backup deletes the objects of tiered storage.
  Timestamp claimed = 0;  // No object belongs to a later restore point.
  Timestamp last = 0;
  Timestamp last_consistent = 0;
  // Some committed consistent points in ascending order. Everything before the first one has expired.
  std::vector<Timestamp> anchors{};
  std::string problem{};
  bool is_of_restored = false;  // the cluster was restored from another backup
  std::string name{};

  static auto fields(auto& s) {
    return std::tie(s.id, s.claimed, s.last, s.last_consistent, s.anchors, s.problem, s.is_of_restored, s.name);
  }
  friend bool operator==(const BackupState&, const BackupState&) = default;
};

// A restore of the whole cluster or of one topic.
struct Restore {
  enum class Stage : int8_t {
    selecting,    // a new cluster looks for its restore point
    creating,     // topics and settings are written to the metadata log
    downloading,  // leaders fetch the records that must be on their disks
    copying,      // clients are served, and tiered objects are copied from the original cluster
    holding,      // only retention is still suspended
    failed,
  };

  Uuid id;
  Stage stage = Stage::selecting;
  Timestamp started_ms = 0;
  Uuid backup{};
  Timestamp point = 0;
  Uuid source_topic{};  // zero: the whole cluster, whose topics keep their names and IDs
  Uuid topic{};
  std::string name{};
  // For each new tier ID, the key prefixes that have its objects until they are copied.
  std::map<Uuid, std::vector<std::string>> origins{};
  std::map<Uuid, Timestamp> further_pins{};  // in the backups from which the original was still copying
  uint64_t done_bytes = 0;                   // of the current stage
  uint64_t total_bytes = 0;
  std::string problem{};

  bool is_of_cluster() const { return source_topic.is_zero(); }
  static auto fields(auto& s) {
    return std::tie(s.id, s.stage, s.started_ms, s.backup, s.point, s.source_topic, s.topic, s.name, s.origins,
                    s.further_pins, s.done_bytes, s.total_bytes, s.problem);
  }
  friend bool operator==(const Restore&, const Restore&) = default;
};

// A deleted topic whose logs and objects are kept.
struct TrashedTopic {
  struct Partition {
    std::vector<BrokerId> replicas;
    std::vector<BrokerId> complete;  // those that had all committed records

    static auto fields(auto& s) { return std::tie(s.replicas, s.complete); }
    friend bool operator==(const Partition&, const Partition&) = default;
  };

  Uuid id;
  std::string name;
  Timestamp deleted_ms = 0;
  ConfigValues config{};
  std::vector<Partition> partitions{};
  std::map<BrokerId, Uuid> directories{};  // A broker with another directory has lost its logs.
  LeaderEpoch last_epoch{0};               // of all partitions
  // An undeleted topic has a new ID. The entry stays for a while, so that brokers can hand over logs and offsets.
  Uuid successor{};
  Timestamp undeleted_ms = 0;

  static auto fields(auto& s) {
    return std::tie(s.id, s.name, s.deleted_ms, s.config, s.partitions, s.directories, s.last_epoch, s.successor,
                    s.undeleted_ms);
  }
  friend bool operator==(const TrashedTopic&, const TrashedTopic&) = default;
};

using TrashedPointer = std::shared_ptr<const TrashedTopic>;
using Trash = SharedMap<Uuid, TrashedPointer>;

struct Recovery {
  BackupState backup;
  SharedMap<Uuid, std::shared_ptr<const Restore>> restores;
  Trash trash;

  friend bool operator==(const Recovery& a, const Recovery& b);  // compares contents
};

const Recovery& recovery_of(const ClusterImage& image);
inline bool has_backup(const ClusterImage& image) { return !recovery_of(image).backup.id.is_zero(); }
const Restore* find_restore(const ClusterImage& image, const Uuid& id);
const Restore* find_cluster_restore(const ClusterImage& image);
// Whether topics and producer IDs must not be created yet, because a restore is going to bring its own.
bool awaits_restore(const ClusterImage& image);
std::vector<std::string> origins_of(const ClusterImage& image, const Uuid& tier);

const TrashedTopic* find_trashed(const ClusterImage& image, const Uuid& id);
// Those of `brokers` that still have the directory with their logs of the topic.
std::vector<BrokerId> still_holding(const ClusterImage& image, const TrashedTopic& topic,
                                    std::vector<BrokerId> brokers);
int32_t lost_partitions(const ClusterImage& image, const TrashedTopic& topic);

}  // namespace millrace::metadata
