#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>

#include "broker/base/result.h"
#include "broker/io/thread_loop.h"

namespace millrace::rpc {

// The tag of a gRPC operation on a loop's queue. The loop's thread calls it once, at the end of the operation.
class QueueTag {
 public:
  virtual void on_complete(bool ok) = 0;
  void* tag() { return this; }  // the address of this base class, whatever the derived type

 protected:
  ~QueueTag() = default;
};

// Calls a member function of its owner.
template <class Owner>
class MemberTag final : public QueueTag {
 public:
  using Member = void (Owner::*)(bool ok);
  MemberTag(Owner& owner, Member member) : owner_(owner), member_(member) {}
  void on_complete(bool ok) override { (owner_.*member_)(ok); }

 private:
  Owner& owner_;
  const Member member_;
};

// An object with operations that do not end without being cancelled.
class QueueGuest {
 public:
  // The loop is stopping: cancel all operations, and call leave() at the end of the last one. Called on the thread that
  // stops the loop.
  virtual void abandon() = 0;

 protected:
  ~QueueGuest() = default;
};

// An EventLoop whose thread waits in gRPC's own poller. For calls on this queue, one thread reads the socket, parses
// the message and handles it, without waking another thread. This needs the gRPC poll strategy in which each queue
// polls the sockets of its own calls; prepare_grpc() selects it. With the default strategy one thread polls for all
// queues, passes each message to another thread, and then passes on its role.
//
// Posts from other threads wake the loop with an immediate alarm: one write to an eventfd, or none while the loop is
// awake. The loop alternates between the end of one operation, the tasks posted so far, and the timers that are due.
class QueueEventLoop final : public io::ThreadLoop {
 public:
  // `name` is the thread's name, at most 15 characters. The clock outlives the loop. Error: io if no threads are left.
  static Result<std::unique_ptr<QueueEventLoop>> start(const std::string& name, const Clock& clock,
                                                       std::unique_ptr<grpc::ServerCompletionQueue> queue);
  ~QueueEventLoop() override;  // stops
  QueueEventLoop(const QueueEventLoop&) = delete;
  QueueEventLoop& operator=(const QueueEventLoop&) = delete;

  // Ends the thread after its current task. The calling thread, on which is_current() returns true meanwhile, then
  // cancels the guests' operations, waits until all operations have ended, and destroys the remaining tasks. Must not
  // be called on the loop itself. A second call does nothing. Stop a server that uses the queue first.
  void stop();

  // For gRPC operations. Start them on the loop's thread, unless they prevent the loop from being stopped.
  grpc::ServerCompletionQueue* queue() { return queue_.get(); }
  void enter(QueueGuest& guest);  // loop thread only
  void leave(QueueGuest& guest);  // loop thread, or while the loop is being stopped

  // Put these two around the start of one operation. If it has succeeded at once, the second returns true, and `tag`
  // will not be called. Its end then neither passes through the queue nor wakes the thread of a borrowed loop.
  void begin_operation();
  bool has_succeeded(QueueTag& tag);
  void complete_later(QueueTag& tag, bool ok);  // calls it as if it had come from the queue

 private:
  struct Private {};

 public:
  QueueEventLoop(Private, const Clock& clock, std::unique_ptr<grpc::ServerCompletionQueue> queue);

 private:
  void run() override;
  void interrupt() override;
  void woken(bool ok);
  void run_completed();
  void empty_queue();

  const std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  // An alarm may be set again once its event has been handled and the call that set it has returned.
  std::atomic<bool> is_alarm_set_{false};
  Mutex alarm_mutex_;  // taken before gRPC's own locks; gRPC calls no code of Millrace
  grpc::Alarm alarm_ GUARDED_BY(alarm_mutex_);
  MemberTag<QueueEventLoop> woken_{*this, &QueueEventLoop::woken};

  // Loop thread only.
  std::vector<std::pair<QueueTag*, bool>> completed_;
  std::vector<QueueGuest*> guests_;  // at most the streams of the cluster's brokers
};

}  // namespace millrace::rpc
