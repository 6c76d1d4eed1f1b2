#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/io/file_system.h"

namespace millrace::storage {

class EpochsFile;
struct JournaledSegment;

inline constexpr std::chrono::milliseconds kFlushAgainAfter{200};  // when a postponed flush is due again

// The part of a flush that runs outside the partition's mutex; see Log::begin_flush().
struct FlushPlan {
  std::vector<std::shared_ptr<io::File>> files;  // data before indexes
  std::vector<std::string> directories;          // directories whose entries changed
  std::shared_ptr<EpochsFile> epochs_file;       // the checkpoint to write with the data; null if it is up to date
  std::shared_ptr<JournaledSegment> journaled;   // flushes the files, unless it is null
  std::string epochs_content;
  Offset up_to;                  // records below it are durable once the whole flush succeeded
  std::optional<Error> failure;  // a file could not be opened: nothing was flushed
  TimePoint began;               // time of begin_flush()
  // For end_flush(): counts of the truncations, renames, epoch changes and sealed segments that this flush covers.
  uint64_t generation = 0;
  uint64_t names = 0;
  uint64_t epochs = 0;
  std::vector<Offset> sealed;
  uint64_t active_bytes = 0;     // size of the segment that ends at `up_to`
  bool is_data_durable = false;  // set by run_flush()
  // Whether the flush may be repeated without loss of data: no file descriptor was free, for which the kernel drops no
  // data, or there was no space for a checkpoint. Any other open failure may concern a file whose pages the kernel has
  // dropped.
  bool is_put_off(const Status& outcome) const {
    if (outcome) return false;
    const Errc code = outcome.error().code;
    if (failure) return is_shortage(code);
    return code == Errc::no_descriptors || (code == Errc::disk_full && is_data_durable);
  }
  bool empty() const { return files.empty() && epochs_file == nullptr && directories.empty() && !failure; }
};

// A segment whose appends the journal may copy. Shared by the log and the journal. While the segment has its marker
// file, no byte of its records changes.
struct JournaledSegment {
  std::string log;  // the name of the log's directory
  Offset base;
  uint64_t marker = 0;
  std::atomic<int64_t> stored_to{0};  // the records below this offset no longer need the journal

  // The kernel reports a lost write to only one flush of a file. This also fails for all later ones, so that none of
  // them gives up the journal's copy.
  Status flush(io::File& file) EXCLUDES(mutex_);

 private:
  Mutex mutex_;  // held during a flush; taken after the partition's mutex
  std::optional<Error> failure_ GUARDED_BY(mutex_);
};

// The unflushed records of a log, for the journal; see Log::begin_journaling().
struct JournalPlan {
  std::shared_ptr<JournaledSegment> segment;
  std::shared_ptr<io::File> file;
  Offset from, up_to;
  uint64_t position = 0, bytes = 0;
  TimePoint began;
};

}  // namespace millrace::storage
