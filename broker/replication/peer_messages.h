#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/storage/log/tier_types.h"

namespace millrace::replication {

// The messages of the stream between two brokers. One of them, the follower, gets the records of all partitions that
// the other leads. Messages are values; record data are shared, never copied. The protocol:
//
//   follower                                  leader
//   Hello                                ->
//                                        <-   Hello
//   Subscribe (log end, epoch)           ->
//                                        <-   Data, Data, ... or Correction (truncate, start over) or Refusal
//   Ack (log end, flushed offset)        ->
//                                        <-   Watermarks (without records)
//   Unsubscribe                          ->
//
// A follower with damaged records reports them when it subscribes. The leader serves it as usual while it is in sync or
// eligible to lead, or while a pending change would make it so. After that the leader answers that the follower may
// drop the damaged records. The follower cannot decide this from its own cluster image, which may lack a change that
// the controller has just made for the leader.
//
// Hello is the first message in each direction. The follower gives each subscription a number greater than all earlier
// ones on this stream, and later messages name the partition by that number. A subscription ends with a Correction, a
// Refusal or an Unsubscribe, or when the follower subscribes to the same partition again. Both sides ignore messages
// that arrive later for an ended subscription, so that neither acts on outdated state.

// Below this size, a message costs more than its bytes do.
inline constexpr size_t kSmallAppendBytes = 16 << 10;

// Limits. Senders respect them, and a receiver closes the stream of a peer that does not. A single record batch may be
// larger than a message's limit and is then sent alone.
inline constexpr size_t kMessageBatchBytesMax = 1024 * 1024;          // record batches in one Data
inline constexpr size_t kMessageEntriesMax = 4096;                    // partitions in one message of any kind
inline constexpr size_t kSubscriptionsPerMessageMax = 1024;           // in one Subscribe
inline constexpr size_t kLinkWindowBytes = 8 * 1024 * 1024;           // not yet acknowledged, apart from catching up
inline constexpr size_t kPartitionWindowBytes = 4 * 1024 * 1024;      // not yet acknowledged of one partition
inline constexpr size_t kCatchUpWindowBytes = 2 * 1024 * 1024;        // the same for each line that reads the log
inline constexpr size_t kUnsentBytesMax = 2 * kMessageBatchBytesMax;  // PeerLink::unsent_bytes() at which senders stop

using SubscriptionNumber = StrongId<struct SubscriptionNumberTag, uint32_t>;

// Identifies the sender. A receiver closes the stream if the cluster is not its own; a follower also does if `broker`
// is not the broker that it called. The transport checks that both use the same version of these messages.
struct Hello {
  std::string cluster_id;
  BrokerId broker = kNoBroker;
  int64_t broker_epoch = -1;  // of the sender's registration; -1 while it is not registered
  Uuid incarnation;           // of the sender's process
  bool reads_parts = false;   // set by a transport that can receive a large message in parts
  friend bool operator==(const Hello&, const Hello&) = default;
};

struct Subscribe {
  struct Entry {
    SubscriptionNumber number;
    Uuid topic_id;
    PartitionIndex partition;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;  // in which the follower expects the receiver to lead
    Offset log_start{0};
    Offset log_end{0};
    Offset flushed{0};                        // the follower's records below it survive a power loss
    LeaderEpoch last_epoch = kNoLeaderEpoch;  // epoch of the record before log_end; none if the log is empty
    Offset repair_from = kNoOffset;           // first damaged record; the follower would drop everything from here on
    uint64_t sequence = 0;                    // grows over all links of the process; 0 from older releases
    std::string topic{};  // the id of a purged topic can return with a mirror; "" from older releases
    friend bool operator==(const Entry&, const Entry&) = default;
  };
  std::vector<Entry> entries;
  friend bool operator==(const Subscribe&, const Subscribe&) = default;
};

enum class Leaves : uint8_t { no = 0, yes = 1 };  // whether the follower must leave the in-sync set at once

struct Unsubscribe {
  struct Entry {
    SubscriptionNumber number;
    Leaves leaves = Leaves::no;
    friend bool operator==(const Entry&, const Entry&) = default;
  };
  std::vector<Entry> entries;
  friend bool operator==(const Unsubscribe&, const Unsubscribe&) = default;
};

// Tells a follower whose log is not a prefix of the leader's what to do before it subscribes again.
struct Correction {
  enum class Action : uint8_t {
    // KIP-101/279: `epoch` is the leader's largest epoch that is not above last_epoch, and `at` is its end
    truncate = 1,
    start_over = 2,  // continue at `at` with an empty log: the leader does not have the next records
    repair = 3,      // drop the damaged records and all behind them: no election depends on this replica
    skip = 4,        // drop the local records and continue at `at`: the bucket has the records before it
  };
  struct Entry {
    SubscriptionNumber number;
    Action action = Action::truncate;
    LeaderEpoch epoch = kNoLeaderEpoch;
    Offset at;
    Offset leader_log_start{0};
    Uuid tier_id{};                 // only for skip
    storage::LogHistory history{};  // only for skip
    friend bool operator==(const Entry&, const Entry&) = default;
  };
  std::vector<Entry> entries;
  friend bool operator==(const Correction&, const Correction&) = default;
};

struct Data {
  struct Entry {
    SubscriptionNumber number;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    Offset high_watermark{0};
    Offset log_start{0};
    Offset replicated_to{0};  // all replicas have the records below it on disk; 0: unknown
    bool flushes =
        false;  // the leader waits for flushes: the follower flushes at once, whatever its configuration says
    // Whole record batches v2, unchanged from the leader's log. They are contiguous within a piece and across pieces,
    // and the first one continues the follower's log. Piece boundaries have no meaning; a receiver may join pieces.
    std::vector<Bytes> batches;
    friend bool operator==(const Entry&, const Entry&) = default;
  };
  std::vector<Entry> entries;
  uint32_t threads = 0;  // how many the leader needs for replication; 0: unknown
  friend bool operator==(const Data&, const Data&) = default;
};

struct Watermarks {
  struct Entry {
    SubscriptionNumber number;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    Offset high_watermark{0};
    Offset log_start{0};
    Offset replicated_to{0};  // as in Data
    bool flushes = false;     // as in Data
    friend bool operator==(const Entry&, const Entry&) = default;
  };
  std::vector<Entry> entries;
  friend bool operator==(const Watermarks&, const Watermarks&) = default;
};

struct Ack {
  struct Entry {
    SubscriptionNumber number;
    Offset log_start{0};
    Offset log_end{0};
    Offset flushed{0};
    bool has_consumers = false;  // they wait for the high watermark, so the leader sends it without delay
    friend bool operator==(const Entry&, const Entry&) = default;
  };
  std::vector<Entry> entries;
  friend bool operator==(const Ack&, const Ack&) = default;
};

struct Refusal {
  enum class Reason : uint8_t {
    unknown_partition = 1,  // the receiver's image does not have the partition, or not yet
    not_leader = 2,
    fenced_epoch = 3,   // the follower's leader epoch is older than the receiver's
    unknown_epoch = 4,  // the follower's is newer: the receiver has not heard of its own election yet
    not_a_replica = 5,
    storage_error = 6,  // the leader cannot read its log
    overloaded = 7,     // a limit was reached
  };
  struct Entry {
    SubscriptionNumber number;
    Reason reason = Reason::unknown_partition;
    friend bool operator==(const Entry&, const Entry&) = default;
  };
  std::vector<Entry> entries;
  friend bool operator==(const Refusal&, const Refusal&) = default;
};

// Keep a silent stream alive. A side that has heard nothing for a while sends a Ping, and considers the stream dead if
// nothing at all arrives.
struct Ping {
  friend bool operator==(const Ping&, const Ping&) = default;
};
struct Pong {
  friend bool operator==(const Pong&, const Pong&) = default;
};

using PeerMessage = std::variant<Hello, Subscribe, Unsubscribe, Correction, Data, Watermarks, Ack, Refusal, Ping, Pong>;

inline size_t batch_bytes(const Data::Entry& entry) {
  size_t bytes = 0;
  for (const Bytes& piece : entry.batches) bytes += piece.size();
  return bytes;
}

inline size_t batch_bytes(const PeerMessage& message) {
  size_t bytes = 0;
  if (const auto* data = std::get_if<Data>(&message)) {
    for (const Data::Entry& entry : data->entries) bytes += batch_bytes(entry);
  }
  return bytes;
}

}  // namespace millrace::replication
