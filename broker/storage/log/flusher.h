#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <unordered_map>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/mutex.h"
#include "broker/base/result.h"
#include "broker/io/file_system.h"
#include "broker/storage/log/log.h"

namespace millrace::storage {

class Journal;
struct JournalOptions;

// A log that a Flusher can flush: a partition, which guards its Log with its own mutex.
class Flushable {
 public:
  virtual ~Flushable() = default;
  virtual FlushPlan begin_flush() = 0;  // the plan is empty() if there is nothing to flush
  virtual void end_flush(const FlushPlan& plan, const Status& outcome) = 0;
  // The same for the journal. Without a plan, the log's own files are flushed.
  virtual std::optional<JournalPlan> begin_journaling() { return std::nullopt; }
  virtual void end_journaling(const JournalPlan& /*plan*/) {}
};

// Flushes logs on threads of its own, so that no thread holds a partition's mutex during a flush. Commits in groups:
// the next flush of a log covers all appends that arrived during the current one. Flushes of several logs run in
// parallel, and the file system can commit them together. A log is in the queue at most once, which bounds the queue by
// the number of logs. All calls on any thread; callbacks run without a lock of the flusher.
class Flusher {
 public:
  // The file system commits parallel flushes together. On ext4, 640 appends to 64 files, each with an fdatasync, took
  // 1.5 s on two threads and 0.35 s on four (medians of four rounds); more threads gained little.
  static constexpr size_t kThreads = 4;

  // With threads = 0 nothing runs on its own: tests and simulations call run_due().
  Flusher(io::FileSystem& fs, Clock& clock, size_t threads = kThreads);
  ~Flusher();  // stop()

  // Call before any log uses the flusher.
  void open_journal(const JournalOptions& options);
  Journal* journal() const { return journal_.get(); }  // may be null

  // Requests a flush as soon as possible.
  void flush_soon(std::shared_ptr<Flushable> log);
  // Requests a flush no later than `due`. The earliest of several requests counts.
  void flush_by(std::shared_ptr<Flushable> log, TimePoint due);
  // Flushes on the calling thread, for shutdown and for callers that may block.
  Status flush_now(Flushable& log);

  // Flushes all logs that are due. Returns when the next one is due.
  std::optional<TimePoint> run_due();
  // Flushes the logs that are due, and then joins the threads. Closing the other logs flushes them more cheaply.
  void stop();

 private:
  struct Waiting {
    std::shared_ptr<Flushable> log;
    TimePoint due;
    bool running = false;
    bool again = false;  // requested again while the flush ran
  };
  using Queue = std::multimap<TimePoint, Flushable*>;

  void run();
  std::optional<TimePoint> flush_due();
  void enqueue(std::shared_ptr<Flushable> log, TimePoint due) EXCLUDES(mutex_);
  std::shared_ptr<Flushable> take_due(TimePoint now) REQUIRES(mutex_);
  void finish(Flushable* log) REQUIRES(mutex_);

  io::FileSystem& fs_;
  Clock& clock_;
  Mutex mutex_;  // a leaf lock: never held during a call of a log
  Condition changed_;
  std::unordered_map<Flushable*, Waiting> waiting_ GUARDED_BY(mutex_);
  Queue queue_ GUARDED_BY(mutex_);  // the logs that are not being flushed, by due time
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_;
  std::unique_ptr<Journal> journal_;
};

}  // namespace millrace::storage
