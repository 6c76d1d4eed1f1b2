#include "broker/machine/host/partition_host.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/base/logger.h"
#include "broker/metadata/image/recovery.h"
#include "broker/protocol/record_batch.h"

namespace millrace::machine {
namespace {

const Logger kPartitionHostLog("app");
constexpr std::chrono::milliseconds kCalmAfter{60'000};  // without failures; then the next pause is the shortest
constexpr size_t kReadBytesMax = 1 << 20;

// Returns the offset after the last batch. Reads it from the batch headers, because compaction can remove all records
// of a batch but keeps its offset range.
std::optional<Offset> end_of(const Bytes& batches) {
  std::optional<Offset> end;
  for (size_t at = 0; batches.size() - at >= protocol::kBatchHeaderBytes;) {
    const protocol::BatchHeader header = protocol::BatchHeader::decode(batches.data() + at);
    if (header.length <= 0 || header.total_bytes() > batches.size() - at) break;
    end = header.next_offset();
    at += header.total_bytes();
  }
  return end;
}

// Reads the whole log into `state` and returns its end. Fails with timed_out while records lie above the high
// watermark; the partition calls reload() when its high watermark advances. Other errors come from reading.
Result<Offset> replay(replication::Partition& partition, LeaderEpoch epoch, HostedCoordinator::State& state) {
  TRY_ASSIGN(const replication::PartitionOffsets offsets, partition.offsets(epoch));
  if (offsets.high_watermark != offsets.log_end)
    return Error{Errc::timed_out, "the records of the previous leader are not committed yet"};
  const Offset next = offsets.log_end;
  for (Offset at = offsets.log_start; at < next;) {
    TRY_ASSIGN(const replication::FetchResult fetched,
               partition.fetch(at, kReadBytesMax, true, replication::IsolationLevel::read_uncommitted, epoch));
    TRY_ASSIGN(const Bytes batches, storage::load(fetched.read));
    TRY_ASSIGN(const std::vector<protocol::Record> records, protocol::read_batches(batches));
    const std::optional<Offset> end = end_of(batches);
    if (!end || *end <= at) return Error{Errc::corrupt, "no batch at offset " + std::to_string(at.value())};
    for (const protocol::Record& record : records) {
      if (record.offset < at || record.offset >= next) continue;
      state.apply(record.offset, {.key = record.key, .value = record.value});
    }
    at = *end;
  }
  return next;
}

}  // namespace

PartitionHost::PartitionHost(PartitionHostOptions options, const Make& make) : state_(std::make_shared<State>()) {
  state_->options = std::move(options);
  std::weak_ptr<State> weak = state_;
  state_->coordinator = make(*state_, [weak](PartitionIndex index, const Error& error) {
    const std::shared_ptr<State> state = weak.lock();
    if (!state) return;
    kPartitionHostLog.warn("writing to a coordinator's partition failed; loading it again",
                           {{"topic", state->options.topic}, {"partition", index}, {"error", error.to_string()}});
    state->reload_later(index);
  });
}

PartitionHost::~PartitionHost() { stop(); }

void PartitionHost::stop() {
  std::vector<std::shared_ptr<PartitionLogWriter>> writers;
  {
    MutexLock lock(state_->mutex);
    if (state_->stopped) return;
    state_->stopped = true;
    for (auto& [index, led] : state_->led) {
      if (led.writer) writers.push_back(led.writer);
    }
    state_->led.clear();
  }
  for (const auto& writer : writers) writer->close(Error{Errc::shutting_down, {}});
  state_->coordinator->stop();
}

std::optional<int32_t> PartitionHost::apply(const metadata::ClusterImage& image) {
  const metadata::TopicImage* topic = image.find_topic(state_->options.topic);
  std::map<PartitionIndex, LeaderEpoch> leads;
  if (topic != nullptr) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      if (topic->partitions[i].leader != state_->options.self) continue;
      if (topic->partitions[i].leader_epoch < first_epoch_of(*topic)) continue;  // it is being restored
      leads.emplace(PartitionIndex{static_cast<int32_t>(i)}, topic->partitions[i].leader_epoch);
    }
  }
  std::vector<PartitionIndex> gone;
  std::vector<std::pair<PartitionIndex, LeaderEpoch>> come;
  {
    MutexLock lock(state_->mutex);
    if (state_->stopped) return std::nullopt;
    for (const auto& [index, led] : state_->led) {
      auto at = leads.find(index);
      if (at == leads.end() || at->second != led.epoch) gone.push_back(index);
    }
    for (const auto& [index, epoch] : leads) {
      auto at = state_->led.find(index);
      if (at == state_->led.end() || at->second.epoch != epoch) come.emplace_back(index, epoch);
    }
  }
  for (PartitionIndex index : gone) state_->let_go(index, Error{Errc::not_leader, {}});
  for (const auto& [index, epoch] : come) state_->lead(index, epoch);
  return topic == nullptr ? 0 : static_cast<int32_t>(topic->partitions.size());
}

void PartitionHost::progress(const replication::Partition& partition) {
  if (!partition.is_internal() || partition.id().topic != state_->options.topic) return;
  std::shared_ptr<PartitionLogWriter> writer;
  {
    MutexLock lock(state_->mutex);
    auto at = state_->led.find(partition.id().partition);
    if (at == state_->led.end() || at->second.partition.get() != &partition) return;
    writer = at->second.writer;
    if (!writer && std::exchange(at->second.waits_for_progress, false)) {
      state_->options.loop->post([weak = state_->weak_from_this(), index = partition.id().partition] {
        if (const std::shared_ptr<State> state = weak.lock()) state->reload(index);
      });
    }
  }
  if (writer) writer->progress();
}

void PartitionHost::State::run_at(TimePoint at, std::function<void()> task) {
  options.loop->post([weak = weak_from_this(), at, task = std::move(task)]() mutable {
    const std::shared_ptr<State> self = weak.lock();
    if (!self) return;
    const Duration delay = std::max(at - self->options.clock->now(), Duration{});
    self->options.loop->run_after(delay, [weak, task = std::move(task)] {
      const std::shared_ptr<State> state = weak.lock();
      if (!state) return;
      {
        MutexLock lock(state->mutex);
        if (state->stopped) return;
      }
      task();
    });
  });
}

void PartitionHost::State::lead(PartitionIndex index, LeaderEpoch epoch) {
  std::shared_ptr<replication::Partition> partition = options.partitions->find(options.topic, index);
  uint64_t ticket = 0;
  {
    MutexLock lock(mutex);
    ticket = ++loads;
    led[index] = Led{epoch, partition, nullptr, ticket};
  }
  coordinator->begin_load(index);
  const Result<replication::PartitionOffsets> offsets =
      partition ? partition->offsets() : Result<replication::PartitionOffsets>(Errc::not_found);
  // Loads an empty partition at once: the client whose request created the topic sends its next request immediately.
  if (offsets && offsets->log_start == offsets->log_end) return load(index, ticket);
  options.loop->post([weak = weak_from_this(), index, ticket] {
    if (const std::shared_ptr<State> self = weak.lock()) self->load(index, ticket);
  });
}

void PartitionHost::State::let_go(PartitionIndex index, const Error& why) {
  std::shared_ptr<PartitionLogWriter> writer;
  {
    MutexLock lock(mutex);
    auto at = led.find(index);
    if (at == led.end()) return;
    writer = std::move(at->second.writer);
    led.erase(at);
  }
  if (writer) writer->close(why);
  coordinator->unload(index);
}

bool PartitionHost::State::is_current(PartitionIndex index, uint64_t ticket) {
  MutexLock lock(mutex);
  auto at = led.find(index);
  return !stopped && at != led.end() && at->second.load == ticket;
}

void PartitionHost::State::load(PartitionIndex index, uint64_t ticket) {
  std::shared_ptr<replication::Partition> partition;
  LeaderEpoch epoch;
  {
    MutexLock lock(mutex);
    auto at = led.find(index);
    if (stopped || at == led.end() || at->second.load != ticket) return;
    // The log may have failed to open at an earlier attempt.
    if (!at->second.partition) at->second.partition = options.partitions->find(options.topic, index);
    partition = at->second.partition;
    epoch = at->second.epoch;
    at->second.waits_for_progress = true;  // set before reading the offsets, so that no progress is missed
  }
  // If this broker is cut off, another one may coordinate this partition by now. Clients look for it only if their
  // requests fail with not_coordinator, so requests must not wait.
  const bool is_cut_off = partition && partition->is_cut_off();
  coordinator->let_wait(index, !is_cut_off);
  if (is_cut_off) return;
  const auto read = std::make_shared<Replayed>(Replayed{partition, epoch, coordinator->new_state()});
  const Result<replication::PartitionOffsets> offsets =
      partition ? partition->offsets(epoch) : Error{Errc::not_found, "the log of the partition is not open"};
  if (!offsets) {
    read->next = offsets.error();
  } else if (offsets->high_watermark != offsets->log_end) {
    return;  // Uncommitted records are not a failure. reload() continues when they are committed.
  } else if (offsets->log_start == offsets->log_end) {
    read->next = offsets->log_end;
  } else {
    return replay_on_disk_thread(index, ticket, read);
  }
  end_load(index, ticket, *read);
}

void PartitionHost::State::replay_on_disk_thread(PartitionIndex index, uint64_t ticket,
                                                 const std::shared_ptr<Replayed>& read) {
  {
    MutexLock lock(mutex);
    auto at = led.find(index);
    if (at == led.end() || at->second.load != ticket || std::exchange(at->second.replaying, ticket) == ticket) return;
  }
  options.partitions->disk_threads().post(
      io::DiskThreads::Queue::coordinators, [weak = weak_from_this(), loop = options.loop, index, ticket, read] {
        if (const std::shared_ptr<State> self = weak.lock(); !self || !self->is_current(index, ticket)) return;
        read->next = replay(*read->partition, read->epoch, *read->state);
        loop->post([weak, index, ticket, read] {
          if (const std::shared_ptr<State> self = weak.lock()) self->end_load(index, ticket, *read);
        });
      });
}

void PartitionHost::State::end_load(PartitionIndex index, uint64_t ticket, Replayed& read) {
  {
    MutexLock lock(mutex);
    auto at = led.find(index);
    if (stopped || at == led.end() || at->second.load != ticket) return;
    at->second.replaying = 0;
  }
  auto& [partition, epoch, replayed, next] = read;
  if (!next && next.error().code == Errc::timed_out) return load(index, ticket);  // records were appended meanwhile
  if (!next) {
    kPartitionHostLog.warn("a coordinator's partition cannot be loaded yet",
                           {{"topic", options.topic}, {"partition", index}, {"error", next.error().to_string()}});
    return reload_later(index);
  }
  auto writer = std::make_shared<PartitionLogWriter>(partition, *options.clock, options.knows_leaders);
  {
    MutexLock lock(mutex);
    auto at = led.find(index);
    if (stopped || at == led.end() || at->second.load != ticket) return;
    at->second.writer = writer;
    at->second.load = ++loads;  // cancels a scheduled reload
  }
  coordinator->finish_load(
      {.partition = index, .epoch = epoch, .state = std::move(replayed), .next = *next, .log = std::move(writer)});
}

// Called when the high watermark advances or the partition is no longer cut off. Loads at once, because clients wait.
void PartitionHost::State::reload(PartitionIndex index) {
  uint64_t ticket = 0;
  {
    MutexLock lock(mutex);
    auto at = led.find(index);
    if (stopped || at == led.end() || at->second.writer) return;
    ticket = at->second.load;
  }
  load(index, ticket);
}

void PartitionHost::State::reload_later(PartitionIndex index) {
  uint64_t ticket = 0;
  Duration pause{};
  {
    MutexLock lock(mutex);
    auto at = led.find(index);
    if (stopped || at == led.end()) return;
    ticket = at->second.load = ++loads;
    const TimePoint now = options.clock->now();
    if (now - at->second.failed_at > kCalmAfter) at->second.reload_backoff.reset();
    at->second.failed_at = now;
    pause = at->second.reload_backoff.next();
  }
  run_at(options.clock->now() + pause, [weak = weak_from_this(), index, ticket] {
    const std::shared_ptr<State> self = weak.lock();
    if (!self || !self->is_current(index, ticket)) return;
    std::shared_ptr<PartitionLogWriter> writer;
    {
      MutexLock lock(self->mutex);
      auto at = self->led.find(index);
      if (at != self->led.end()) writer = std::move(at->second.writer);
    }
    if (writer) writer->close(Error{Errc::not_leader, {}});
    self->coordinator->begin_load(index);
    self->load(index, ticket);
  });
}

}  // namespace millrace::machine
