#pragma once

#include <cstddef>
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
  // Tasks begin in their order, and may run at the same time.
  virtual void post(std::function<void()> task) = 0;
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

  void post(std::function<void()> task) override;
  bool is_full() const override;
  // Waits for the running tasks, and drops all others, also later ones. Call it before destroying what they use.
  void stop();

 private:
  std::function<void()> take();  // empty after stop()

  mutable Mutex mutex_;  // a leaf lock
  Condition changed_;
  std::deque<std::function<void()>> tasks_ GUARDED_BY(mutex_);
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_;
};

// Runs `work` on a disk thread. It must own all that it uses, because the coroutine may be cancelled meanwhile.
template <class Work>
Completion<std::invoke_result_t<Work&>> on_disk_thread(DiskThreads& threads, EventLoop& loop, Work work) {
  Completion<std::invoke_result_t<Work&>> result;
  threads.post([work = std::move(work), done = result.callback(loop)]() mutable { done(work()); });
  return result;
}

// Repeats `operation` on the loop until the page cache has all that it reads; see CachedReads.
template <class Operation>
Task<std::invoke_result_t<Operation&>> when_cached(DiskThreads& threads, EventLoop& loop, Operation operation) {
  CachedReads reads;
  while (true) {
    if (auto result = reads.attempt(operation)) co_return *std::move(result);
    co_await on_disk_thread(threads, loop, [load = reads.take_load()] {
      load();
      return Done{};
    });
  }
}

}  // namespace millrace::io
