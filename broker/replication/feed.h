#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/io/cached_reads.h"
#include "broker/replication/link_pulse.h"
#include "broker/replication/peer_messages.h"
#include "broker/replication/wake_queue.h"
#include "broker/storage/log/log.h"

namespace millrace::replication {

class Partition;

// A leader's subscription record for one follower of one partition. It connects the partition, which appends records
// under its mutex, to the link that sends them. The partition pushes the feed into the link's queue when there is
// something to send.
struct Feed final : Queueable<Feed> {
  Feed(std::shared_ptr<Partition> of, BrokerId to, SubscriptionNumber with, std::shared_ptr<WakeQueue<Feed>> by,
       std::shared_ptr<const LinkPulse> of_link)
      : partition(std::move(of)), follower(to), number(with), queue(std::move(by)), pulse(std::move(of_link)) {}

  const std::shared_ptr<Partition> partition;
  const BrokerId follower;
  const SubscriptionNumber number;
  const std::shared_ptr<WakeQueue<Feed>> queue;
  const std::shared_ptr<const LinkPulse> pulse;

  // The partition ends a feed when the leader changes, when the follower subscribes again, or when the partition is
  // removed. An ended feed never becomes active again.
  // ended_for_repair: the follower may drop its damaged records.
  enum class Service : uint8_t { active, ended, ended_for_repair };
  std::atomic<Service> service{Service::active};
  bool has_ended() const { return service != Service::active; }
  void end(Service how = Service::ended) { service = how; }

  // Written by the link. The first says that it will soon look for new watermarks; it is cleared before that look.
  std::atomic<bool> is_to_be_told{false};
  std::atomic<bool> has_consumers{false};  // at the follower

  // Guarded by the partition.
  Offset taken{0};    // end of the records that the link has taken
  LeaderEpoch epoch;  // leader epoch in which the feed began

  // Used only by the link.
  // The link's send queue that serves this feed. throttled: by the leader; held: by the follower.
  enum class Line : uint8_t { tail, in_sync, catch_up, throttled, held };
  struct Sent {
    Offset end;
    size_t bytes = 0;
    Line line = Line::tail;
    TimePoint at{};
  };
  std::vector<Sent> sent;  // sent but not acknowledged
  io::CachedReads reads;
  size_t in_flight = 0;               // bytes in `sent`
  std::optional<uint64_t> log_bytes;  // FeedData::log_bytes of the last take()
  size_t unpaced_bytes = 0;           // the log has grown by these while the feed was paced; they may be sent at once
  Offset told_high_watermark = kNoOffset;
  Offset told_log_start = kNoOffset;
  enum class Turn : uint8_t {
    none,     // everything has been sent
    queued,   // waits in one of the link's lines
    blocked,  // waits for acknowledgements because its window is full
  };
  Turn turn = Turn::none;
  bool is_loading = false;  // a disk thread is loading the next records
  bool reads_log = false;   // the next records are no longer in memory
  bool is_in_sync = false;  // or about to be, at the last take() or acknowledgement: producers wait for it
  bool is_held = false;     // at the last take(): not in sync, and its follower may delay acknowledgements
  bool is_moving = false;   // at the last take(): not in sync, and a reassignment is adding its follower
  bool flushes = false;     // at the last take(); the leader waits until the follower has flushed its records
  bool told_flushes = false;
};

// The next piece that a feed sends.
struct FeedData {
  LeaderEpoch leader_epoch;
  Offset high_watermark;
  Offset log_start;
  Offset replicated_to;
  std::vector<Bytes> batches;               // taken from memory
  std::optional<storage::ReadInfo> stored;  // to be read from the log by the caller, which then calls feed_took()
  Offset end{0};                            // end offset of the taken records
  bool has_more = false;
  std::optional<uint64_t> log_bytes{};  // size of the whole log; unset for a take() from memory only
};

// The leader's answer to a new subscription: accepted unless a correction or a refusal is set.
struct FeedStart {
  std::optional<Correction::Entry> answer;
  std::optional<Refusal::Reason> refusal;
  bool is_accepted() const { return !answer && !refusal; }
};

}  // namespace millrace::replication
