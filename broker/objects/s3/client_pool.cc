#include "broker/objects/s3/client_pool.h"

#include <system_error>
#include <utility>

namespace millrace::objects {

void ClientPool::run(Task task) {
  Status admitted = ok();
  {
    const MutexLock lock(mutex_);
    admitted = admit();
    if (admitted) {
      waiting_.push_back(std::move(task));
      changed_.notify_one();
      return;
    }
  }
  task(admitted.error());
}

Status ClientPool::admit() {
  if (is_stopped_) return stopped_error();
  const size_t tasks = running_ + waiting_.size();
  if (tasks >= threads_max_ + waiting_max_) return Error{Errc::overloaded, "too many requests wait for the store"};
  if (tasks < workers_.size() || workers_.size() == threads_max_) return ok();
  Worker& worker = workers_.emplace_back(context_);
  try {
    worker.thread = std::thread([this, &worker] { work(worker.client); });
  } catch (const std::system_error& failure) {
    workers_.pop_back();
    if (workers_.empty()) return Error{Errc::overloaded, std::string("no thread can be started: ") + failure.what()};
  }
  return ok();
}

// After the stop signal, the tasks that are left fail at once.
void ClientPool::work(S3Client& client) {
  for (bool has_run = false;; has_run = true) {
    Task task;
    {
      const MutexLock lock(mutex_);
      if (has_run) --running_;
      while (waiting_.empty() && !is_stopped_) changed_.wait(mutex_);
      if (waiting_.empty()) return;
      task = std::move(waiting_.front());
      waiting_.pop_front();
      ++running_;
    }
    task(&client);
  }
}

void ClientPool::stop() {
  std::list<Worker> workers;
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
    workers.swap(workers_);
    changed_.notify_all();
  }
  for (Worker& worker : workers) worker.thread.join();
}

}  // namespace millrace::objects
