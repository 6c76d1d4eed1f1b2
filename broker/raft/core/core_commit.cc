#include <algorithm>

#include "broker/raft/core/core.h"
#include "broker/raft/core/quorum.h"

namespace millrace::raft {

// Commits up to the last entry that a majority has on disk, including this node's own disk. That entry must be of the
// current term; it then also commits all entries before it.
void Core::advance_commit() {
  const Leader& self = *leader();
  std::vector<Index> ends;
  for (const Member& voter : configurations_.newest().voters) {
    const auto found = self.followers.find(voter);
    ends.push_back(is_self(voter) ? durable_.index() : found == self.followers.end() ? Index{} : found->second.match);
  }
  const Index reached = reached_by_quorum(std::move(ends), Index{});
  if (reached <= commit_ || log_.term_at(reached) != hard_.term) return;
  commit_to(reached);
  send_to_all();
  leave_if_removed();
}

void Core::commit_to(Index index) { commit_ = std::max(commit_, index); }

// Hands out one batch at a time. Entries that are committed meanwhile follow together.
void Core::hand_out_entries() {
  if (handed_out_ != applied_ || handed_out_ == commit_ || installing()) return;
  const Index first = handed_out_.next();
  Apply apply{first, commit_, {}};
  if (first >= log_.cached_from()) {
    apply.entries = log_.slice(first, commit_, options_.apply_bytes_max, options_.apply_entries_max);
    apply.last = handed_out_.next(static_cast<int64_t>(apply.entries.size()));
  } else {
    // Entries that are no longer cached are durable.
    const Index end = std::min(commit_, log_.cached_from().previous());
    apply.last = std::min(end, handed_out_.next(static_cast<int64_t>(options_.apply_entries_max)));
  }
  handed_out_ = apply.last;
  out_.apply = std::move(apply);
}

void Core::on(Applied event) {
  ENSURE(event.index <= handed_out_);
  applied_ = std::max(applied_, event.index);
  answer_applied();
}

void Core::answer_applied() {
  for (; !proposals_.empty() && proposals_.front().last <= applied_; proposals_.pop_front()) {
    answer(proposals_.front().request, Outcome::done, proposals_.front().last);
    proposal_bytes_ -= proposals_.front().bytes;
  }
}

// Committed proposals will be applied and answered. The outcome of the others is unknown.
void Core::lose_proposals() {
  for (; !proposals_.empty() && proposals_.back().last > commit_; proposals_.pop_back()) {
    answer(proposals_.back().request, Outcome::unknown);
    proposal_bytes_ -= proposals_.back().bytes;
  }
}

}  // namespace millrace::raft
