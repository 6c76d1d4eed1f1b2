#pragma once

#include "broker/backup/point.h"
#include "broker/metadata/commands/recovery_commands.h"

// What the controller's broker asks of all brokers, with the API BackupStep.
namespace millrace::backup {

// A round takes the first six steps in this order, each on all brokers before the next. Their requests are a
// RoundRequest, and their responses a RoundResponse.
enum class Step : int8_t {
  prepare,      // takes hold of the records that are committed so far
  hold,         // delays new commit markers, and waits for those under way
  cut_offsets,  // fixes the ends of __consumer_offsets
  cut_records,  // fixes the ends of all other partitions, or again of those in the request
  release,
  upload,    // is repeated until it has finished
  download,  // The request is the ID of a restore, and the response a DownloadProgress.
  holds,     // Likewise, but `done` has the partitions whose hold should end. Earlier releases refuse it.
  activity,  // The response is a number that changes whenever a partition does. Earlier releases refuse it.
};

struct RoundRequest {
  struct Partition {
    LeaderEpoch epoch;
    PartitionBackup backup;  // in the last committed point

    static auto fields(auto& s) { return std::tie(s.epoch, s.backup); }
  };

  uint64_t round = 0;
  // Only for the first step, and `partitions` also for cut_records:
  Uuid backup{};
  Timestamp time = 0;
  Offset metadata_offset{};
  std::string probe_key{};  // a key by which the broker verifies that it uses the controller's bucket
  std::map<PartitionId, Partition> partitions{};
  std::map<PartitionIndex, LeaderEpoch> coordinators{};  // the broker's partitions of __transaction_state

  static auto fields(auto& s) {
    return std::tie(s.round, s.backup, s.time, s.metadata_offset, s.probe_key, s.partitions, s.coordinators);
  }
};

struct RoundResponse {
  std::string inconsistency{};
  bool has_work = false;
  Timestamp now_ms = 0;        // in the first step
  PartitionBackups changed{};  // These two are the result of the upload.
  std::vector<Pack> packs{};

  static auto fields(auto& s) { return std::tie(s.inconsistency, s.has_work, s.now_ms, s.changed, s.packs); }
};

struct DownloadProgress {
  std::vector<metadata::DownloadedPartition> done;
  uint64_t bytes = 0;
  std::string problem;

  static auto fields(auto& s) { return std::tie(s.done, s.bytes, s.problem); }
};

}  // namespace millrace::backup
