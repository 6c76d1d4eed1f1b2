// GroupShard: offsets that are committed in transactions.

#include <algorithm>
#include <limits>
#include <utility>

#include "broker/groups/coordinator/group_shard.h"
#include "broker/groups/coordinator/group_shard_run.h"

namespace millrace::coordinator {
namespace {

constexpr size_t kEntriesMax = 10'000;    // commits that wait for the coordinators of their transactions
constexpr size_t kEndBytesMax = 900'000;  // of the records of one step

CommitReply refuse_all(const TransactionalCommitCommand& command, GroupErrc error) {
  return CommitReply{std::vector(command.items.size(), error)};
}

}  // namespace

std::optional<GroupShard::Entry> GroupShard::add_entry(const Producer& producer) {
  MutexLock lock(mutex_);
  if (entries_.size() >= kEntriesMax) return std::nullopt;
  return entries_.emplace(Entry{producer.id, ++last_entry_}, producer.epoch).first->first;
}

bool GroupShard::is_valid(const Entry& entry) {
  MutexLock lock(mutex_);
  return entries_.contains(entry);
}

void GroupShard::drop(const Entry& entry) {
  MutexLock lock(mutex_);
  entries_.erase(entry);
}

void GroupShard::void_entries(const protocol::TransactionEnd& end) {
  MutexLock lock(mutex_);
  for (auto at = entries_.lower_bound({end.producer, 0}); at != entries_.end() && at->first.first == end.producer;) {
    at = ends(end, at->second) ? entries_.erase(at) : std::next(at);
  }
}

void GroupShard::commit_in_transaction(TransactionalCommitCommand command, Done<CommitReply> done) {
  const auto asked = std::make_shared<const TransactionalCommitCommand>(std::move(command));
  if (!log_->is_current()) return done(refuse_all(*asked, GroupErrc::not_coordinator));
  const std::optional<Entry> entry = add_entry(asked->producer);
  if (!entry) return done(refuse_all(*asked, GroupErrc::coordinator_not_available));
  asked->enter(partition_, [self = shared_from_this(), asked, entry, done = std::move(done)](
                               GroupErrc answer, LeaderEpoch coordinator_epoch) {
    if (answer == GroupErrc::none) return self->write_pending(asked, *entry, coordinator_epoch, done);
    self->drop(*entry);
    done(refuse_all(*asked, answer));
  });
}

void GroupShard::write_pending(std::shared_ptr<const TransactionalCommitCommand> command, Entry entry,
                               LeaderEpoch coordinator_epoch, Done<CommitReply> done) {
  run<TransactionalCommitStep>(
      [self = shared_from_this(), command, entry, coordinator_epoch](const Groups& groups, machine::Now now) {
        // Checked here, because the machine also runs the ends of transactions.
        if (self->is_valid(entry)) return decide_transactional_commit(groups, *command, coordinator_epoch, now);
        GroupDecision<TransactionalCommitStep> refused;
        refused.reply.reply.reply = refuse_all(*command, GroupErrc::coordinator_load_in_progress);
        return refused;
      },
      [command](GroupErrc error) {
        // Only the offsets of the request can be too large.
        if (error == GroupErrc::unknown_server_error) error = GroupErrc::invalid_commit_offset_size;
        return TransactionalCommitStep{.reply = refuse_all(*command, error)};
      },
      [self = shared_from_this(), command, entry, coordinator_epoch,
       done = std::move(done)](TransactionalCommitStep step) {
        if (step.more) return self->write_pending(command, entry, coordinator_epoch, done);
        self->drop(entry);
        const auto committed = std::count(step.reply.items.begin(), step.reply.items.end(), GroupErrc::none);
        self->options_.metrics->offsets_committed.add(static_cast<uint64_t>(committed));
        done(std::move(step.reply));
      });
}

void GroupShard::list_transactions(Done<std::vector<protocol::TransactionEnd>> done) {
  using Aborts = std::vector<protocol::TransactionEnd>;
  if (failed() || !log_->is_current()) return done({});
  run<Aborts>(
      [](const Groups& groups, machine::Now) {
        GroupDecision<Aborts> decision;
        decision.reply.reply = open_transactions(groups);
        return decision;
      },
      [](GroupErrc) { return Aborts(); }, std::move(done));
}

void GroupShard::end_transaction(const protocol::TransactionEnd& end, Done<GroupErrc> done) {
  // If another broker coordinates the groups by now, it may have pending offsets that are missing here.
  if (!log_->is_current()) return done(GroupErrc::not_coordinator);
  run<EndStep>(
      [self = shared_from_this(), end](const Groups& groups, machine::Now) {
        if (end.only_from != kNoOffset && !is_still_open(groups, end)) {
          GroupDecision<EndStep> outdated;
          outdated.reply.reply.error = GroupErrc::transaction_coordinator_fenced;
          return outdated;
        }
        self->void_entries(end);
        return decide_end(groups, end, std::min(kEndBytesMax, self->log_->batch_bytes_max()));
      },
      [](GroupErrc error) { return EndStep{.error = error}; },
      [self = shared_from_this(), end, done = std::move(done)](EndStep step) {
        if (step.more) return self->end_transaction(end, done);
        done(step.error);
      });
}

}  // namespace millrace::coordinator
