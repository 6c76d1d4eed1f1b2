#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/metrics.h"
#include "broker/base/mutex.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/io/random.h"

namespace millrace::server {

// The topic of a fetch as the client names it: by name up to version 12, by id from version 13 on. The other field is
// empty, except that a mirror adds the name to the id.
struct FetchTopic {
  std::string name;
  Uuid id;
  friend auto operator<=>(const FetchTopic&, const FetchTopic&) = default;
};

// A partition in a fetch request.
struct FetchTarget {
  std::shared_ptr<const FetchTopic> topic;
  PartitionIndex partition;
  Offset offset;
  int32_t bytes_max = 0;
  LeaderEpoch current_epoch = kNoLeaderEpoch;
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;
};

// The data by which an incremental reply decides whether a partition has changed (KIP-227).
struct FetchSummary {
  bool always_sent = false;  // there are records, an error or a divergence
  bool failed = false;
  Offset high_watermark = kNoOffset;
  Offset log_start = kNoOffset;
};

// The partitions that a client fetches again and again, so that its requests need not list them. Thread-safe.
class FetchSession {
 public:
  FetchSession(int32_t id, bool by_topic_id, const std::vector<FetchTarget>& targets);

  int32_t id() const { return id_; }
  bool by_topic_id() const { return by_topic_id_; }
  size_t size() const;

  // Applies the changes of an incremental request. Returns false, without any change, if `epoch` is not the next one.
  bool update(int32_t epoch, const std::vector<FetchTarget>& changed,
              const std::vector<std::pair<FetchTopic, PartitionIndex>>& forgotten);
  // Returns all partitions in the order for the next reply. A partition that got records moves to the end.
  std::vector<FetchTarget> targets() const;
  // Returns whether the reply must include this partition, and if so remembers it as sent.
  bool note_reply(const FetchTopic& topic, PartitionIndex partition, const FetchSummary& summary, bool records);

 private:
  struct Entry {
    FetchTarget target;
    Offset sent_high_watermark = kNoOffset;
    Offset sent_log_start = kNoOffset;
  };
  using Key = std::pair<FetchTopic, PartitionIndex>;
  void put(const FetchTarget& target) REQUIRES(mutex_);

  const int32_t id_;
  const bool by_topic_id_;
  mutable Mutex mutex_;  // taken after FetchSessionCache's mutex
  int32_t next_epoch_ GUARDED_BY(mutex_) = 1;
  std::list<Entry> order_ GUARDED_BY(mutex_);
  std::map<Key, std::list<Entry>::iterator> entries_ GUARDED_BY(mutex_);
};

struct FetchSessionMetrics {
  Gauge sessions;
  Gauge partitions;
  Counter evictions;
  Counter refusals;
};

struct FetchSessionLimits {
  size_t slots = 1000;                              // max.incremental.fetch.session.cache.slots
  Duration eviction_min = std::chrono::minutes(2);  // a session that is in use and younger than this is not evicted
  size_t partitions_max = 1'000'000;                // in all sessions; a request beyond the limit gets no session
};

// All fetch sessions of this broker. If the cache is full, a new session replaces one that was unused for eviction_min,
// or the smallest one older than that if the new session is larger. Otherwise the request is served without a session,
// which is always correct. Only the user that has created a session can find or close it. Thread-safe.
class FetchSessionCache {
 public:
  FetchSessionCache(FetchSessionLimits limits, Clock& clock, io::Random& random)
      : limits_(limits), clock_(clock), random_(random) {}

  // Null: refused.
  std::shared_ptr<FetchSession> create(std::string_view user, bool by_topic_id,
                                       const std::vector<FetchTarget>& targets);
  std::shared_ptr<FetchSession> find(std::string_view user, int32_t id);  // counts as use
  void resized(const FetchSession& session);  // call after update(); closes a session that exceeds the limit
  void close(std::string_view user, int32_t id);
  const FetchSessionMetrics& metrics() const { return metrics_; }

 private:
  struct Slot {
    std::shared_ptr<FetchSession> session;
    std::string user;
    TimePoint created;
    TimePoint used;
    size_t size = 0;
  };
  bool make_room(size_t size) REQUIRES(mutex_);
  void erase(int32_t id) REQUIRES(mutex_);

  const FetchSessionLimits limits_;
  Clock& clock_;
  io::Random& random_;
  mutable Mutex mutex_;
  std::unordered_map<int32_t, Slot> slots_ GUARDED_BY(mutex_);
  size_t partitions_ GUARDED_BY(mutex_) = 0;
  FetchSessionMetrics metrics_;
};

}  // namespace millrace::server
