#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <unordered_map>
#include <vector>

#include "broker/base/metrics.h"
#include "broker/base/mutex.h"
#include "broker/io/event_loop.h"

namespace millrace::replication {
class Partition;
}

namespace millrace::server {

struct ConnectionInfo;

// Identifies what an operation waits for: the address of an object that the operation keeps alive, or any 64-bit number
// that cannot be confused with an address.
using WatchKey = uint64_t;
inline WatchKey watch_key(const void* object) { return reinterpret_cast<uintptr_t>(object); }
// The same for all objects that a connection has in turn, because a share session outlasts a reauthentication.
WatchKey watch_key(const ConnectionInfo* connection);
inline constexpr WatchKey kPartitionsOpened = 1;     // woken when partitions have been opened here
inline constexpr WatchKey kRemoteBlocksArrived = 2;  // woken when a download from the bucket has ended

enum class WakeReason : uint8_t { ready, deadline, client_gone, shutting_down };

// A request that waits. The purgatory calls `ready` when the operation is parked, and on every wake of its keys on the
// waking thread, one call at a time and without a lock of its own. `ready` must be cheap and must not park, wake or
// answer. `finish` runs exactly once, on `loop`, after `ready` has returned true or the deadline has passed, and sends
// the answer. Both functions are destroyed after `finish`, so their captures (partitions, the reply) live until then.
struct WaitingOperation {
  io::EventLoop* loop = nullptr;  // RequestContext::loop()
  std::function<bool()> ready;
  std::function<void(WakeReason)> finish;
  // watch_key() of the client's ConnectionInfo: the operation ends with that connection. 0: it does not.
  WatchKey client = 0;
  bool is_short = false;  // `finish` only sends a small reply; see io::ShortTasks
};

// Holds requests that wait: produces with acks=all for the high watermark, fetches for bytes. Events wake them; nothing
// polls. Thread-safe. Holds at most kParkedMax operations.
//
//   services.purgatory->park({&context.loop(), ready, finish}, keys, services.clock->now() + wait);
//
// An event before park() returns is not missed, because the keys are watched before the first call of `ready`.
class Purgatory {
 public:
  static constexpr int64_t kParkedMax = 1'000'000;
  // Limit for deadlines, because clients may request 24 days. It is longer than any client waits for an answer.
  static constexpr std::chrono::minutes kWaitMax{10};

  explicit Purgatory(Clock& clock);
  ~Purgatory();  // ENSUREs that no operation is parked: call shut_down() first
  Purgatory(const Purgatory&) = delete;
  Purgatory& operator=(const Purgatory&) = delete;

  // Any thread. If the caller is on `loop`, `finish` may run before park() returns. Without keys, waits only for the
  // deadline. If the deadline has passed or kParkedMax operations wait, calls finish(deadline) at once.
  void park(WaitingOperation operation, std::span<const WatchKey> keys, TimePoint deadline);
  // Any thread, without locks that `ready` takes. Costs one atomic load if no operation waits.
  void wake(WatchKey key) {
    std::atomic_thread_fence(std::memory_order_seq_cst);  // after the caller's change; pairs with park()
    if (parked_.load(std::memory_order_relaxed) != 0) wake_watchers(key);
  }
  // Ends the operations of `client`. Call on its loop.
  void end_client(WatchKey client);
  // Ends all waiting operations with shutting_down, longest waiting first. Operations parked later end at once.
  void shut_down();

  int64_t parked() const { return parked_.load(std::memory_order_relaxed); }
  const Counter& expired() const { return expired_; }      // ended by their deadline
  const Counter& completed() const { return completed_; }  // finished because ready
  // Entries of watch lists visited: one for each operation that a wake checks, and one for each that ends.
  const Counter& visited() const { return visited_; }

 private:
  struct Operation;
  using OperationPointer = std::shared_ptr<Operation>;
  // Links an operation into the list of one key, so that it can be removed in constant time. The link is a member of
  // the operation, and keeps it alive while linked. Guarded by the key's shard.
  struct Watch {
    WatchKey key = 0;
    OperationPointer operation;  // null: not linked
    Watch* previous = nullptr;
    Watch* next = nullptr;
  };
  struct Watchers {  // longest waiting first
    Watch* first = nullptr;
    Watch* last = nullptr;
    size_t count = 0;
  };
  static constexpr size_t kShards = 64;
  struct Shard {
    Mutex mutex;  // innermost: no function is called while it is held
    std::unordered_map<WatchKey, Watchers> watchers GUARDED_BY(mutex);
  };

  std::vector<OperationPointer> watchers_of(WatchKey key);
  void watch(Watch& watch, const OperationPointer& operation);
  void unwatch(Watch& watch);
  void wake_watchers(WatchKey key);
  void check(const OperationPointer& operation);
  void ask(const OperationPointer& operation);
  void finish(const OperationPointer& operation, WakeReason reason);
  void run_finish(const OperationPointer& operation, WakeReason reason);
  Shard& shard_of(WatchKey key) { return shards_[(key * 0x9E3779B97F4A7C15u) >> 58]; }

  Clock& clock_;
  std::atomic<int64_t> parked_{0};
  std::atomic<bool> stopping_{false};
  std::atomic<uint64_t> last_number_{0};
  Counter expired_;
  Counter completed_;
  Counter visited_;
  std::array<Shard, kShards> shards_;
};

}  // namespace millrace::server
