#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/storage/log/log.h"

namespace millrace::storage {

// The start offset of each leader epoch in a log (KIP-101). Epochs and offsets ascend. The text form is Kafka's
// leader-epoch-checkpoint: "0", the number of entries, then "epoch start" lines.
class LeaderEpochs {
 public:
  struct Entry {
    LeaderEpoch epoch;
    Offset start;
    friend bool operator==(const Entry&, const Entry&) = default;
  };

  static Result<LeaderEpochs> parse(std::string_view text);  // malformed; the message names the line
  // Leaves out an epoch that has no records yet, which a start would drop. So an election alone changes no file.
  std::string format(Offset log_end) const;
  bool begins_at(Offset offset) const {
    return !entries_.empty() && entries_.back().start == offset;
  }  // the latest epoch

  // Adds an epoch that is newer than the latest one, and returns whether it did. Replaces entries that start at or
  // after `start`, because their epochs have no records.
  bool assign(LeaderEpoch epoch, Offset start);
  bool truncate_end(Offset end);      // drops epochs that start at or after `end`
  bool truncate_start(Offset start);  // drops epochs that end before `start`
  bool forget_above(LeaderEpoch newest);

  LeaderEpoch latest() const { return entries_.empty() ? kNoLeaderEpoch : entries_.back().epoch; }
  LeaderEpoch at(Offset offset) const;
  EpochEndOffset end_offset(LeaderEpoch epoch, Offset log_end) const;
  const std::vector<Entry>& entries() const { return entries_; }

 private:
  std::vector<Entry> entries_;
};

// The leader-epoch checkpoint of a log. A flush writes it without the partition's mutex, and a truncation may write it
// at the same time; an older state never overwrites a newer one. Thread-safe.
class EpochsFile {
 public:
  explicit EpochsFile(std::string path) : path_(std::move(path)) {}
  // `changes`: the number of changes that `content` reflects.
  Status write(io::FileSystem& fs, const std::string& content, uint64_t changes) EXCLUDES(mutex_);
  // Writes without a flush. If the file has other content, writes PATH.tmp instead and returns PATH; otherwise "".
  Result<std::string> stage(io::FileSystem& fs, const std::string& content) EXCLUDES(mutex_);
  // Records that the file has `content` on disk. write() then skips the same content.
  void set_durable(std::string content) EXCLUDES(mutex_);
  // Prevents further writes, because the directory may get another log.
  void close() EXCLUDES(mutex_);

 private:
  const std::string path_;
  Mutex mutex_;  // held during a write; taken after the partition's mutex
  uint64_t written_ GUARDED_BY(mutex_) = 0;
  std::string durable_ GUARDED_BY(mutex_);  // empty: unknown
};

}  // namespace millrace::storage
