#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "broker/io/event_loop.h"
#include "broker/io/short_tasks.h"

namespace millrace::replication {

// Base class of objects that can wait in a WakeQueue. An object waits at most once, even if several threads push it.
template <class T>
class Queueable {
 private:
  template <class>
  friend class WakeQueue;
  std::atomic<bool> queued_{false};
  T* next_ = nullptr;         // the next object in the chain; belongs to the holder of the chain
  std::shared_ptr<T> owner_;  // keeps the object alive while it waits
};

// Tells one loop which of its objects have work. Any thread may push. push() takes no lock, and adds nothing if the
// object already waits. All pushers share ownership through shared_ptr.
//
// Only the first two pushes wake the loop. The first may do so with a short task, which waits for the end of that
// thread's turn. The second does so at once, because that thread may meanwhile be waiting for a disk.
template <class T>
class WakeQueue : public std::enable_shared_from_this<WakeQueue<T>> {
 public:
  explicit WakeQueue(io::EventLoop& loop) : loop_(loop) {}
  ~WakeQueue() { take(); }
  WakeQueue(const WakeQueue&) = delete;
  WakeQueue& operator=(const WakeQueue&) = delete;

  // Sets the function that the loop runs when the queue has objects. Call on the loop before the first push(). An empty
  // handler at the end drops the objects that still wait.
  void set_handler(std::function<void()> handler) { handler_ = std::move(handler); }

  // Any thread. Returns true if the caller must wake() the loop; it may release its locks first.
  [[nodiscard]] bool push(std::shared_ptr<T> item) {
    T* raw = item.get();
    Queueable<T>& node = *raw;
    if (node.queued_.exchange(true, std::memory_order_acq_rel)) return insist();
    node.owner_ = std::move(item);
    T* head = head_.load(std::memory_order_relaxed);
    do {
      node.next_ = head;
    } while (!head_.compare_exchange_weak(head, raw, std::memory_order_acq_rel, std::memory_order_relaxed));
    return head == nullptr || insist();
  }
  void wake(bool is_short = false) {
    const io::ShortTasks tasks(is_short && !is_woken_.load());
    loop_.post([self = this->shared_from_this()] {
      self->is_woken_.store(true);  // the handler may leave the objects here for a while
      if (self->handler_) self->handler_();
    });
  }

  // Called on the loop. Returns the waiting objects in the order of their arrival. They may be pushed again from now
  // on.
  std::vector<std::shared_ptr<T>> take() {
    std::vector<std::shared_ptr<T>> items;
    for (T* at = head_.exchange(nullptr, std::memory_order_acq_rel); at != nullptr;) {
      Queueable<T>& node = *at;
      at = std::exchange(node.next_, nullptr);
      items.push_back(std::move(node.owner_));
      node.queued_.store(false, std::memory_order_release);
    }
    is_woken_.store(false);
    std::reverse(items.begin(), items.end());
    return items;
  }

 private:
  bool insist() { return !is_woken_.load() && !is_woken_.exchange(true); }

  io::EventLoop& loop_;
  std::function<void()> handler_;
  std::atomic<T*> head_{nullptr};
  std::atomic<bool> is_woken_{false};  // the loop needs no further wake() for the objects that wait
};

}  // namespace millrace::replication
