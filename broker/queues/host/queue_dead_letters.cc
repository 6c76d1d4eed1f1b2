// Queue: dead letters. A record is stored as failed, then gets its letter, and only then is finished.
#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/queues/dead_letters.h"
#include "broker/queues/host/queue.h"
#include "broker/replication/partition.h"

namespace millrace::queues {

void Queue::start_dead_letters() {
  constexpr size_t kDeadLettersMax = 1'000;  // in one batch
  const MutexLock lock(mutex_);
  if (!share_ || dead_committed_ == dead_finished_ || is_sending_dead_letters_ ||
      now().monotonic < retry_dead_letters_at_)
    return;
  ENSURE(dead_finished_ < dead_committed_ && dead_committed_ - dead_finished_ <= share_->dead().size());
  is_sending_dead_letters_ = true;
  const auto first = share_->dead().begin();
  const auto count = static_cast<ptrdiff_t>(std::min(dead_committed_ - dead_finished_, kDeadLettersMax));
  context_.loop.post([self = shared_from_this(), records = std::vector<DeadRecord>(first, first + count)] {
    self->send_dead_letters(records, /*may_copy=*/true);
  });
}

void Queue::send_dead_letters(const std::vector<DeadRecord>& records, bool may_copy) {
  if (is_closed_) return;
  const std::shared_ptr<const ShareConfig> settings = config();
  if (settings->dead_letter_topic.empty()) return end_dead_letters(records.size());
  const Result<DeadLetterDestination> address =
      context_.dead_letters.find(settings->dead_letter_topic, store_.id().partition);
  if (!address) return end_dead_letters(address.error());
  // Every topic of a loop receives dead letters, so the records of other topics need not be read.
  const bool may_loop = context_.dead_letters.accepts_dead_letters(partition().id().topic);
  Result<DeadLetterBatch> letters = build_dead_letters(source_, records,
                                                       {.group = store_.id().group,
                                                        .topic = partition().id().topic,
                                                        .partition = store_.id().partition,
                                                        .copies = may_copy && settings->copies_dead_letters,
                                                        .batch_bytes_max = address->batch_bytes_max,
                                                        .now = now().wall_ms,
                                                        .destination = may_loop ? address->topic : std::string_view()});
  if (!letters) return end_dead_letters(letters.error());
  if (letters->lacks_large_copy || (!may_copy && settings->copies_dead_letters)) {
    warn("a dead letter has no copy of its record", "the record exceeds max.message.bytes of " + address->topic);
  }
  auto end = [self = shared_from_this(), count = letters->count, first = records.front(), may_copy,
              topic = address->topic, batch = letters->batch](const Status& sent) {
    if (sent) {
      self->counters_->dead_letters.add(count);
      return self->end_dead_letters(count);
    }
    if (sent.error().code != Errc::message_too_large || !may_copy) return self->end_dead_letters(sent.error());
    // The topic's compression.type may have enlarged the batch. The first letter is tried alone, and then without its
    // copy. It waits instead if the topic's leader has another limit, because that broker's metadata may lag.
    self->context_.loop.post([self, first, count, topic, batch, refusal = sent.error()] {
      if (count == 1 && !self->context_.dead_letters.exceeds_limits(topic, batch.view()))
        return self->end_dead_letters(refusal);
      self->send_dead_letters({first}, /*may_copy=*/count > 1);
    });
  };
  context_.dead_letters.send(*address, std::move(letters->batch), std::move(end));
}

void Queue::end_dead_letters(const Result<size_t>& count) {
  constexpr std::chrono::milliseconds kRetryDelay{500};
  {
    const MutexLock lock(mutex_);
    if (!share_) return;
    ENSURE(is_sending_dead_letters_);
    is_sending_dead_letters_ = false;
    if (count) {
      ENSURE(dead_finished_ + *count <= dead_committed_);  // Later records have had no dead letter.
      share_->finish_dead(*count, now());
      dead_finished_ += *count;
      needs_wake_ = true;
    } else {
      retry_dead_letters_at_ = now().monotonic + kRetryDelay;
      dead_letters_await_records_ = count.error().code == Errc::would_block;
    }
  }
  if (count) return flush();
  if (count.error().code == Errc::would_block) return;
  counters_->dead_letter_failures.add();
  warn("cannot write dead letters; their records wait", config()->dead_letter_topic + ": " + count.error().to_string());
}

}  // namespace millrace::queues
