#include "broker/rpc/queue_event_loop.h"

#include <algorithm>
#include <utility>

#include <grpc/grpc.h>
#include <grpc/support/time.h>

#include "broker/base/ensure.h"
#include "broker/io/short_tasks.h"
#include "broker/rpc/wire/grpc_runtime.h"

namespace millrace::rpc {

Result<std::unique_ptr<QueueEventLoop>> QueueEventLoop::start(const std::string& name, const Clock& clock,
                                                              std::unique_ptr<grpc::ServerCompletionQueue> queue) {
  auto loop = std::make_unique<QueueEventLoop>(Private{}, clock, std::move(queue));
  TRY(loop->start_thread(name));
  return loop;
}

QueueEventLoop::QueueEventLoop(Private, const Clock& clock, std::unique_ptr<grpc::ServerCompletionQueue> queue)
    : ThreadLoop(clock), queue_(std::move(queue)) {}

QueueEventLoop::~QueueEventLoop() {
  stop();
  if (!is_stopping()) {  // its thread could not be started
    queue_->Shutdown();
    empty_queue();
  }
}

void QueueEventLoop::interrupt() {
  if (is_alarm_set_.exchange(true)) return;
  const MutexLock lock(alarm_mutex_);
  alarm_.Set(queue_.get(), gpr_time_0(GPR_CLOCK_MONOTONIC), woken_.tag());
}

void QueueEventLoop::woken(bool) { is_alarm_set_.store(false); }

// gRPC keeps the first event that this thread causes for the queue, whichever operation it belongs to.
void QueueEventLoop::begin_operation() { grpc_completion_queue_thread_local_cache_init(queue_->cq()); }

bool QueueEventLoop::has_succeeded(QueueTag& tag) {
  void* event = nullptr;
  int success = 0;
  if (grpc_completion_queue_thread_local_cache_flush(queue_->cq(), &event, &success) == 0) return false;
  bool good = success != 0;
  if (!static_cast<grpc::internal::CompletionQueueTag*>(event)->FinalizeResult(&event, &good)) return false;
  if (good && event == tag.tag()) return true;
  complete_later(*static_cast<QueueTag*>(event), good);
  return false;
}

// The task does not hold the event, because stop() drops tasks but must end all operations.
void QueueEventLoop::complete_later(QueueTag& tag, bool ok) {
  completed_.emplace_back(&tag, ok);
  post([this] { run_completed(); });
}

void QueueEventLoop::run_completed() {
  for (const auto& [tag, good] : std::exchange(completed_, {})) tag->on_complete(good);
}

void QueueEventLoop::enter(QueueGuest& guest) {
  ENSURE(is_current());
  guests_.push_back(&guest);
}

void QueueEventLoop::leave(QueueGuest& guest) {
  ENSURE(is_current());
  std::erase(guests_, &guest);
}

void QueueEventLoop::stop() {
  if (!stop_thread()) return;
  // An operation may start another one of its call, which the queue would refuse after its shutdown.
  for (QueueGuest* guest : std::vector<QueueGuest*>(guests_)) guest->abandon();
  run_completed();
  void* tag = nullptr;
  bool good = false;
  while (!guests_.empty() && queue_->Next(&tag, &good)) static_cast<QueueTag*>(tag)->on_complete(good);
  queue_->Shutdown();
  empty_queue();
  drop_tasks();
}

void QueueEventLoop::empty_queue() {
  void* tag = nullptr;
  bool good = false;
  while (queue_->Next(&tag, &good)) static_cast<QueueTag*>(tag)->on_complete(good);
}

void QueueEventLoop::run() {
  while (!is_stopping()) {
    const std::optional<Duration> wait = fall_asleep(now());
    // gRPC rounds a time span up to its next millisecond.
    const gpr_timespec until = !wait                       ? gpr_inf_future(GPR_CLOCK_MONOTONIC)
                               : *wait == Duration::zero() ? gpr_time_0(GPR_CLOCK_MONOTONIC)
                                                           : gpr_time_from_nanos(wait->count(), GPR_TIMESPAN);
    void* tag = nullptr;
    bool good = false;
    const auto status = queue_->AsyncNext(&tag, &good, until);
    const TimePoint turn_began = wake_up();
    if (status == grpc::CompletionQueue::GOT_EVENT) {
      const io::Borrower borrower;
      static_cast<QueueTag*>(tag)->on_complete(good);
    }
    run_timers(turn_began);
    run_posted();
  }
}

}  // namespace millrace::rpc
