#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/io/file_system.h"
#include "broker/raft/core/restored.h"
#include "broker/raft/node/log_birth.h"
#include "broker/raft/node/quorum_state.h"
#include "broker/raft/node/snapshot_file.h"
#include "broker/storage/log/log.h"

namespace millrace::raft {

struct StoreOptions {
  io::FileSystem* fs = nullptr;
  Clock* clock = nullptr;
  std::string directory;  // <data dir>/__cluster_metadata-0; created if missing, in an existing parent
  Member self;            // this node and the id of its data directory
  // The data directory shows that this member has been part of a quorum. If its state is missing, it cannot know its
  // votes.
  bool has_taken_part = false;
  int32_t segment_bytes = 16 << 20;
  std::string cluster{};               // for the recovery of a log
  std::optional<Recovery> recovery{};  // carried out if the log here has another birth
};

struct LogSummary {
  Position last;
  Configuration configuration;  // the newest one, committed or not
};

// The persistent state of a quorum member: log, hard state and snapshot, in one directory. README.md describes the
// files and their possible states after a crash. Owned by the driver and used by one thread at a time, except
// snapshot().
//
// Errors: io, disk_full. After any error, close the process and open the store again, because the state of unwritten
// pages in the kernel is unknown.
class Store {
 public:
  // Reads and verifies all files, truncates a tail that a crash tore, completes interrupted operations, and makes the
  // result durable. Additional errors: corrupt (damage, a gap between snapshot and log, or a log without quorum state;
  // the message names file, position and remedy), unsupported_version, cluster_mismatch (another node's or directory's
  // files). A member that is not a voter drops corrupt files, except its quorum state, and begins with an empty log.
  static Result<std::unique_ptr<Store>> open(StoreOptions options);
  ~Store();

  // Returns the state on disk, for the core. Call it once.
  Restored take_restored();
  // Whether the store never had any state.
  bool is_empty() const { return !exists_; }
  // Creates the first member of a new quorum, with `configuration` as the first entry. Allowed only while the store is
  // empty. After a crash the store is either still empty or complete. A zero `birth` is not saved.
  Result<Restored> bootstrap(const Configuration& configuration, const Uuid& birth = {});
  // The birth of the log; zero if no file has it.
  const Uuid& birth() const { return birth_; }
  Status keep_birth(const Uuid& birth);
  // The log that this member has set aside to follow another one, until it has followed. A recovery from this member
  // continues with it. None if it cannot be read. Constant after open().
  const std::optional<LogSummary>& former_log() const { return former_; }

  // Durable on return, together with all earlier appends.
  Status save(const HardState& hard);
  // Truncates the log after `keeps`, then appends entries. Durable after the next flush(). A crash before that may
  // leave a partial truncation, newest entries removed first, or the complete truncation and a prefix of the new
  // entries.
  Status append(Index keeps, const std::vector<Entry>& entries);
  Status flush();
  Index last() const;
  // Returns entries from `first` to at most `last`, up to the byte limit but at least one. Empty if `first` is
  // compacted away.
  Result<std::vector<Entry>> read(Index first, Index last, size_t bytes_max);
  // Allows the log to begin after `base`. Keeps the entry at `base` if it is here.
  Status compact(Position base);

  // This node's snapshot; null if there is none. A new snapshot replaces the object, which never changes. Thread-safe.
  std::shared_ptr<const SnapshotFile> snapshot() const EXCLUDES(mutex_);
  // Write a snapshot that this node makes: first the image in pieces, then its end. The last call returns false if a
  // newer snapshot has arrived meanwhile.
  Status begin_snapshot();
  Status write_snapshot(BytesView piece);
  Result<bool> finish_snapshot(const SnapshotMeta& meta);
  // Stores bytes of a leader's snapshot, as SnapshotFile::read() returned them there. They begin at `offset`; 0 starts
  // over. Returns the number of bytes stored so far.
  Result<uint64_t> receive(uint64_t offset, BytesView bytes);
  // Completes a received snapshot: verifies it, replaces this node's own, and starts the log after it. Durable on
  // return. Returns false, without any change, if the received file is not the snapshot that `meta` describes.
  Result<bool> install(const SnapshotMeta& meta, bool keep_log);

  // A clean stop: records the end of the log for the next open().
  Status close();

 private:
  explicit Store(StoreOptions options) : options_(std::move(options)) {}

  // store_open.cc
  Status recover();
  Status load();
  Status forget_log();
  void close_files();
  Status make_directory();
  Status remove_leftovers();
  Status load_state();
  Status load_birth_file();
  Status load_snapshot();
  Status recover_log(bool is_forgotten);
  Status follow_another_log();
  bool is_to_lead() const;
  Status open_log();
  Status flush_found();
  Status replay();
  Status find_base(Restored& restored);
  Error unusable(std::string_view what) const;

  // store_former.cc
  Status set_log_aside();
  Status take_former_log();
  Status finish_return();
  Status look_at_former_log();
  Status check_former_log(Index last) const;
  Status remove_former_log();
  Status rename_durably(std::string_view from, std::string_view to);
  static bool is_of_present_log(const io::DirectoryEntry& entry);

  // store_snapshot.cc
  Status put_in_place(const std::string& from);
  Status discard_log(Index at);

  Status save_state(Offset flushed);
  Status note_vote(Index at, const Configuration& configuration);
  Status note_committed(const SnapshotMeta& snapshot);
  Status before_cut(Offset to);
  std::string path(std::string_view name) const { return io::join_path(options_.directory, name); }

  const StoreOptions options_;
  bool exists_ = false;
  QuorumState state_;  // as in the file
  Uuid birth_;
  std::optional<LogSummary> former_;
  std::unique_ptr<storage::Log> log_;
  std::optional<Restored> restored_;
  std::optional<SnapshotFileWriter> taking_;
  std::optional<SnapshotFileWriter> receiving_;
  mutable Mutex mutex_;  // a leaf lock: no other lock is taken under it
  std::shared_ptr<const SnapshotFile> snapshot_ GUARDED_BY(mutex_);
};

}  // namespace millrace::raft
