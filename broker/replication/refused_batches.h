#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/errc.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/protocol/batch_header.h"

namespace millrace::replication {

// A refused batch for a partition that this broker does not have, or not yet: clients may learn of a topic before its
// logs are open.
struct AbsentBatch {
  std::string topic;
  Uuid topic_id;  // zero if the client names the topic
  PartitionIndex partition;
  protocol::BatchHeader header;
  Errc reason = Errc::unknown_topic_or_partition;
};

// The times of the latest refusals that were dropped for lack of room.
struct DroppedRefusals {
  std::optional<TimePoint> any, transactional;

  void note(TimePoint refused_at, bool is_transactional);
};

// Remembers, for each idempotent producer, the last batch that was refused for a temporary reason: a full disk, too few
// replicas in sync, another leader. Later batches of that producer are refused for the same reason, so that the
// producer sends all of them again in order. If producers do not retry after that error, the later batches get
// not_enough_replicas instead.
//
// An out-of-order-sequence error instead would make the producer begin a new epoch (librdkafka and the Java client,
// KIP-360). It would then send batches again as new ones that other partitions have already appended but not
// acknowledged. And a log that does not know the producer would accept a later batch before the refused one.
//
// The number of refusals is limited. After one was dropped, each batch that may follow a gap is refused once, so that
// its producer sends any earlier batches again. A batch that reuses sequences leaves no gap, so after a transactional
// one was dropped, a producer's first batch after an aborted transaction is refused once, too.
//
// Not thread-safe: guarded by its Partition.
class RefusedBatches {
 public:
  static constexpr size_t kProducersMax = 256;
  // By then, the producer has given up the requests that it sent behind the refused batch. librdkafka waits up to five
  // minutes for a response, and would take the acknowledgement of a later batch for that of the refused one, too.
  static constexpr Duration kKept = std::chrono::minutes(6);

  // The sequence that the log expects in the epoch of a batch, or nothing if the log does not know the producer.
  using Next = std::optional<Sequence>;

  bool empty() const { return refused_.empty() && !dropped_.any; }

  // `now` must not decrease.
  void add(const protocol::BatchHeader& refused, Errc reason, Next next, TimePoint now);
  // The Java client sends such a batch again in parts. If the log knows the producer, its sequences keep the order.
  void add_too_large(const protocol::BatchHeader& refused, Next next, TimePoint now);
  // Takes over refusals that were dropped before this list existed.
  void inherit(const DroppedRefusals& dropped) { dropped_ = dropped; }
  // Returns the reason why a batch that belongs before `batch` is missing, or nothing if no refusal explains the gap.
  // Producers send a refused batch again before the batches behind it. If the later ones arrive a second time without
  // it, another leader has accepted it and then lost its records in an unclean election: the refusal is dropped.
  std::optional<Errc> reason_before(const protocol::BatchHeader& batch, Next next, bool follows_abort, TimePoint now);

 private:
  struct Refused {
    ProducerId producer;
    ProducerEpoch epoch;
    Sequence first, last;  // base sequences of the earliest and the latest refused batch
    Errc reason;
    TimePoint at;                      // of the latest refusal
    bool is_transactional = false;     // not set for a mere precaution, or dropping it would cause new ones without end
    std::optional<Sequence> newest{};  // newest of the later batches that have arrived since
  };
  using Place = std::vector<Refused>::iterator;

  void remove_expired(TimePoint now);
  Place find(const protocol::BatchHeader& batch, Next next, TimePoint now);
  void insert(const Refused& refused);
  void extend(Place earlier, Sequence later, TimePoint now);

  std::vector<Refused> refused_;  // sorted by time
  DroppedRefusals dropped_;
};

}  // namespace millrace::replication
