#pragma once

// Waking a thread costs as much CPU time as sending a small message. So a thread that has posted a short task to a
// sleeping loop, and is about to sleep itself, borrows that loop and runs the task. The loop's tasks still run one at a
// time and in their order. Design: docs/internals/replication.md.

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace millrace::io {

class ThreadLoop;

// While it lives, the tasks that this thread posts count as short: they take microseconds, and wait neither for a disk
// nor for another thread. They may begin as late as the end of this thread's turn, so it must not wait for them.
class ShortTasks {
 public:
  explicit ShortTasks(bool are_short = true);
  ~ShortTasks();
  ShortTasks(const ShortTasks&) = delete;
  ShortTasks& operator=(const ShortTasks&) = delete;

 private:
  const bool before_;
};

// Whether this thread is running another thread's loop. A short task that finds longer work must then post it.
bool is_borrowing();
// Call before long work. Wakes the loops for which this thread's Borrower, if any, has short tasks.
void release_short_tasks();

// While it lives, this thread does not wake loops for short tasks, but remembers them. It must call one of the methods,
// without holding a lock, before it sleeps or begins long work.
class Borrower {
 public:
  // A thread with longer turns is busy, and should leave other loops' work to them.
  static constexpr std::chrono::microseconds kTurnMax{300};

  Borrower();
  ~Borrower();  // calls run_tasks()
  Borrower(const Borrower&) = delete;
  Borrower& operator=(const Borrower&) = delete;

  bool has_tasks() const { return count_ != 0; }
  void run_tasks() { settle(true); }
  void wake_loops() { settle(false); }

 private:
  friend class ThreadLoop;
  enum class Claim : uint8_t { refused, added, repeated };
  static Claim claim(ThreadLoop& loop);
  void settle(bool may_borrow);

  Borrower* const outer_;
  std::array<ThreadLoop*, 2> loops_{};
  size_t count_ = 0;
};

}  // namespace millrace::io
