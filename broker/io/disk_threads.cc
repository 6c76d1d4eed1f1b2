#include "broker/io/disk_threads.h"

#include <algorithm>

#include <pthread.h>

namespace millrace::io {

DiskThreads& DiskThreads::none() {
  struct CallersThread final : DiskThreads {
    void post(Queue /*queue*/, std::function<void()> task) override { task(); }
  };
  static CallersThread caller;
  return caller;
}

DiskThreadPool::DiskThreadPool(size_t threads) : share_(std::max<size_t>(threads / 4, 1)) {
  for (size_t i = 0; i < threads; ++i) threads_.emplace_back([this] { run(); });
}

void DiskThreadPool::post(Queue queue, std::function<void()> task) {
  {
    const MutexLock lock(mutex_);
    if (!is_stopped_) lines_[static_cast<size_t>(queue)].tasks.push_back(std::move(task));
  }
  changed_.notify_one();
}

bool DiskThreadPool::is_full() const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(lines_, [](const Line& line) { return line.tasks.size() >= kWaitingMax; });
}

DiskThreadPool::Line* DiskThreadPool::next_line() {
  for (size_t i = 0; i < lines_.size(); ++i) {
    const size_t index = turn_++ % lines_.size();
    Line& line = lines_[index];
    if (!line.tasks.empty() && (static_cast<Queue>(index) == Queue::requests || line.running < share_)) return &line;
  }
  return nullptr;
}

void DiskThreadPool::run() {
  ::pthread_setname_np(::pthread_self(), "disk");
  for (Line* line = nullptr;;) {
    std::function<void()> task;
    {
      const MutexLock lock(mutex_);
      // This thread may turn to another queue, and leave a task that has only waited for its share.
      if (line != nullptr && --line->running + 1 == share_ && !line->tasks.empty()) changed_.notify_one();
      for (line = next_line(); line == nullptr && !is_stopped_; line = next_line()) changed_.wait(mutex_);
      if (is_stopped_) return;
      task = std::move(line->tasks.front());
      line->tasks.pop_front();
      ++line->running;
    }
    task();
  }
}

void DiskThreadPool::stop() {
  std::vector<std::deque<std::function<void()>>> dropped;  // destroyed without the lock
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
    for (Line& line : lines_) dropped.push_back(std::exchange(line.tasks, {}));
  }
  changed_.notify_all();
  for (std::thread& thread : std::exchange(threads_, {})) thread.join();
}

}  // namespace millrace::io
