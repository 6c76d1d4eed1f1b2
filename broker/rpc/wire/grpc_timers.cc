// Lets one of gRPC's timer threads run expired timers at a time. The linker redirects gRPC's calls to this file.
//
// gRPC 1.51 has one closure for all keepalive timeouts of a connection. A timer thread that has taken an expired
// timeout may be descheduled before it runs that closure. If the answer to the ping arrives meanwhile, and a second
// timer thread starts the next ping, the closure is in two lists, and the process crashes. A broker that is starved of
// CPU time or paused can meet that. With one thread at a time, the timeout always runs before the next ping.

#include "broker/base/mutex.h"

namespace millrace::rpc {

// grpc_timer_check() of src/core/lib/iomgr/timer.h takes the expired timers. Its caller runs them, and calls it again.
int take_timers(void* next) asm("__real__Z16grpc_timer_checkPN9grpc_core9TimestampE");
int take_timers_in_turn(void* next) asm("__wrap__Z16grpc_timer_checkPN9grpc_core9TimestampE");

[[gnu::used]] NO_THREAD_SAFETY_ANALYSIS int take_timers_in_turn(void* next) {
  constexpr int kTimersFired = 2;
  static Mutex
      turn;  // held from one call to the next while timers run. It has no destructor, so it outlasts all threads.
  thread_local bool has_turn = false;
  if (!has_turn) turn.lock();
  const int result = take_timers(next);
  has_turn = result == kTimersFired;
  if (!has_turn) turn.unlock();
  return result;
}

}  // namespace millrace::rpc
