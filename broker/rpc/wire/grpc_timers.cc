// Avoids two races of gRPC's keepalive timers. The linker redirects gRPC's calls to this file.
//
// gRPC 1.51 has one closure for all keepalive timeouts of a connection. A timer thread that has taken an expired
// timeout may be descheduled before it runs that closure. If the answer to the ping arrives meanwhile, and a second
// timer thread starts the next ping, the closure is in two lists, and the process crashes. A broker that is starved of
// CPU time or paused can meet that. With one thread at a time, the timeout always runs before the next ping.
//
// The constructor of a connection starts the keepalive timer, and then begins to write without the connection's lock.
// If its thread is paused until that timer expires, two threads begin the same write, and gRPC aborts. So no timer is
// taken during a constructor.

#include "broker/base/mutex.h"

namespace millrace::rpc {
namespace {

// Taken after `turn` and the locks of gRPC's handshakes. No timer runs under it, because a timer may need those locks.
Mutex constructing;

}  // namespace

// grpc_create_chttp2_transport() of src/core/ext/transport/chttp2/transport/chttp2_transport.h
void* construct(const void* arguments, void* endpoint, bool is_client) asm(
    "__real__Z28grpc_create_chttp2_transportRKN9grpc_core11ChannelArgsEP13grpc_endpointb");
void* construct_without_timers(const void* arguments, void* endpoint, bool is_client) asm(
    "__wrap__Z28grpc_create_chttp2_transportRKN9grpc_core11ChannelArgsEP13grpc_endpointb");

[[gnu::used]] void* construct_without_timers(const void* arguments, void* endpoint, bool is_client) {
  const MutexLock lock(constructing);
  return construct(arguments, endpoint, is_client);
}

// grpc_timer_check() of src/core/lib/iomgr/timer.h takes the expired timers. Its caller runs them, and calls it again.
int take_timers(void* next) asm("__real__Z16grpc_timer_checkPN9grpc_core9TimestampE");
int take_timers_in_turn(void* next) asm("__wrap__Z16grpc_timer_checkPN9grpc_core9TimestampE");

[[gnu::used]] NO_THREAD_SAFETY_ANALYSIS int take_timers_in_turn(void* next) {
  constexpr int kTimersFired = 2;
  static Mutex
      turn;  // held from one call to the next while timers run. It has no destructor, so it outlasts all threads.
  thread_local bool has_turn = false;
  if (!has_turn) turn.lock();
  constructing.lock();
  const int result = take_timers(next);
  constructing.unlock();
  has_turn = result == kTimersFired;
  if (!has_turn) turn.unlock();
  return result;
}

}  // namespace millrace::rpc
