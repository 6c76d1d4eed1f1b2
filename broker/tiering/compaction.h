#pragma once

#include <set>

#include "broker/replication/tiered_log.h"
#include "broker/storage/compaction/batch_filter.h"
#include "broker/tiering/revision.h"

namespace millrace::tiering {

// Decides from the metadata alone whether a pass of compaction may be due.
bool may_need_compaction(const replication::TierState& state, Timestamp now_ms);

// One pass of compaction over a remote log, by the rules of storage::LogCleaner. It first maps the keys of the dirty
// objects. Then it replaces objects, the oldest first, so that a tombstone never goes before the records of its key.
// It works in steps, between which the partition can upload and expire objects.
class Compaction {
 public:
  Compaction(const Context& context, Bucket& bucket, Manifests& manifests, const replication::TierState& state);

  bool fits(const replication::TierState& state) const;  // whether the leadership and the settings are unchanged
  // Commit the revision if it has changed, and then call advance(). Otherwise the next step repeats this one.
  Task<Status> step(const RemoteLog& log, Revision& revision);
  bool advance();                                  // returns whether steps are left
  Offset last_read() const { return last_read_; }  // in the object that it has read last

  const RemoteLogId id;

 private:
  struct Position {
    Offset at{0};
    std::set<ProducerId> with_data;  // producers whose open transaction has kept records
    bool is_done = false;
  };
  // The next object.
  struct Output {
    std::vector<std::byte> batches;
    std::optional<protocol::BatchHeader> empty_batch;  // the last batch, if it only covers removed ones
    bool has_changed = false;

    void add(const Bytes& batch);
    void cover(const protocol::BatchHeader& removed);
  };
  using Visit = std::function<Status(const protocol::BatchHeader&, const Bytes& batch, bool is_aborted)>;

  Task<Status> plan(const RemoteLog& log);
  Task<Status> map_next(const RemoteLog& log);
  Status map_batch(const protocol::BatchHeader& header, const Bytes& batch);
  Task<Status> replace_next(const RemoteLog& log, Revision& revision);
  Status copy_batch(const protocol::BatchHeader& header, const Bytes& batch, bool is_aborted, Output& output);
  Task<Result<AbortedList>> read_object(const ObjectEntry& object, const Visit& visit);

  const Context& context_;
  Bucket& bucket_;
  Manifests& manifests_;
  const LeaderEpoch epoch_;
  const storage::LogConfig config_;
  const Timestamp now_ms_, latest_ms_;  // see storage::FilterRule
  std::optional<storage::OffsetMap> map_;
  Offset mapped_to_{0}, end_{0}, last_read_{0};
  uint64_t mapped_bytes_ = 0;
  Timestamp rest_since_ = now_ms_;  // for the objects after `end_`
  Position position_, next_position_;
};

}  // namespace millrace::tiering
