#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/sim/truth.h"

#include "broker/base/result.h"
#include "broker/protocol/batch_header.h"

namespace millrace::sim {

// What a reader of committed data sees of a partition.
struct Contents {
  struct Record {
    std::string key;
    std::string value;  // for a tombstone, the name of its header
    bool deletes = false;
    int32_t epoch = 0;
    Timestamp time = kNoTimestamp;

    friend bool operator==(const Record& a, const Record& b) {
      return a.key == b.key && a.value == b.value && a.deletes == b.deletes && a.time == b.time;
    }
  };

  int64_t start = 0, end = 0;
  bool is_compacted = false;
  std::map<int64_t, Record> records{};  // by offset

  Status add(const Bytes& batch);  // leaves out the records below the start
  void compact();                  // keeps the newest record of each key, unless it is a tombstone
};

using GroupPlace = std::pair<std::string, Place>;
using CommittedOffsets = std::map<GroupPlace, int64_t>;

std::vector<std::pair<protocol::BatchHeader, Bytes>> whole_batches(const Bytes& batches);
bool is_commit_marker(const Bytes& control_batch);
// Describes the first difference between the records, or returns "". Compaction makes no difference.
std::string difference(Contents expected, Contents found);

}  // namespace millrace::sim
