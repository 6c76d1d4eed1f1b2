#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "broker/base/clock.h"
#include "broker/io/polled_reads.h"
#include "broker/queues/record_source.h"
#include "broker/queues/share_config.h"

namespace millrace::replication {
class Partition;
}
namespace millrace::tiering {
class RemoteReader;
}

namespace millrace::queues {

// Reads a partition that this broker leads, from the local log or from the bucket. Thread-safe.
class PartitionSource final : public RecordSource {
 public:
  // It stays bound to this broker's current term as the leader. `remote` may be null.
  PartitionSource(std::shared_ptr<replication::Partition> partition, tiering::RemoteReader* remote,
                  io::DiskThreads* disk);

  // read() fails with would_block until the page cache has the records, and then a disk thread calls `loaded`. Set it
  // before the first read.
  void on_loaded(std::function<void()> loaded) { reads_.on_loaded(std::move(loaded)); }

  replication::Partition& partition() const { return *partition_; }  // valid as long as this object
  LeaderEpoch epoch() const { return epoch_; }
  bool is_leading();
  PartitionSource in_current_epoch() const { return {partition_, remote_, disk_}; }
  void adopt(LeaderEpoch later) { epoch_ = later; }  // the caller has checked that the log is unchanged
  // Applies share.auto.offset.reset. Calls `done` on any thread, possibly before it returns. `done`
  // must keep this object alive.
  void find_start(const ShareConfig& config, Offset latest, const Clock& clock,
                  const std::function<void(Result<Offset>)>& done);

  Result<LogBounds> bounds(bool committed) override;
  Result<LogRead> read(Offset from, size_t bytes_max, bool committed) override;
  Result<storage::EpochEndOffset> end_of(LeaderEpoch epoch) override;
  LeaderEpoch epoch_at(Offset offset) override;

 private:
  Result<LogRead> read_log(Offset from, size_t bytes_max, bool committed);
  void search_bucket(Timestamp time, Offset start, const Clock& clock, const std::function<void(Result<Offset>)>& done);

  const std::shared_ptr<replication::Partition> partition_;
  tiering::RemoteReader* const remote_;
  io::DiskThreads* const disk_;
  io::PolledReads reads_;
  std::atomic<LeaderEpoch> epoch_;
};

}  // namespace millrace::queues
