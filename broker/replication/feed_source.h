#pragma once

#include <memory>

#include "broker/base/result.h"
#include "broker/replication/feed.h"
#include "broker/replication/follower_slot.h"

namespace millrace::replication {

// The calls that a link to a follower makes on a partition that this broker leads. A feed starts at the follower's log
// end if the follower's log is a prefix of the leader's. It ends with end_feed(), or earlier when take() returns
// not_leader.
class FeedSource {
 public:
  virtual ~FeedSource() = default;
  virtual FeedStart begin_feed(const std::shared_ptr<Feed>& feed, const Subscribe::Entry& entry,
                               int64_t broker_epoch) = 0;
  // Returns the next records, from memory or the log. Without `at_least_one`, returns no batch if the first one is
  // larger than `bytes_max`. Errors: not_leader if the feed has ended, would_block if it needs another line. The tail
  // line does not read the log, and the in-sync line serves only replicas that producers wait for.
  virtual Result<FeedData> take(Feed& feed, size_t bytes_max, bool at_least_one, Feed::Line line) = 0;
  // Checks `batches`, which the caller read from the log, and returns their end offset. Error: corrupt if some are
  // damaged.
  virtual Result<Offset> feed_took(Feed& feed, BytesView batches, Offset first) = 0;
  // Fails with malformed if it acknowledges records that were not sent.
  virtual Status acknowledge(Feed& feed, const Ack::Entry& ack) = 0;
  virtual void end_feed(Feed& feed, TimePoint heard, Leaves leaves) = 0;
};

}  // namespace millrace::replication
