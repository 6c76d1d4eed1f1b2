#pragma once

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "broker/metadata/image/mirrors.h"

// What brokers ask of each other for mirrors, with the API MirrorStep. The bodies are encoded by field_codec.h.
namespace millrace::mirror {

enum class Step : int8_t {
  survey,          // SurveyRequest, SurveyResponse; also truncates the logs that are due
  read,            // ReadRequest, ReadResponse
  save,            // SaveRequest; the response is the log's end
  commit,          // a vector of GroupCopy; the response has a CommitOutcome for each
  store_settings,  // StoredSettings; the response is true
  load_settings,   // an ID; the response is StoredSettings
  rewind,          // RewindRequest; the response names the groups that keep their offsets
  gaps,            // the name of a mirror, GapReports
  list_offsets,    // ListRequest; the response is a vector of GroupHere
  commit_shares,   // like commit, for the start offsets of share groups
  forget,          // like commit; deletes the offsets of the items if they are copied ones
  forget_shares,
};

// Why the copy of a partition needs a person.
enum class Halt : int8_t {
  none,
  refused,         // The source is another one, denies access or sends invalid data. The copy goes on when that ends.
  diverged,        // The copy has records that the source lacks.
  lost_tombstone,  // The source may have removed tombstones or markers before they were copied.
};

using PartitionId = std::pair<Uuid, PartitionIndex>;

// A leader's report of a partition of a mirror.
struct PartitionReport {
  LeaderEpoch leader_epoch;
  metadata::MirrorRole role{};
  Offset log_start, high_watermark, last_stable, log_end, inherited_end;
  uint64_t bytes = 0;
  int64_t local_offsets = 0;                 // that `bytes` hold
  ProducerId open_producer = kNoProducerId;  // of the oldest open transaction
  // Now or earlier. Also set if a pending truncation needs a whole new copy because of uploaded transactions.
  bool may_be_compacted = false;
  bool is_cut = false;  // the truncation that the metadata asks for is complete

  // The remaining fields are set only while the partition is copied.
  bool is_checked = false;  // the source has confirmed the end of the copy
  Offset source_start = kNoOffset, source_end = kNoOffset;
  int64_t incomplete_ms = -1;  // since the copy last had all records of the source
  Halt halt = Halt::none;
  Offset diverged_at = kNoOffset;
  std::string problem{};
  // The source has deleted these offsets before they were copied. Only one report has them.
  Offset skipped_from = kNoOffset;
  int64_t skipped = 0;
  std::vector<ProducerId> producers{};  // that have written at the source in the last minute

  static auto fields(auto& s) {
    return std::tie(s.leader_epoch, s.role, s.log_start, s.high_watermark, s.last_stable, s.log_end, s.inherited_end,
                    s.bytes, s.local_offsets, s.open_producer, s.may_be_compacted, s.is_cut, s.is_checked,
                    s.source_start, s.source_end, s.incomplete_ms, s.halt, s.diverged_at, s.problem, s.skipped_from,
                    s.skipped, s.producers);
  }
};

// A leader asks for another value of MirroredTopic::gaps_to() than the one that it has seen.
struct GapReport {
  LeaderEpoch leader_epoch;
  Offset seen, wanted;

  static auto fields(auto& s) { return std::tie(s.leader_epoch, s.seen, s.wanted); }
};
using GapReports = std::map<Uuid, std::map<PartitionIndex, GapReport>>;

struct SurveyRequest {
  std::string mirror;
  int64_t bytes_per_second = 0;  // the broker's share of the mirror's limit; 0: it divides the limit itself

  static auto fields(auto& s) { return std::tie(s.mirror, s.bytes_per_second); }
};

struct Throughput {
  int64_t bytes_per_second = 0;
  bool is_limited = false;  // by its share

  static auto fields(auto& s) { return std::tie(s.bytes_per_second, s.is_limited); }
};

struct SurveyResponse {
  std::map<Uuid, std::map<PartitionIndex, PartitionReport>> topics;
  Throughput throughput;

  static auto fields(auto& s) { return std::tie(s.topics, s.throughput); }
};

// Reads committed batches, also from the bucket.
struct ReadRequest {
  Uuid topic;
  PartitionIndex partition;
  Offset from;
  bool only_headers = false;  // the broker verifies the checksums, and leaves out the records

  static auto fields(auto& s) { return std::tie(s.topic, s.partition, s.from, s.only_headers); }
};

struct ReadResponse {
  std::string batches;  // empty if `from` is outside the two offsets below
  Offset log_start, high_watermark, cleaned_to;
  bool is_compacted = false;

  static auto fields(auto& s) {
    return std::tie(s.batches, s.log_start, s.high_watermark, s.cleaned_to, s.is_compacted);
  }
};

// Appends the batches that a receiving topic lacks.
struct SaveRequest {
  Uuid topic;
  PartitionIndex partition;
  Offset log_start;
  std::string batches;

  static auto fields(auto& s) { return std::tie(s.topic, s.partition, s.log_start, s.batches); }
};

struct GroupCopy {
  static constexpr size_t kItemsMax = 200;

  struct Item {
    Uuid topic;
    PartitionIndex partition;
    Offset offset;
    LeaderEpoch leader_epoch;
    std::string metadata;
    bool overtakes = false;  // see coordinator::CommitItem

    static auto fields(auto& s) {
      return std::tie(s.topic, s.partition, s.offset, s.leader_epoch, s.metadata, s.overtakes);
    }
  };
  std::string group;
  std::vector<Item> items;

  static auto fields(auto& s) { return std::tie(s.group, s.items); }
};

enum class CommitOutcome : int8_t {
  done,
  has_members,
  try_again,
  refused,
  held_up,  // The group has members, and an offset that is neither theirs nor the source's.
  differs,  // A client has committed an offset here, which stays although the source's may be newer.
};

// Asks a coordinator for the offsets that groups have in these topics.
struct ListRequest {
  std::vector<Uuid> topics;
  uint32_t coordinated = 0;  // see RewindRequest

  static auto fields(auto& s) { return std::tie(s.topics, s.coordinated); }
};

struct GroupHere {
  struct Position {
    Offset offset;
    bool is_copied = false;

    static auto fields(auto& s) { return std::tie(s.offset, s.is_copied); }
  };
  std::string group;
  bool is_share = false;
  Uuid topic;
  std::map<PartitionIndex, Position> positions{};

  static auto fields(auto& s) { return std::tie(s.group, s.is_share, s.topic, s.positions); }
};

// Comes before a truncation, because other records will get the offsets above the cuts.
struct RewindRequest {
  Uuid topic;
  std::map<PartitionIndex, Offset> cuts;
  uint32_t coordinated = 0;  // the partitions of __consumer_offsets that the broker should lead

  static auto fields(auto& s) { return std::tie(s.topic, s.cuts, s.coordinated); }
};

struct StoredSettings {
  Uuid id;
  ConfigValues values;

  static auto fields(auto& s) { return std::tie(s.id, s.values); }
};

}  // namespace millrace::mirror
