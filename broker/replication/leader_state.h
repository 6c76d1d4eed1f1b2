#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/replication/feed.h"
#include "broker/replication/high_watermark.h"
#include "broker/replication/isr_changes.h"
#include "broker/replication/replication_config.h"
#include "broker/replication/tail_cache.h"

namespace millrace::replication {

// After an attempt with an unknown outcome, refusals are ignored for this long if the controller cannot renew the
// partition's epoch. An attempt that was still in transit has arrived or been lost by then.
inline constexpr Duration kUncertainFor = std::chrono::seconds(30);

// A follower that has not acknowledged the log start after this time joins the in-sync set without it.
inline constexpr Duration kLogStartPatience = std::chrono::seconds(5);

// Whether the controller would accept a broker, registered under the given epoch, into an in-sync set.
using IsEligible = std::function<bool(BrokerId broker, int64_t broker_epoch)>;

// A leader's knowledge about the other replicas of one partition during one leader epoch. From it follow the high
// watermark and the changes that the in-sync set needs. Has no side effects outside itself; guarded by its Partition.
// `log_end` is always the leader's own log end.
class LeaderState {
 public:
  struct Follower {
    BrokerId broker;
    int64_t broker_epoch = -1;
    Offset log_start{0};
    ReplicaProgress at{kNoOffset, kNoOffset};  // kNoOffset until it reports in this leader epoch
    std::shared_ptr<Feed> feed;                // null while not subscribed
    // At caught_up_at the follower had every record of the leader. If `mark` is kNoOffset, it still has, as far as it
    // has reported. Otherwise, once it reaches `mark`, it has every record that the leader had at mark_at.
    TimePoint caught_up_at;
    Offset mark = kNoOffset;
    TimePoint mark_at;
    Leaves leaves = Leaves::no;
    std::optional<TimePoint> joins_since;  // it lacks only the log start to join the in-sync set
    Offset repair_from = kNoOffset;        // from its last subscription: its first damaged record
    uint64_t sequence = 0;                 // of its last subscription
    Duration lag(TimePoint now) const;
  };

  LeaderState(const metadata::PartitionImage& image, BrokerId self, TailBudget* budget, Offset epoch_start,
              TimePoint now);

  // Takes a new image of the same leader epoch. Ends the feeds of removed replicas and pushes them.
  void set_image(const metadata::PartitionImage& image, Offset log_end, TimePoint now);

  Follower* find(BrokerId broker);
  bool counts(BrokerId broker) const;  // for the high watermark: it is a member of the in-sync set, or is joining
  Offset epoch_start() const { return epoch_start_; }
  std::vector<Follower>& followers() { return followers_; }
  const std::vector<Follower>& followers() const { return followers_; }

  // The end offset that every member of the maximal in-sync set has reached. The maximal set has all members of the
  // committed set and, while a change is pending, of the proposed set, because either may be in force. Returns
  // kNoOffset while a member's offset is unknown, and while fewer than min.insync.replicas are in sync, so that an
  // election cannot lose a record that counts as committed (KIP-966).
  Offset high_watermark(const ReplicaProgress& own, bool flush_every_record, int32_t min_insync_replicas) const;

  void appended(TailCache::Batch batch, TimePoint now);
  void begin(Follower& follower, const Subscribe::Entry& entry, Offset log_end, Offset high_watermark, bool flushed,
             TimePoint now);
  void acknowledged(Follower& follower, const Ack::Entry& ack, Offset log_end, bool flushed, TimePoint now);
  void end(Follower& follower, Offset log_end, TimePoint heard, Leaves leaves);
  // All replicas have the records below it, even after a power loss. 0 until all have followed this leader.
  Offset replicated_to() const;
  void release_tail();
  TailCache& tail() { return tail_; }

  // The lowest log start among the followers that are subscribed, in sync or eligible to lead.
  Offset least_log_start() const;
  // Whether a member of the in-sync set is behind the leader, and so must be watched.
  bool has_member_behind() const;
  // Whether a member must leave the set at once: it lost records, its disk fails, or it has damaged records. From
  // `damaged_at` on the leader's own records are damaged; then the leader must leave if another member has them.
  bool has_lost_member(std::optional<Offset> damaged_at) const;
  // Whether a follower may drop its damaged records: no election depends on it, none will before it subscribes again,
  // and the leader has the records that it drops.
  bool may_repair(const Follower& follower, std::optional<Offset> damaged_at) const;
  // Whether a replica of the maximal in-sync set, or an eligible one, has no stream here, or only one that has been
  // silent since `since`.
  bool has_unheard_member(TimePoint since) const;
  // What a replica must have reached to join the in-sync set. A replica that does not know the current log start could
  // serve deleted records once it leads.
  struct Level {
    Offset log_start;
    Offset high_watermark;
    bool flushed = false;  // compare flushed offsets, not log ends
  };
  bool has_candidate(const Level& level) const;
  struct Wish {
    const Uuid& topic_id;
    PartitionIndex partition;
    int64_t own_broker_epoch;
    Level level;
    // First damaged record of the leader's own log; another member without damage that is connected should lead.
    std::optional<Offset> damaged_at{};
    TimePoint now;
    LagLimits limits;
  };
  // Returns the change that the in-sync set needs and makes it pending; returns nothing while a change is pending.
  // After an unknown outcome it returns the same change again. If that is refused, the first attempt may still arrive
  // and be accepted, so the next change renews the partition's epoch.
  std::optional<IsrChange> next_change(const Wish& wish, const IsEligible& is_eligible);
  void answered(const IsrChange& change, IsrOutcome outcome, TimePoint now);
  bool has_pending() const { return pending_ != nullptr; }

  bool is_watched = false;  // from IsrWatch::watch() until keep_watching() returns false
  bool is_asked = false;    // IsrWatch::look_soon() was called and look_at_isr() has not run yet

 private:
  bool is_member(BrokerId broker) const;
  bool is_to_leave(const Follower& follower, std::optional<Offset> damaged_at) const;  // because of damage
  bool is_candidate(const Follower& follower, const Level& level) const;
  static bool knows_start(Follower& follower, const Wish& wish);

  IsrChange renewal(const IsrChange& change) const;

  struct Pending {
    IsrChange change;
    IsrChange asked = change;                    // `change`, or a change that renews the partition's epoch
    bool is_asked = true;                        // the answer is outstanding
    bool is_settled = false;                     // the next image will show the outcome
    std::optional<TimePoint> uncertain_until{};  // set after an unknown outcome
    bool can_renew = true;                       // false once the controller has shown that it cannot renew epochs
  };

  const BrokerId self_;
  const Offset epoch_start_;
  metadata::PartitionImage image_;
  std::vector<Follower> followers_;
  std::unique_ptr<Pending> pending_;
  std::optional<TimePoint> damage_seen_at_;  // when next_change() first saw damage in the leader's own log
  TailCache tail_;
};

}  // namespace millrace::replication
