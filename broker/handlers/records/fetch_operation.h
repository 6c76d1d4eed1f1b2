#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "broker/handlers/records/fetch_session.h"
#include "broker/handlers/rights.h"
#include "broker/metadata/image/tiers.h"
#include "broker/protocol/error_code.h"
#include "broker/replication/partition.h"
#include "broker/server/purgatory.h"

namespace millrace::server {

struct Services;

struct FetchLimits {
  int64_t bytes_min = 1;
  int64_t bytes_max = 0;
  replication::IsolationLevel isolation = replication::IsolationLevel::read_uncommitted;
  replication::ReadFrom whom = replication::ReadFrom::leader;
  bool reads_zstd = true;   // the client's version supports it (KIP-110)
  bool names_rack = false;  // an error sends such a client from a follower back to the leader
  std::string rack;         // the client's rack: a leader may redirect it to a follower there; "": never
};

// The result for one partition of a fetch.
struct FetchItem {
  FetchTarget target;
  std::shared_ptr<replication::Partition> partition;  // null until found
  protocol::ErrorCode error = protocol::ErrorCode::none;
  replication::FetchResult result;
  storage::EpochEndOffset diverging;  // epoch >= 0: the client's records diverge from here on (KIP-595)

  BrokerId preferred = kNoBroker;  // the replica to read from instead (KIP-392); nothing was read

  // Set while the records are being downloaded from the bucket. The ID is zero if this broker's metadata lacks them.
  std::optional<std::pair<metadata::RemoteLogId, Offset>> awaited;

  std::optional<Offset> uncached;  // where a read has missed the page cache
  bool is_loaded = false;          // `result` comes from a disk thread, and serve() has not seen it yet

  bool is_diverging() const { return diverging.epoch != kNoLeaderEpoch; }
  bool is_redirected() const { return preferred != kNoBroker; }
  size_t bytes() const { return error == protocol::ErrorCode::none ? result.read.size_bytes() : 0; }

  // Bytes that count towards bytes_min. If more records follow that did not fit, waiting cannot add any. An empty batch
  // that compaction left at the end of the log does not count: it only advances the client's position, and some clients
  // would request it again and again.
  size_t counted_bytes() const {
    if (!result.read.has_record) return 0;
    return error == protocol::ErrorCode::none && result.read.more ? std::max(bytes(), limit) : bytes();
  }

  // The limits of the last read, to decide whether another read could return something else.
  bool was_read = false;
  size_t limit = 0;
  bool at_least_one = false;
};

// The reads of a fetch that have missed the page cache, for a disk thread.
struct DiskFetch {
  struct Read {
    size_t item = 0;
    std::shared_ptr<replication::Partition> partition;
    Offset from;
    LeaderEpoch epoch;
    size_t limit = 0;
    bool at_least_one = false;
  };
  using Results = std::vector<std::pair<size_t, Result<replication::FetchResult>>>;  // with the item's index

  // Once it has records, it leaves the rest to the next fetch after these, so that readers take turns at the disk.
  static constexpr size_t kBytesMax = 4 << 20;
  static constexpr std::chrono::milliseconds kTimeMax{100};

  Results operator()() const;

  const Clock* clock = nullptr;
  FetchLimits limits;
  size_t copied_bytes_max = 0;
  std::vector<Read> reads{};
};

// The partitions of a fetch. Reads them once at first, and once more, where they have changed, when there is enough to
// answer. serve() runs on the connection's reactor, is_ready() on any thread, and never both at once.
class FetchOperation {
 public:
  // `listener`: the client's listener, through which it would also reach another broker.
  FetchOperation(const Services& services, Access access, FetchLimits limits, std::string listener,
                 std::vector<FetchTarget> targets);

  // Small reads are copied, which is cheaper than a file range. This limits the copied bytes of one reply, because many
  // replies of a client may wait in memory.
  static constexpr size_t kCopiedBytesMax = 128 << 10;
  static constexpr size_t kRemoteBytesMax = 4 << 20;  // the same for records from the bucket

  // Reads the partitions in order within the limits. The first one with records returns at least one batch (KIP-74).
  void serve();
  // Call after serve(): whether the reply need not wait.
  bool is_complete() const;
  // Whether serve() would now return bytes_min, or a partition's state has changed. Called while the fetch waits; reads
  // counters only.
  bool is_ready() const;
  bool awaits_bucket() const;
  // serve() never waits for the disk, but leaves such partitions empty. Pass the results of disk_fetch() to take(),
  // and then call serve() again.
  bool awaits_disk() const;
  DiskFetch disk_fetch() const;
  void take(DiskFetch::Results results);
  std::vector<WatchKey> keys() const;

  const std::vector<FetchItem>& items() const { return items_; }
  std::vector<FetchItem>& items() { return items_; }

 private:
  void read(FetchItem& item, size_t limit, bool at_least_one);
  Result<replication::FetchResult> read_cached(FetchItem& item, Offset from);
  void take(FetchItem& item, Result<replication::FetchResult> result);
  Status read_remote(FetchItem& item);
  protocol::ErrorCode check_history(FetchItem& item) const;
  protocol::ErrorCode for_client(const FetchItem& item, protocol::ErrorCode error) const;
  protocol::ErrorCode redirect(FetchItem& item) const;
  bool is_unchanged(const FetchItem& item, size_t limit, bool at_least_one) const;

  const Services& services_;
  const Access access_;
  const FetchLimits limits_;
  const std::string listener_;
  std::vector<FetchItem> items_;
  size_t copied_bytes_ = 0;  // by all reads so far
  size_t remote_bytes_ = 0;  // likewise
};

}  // namespace millrace::server
