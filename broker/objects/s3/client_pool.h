#pragma once

#include <deque>
#include <functional>
#include <list>
#include <thread>

#include "broker/objects/s3/s3_client.h"

namespace millrace::objects {

// Runs tasks on threads that have one client each. It starts a thread only when all others are busy. Thread-safe.
class ClientPool {
 public:
  // Gets a client, or the reason why it will get none.
  using Task = std::function<void(Result<S3Client*>)>;

  ClientPool(const S3Context& context, size_t threads_max, size_t waiting_max)
      : context_(context), threads_max_(threads_max), waiting_max_(waiting_max) {}
  ClientPool(const ClientPool&) = delete;
  ClientPool& operator=(const ClientPool&) = delete;

  void run(Task task) EXCLUDES(mutex_);
  // Call it once, after the context's stop signal is set. Returns when all tasks have ended.
  void stop() EXCLUDES(mutex_);

 private:
  struct Worker {
    explicit Worker(const S3Context& context) : client(context) {}
    S3Client client;
    std::thread thread;
  };

  Status admit() REQUIRES(mutex_);
  void work(S3Client& client) EXCLUDES(mutex_);

  const S3Context& context_;
  const size_t threads_max_, waiting_max_;
  Mutex mutex_;  // No other lock is held with it.
  Condition changed_;
  std::deque<Task> waiting_ GUARDED_BY(mutex_);
  std::list<Worker> workers_ GUARDED_BY(mutex_);
  size_t running_ GUARDED_BY(mutex_) = 0;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::objects
