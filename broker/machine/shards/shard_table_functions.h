#pragma once

#include "broker/machine/shards/shard_table.h"
#include "broker/protocol/hash.h"

namespace millrace::machine {

// The functions of ShardTableOf. One source file for each kind of shard includes this file and instantiates the class.

template <class Shard, class Code>
PartitionIndex ShardTableOf<Shard, Code>::partition_of(std::string_view id) const {
  return PartitionIndex{protocol::coordinator_partition(id, partitions_)};
}

template <class Shard, class Code>
auto ShardTableOf<Shard, Code>::find(std::string_view id) const -> std::pair<ShardPointer, Code> {
  MutexLock lock(mutex_);
  return find_locked(id);
}

template <class Shard, class Code>
auto ShardTableOf<Shard, Code>::find_locked(std::string_view id) const -> std::pair<ShardPointer, Code> {
  if (stopped_ || (partitions_ == 0 && had_partitions_)) return {nullptr, Code::coordinator_not_available};
  // Another broker has sent the client here, and has newer metadata than this one. librdkafka only waits at error 14.
  // When it fetches offsets, it reports errors 15 and 16 to the application.
  if (partitions_ == 0) return {nullptr, Code::coordinator_load_in_progress};
  const auto at = places_.find(partition_of(id));
  if (at == places_.end()) return {nullptr, Code::not_coordinator};
  const Place& place = at->second;
  if (place.shard != nullptr && !place.shard->failed()) return {place.shard, Code::none};
  return {nullptr, place.lets_wait ? Code::coordinator_load_in_progress : Code::not_coordinator};
}

template <class Shard, class Code>
void ShardTableOf<Shard, Code>::wait(std::string_view id, Use use) {
  std::pair<ShardPointer, Code> found;
  PartitionIndex partition;
  TimePoint since;
  bool is_first = false, waits = false;
  {
    MutexLock lock(mutex_);
    found = find_locked(id);
    if (found.second == Code::coordinator_load_in_progress && partitions_ != 0) {
      partition = partition_of(id);
      Place& place = places_.at(partition);
      if (!place.loads_since) place.loads_since = clock_.now();  // its shard has just failed
      since = *place.loads_since;
      waits = clock_.now() < since + patience_;
      is_first = waits && place.waiting.empty();
      if (waits) place.waiting.push_back(use);
    }
  }
  if (!waits) return use(found.first, found.second);
  if (!is_first) return;
  timers_.run_at(since + patience_, [weak = this->weak_from_this(), partition, since] {
    if (const std::shared_ptr<ShardTableOf> self = weak.lock()) self->give_up(partition, since);
  });
}

template <class Shard, class Code>
void ShardTableOf<Shard, Code>::give_up(PartitionIndex partition, TimePoint loads_since) {
  std::deque<Use> waiting;
  {
    MutexLock lock(mutex_);
    const auto at = places_.find(partition);
    if (at == places_.end() || at->second.loads_since != loads_since) return;
    waiting.swap(at->second.waiting);
  }
  for (const Use& use : waiting) use(nullptr, Code::coordinator_load_in_progress);
}

template <class Shard, class Code>
auto ShardTableOf<Shard, Code>::all() const -> std::optional<std::vector<ShardPointer>> {
  std::vector<ShardPointer> shards;
  MutexLock lock(mutex_);
  for (const auto& [partition, place] : places_) {
    if (place.shard == nullptr || place.shard->failed()) return std::nullopt;
    shards.push_back(place.shard);
  }
  return shards;
}

template <class Shard, class Code>
auto ShardTableOf<Shard, Code>::loaded() const -> std::vector<ShardPointer> {
  std::vector<ShardPointer> shards;
  MutexLock lock(mutex_);
  for (const auto& [partition, place] : places_) {
    if (place.shard != nullptr) shards.push_back(place.shard);
  }
  return shards;
}

template <class Shard, class Code>
void ShardTableOf<Shard, Code>::set_partitions(int32_t count) {
  MutexLock lock(mutex_);
  partitions_ = count;
  had_partitions_ = had_partitions_ || count > 0;
}

template <class Shard, class Code>
int32_t ShardTableOf<Shard, Code>::partitions() const {
  MutexLock lock(mutex_);
  return partitions_;
}

template <class Shard, class Code>
auto ShardTableOf<Shard, Code>::begin_load(PartitionIndex partition) -> ShardPointer {
  MutexLock lock(mutex_);
  if (stopped_) return nullptr;
  Place& place = places_[partition];
  if (!place.loads_since) place.loads_since = clock_.now();
  return std::exchange(place.shard, nullptr);
}

template <class Shard, class Code>
void ShardTableOf<Shard, Code>::let_wait(PartitionIndex partition, bool waits) {
  std::deque<Use> sent_away;
  {
    MutexLock lock(mutex_);
    const auto at = places_.find(partition);
    if (at == places_.end() || at->second.shard != nullptr) return;
    Place& place = at->second;
    if (waits && !place.lets_wait) place.loads_since = clock_.now();
    place.lets_wait = waits;
    if (!waits) sent_away.swap(place.waiting);
  }
  for (const Use& use : sent_away) use(nullptr, Code::not_coordinator);
}

template <class Shard, class Code>
bool ShardTableOf<Shard, Code>::finish_load(PartitionIndex partition, const ShardPointer& shard) {
  while (true) {
    std::deque<Use> waiting;
    {
      MutexLock lock(mutex_);
      const auto at = places_.find(partition);
      if (stopped_ || at == places_.end() || at->second.shard != nullptr) return false;
      if (at->second.waiting.empty()) {
        at->second.shard = shard;
        at->second.loads_since.reset();
        at->second.lets_wait = true;
        return true;
      }
      waiting.swap(at->second.waiting);
    }
    for (const Use& use : waiting) use(shard, Code::none);
  }
}

template <class Shard, class Code>
auto ShardTableOf<Shard, Code>::remove(PartitionIndex partition) -> ShardPointer {
  Place place;
  {
    MutexLock lock(mutex_);
    const auto at = places_.find(partition);
    if (at == places_.end()) return nullptr;
    place = std::move(at->second);
    places_.erase(at);
  }
  for (const Use& use : place.waiting) use(nullptr, Code::not_coordinator);
  return std::move(place.shard);
}

template <class Shard, class Code>
auto ShardTableOf<Shard, Code>::stop() -> std::vector<ShardPointer> {
  std::map<PartitionIndex, Place> places;
  {
    MutexLock lock(mutex_);
    stopped_ = true;
    places.swap(places_);
  }
  std::vector<ShardPointer> shards;
  for (auto& [partition, place] : places) {
    for (const Use& use : place.waiting) use(nullptr, Code::coordinator_not_available);
    if (place.shard != nullptr) shards.push_back(std::move(place.shard));
  }
  return shards;
}

}  // namespace millrace::machine
