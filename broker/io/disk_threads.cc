#include "broker/io/disk_threads.h"

#include <pthread.h>

namespace millrace::io {

DiskThreads& DiskThreads::none() {
  struct CallersThread final : DiskThreads {
    void post(std::function<void()> task) override { task(); }
  };
  static CallersThread caller;
  return caller;
}

DiskThreadPool::DiskThreadPool(size_t threads) {
  for (size_t i = 0; i < threads; ++i) {
    threads_.emplace_back([this] {
      ::pthread_setname_np(::pthread_self(), "disk");
      while (const std::function<void()> task = take()) task();
    });
  }
}

void DiskThreadPool::post(std::function<void()> task) {
  {
    const MutexLock lock(mutex_);
    if (!is_stopped_) tasks_.push_back(std::move(task));
  }
  changed_.notify_one();
}

bool DiskThreadPool::is_full() const {
  const MutexLock lock(mutex_);
  return tasks_.size() >= kWaitingMax;
}

std::function<void()> DiskThreadPool::take() {
  const MutexLock lock(mutex_);
  while (tasks_.empty() && !is_stopped_) changed_.wait(mutex_);
  if (is_stopped_) return nullptr;
  std::function<void()> task = std::move(tasks_.front());
  tasks_.pop_front();
  return task;
}

void DiskThreadPool::stop() {
  std::deque<std::function<void()>> dropped;  // destroyed without the lock
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
    dropped.swap(tasks_);
  }
  changed_.notify_all();
  for (std::thread& thread : std::exchange(threads_, {})) thread.join();
}

}  // namespace millrace::io
