#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/io/cached_reads.h"
#include "broker/io/task.h"

namespace millrace::io {

// Threads that wait for the disk on behalf of the event loops. Thread-safe.
class DiskThreads {
 public:
  virtual ~DiskThreads() = default;
  // Each kind of work has its own queue. The queues take turns, and all but the first use at most a quarter of the
  // threads each, so that long work leaves threads for the rest.
  enum class Queue : uint8_t { requests, replication, coordinators, maintenance, uploads };

  // The tasks of a queue begin in their order, and may run at the same time.
  virtual void post(Queue queue, std::function<void()> task) = 0;
  // Tasks that clients can cause without limit must not be posted while this is true. Each other poster has a bounded
  // number of tasks.
  virtual bool is_full() const { return false; }

  static DiskThreads& none();  // runs each task within post(); for tests
};

class DiskThreadPool final : public DiskThreads {
 public:
  static constexpr size_t kWaitingMax = 1 << 16;

  explicit DiskThreadPool(size_t threads);
  ~DiskThreadPool() override { stop(); }
  DiskThreadPool(const DiskThreadPool&) = delete;
  DiskThreadPool& operator=(const DiskThreadPool&) = delete;

  void post(Queue queue, std::function<void()> task) override;
  bool is_full() const override;
  // Waits for the running tasks, and drops all others, also later ones. Call it before destroying what they use.
  void stop();

 private:
  struct Line {
    std::deque<std::function<void()>> tasks;
    size_t running = 0;
  };
  void run();
  Line* next_line() REQUIRES(mutex_);  // null if no task may begin

  const size_t share_;   // of the threads
  mutable Mutex mutex_;  // a leaf lock
  Condition changed_;
  std::array<Line, static_cast<size_t>(Queue::uploads) + 1> lines_ GUARDED_BY(mutex_);
  size_t turn_ GUARDED_BY(mutex_) = 0;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_;
};

// Runs `work` on a disk thread. It must own all that it uses, because the coroutine may be cancelled meanwhile.
template <class Work>
Completion<std::invoke_result_t<Work&>> on_disk_thread(DiskThreads& threads, DiskThreads::Queue queue, EventLoop& loop,
                                                       Work work) {
  Completion<std::invoke_result_t<Work&>> result;
  threads.post(queue, [work = std::move(work), done = result.callback(loop)]() mutable { done(work()); });
  return result;
}

// Repeats `operation` on the loop until the page cache has all that it reads; see CachedReads.
template <class Operation>
Task<std::invoke_result_t<Operation&>> when_cached(DiskThreads& threads, EventLoop& loop, Operation operation) {
  CachedReads reads;
  while (true) {
    if (auto result = reads.attempt(operation)) co_return *std::move(result);
    co_await on_disk_thread(threads, DiskThreads::Queue::requests, loop, [load = reads.take_load()] {
      load();
      return Done{};
    });
  }
}

}  // namespace millrace::io
