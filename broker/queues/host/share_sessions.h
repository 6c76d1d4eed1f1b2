#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/protocol/error_code.h"
#include "broker/queues/host/fetch_throttle.h"

namespace millrace::queues {

using TopicIdPartition = std::pair<Uuid, PartitionIndex>;

struct ShareSession {
  ShareSession(std::string group_id, std::string member_id)
      : group(std::move(group_id)), member(std::move(member_id)) {}

  const std::string group;
  const std::string member;
  std::atomic<bool> has_ended{false};
  FetchThrottle throttle;
};
using SessionPointer = std::shared_ptr<ShareSession>;

// The share sessions on this broker (KIP-932). A session has the partitions that a member fetches, and numbers its
// requests, which may come over different connections. Thread-safe.
class ShareSessions {
 public:
  static constexpr int32_t kOpeningEpoch = 0, kClosingEpoch = -1;
  static constexpr size_t kPartitionsMax = 50'000;        // in one session
  static constexpr size_t kAllPartitionsMax = 1'000'000;  // in all of them

  struct Step {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    SessionPointer session{};
    SessionPointer evicted{};                    // of another group, to make room; also set together with an error
    SessionPointer ended{};                      // the session that the request has closed or replaced
    std::vector<TopicIdPartition> partitions{};  // to fetch; each request begins with another one
  };

  explicit ShareSessions(size_t sessions_max) : sessions_max_(sessions_max) {}

  // At a limit of the broker, the group that uses the most gives up a session, so that it cannot lock out the others.
  // Errors: share_session_not_found, invalid_share_session_epoch, share_session_limit_reached.
  Step advance(const std::string& group, const std::string& member, int32_t epoch,
               std::span<const TopicIdPartition> named, std::span<const TopicIdPartition> forgotten, bool fetches)
      EXCLUDES(mutex_);
  bool end(const ShareSession& session) EXCLUDES(mutex_);  // false: it has ended before
  size_t size() const EXCLUDES(mutex_);

 private:
  struct Entry {
    SessionPointer session;
    int32_t epoch = kOpeningEpoch;
    size_t fetches = 0;
    std::set<TopicIdPartition> partitions{};
  };
  using Entries = std::map<std::pair<std::string_view, std::string_view>, Entry>;  // the keys refer to the sessions

  struct Usage {
    size_t sessions = 0;
    size_t partitions = 0;
  };

  SessionPointer erase(Entries::iterator at) REQUIRES(mutex_);
  SessionPointer evict_for(const std::string& group, size_t Usage::*resource, size_t more) REQUIRES(mutex_);

  const size_t sessions_max_;
  mutable Mutex mutex_;  // a leaf lock
  Entries entries_ GUARDED_BY(mutex_);
  std::map<std::string, Usage> usage_ GUARDED_BY(mutex_);  // of each group that has a session
  size_t partitions_ GUARDED_BY(mutex_) = 0;
};

}  // namespace millrace::queues
