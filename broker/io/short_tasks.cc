#include "broker/io/short_tasks.h"

#include <utility>

#include "broker/io/thread_loop.h"

namespace millrace::io {
namespace {

struct BorrowingState {
  Borrower* borrower = nullptr;
  bool posts_short_tasks = false;
  bool is_borrowing = false;
};

BorrowingState& borrowing_state() {
  thread_local BorrowingState state;
  return state;
}

}  // namespace

ShortTasks::ShortTasks(bool are_short) : before_(std::exchange(borrowing_state().posts_short_tasks, are_short)) {}

ShortTasks::~ShortTasks() { borrowing_state().posts_short_tasks = before_; }

bool is_borrowing() { return borrowing_state().is_borrowing; }

void release_short_tasks() {
  const BorrowingState& state = borrowing_state();
  if (state.borrower != nullptr && !state.is_borrowing) state.borrower->wake_loops();
}

Borrower::Borrower() : outer_(std::exchange(borrowing_state().borrower, this)) {}

Borrower::~Borrower() {
  run_tasks();
  borrowing_state().borrower = outer_;
}

Borrower::Claim Borrower::claim(ThreadLoop& loop) {
  const BorrowingState& state = borrowing_state();
  if (!state.posts_short_tasks || state.borrower == nullptr || state.is_borrowing) return Claim::refused;
  Borrower& self = *state.borrower;
  for (size_t i = 0; i < self.count_; ++i) {
    if (self.loops_[i] == &loop) return Claim::repeated;
  }
  if (self.count_ == self.loops_.size()) return Claim::refused;
  self.loops_[self.count_++] = &loop;
  return Claim::added;
}

void Borrower::settle(bool may_borrow) {
  if (count_ == 0) return;
  borrowing_state().is_borrowing = true;
  for (size_t i = 0; i < count_; ++i) loops_[i]->settle(may_borrow);
  borrowing_state().is_borrowing = false;
  count_ = 0;
}

}  // namespace millrace::io
