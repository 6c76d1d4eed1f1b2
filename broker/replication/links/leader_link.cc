#include "broker/replication/links/leader_link.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "broker/replication/logger.h"
#include "broker/replication/tiered_log.h"

namespace millrace::replication {

LeaderLink::LeaderLink(const LinkContext& context, io::EventLoop& loop, std::unique_ptr<PeerLink> link,
                       std::function<void()> on_closed)
    : context_(context),
      loop_(loop),
      link_(std::move(link)),
      on_closed_(std::move(on_closed)),
      queue_(std::make_shared<WakeQueue<Feed>>(loop)),
      throttled_{.kind = Feed::Line::throttled,
                 .message_bytes_max = kMessageBatchBytesMax / 2,
                 .budget = &context.leader_throttle} {
  queue_->set_handler([this] { on_woken(); });
  liveness_.emplace(
      LinkLiveness::Options{loop, context.clock},
      [this] {
        link_->send(Ping{});
        pump();
      },
      [this] { fail("the other broker sent nothing for too long"); });
}

LeaderLink::~LeaderLink() { end(context_.clock.now()); }

void LeaderLink::on_message(PeerMessage message) {
  if (is_closed_) return;
  liveness_->heard();
  pulse_->beat(liveness_->last_heard());
  if (!peer_ && !std::holds_alternative<Hello>(message)) return fail("the other broker did not identify itself");
  std::visit([this](const auto& each) { receive(each); }, message);
}

void LeaderLink::on_closed(const Error& why) {
  if (is_closed_) return;
  kLog.info("connection to a follower closed",
            {{"follower", peer_ ? peer_->broker : kNoBroker}, {"why", why.to_string()}});
  if (!feeds_.empty()) context_.metrics.broken_links.add();  // A follower closes a link that it no longer needs.
  end(liveness_->last_heard());
  on_closed_();
}

void LeaderLink::fail(std::string why) {
  if (is_closed_) return;
  kLog.warn("closing the connection to a follower", {{"follower", peer_ ? peer_->broker : kNoBroker}, {"why", why}});
  const TimePoint heard = liveness_->last_heard();
  context_.metrics.broken_links.add();
  link_->close();
  end(heard);
  on_closed_();
}

void LeaderLink::end(TimePoint heard) {
  if (std::exchange(is_closed_, true)) return;
  queue_->set_handler({});
  loop_.cancel(progress_timer_);
  loop_.cancel(pump_timer_);
  liveness_.reset();
  for (const auto& [number, feed] : std::exchange(feeds_, {})) feed->partition->end_feed(*feed, heard, Leaves::no);
  queue_->take();
  tail_.feeds.clear();
  for (Line* line : behind_) line->feeds.clear();
  to_be_told_.clear();
}

void LeaderLink::receive(const Hello& hello) {
  if (peer_) return fail("the other broker identified itself twice");
  if (!context_.is_compatible(hello)) {
    return fail("the other side is broker " + std::to_string(hello.broker.value()) + " of cluster " + hello.cluster_id);
  }
  peer_ = hello;
  traffic_ = &context_.metrics.peers.of(hello.broker);
  link_->send(context_.hello());
}

void LeaderLink::receive(const Subscribe& subscribe) {
  if (subscribe.entries.size() > kSubscriptionsPerMessageMax) return fail("too many subscriptions in a message");
  Correction answer;
  Refusal refusal;
  size_t history_bytes = 0;
  for (const Subscribe::Entry& entry : subscribe.entries) {
    if (entry.number <= last_number_ || entry.log_start > entry.log_end || entry.flushed > entry.log_end) {
      return fail("an invalid subscription");
    }
    last_number_ = entry.number;
    std::shared_ptr<Partition> partition = context_.partitions.find(entry.topic_id, entry.partition);
    if (partition == nullptr) {
      context_.isr_keeper.hand_over_to({peer_->broker, peer_->broker_epoch}, entry);
      refusal.entries.push_back({entry.number, Refusal::Reason::unknown_partition});
      continue;
    }
    const auto feed = std::make_shared<Feed>(partition, peer_->broker, entry.number, queue_, pulse_);
    FeedStart start = begin_feed(feed, entry);
    if (start.answer && start.answer->action == Correction::Action::skip) {
      if (history_bytes + link_->unsent_bytes() >= kLinkWindowBytes / 2) {
        refusal.entries.push_back({entry.number, Refusal::Reason::overloaded});
        continue;
      }
      history_bytes += start.answer->history.producers.size() + start.answer->history.epochs.size();
    }
    if (start.answer) {
      answer.entries.push_back(*start.answer);
    } else if (start.refusal) {
      refusal.entries.push_back({entry.number, *start.refusal});
    } else {
      feeds_.emplace(entry.number, feed);
    }
  }
  if (!answer.entries.empty()) link_->send(std::move(answer));
  if (!refusal.entries.empty()) link_->send(std::move(refusal));
}

// After a miss in the page cache, the partition refuses the subscription, and the follower soon repeats it.
FeedStart LeaderLink::begin_feed(const FeedPointer& feed, const Subscribe::Entry& entry) {
  io::ReadScope scope(io::ReadScope::Kind::cached_only);
  FeedStart start = feed->partition->begin_feed(feed, entry, peer_->broker_epoch);
  io::DiskThreads& disk = context_.partitions.disk_threads();
  if (scope.miss() && !disk.is_full())
    disk.post(io::DiskThreads::Queue::replication,
              [partition = feed->partition, entry] { partition->tier().prepare_skip(entry); });
  return start;
}

void LeaderLink::receive(const Unsubscribe& unsubscribe) {
  for (const Unsubscribe::Entry& entry : unsubscribe.entries) {
    const auto found = feeds_.find(entry.number);
    if (found != feeds_.end()) drop(FeedPointer(found->second), entry.leaves);
  }
  pump();
}

void LeaderLink::receive(const Ack& ack) {
  ack_wait_.acknowledged(liveness_->last_heard());
  for (const Ack::Entry& entry : ack.entries) {
    const auto found = feeds_.find(entry.number);
    if (found == feeds_.end()) continue;  // the subscription has ended
    const FeedPointer feed = found->second;
    const bool was_in_sync = feed->is_in_sync;
    feed->has_consumers.store(entry.has_consumers, std::memory_order_relaxed);
    if (const Status taken = feed->partition->acknowledge(*feed, entry); !taken) return fail(taken.error().context);
    if (&entry == &ack.entries.front()) time_round_trip(*feed, entry.log_end);
    acknowledged(*feed, entry.log_end);
    if (feed->flushes && entry.flushed < entry.log_end) {
      unflushed_.insert(entry.number);
    } else {
      unflushed_.erase(entry.number);
    }
    const bool leaves_paced_line =
        feed->turn == Feed::Turn::queued && feed->is_in_sync && !was_in_sync &&
        std::erase(catch_up_.feeds, feed) + std::erase(throttled_.feeds, feed) + std::erase(held_.feeds, feed) != 0;
    if (leaves_paced_line || (feed->turn == Feed::Turn::blocked && feed->in_flight < kPartitionWindowBytes)) {
      feed->turn = Feed::Turn::none;
      line_up(feed);
    }
  }
  if (std::exchange(waits_for_ack_, false)) queue_->wake();  // after the replies to producers
  pump();
  const auto is_idle = [](const Line* line) { return line->in_flight == 0; };
  if (unflushed_.empty() && is_idle(&tail_) && std::all_of(behind_.begin(), behind_.end(), is_idle))
    link_->rest(kProgressDelay + kUrgentProgressPause);  // at the latest, the high watermark follows
}

// Only replicas in sync count, because producers wait for them.
void LeaderLink::time_round_trip(const Feed& feed, Offset log_end) {
  if (!feed.is_in_sync || feed.sent.empty() || feed.sent.front().end > log_end) return;
  if (line_of(feed.sent.front().line).is_paced()) return;  // the last message of a replica that has caught up
  const TimePoint now = context_.clock.now();
  context_.pace.observe(now, now - feed.sent.front().at, usual_round_trip_);
}

void LeaderLink::acknowledged(Feed& feed, Offset log_end) {
  auto first = feed.sent.begin();
  for (; first != feed.sent.end() && first->end <= log_end; ++first) {
    feed.in_flight -= first->bytes;
    line_of(first->line).in_flight -= first->bytes;
  }
  feed.sent.erase(feed.sent.begin(), first);
  if (feed.sent.empty() && feed.sent.capacity() > 8) feed.sent.shrink_to_fit();
}

void LeaderLink::drop(const FeedPointer& feed, Leaves leaves) {
  feed->partition->end_feed(*feed, context_.clock.now(), leaves);
  acknowledged(*feed, Offset{INT64_MAX});
  feeds_.erase(feed->number);
  unflushed_.erase(feed->number);
}

void LeaderLink::refuse(const FeedPointer& feed, Refusal::Reason reason) {
  refused_.entries.push_back({feed->number, reason});
  drop(feed);
  if (refused_.entries.size() == kMessageEntriesMax) link_->send(std::exchange(refused_, {}));
}

// Called when retention has deleted records that the follower still needs.
void LeaderLink::skip_to_start(const FeedPointer& feed) {
  const Result<PartitionOffsets> at = feed->partition->offsets_of_log();
  if (!at) return refuse(feed, Refusal::Reason::unknown_partition);
  // If the records were only evicted, the follower subscribes again and is then told to skip them.
  if (at->local_start > at->log_start) return refuse(feed, Refusal::Reason::overloaded);
  link_->send(Correction{{{.number = feed->number,
                           .action = Correction::Action::start_over,
                           .at = at->log_start,
                           .leader_log_start = at->log_start}}});
  drop(feed);
}

// Feeds that wait stay in the queue, so further appends do not wake this loop.
void LeaderLink::on_woken() {
  const bool expects_ack = tail_.in_flight != 0 && tail_.in_flight < kSmallAppendBytes;
  waits_for_ack_ = expects_ack && ack_wait_.should_wait(context_.clock.now());
  if (waits_for_ack_) return arm_progress_timer();  // in case none comes
  take_woken();
}

void LeaderLink::take_woken() {
  if (is_closed_) return;
  for (const FeedPointer& feed : queue_->take()) {
    if (!feeds_.contains(feed->number)) continue;
    const Feed::Service service = feed->service;
    if (service == Feed::Service::ended_for_repair) {
      link_->send(Correction{{{.number = feed->number, .action = Correction::Action::repair}}});
      drop(feed);
    } else if (service == Feed::Service::ended) {
      refuse(feed, Refusal::Reason::fenced_epoch);
    } else {
      line_up(feed);
    }
  }
  pump();
}

LeaderLink::Line& LeaderLink::line_of(Feed::Line kind) {
  switch (kind) {
    case Feed::Line::tail:
      return tail_;
    case Feed::Line::in_sync:
      return in_sync_;
    case Feed::Line::catch_up:
      return catch_up_;
    case Feed::Line::throttled:
      return throttled_;
    case Feed::Line::held:
      return held_;
  }
  std::abort();
}

void LeaderLink::line_up(const FeedPointer& feed) {
  if (feed->turn != Feed::Turn::none || feed->is_loading) return;
  feed->turn = Feed::Turn::queued;
  if (!feed->reads_log) return tail_.feeds.push_back(feed);
  // A replica that is in sync is neither paced nor throttled, even if it reads from the log: others wait for it.
  if (feed->is_in_sync) return in_sync_.feeds.push_back(feed);
  if (feed->partition->throttle().as_leader()) return throttled_.feeds.push_back(feed);
  (feed->is_held ? held_ : catch_up_).feeds.push_back(feed);
}

}  // namespace millrace::replication
