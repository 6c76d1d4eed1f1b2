#include "broker/replication/leader_state.h"

#include <algorithm>
#include <utility>

namespace millrace::replication {

namespace {

bool holds(const std::vector<BrokerId>& ids, BrokerId id) { return std::find(ids.begin(), ids.end(), id) != ids.end(); }

// Returns whether this leader can replace the records that a damaged follower would drop. The leader's own damage
// begins at `damaged_at`.
bool has_for(const LeaderState::Follower& follower, std::optional<Offset> damaged_at) {
  return follower.repair_from != kNoOffset && (!damaged_at || *damaged_at < follower.repair_from);
}

}  // namespace

Duration LeaderState::Follower::lag(TimePoint now) const {
  if (leaves != Leaves::no) return Duration::max();
  if (feed != nullptr && mark == kNoOffset) return {};
  if (caught_up_at == TimePoint::min()) return Duration::max();
  return now - caught_up_at;
}

LeaderState::LeaderState(const metadata::PartitionImage& image, BrokerId self, TailBudget* budget, Offset epoch_start,
                         TimePoint now)
    : self_(self), epoch_start_(epoch_start), tail_(budget) {
  set_image(image, epoch_start, now);
}

void LeaderState::set_image(const metadata::PartitionImage& image, Offset log_end, TimePoint now) {
  if (pending_ && image.partition_epoch > pending_->change.partition_epoch) pending_.reset();
  image_ = image;
  // A new replica gets the whole lag limit, because its broker may have just started.
  for (const auto* brokers : {&image.replicas, &image.isr}) {
    for (const BrokerId broker : *brokers) {
      if (broker == self_ || find(broker) != nullptr) continue;
      followers_.push_back({.broker = broker, .feed = nullptr, .caught_up_at = now, .mark = log_end, .mark_at = now});
    }
  }
  std::erase_if(followers_, [&](const Follower& follower) {
    const bool stays = holds(image.replicas, follower.broker) || holds(image.isr, follower.broker);
    if (!stays && follower.feed != nullptr) follower.feed->end();
    return !stays;
  });
  for (Follower& follower : followers_) {
    if (!is_member(follower.broker)) follower.leaves = Leaves::no;
  }
}

LeaderState::Follower* LeaderState::find(BrokerId broker) {
  for (Follower& follower : followers_) {
    if (follower.broker == broker) return &follower;
  }
  return nullptr;
}

bool LeaderState::is_member(BrokerId broker) const { return holds(image_.isr, broker); }

bool LeaderState::counts(BrokerId broker) const {
  if (is_member(broker)) return true;
  if (!pending_) return false;
  const auto& isr = pending_->change.isr;
  return std::any_of(isr.begin(), isr.end(), [&](const IsrChange::Member& member) { return member.broker == broker; });
}

Offset LeaderState::high_watermark(const ReplicaProgress& own, bool flush_every_record,
                                   int32_t min_insync_replicas) const {
  // If the image has eligible leader replicas, the controller relies on the high watermark not moving. Its minimum can
  // be higher than this broker's: a controller of an older release also counts replicas that are being added.
  if (image_.isr.size() < image_.in_sync_needed(min_insync_replicas) || !image_.elr.empty()) return kNoOffset;
  Offset reached = counted(own, flush_every_record);
  for (const Follower& follower : followers_) {
    if (counts(follower.broker)) reached = std::min(reached, counted(follower.at, flush_every_record));
  }
  return reached;
}

void LeaderState::appended(TailCache::Batch batch, TimePoint now) {
  bool is_wanted = false;
  const Offset oldest = tail_.empty() ? batch.base : tail_.front().base;
  for (Follower& follower : followers_) {
    if (follower.mark == kNoOffset) {
      follower.caught_up_at = now;
      follower.mark = batch.end;
      follower.mark_at = now;
    }
    is_wanted = is_wanted || (follower.feed != nullptr && follower.feed->taken >= oldest);
  }
  if (is_wanted && !batch.bytes.empty()) {
    tail_.add(std::move(batch));
  } else {
    tail_.clear();
  }
}

void LeaderState::begin(Follower& follower, const Subscribe::Entry& entry, Offset log_end, Offset high_watermark,
                        bool flushed, TimePoint now) {
  follower.leaves = Leaves::no;
  follower.joins_since.reset();
  if (follower.mark == kNoOffset) {
    follower.mark = log_end;
    follower.mark_at = now;
  }
  acknowledged(
      follower,
      {.number = entry.number, .log_start = entry.log_start, .log_end = entry.log_end, .flushed = entry.flushed},
      log_end, flushed, now);
  // The follower has lost records that it had acknowledged, so no election may choose it.
  if (is_member(follower.broker) && follower.at.log_end < high_watermark) {
    follower.caught_up_at = TimePoint::min();
  }
}

void LeaderState::acknowledged(Follower& follower, const Ack::Entry& ack, Offset log_end, bool flushed, TimePoint now) {
  follower.log_start = ack.log_start;
  follower.at = {ack.log_end, ack.flushed};
  const Offset reached = counted(follower.at, flushed);
  if (reached >= log_end) {
    follower.caught_up_at = now;
    follower.mark = kNoOffset;
  } else if (follower.mark == kNoOffset) {
    follower.mark = log_end;
    follower.mark_at = now;
  } else if (reached >= follower.mark) {
    follower.caught_up_at = std::max(follower.caught_up_at, follower.mark_at);
    follower.mark = log_end;
    follower.mark_at = now;
  }
}

void LeaderState::end(Follower& follower, Offset log_end, TimePoint heard, Leaves leaves) {
  follower.feed = nullptr;
  follower.leaves = std::max(follower.leaves, leaves);
  if (follower.mark == kNoOffset) {
    follower.caught_up_at = heard;
    follower.mark = log_end;
    follower.mark_at = heard;
  }
}

Offset LeaderState::replicated_to() const {
  Offset reached{INT64_MAX};
  for (const Follower& follower : followers_) reached = std::min(reached, follower.at.flushed);
  return reached;
}

void LeaderState::release_tail() {
  if (tail_.empty()) return;
  Offset needed = tail_.end()[-1].end;
  for (const Follower& follower : followers_) {
    if (follower.feed != nullptr && follower.feed->taken >= tail_.front().base) {
      needed = std::min(needed, follower.feed->taken);
    }
  }
  tail_.release_below(needed);
}

Offset LeaderState::least_log_start() const {
  Offset least{INT64_MAX};
  for (const Follower& follower : followers_) {
    const bool may_lead = is_member(follower.broker) || holds(image_.elr.get(), follower.broker);
    if (follower.feed != nullptr || may_lead) least = std::min(least, follower.log_start);
  }
  return least;
}

bool LeaderState::has_member_behind() const {
  return std::any_of(followers_.begin(), followers_.end(), [&](const Follower& follower) {
    return is_member(follower.broker) &&
           (follower.feed == nullptr || follower.mark != kNoOffset || follower.leaves != Leaves::no);
  });
}

bool LeaderState::has_lost_member(std::optional<Offset> damaged_at) const {
  return std::any_of(followers_.begin(), followers_.end(), [&](const Follower& follower) {
    return is_to_leave(follower, damaged_at) ||
           (is_member(follower.broker) && (follower.leaves != Leaves::no || follower.caught_up_at == TimePoint::min() ||
                                           (damaged_at && follower.repair_from == kNoOffset)));
  });
}

bool LeaderState::has_unheard_member(TimePoint since) const {
  return std::any_of(followers_.begin(), followers_.end(), [&](const Follower& follower) {
    const bool may_lead = counts(follower.broker) || holds(image_.elr.get(), follower.broker);
    return may_lead && (follower.feed == nullptr || follower.feed->pulse->last() <= since);
  });
}

bool LeaderState::is_to_leave(const Follower& follower, std::optional<Offset> damaged_at) const {
  return has_for(follower, damaged_at) && (is_member(follower.broker) || holds(image_.elr.get(), follower.broker));
}

bool LeaderState::may_repair(const Follower& follower, std::optional<Offset> damaged_at) const {
  return has_for(follower, damaged_at) && !counts(follower.broker) && !holds(image_.elr.get(), follower.broker);
}

bool LeaderState::is_candidate(const Follower& follower, const Level& level) const {
  return !is_member(follower.broker) && holds(image_.replicas, follower.broker) && follower.feed != nullptr &&
         follower.repair_from == kNoOffset &&
         counted(follower.at, level.flushed) >= std::max(level.high_watermark, epoch_start_);
}

// Returns whether the follower knows the log start. Followers of older releases learn it but do not acknowledge it, so
// this is assumed after kLogStartPatience.
bool LeaderState::knows_start(Follower& follower, const Wish& wish) {
  if (follower.log_start >= wish.level.log_start) {
    follower.joins_since.reset();
    return true;
  }
  if (!follower.joins_since) follower.joins_since = wish.now;
  return wish.now - *follower.joins_since >= kLogStartPatience;
}

bool LeaderState::has_candidate(const Level& level) const {
  return std::any_of(followers_.begin(), followers_.end(),
                     [&](const Follower& follower) { return is_candidate(follower, level); });
}

std::optional<IsrChange> LeaderState::next_change(const Wish& wish, const IsEligible& is_eligible) {
  if (pending_) {
    if (pending_->is_asked || pending_->is_settled) return std::nullopt;
    pending_->is_asked = true;
    return pending_->asked;
  }
  IsrChange change{.topic_id = wish.topic_id,
                   .partition = wish.partition,
                   .leader_epoch = image_.leader_epoch,
                   .partition_epoch = image_.partition_epoch,
                   .isr = {}};
  for (const BrokerId broker : image_.isr) {
    const Follower* follower = find(broker);
    if (follower == nullptr) {
      change.isr.push_back({broker, wish.own_broker_epoch});
    } else if (!is_to_leave(*follower, wish.damaged_at) &&
               follower->lag(wish.now) <=
                   (follower->feed != nullptr ? wish.limits.following : wish.limits.not_following)) {
      change.isr.push_back({broker, follower->broker_epoch});
    }
  }
  if (!wish.damaged_at) damage_seen_at_.reset();
  if (wish.damaged_at && !damage_seen_at_) damage_seen_at_ = wish.now;
  // A follower that has been silent since the damage was found may be down and may have lost its newest records. This
  // leader still has those.
  const auto is_there_and_intact = [this](const IsrChange::Member& member) {
    const Follower* follower = find(member.broker);
    return follower != nullptr && follower->repair_from == kNoOffset && follower->feed != nullptr &&
           follower->feed->pulse->last() > *damage_seen_at_;
  };
  if (wish.damaged_at && std::any_of(change.isr.begin(), change.isr.end(), is_there_and_intact)) {
    std::erase_if(change.isr, [this](const IsrChange::Member& member) { return member.broker == self_; });
    change.damaged.push_back(self_);
  }
  const size_t kept = change.isr.size();
  for (Follower& follower : followers_) {
    // The high watermark may stand still. Then a follower can have all below it and still be too far behind to stay.
    if (is_candidate(follower, wish.level) && follower.lag(wish.now) <= wish.limits.following &&
        knows_start(follower, wish) && is_eligible(follower.broker, follower.broker_epoch)) {
      change.isr.push_back({follower.broker, follower.broker_epoch});
    }
  }
  for (const Follower& follower : followers_) {
    if (is_to_leave(follower, wish.damaged_at)) change.damaged.push_back(follower.broker);
  }
  if (kept == image_.isr.size() && change.isr.size() == kept && change.damaged.empty()) return std::nullopt;
  pending_ = std::make_unique<Pending>(Pending{.change = change});
  return change;
}

void LeaderState::answered(const IsrChange& change, IsrOutcome outcome, TimePoint now) {
  if (!pending_ || pending_->asked != change) return;
  pending_->is_asked = false;
  const bool is_certain = !pending_->uncertain_until || *pending_->uncertain_until <= now;
  switch (outcome) {
    case IsrOutcome::committed:
      if (change.renews) {
        pending_->can_renew = false;
        pending_->asked = pending_->change;
        return;
      }
      [[fallthrough]];
    case IsrOutcome::stale:
      pending_->is_settled = true;
      return;
    case IsrOutcome::refused:
      if (is_certain) {
        pending_.reset();
      } else if (pending_->can_renew) {
        pending_->asked = renewal(change);
      }
      return;
    case IsrOutcome::unknown:
      if (!change.renews) pending_->uncertain_until = now + kUncertainFor;
      return;
  }
}

IsrChange LeaderState::renewal(const IsrChange& change) const {
  IsrChange renewal = change;
  renewal.isr.clear();
  for (const BrokerId broker : image_.isr) renewal.isr.push_back({broker});
  renewal.damaged.clear();
  renewal.renews = true;
  return renewal;
}

}  // namespace millrace::replication
