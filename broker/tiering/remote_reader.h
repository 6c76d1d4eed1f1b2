#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <string>

#include "broker/base/mutex.h"
#include "broker/base/once_each.h"
#include "broker/tiering/block_read.h"
#include "broker/tiering/time_search.h"

namespace millrace::tiering {

// Identifies a log in the cache. It changes with each pass of compaction, so that removed records are not served again.
RemoteLogId cache_id(const RemoteLog& log);

// Serves consumers from the bucket. Callers only look into the cache. A miss starts a download on the loop of
// downloads, which outlives the request. Thread-safe.
class RemoteReader {
 public:
  // `on_damage` hears of logs whose manifest may be damaged, on the loop of downloads.
  RemoteReader(const Context& context, std::function<void(const RemoteLogId&, Offset)> on_damage);

  // `log` must have the record at `from`. Errors: would_block until is_pending() is false; io if the download has
  // failed, which the next call tries again.
  Result<RemoteRead> read(const RemoteLog& log, Offset from, const storage::ReadLimits& limits) EXCLUDES(mutex_);
  // Context::on_downloaded is called after the result has changed. `log` is a cache_id().
  bool is_pending(const RemoteLogId& log, Offset from) EXCLUDES(mutex_);
  // Calls `done` on the loop of downloads. The search does not begin after `deadline`. All errors are io.
  void search(const TimeSearch& search, TimePoint deadline, std::function<void(TimeSearchResult)> done);
  std::string problem() const EXCLUDES(mutex_);  // why a recent read has failed, or ""

 private:
  using Position = std::pair<RemoteLogId, Offset>;
  struct Miss {
    TimePoint asked_at;
    std::optional<Error> failure{};
  };

  Error note_miss(const RemoteLog& log, Offset from) REQUIRES(mutex_);
  bool is_cached(const RemoteLogId& log, Offset offset) EXCLUDES(mutex_);
  bool is_abandoned(const Position& position) EXCLUDES(mutex_);
  bool reserve(const RemoteLogId& log, const ObjectEntry& object, size_t index, size_t read_ahead, bool is_wanted)
      EXCLUDES(mutex_);
  void fill(const RemoteLog& log, Offset end, std::shared_ptr<const BlockData> data) EXCLUDES(mutex_);
  void end_miss(const Position& position, const Status& outcome) EXCLUDES(mutex_);
  void note_failure(const RemoteLog& log, Offset at, const Error& why) EXCLUDES(mutex_);
  void remove_expired() EXCLUDES(mutex_);

  Task<Done> serve_miss(RemoteLog log, Offset from);
  Task<Status> download_wanted(const RemoteLog& log, Offset from);
  Task<Status> download(const RemoteLog& log, const ObjectEntry& object, size_t index);
  Task<Done> download_ahead(RemoteLog log, ObjectEntry object, size_t index);
  Task<Done> read_ahead(RemoteLog log, Offset from, Offset below, size_t blocks);
  Task<Done> run_search(TimeSearch search, TimePoint deadline, std::function<void(TimeSearchResult)> done);

  const Context& context_;
  const std::function<void(const RemoteLogId&, Offset)> on_damage_;
  const size_t cache_bytes_;
  std::atomic<size_t> waiting_for_room_{0};  // misses

  mutable Mutex mutex_;  // a leaf lock
  BlockCache cache_ GUARDED_BY(mutex_);
  std::map<Position, Miss> misses_ GUARDED_BY(mutex_);
  std::string problem_ GUARDED_BY(mutex_);
  Position problem_at_ GUARDED_BY(mutex_);  // with the log's own ID, because a repair changes its cache_id()
  TimePoint problem_until_ GUARDED_BY(mutex_){};

  // Used on the loop.
  Bucket bucket_;
  Manifests manifests_;
  RateLimit rate_;
  io::Semaphore room_turn_;  // held by the first of the misses that wait for room in the cache
  io::Semaphore search_turns_;
  OnceEach logged_;
  io::TaskSet downloads_, searches_;
};

}  // namespace millrace::tiering
