// Partition: transactions.

#include <algorithm>
#include <utility>

#include "broker/replication/backed_up_log.h"
#include "broker/replication/partition.h"

namespace millrace::replication {

uint64_t TransactionGuards::draw(const protocol::BatchHeader& batch, TimePoint now) {
  const auto found = guards_.find(batch.producer_id);
  if (found != guards_.end() && found->second.epoch == batch.producer_epoch) {
    found->second.first = std::min(found->second.first, batch.base_sequence);
    return found->second.number;
  }
  if (found == guards_.end() && guards_.size() == kProducersMax) {
    const auto oldest = std::min_element(
        guards_.begin(), guards_.end(), [](const auto& a, const auto& b) { return a.second.number < b.second.number; });
    forgotten_ = oldest->second.number;
    guards_.erase(oldest);
  }
  guards_[batch.producer_id] = {++last_, batch.producer_epoch, batch.base_sequence, now};
  return last_;
}

bool TransactionGuards::holds(ProducerId producer, uint64_t guard) const {
  const auto found = guards_.find(producer);
  return found != guards_.end() && found->second.number == guard;
}

bool TransactionGuards::is_too_early(const protocol::BatchHeader& batch, TimePoint now) const {
  const auto found = guards_.find(batch.producer_id);
  return found != guards_.end() && found->second.epoch == batch.producer_epoch &&
         batch.base_sequence > found->second.first && now - found->second.since < kWaitMax;
}

void TransactionGuards::drop(ProducerId producer) { guards_.erase(producer); }

void TransactionGuards::clear() {
  guards_.clear();
  forgotten_ = last_;
}

void TransactionGuards::end(ProducerId producer, ProducerEpoch epoch, bool has_own_epoch) {
  const auto found = guards_.find(producer);
  if (found == guards_.end() || (has_own_epoch && found->second.epoch == epoch)) return;
  guards_.erase(found);
}

Result<uint64_t> Partition::begin_transaction(const protocol::BatchHeader& batch) {
  MutexLock lock(mutex_);
  if (log_ == nullptr) return Errc::unknown_topic_or_partition;
  if (!leads()) return Errc::not_leader;
  TRY(backup_->check_producers());
  if (log_->is_open(batch.producer_id, batch.producer_epoch)) return uint64_t{0};
  // The log refuses a fenced producer, and recognizes a batch that comes again. Neither may begin a transaction.
  const std::optional<Sequence> next = log_->next_sequence(batch.producer_id, batch.producer_epoch);
  if (next && (*next == kNoSequence || batch.base_sequence < *next)) return uint64_t{0};
  return guards_.draw(batch, clock_.now());
}

// The end of a read-only log is final once no transaction is open in it. The transactions in a copy are the source's.
bool Partition::takes_marker(ProducerId producer) const {
  if (config_->is_writable()) return true;
  if (config_->is_copy()) return false;
  const std::vector<storage::ActiveProducer> all = log_->producers();
  return std::any_of(all.begin(), all.end(), [&](const storage::ActiveProducer& one) {
    return one.id == producer && one.transaction_start != kNoOffset;
  });
}

std::vector<protocol::TransactionEnd> Partition::open_transactions() const {
  MutexLock lock(mutex_);
  std::vector<protocol::TransactionEnd> aborts;
  if (log_ == nullptr || !leads() || !config_->is_writable()) return aborts;
  for (const storage::ActiveProducer& one : log_->open_transactions()) {
    aborts.push_back({.producer = one.id,
                      .epoch = one.epoch,
                      .marker = {.commits = false, .coordinator_epoch = one.coordinator_epoch},
                      .only_from = one.transaction_start});
  }
  return aborts;
}

Result<Appended> Partition::end_transaction(const protocol::TransactionEnd& end) {
  Bytes marker = protocol::encode_end_marker(end, clock_.wall_ms());
  const size_t size = marker.size();
  Appended appended;
  DeferredWork after;
  {
    MutexLock lock(mutex_);
    TRY(check_appendable(Acks::all));
    TRY(backup_->check_producers());
    const auto is_meant = [&end](const storage::ActiveProducer& one) {
      return one.id == end.producer && one.transaction_start == end.only_from;
    };
    if (end.only_from != kNoOffset && std::ranges::none_of(log_->open_transactions(), is_meant)) return Errc::conflict;
    Bytes for_followers = leader_ != nullptr ? marker : Bytes();
    if (takes_marker(end.producer)) {
      TRY_ASSIGN(appended.info, log_->append_end(std::move(marker), end, state_.leader_epoch));
    } else {
      // An earlier attempt may have appended the marker, which must then be committed first.
      const Offset last = (config_->is_copy() ? high_watermark_ : log_->log_end()).previous();
      appended.info = {.first_offset = last, .last_offset = last, .duplicate = true};
    }
    guards_.end(end.producer, end.epoch, end.has_own_epoch);
    account_for(appended, Acks::all, size, std::move(for_followers), after);
  }
  finish(after);
  notify();
  return appended;
}

}  // namespace millrace::replication
