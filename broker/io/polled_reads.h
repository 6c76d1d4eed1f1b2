#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include "broker/base/mutex.h"
#include "broker/io/disk_threads.h"

namespace millrace::io {

// Reads for a caller that cannot be suspended, but tries again later. It has at most one load at a time. Thread-safe.
class PolledReads {
 public:
  // A disk thread calls `loaded` after each load. Set it before the first attempt.
  void on_loaded(std::function<void()> loaded) { state_->on_loaded = std::move(loaded); }

  // Fails with would_block while the page cache lacks what `operation` reads; see CachedReads.
  template <class Operation>
  auto attempt(DiskThreads* threads, Operation&& operation) -> decltype(operation()) {
    std::function<void()> load;
    {
      const MutexLock lock(state_->mutex);
      if (state_->is_loading) return Errc::would_block;
      if (auto result = state_->reads.attempt(operation)) return *std::move(result);
      state_->is_loading = true;
      load = state_->reads.take_load();
    }
    threads->post(DiskThreads::Queue::requests, [weak = std::weak_ptr(state_), load = std::move(load)] {
      const std::shared_ptr<State> state = weak.lock();
      if (state == nullptr) return;
      load();
      state->is_loading = false;
      if (state->on_loaded) state->on_loaded();
    });
    return Errc::would_block;
  }

 private:
  struct State {
    Mutex mutex;  // held during an attempt
    CachedReads reads GUARDED_BY(mutex);
    std::atomic<bool> is_loading{false};
    std::function<void()> on_loaded;
  };
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace millrace::io
