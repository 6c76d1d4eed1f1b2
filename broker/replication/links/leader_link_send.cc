// LeaderLink: fills and sends the messages with records and watermarks.

#include <algorithm>
#include <utility>

#include "broker/io/short_tasks.h"
#include "broker/replication/links/leader_link.h"
#include "broker/replication/logger.h"

namespace millrace::replication {

// The paced lines do not count, because a throttled follower delays their acknowledgements.
bool LeaderLink::has_room() const {
  return tail_.in_flight + in_sync_.in_flight < kLinkWindowBytes && link_->unsent_bytes() < kUnsentBytesMax;
}

void LeaderLink::pump() {
  while (!is_closed_ && has_room() && send_from(tail_)) {
  }
  if (!is_closed_ && !refused_.entries.empty()) link_->send(std::exchange(refused_, {}));
  for (Line* line : std::array(behind_)) send_behind(*line);
  if (!is_closed_ && consumers_wait_) tell_consumers();
  // Acknowledgements need not follow when the stream has drained, because a throttled follower delays them.
  if (!is_closed_ && link_->unsent_bytes() >= kUnsentBytesMax) pump_later(kUnsentPoll);
}

// Sends one message. pump() then sends newly appended records before the next message of this line.
void LeaderLink::send_behind(Line& line) {
  if (is_closed_ || line.feeds.empty() || !has_room() || line.in_flight >= kCatchUpWindowBytes) return;
  const TimePoint now = context_.clock.now();
  Duration pause = line.budget != nullptr ? throttled_turn_.pause(now, line.budget->pause(now)) : Duration();
  if (line.is_paced()) {
    pause = std::max(pause, paced_turn_.pause(now, std::max(context_.pace.pause(now), context_.catch_up.pause(now))));
  }
  if (pause > Duration()) return pump_later(std::min(pause, kPumpPauseMax));
  if (io::is_borrowing()) return pump_later(Duration());  // because it reads the log
  io::release_short_tasks();
  if (send_from(line)) {
    std::stable_partition(behind_.begin(), behind_.end(), [&](const Line* other) { return other != &line; });
    if (!line.feeds.empty()) pump_later(Duration());
  }
  if (!refused_.entries.empty()) link_->send(std::exchange(refused_, {}));
}

void LeaderLink::pump_later(Duration delay) {
  const TimePoint at = context_.clock.now() + delay;
  if (pump_timer_ != 0 && pump_at_ <= at) return;
  loop_.cancel(pump_timer_);
  pump_at_ = at;
  pump_timer_ = loop_.run_after(delay, [this] {
    pump_timer_ = 0;
    pump();
  });
}

size_t LeaderLink::message_bytes_max(const Line& line) const {
  if (!line.is_paced()) return line.message_bytes_max;
  const size_t paced = context_.pace.message_bytes(context_.clock.now(), line.message_bytes_max);
  return std::min(paced + line.feeds.front()->unpaced_bytes, line.message_bytes_max);
}

bool LeaderLink::send_from(Line& line) {
  Data message;
  size_t bytes = 0;
  const size_t bytes_max = message_bytes_max(line);
  while (!line.feeds.empty() && bytes < bytes_max && message.entries.size() < kMessageEntriesMax) {
    const FeedPointer feed = std::move(line.feeds.front());
    line.feeds.pop_front();
    feed->turn = Feed::Turn::none;
    if (!feeds_.contains(feed->number)) continue;
    if (fill(feed, line, message, bytes, bytes_max) == Filled::message_full) {
      feed->turn = Feed::Turn::queued;
      line.feeds.push_front(feed);
      break;
    }
  }
  if (message.entries.empty()) return false;
  message.threads = context_.threads.load(std::memory_order_relaxed);
  context_.metrics.sent_messages.add();
  context_.metrics.sent_bytes.add(bytes);
  traffic_->sent_bytes.add(bytes);
  if (!line.memory_only()) context_.metrics.sent_catch_up_bytes.add(bytes);
  if (line.is_paced()) {
    context_.catch_up.spend(context_.clock.now(), bytes);
    if (line.budget != nullptr) line.budget->spend(context_.clock.now(), bytes);
  }
  link_->send(std::move(message));
  return true;
}

LeaderLink::Filled LeaderLink::fill(const FeedPointer& feed, Line& line, Data& message, size_t& bytes,
                                    size_t bytes_max) {
  const size_t window = kPartitionWindowBytes - std::min(kPartitionWindowBytes, feed->in_flight);
  if (window == 0) {
    feed->turn = Feed::Turn::blocked;
    return Filled::nothing;
  }
  // A message from the log may be smaller than any batch. One batch for each round trip would be too few.
  const bool at_least_one = bytes == 0 && (feed->in_flight == 0 || !line.memory_only());
  Result<FeedData> taken = take(*feed, line, std::min(bytes_max - bytes, window), at_least_one);
  if (!taken) {
    if (taken.error().code == Errc::would_block) {
      if (line.memory_only()) {
        context_.metrics.tail_misses.add();
      } else {
        pump_later(Duration());  // the feed's new line may have had its turn, and no acknowledgement need follow
      }
      feed->reads_log = true;
      line_up(feed);
    } else if (taken.error().code == Errc::not_cached) {
      load(feed);
    } else if (taken.error().code == Errc::not_leader) {
      refuse(feed, Refusal::Reason::fenced_epoch);
    } else if (taken.error().code == Errc::offset_out_of_range) {
      skip_to_start(feed);
    } else {
      kLog.error("could not read records for a follower", {{"topic", feed->partition->id().topic},
                                                           {"partition", feed->partition->id().partition},
                                                           {"error", taken.error().to_string()}});
      refuse(feed, Refusal::Reason::storage_error);
    }
    return Filled::nothing;
  }
  if (taken->batches.empty()) {
    if (taken->has_more) {
      if (!message.entries.empty()) return Filled::message_full;
      feed->turn = Feed::Turn::blocked;  // a large batch waits until the earlier ones are acknowledged
      return Filled::nothing;
    }
    feed->reads_log = false;
    if (taken->high_watermark > feed->told_high_watermark || taken->log_start > feed->told_log_start ||
        feed->flushes != feed->told_flushes) {
      tell_progress_later(feed);
    }
    return Filled::nothing;
  }
  if (line.memory_only()) context_.metrics.tail_hits.add();
  Data::Entry& entry = message.entries.emplace_back();
  entry = {.number = feed->number,
           .leader_epoch = taken->leader_epoch,
           .high_watermark = taken->high_watermark,
           .log_start = taken->log_start,
           .replicated_to = taken->replicated_to,
           .flushes = feed->flushes,
           .batches = std::move(taken->batches)};
  const size_t size = batch_bytes(entry);
  bytes += size;
  if (feed->is_moving) traffic_->moved_bytes.add(size);
  pay_pace(*feed, line, *taken, size);
  feed->sent.push_back({taken->end, size, line.kind, context_.clock.now()});
  feed->in_flight += size;
  line.in_flight += size;
  feed->told_high_watermark = taken->high_watermark;
  feed->told_log_start = taken->log_start;
  feed->told_flushes = feed->flushes;
  feed->reads_log = !line.memory_only() && taken->has_more;
  if (taken->has_more) line_up(feed);
  return Filled::added;
}

// The growth of the log costs nothing. So the pace lets a replica gain on any producer.
void LeaderLink::pay_pace(Feed& feed, const Line& line, const FeedData& taken, size_t bytes) {
  const std::optional<uint64_t> before = std::exchange(feed.log_bytes, taken.log_bytes);
  if (!line.is_paced()) return;
  if (before && taken.log_bytes > before) feed.unpaced_bytes += *taken.log_bytes - *before;
  const size_t unpaced = std::min(bytes, feed.unpaced_bytes);
  feed.unpaced_bytes = std::min(feed.unpaced_bytes - unpaced, kUnpacedBytesMax);
  context_.pace.spend(context_.clock.now(), bytes - unpaced);
  paced_turn_.use();
  if (line.budget != nullptr) throttled_turn_.use();
}

Result<FeedData> LeaderLink::take(Feed& feed, Line& line, size_t bytes_max, bool at_least_one) {
  auto taken = feed.reads.attempt([&] { return feed.partition->take(feed, bytes_max, at_least_one, line.kind); });
  if (!taken) return Errc::not_cached;
  TRY_ASSIGN(FeedData data, *std::move(taken));
  if (!data.stored) return data;
  TRY_ASSIGN(Bytes bytes, storage::load(*data.stored));
  if (bytes.empty()) return data;
  // After damage the follower subscribes again, and then gets the records before the damage.
  TRY_ASSIGN(data.end, feed.partition->feed_took(feed, bytes.view(), data.stored->first));
  data.batches.push_back(std::move(bytes));
  return data;
}

void LeaderLink::load(const FeedPointer& feed) {
  feed->is_loading = true;
  context_.partitions.disk_threads().post(io::DiskThreads::Queue::replication,
                                          [&loop = loop_, weak = std::weak_ptr(feed), load = feed->reads.take_load()] {
                                            if (!weak.expired()) load();
                                            loop.post([weak] {
                                              const FeedPointer loaded = weak.lock();
                                              if (loaded == nullptr || loaded->has_ended())
                                                return;  // The link may be gone.
                                              loaded->is_loading = false;
                                              if (loaded->queue->push(loaded)) loaded->queue->wake();
                                            });
                                          });
}

void LeaderLink::tell_progress_later(const FeedPointer& feed) {
  if (!feed->is_to_be_told.exchange(true)) to_be_told_.push_back(feed);
  consumers_wait_ = consumers_wait_ || feed->has_consumers;
  arm_progress_timer();
}

void LeaderLink::arm_progress_timer() {
  if (progress_timer_ != 0) return;
  progress_timer_ = loop_.run_after(kProgressDelay, [this] {
    take_woken();
    progress_timer_ = 0;
    tell_progress();
  });
}

void LeaderLink::tell_consumers() {
  const TimePoint now = context_.clock.now(), due = consumers_told_at_ + kUrgentProgressPause;
  if (now < due) return pump_later(due - now);
  consumers_told_at_ = now;
  tell_progress();
}

void LeaderLink::tell_progress() {
  consumers_wait_ = false;
  Watermarks progress;
  for (const FeedPointer& feed : std::exchange(to_be_told_, {})) {
    feed->is_to_be_told = false;
    if (!feeds_.contains(feed->number) || feed->has_ended()) continue;
    const Result<PartitionOffsets> at = feed->partition->offsets_of_log();
    if (!at) continue;
    if (at->high_watermark <= feed->told_high_watermark && at->log_start <= feed->told_log_start &&
        feed->flushes == feed->told_flushes) {
      continue;
    }
    feed->told_high_watermark = at->high_watermark;
    feed->told_log_start = at->log_start;
    feed->told_flushes = feed->flushes;
    progress.entries.push_back({.number = feed->number,
                                .leader_epoch = feed->epoch,
                                .high_watermark = at->high_watermark,
                                .log_start = at->log_start,
                                .replicated_to = at->replicated_to,
                                .flushes = feed->flushes});
    if (progress.entries.size() < kMessageEntriesMax) continue;
    link_->send(std::exchange(progress, {}));
  }
  if (!progress.entries.empty()) link_->send(std::move(progress));
}

}  // namespace millrace::replication
