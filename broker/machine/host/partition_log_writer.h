#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/machine/log_writer.h"
#include "broker/replication/partition.h"

namespace millrace::machine {

// The log of a machine, stored in a partition that this broker leads. Each append is one record batch with acks=all,
// and is committed when the partition acknowledges it. After an error every later append fails with the same error; the
// owner must replay the partition and create a new writer. Thread-safe.
class PartitionLogWriter final : public LogWriter {
 public:
  // `knows_leaders`: see control::LeaderKnowledge; empty: always.
  PartitionLogWriter(std::shared_ptr<replication::Partition> partition, const Clock& clock,
                     std::function<bool()> knows_leaders = {});
  ~PartitionLogWriter() override;

  void append(std::vector<Record> records, Committed committed) override;
  size_t batch_bytes_max() const override;  // depends on the topic's max.message.bytes
  Status check_open() const override;       // fails while too few replicas are in sync
  bool is_current() const override;
  // Call when the partition has made progress; see replication::PartitionListener.
  void progress();
  // Fails all waiting and later appends with `error`.
  void close(const Error& error);

 private:
  struct Waiting {
    std::optional<replication::Appended> appended;  // none: failed with the writer's error
    Committed committed;
  };

  void settle();  // reports decided appends in order
  std::optional<Result<Offset>> outcome(const Waiting& waiting) REQUIRES(mutex_);

  const std::shared_ptr<replication::Partition> partition_;
  const Clock& clock_;
  const std::function<bool()> knows_leaders_;
  Mutex order_;  // taken before mutex_; keeps appends in the same order in partition and queue
  Mutex mutex_;  // taken before the partition's mutex
  std::deque<Waiting> waiting_ GUARDED_BY(mutex_);
  std::optional<Error> failed_ GUARDED_BY(mutex_);
  bool is_settling_ GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::machine
