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

// Remembers, for each idempotent producer, the last batch that was refused for a temporary reason: a full disk, too few
// replicas in sync, another leader. Later batches of that producer are refused for the same reason, so that the
// producer sends all of them again in order.
//
// An out-of-order-sequence error instead would make the producer begin a new epoch (librdkafka and the Java client,
// KIP-360). It would then send batches again as new ones that other partitions have already appended but not
// acknowledged. And a log that does not know the producer would accept a later batch before the refused one.
//
// Not thread-safe: guarded by its Partition.
class RefusedBatches {
 public:
  static constexpr size_t kProducersMax = 256;  // beyond that, the oldest refusal is dropped
  // By then, the producer has given up the requests that it sent behind the refused batch. librdkafka waits up to five
  // minutes for a response, and would take the acknowledgement of a later batch for that of the refused one, too.
  static constexpr Duration kKept = std::chrono::minutes(6);

  // What the log knows about a batch's producer.
  struct Told {
    std::optional<Sequence> next;  // next sequence in the batch's epoch; none: the log does not know the producer
    Offset log_start{0};
    Offset log_end{0};
  };

  bool empty() const { return refused_.empty(); }

  // `now` must not decrease.
  void add(const protocol::BatchHeader& refused, Errc reason, const Told& log, TimePoint now);
  // Returns the reason why a batch that belongs before `batch` is missing, or nothing if no refusal explains the gap.
  // Producers send a refused batch again before the batches behind it. If the later ones arrive a second time without
  // it, another leader has accepted it and then lost its records in an unclean election: the refusal is dropped.
  std::optional<Errc> reason_before(const protocol::BatchHeader& batch, const Told& log, TimePoint now);

 private:
  struct Refused {
    ProducerId producer;
    ProducerEpoch epoch;
    Sequence first;
    Errc reason;
    TimePoint at;
    Offset log_end;
    std::optional<Sequence> newest{};  // newest of the later batches that have arrived since
  };
  std::vector<Refused>::iterator find(const protocol::BatchHeader& batch, const Told& log, TimePoint now);

  std::vector<Refused> refused_;  // sorted by time
};

}  // namespace millrace::replication
