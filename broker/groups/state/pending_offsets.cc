#include "broker/groups/state/pending_offsets.h"

#include "broker/base/ensure.h"

namespace millrace::coordinator {

void PendingOffsets::put(const Producer& producer, const OffsetPlace& place, PendingOffset offset) {
  by_producer_[producer].insert_or_assign(place, std::move(offset));
  by_group_[place.group][{place.topic, place.partition}].insert(producer);
}

void PendingOffsets::erase(const Producer& producer, const OffsetPlace& place) {
  const auto offsets = by_producer_.find(producer);
  if (offsets == by_producer_.end() || offsets->second.erase(place) == 0) return;
  if (offsets->second.empty()) by_producer_.erase(offsets);
  const auto group = by_group_.find(place.group);
  const auto producers = group->second.find({place.topic, place.partition});
  producers->second.erase(producer);
  if (producers->second.empty()) group->second.erase(producers);
  if (group->second.empty()) by_group_.erase(group);
}

const PendingOffsets::OfGroup* PendingOffsets::of_group(std::string_view group) const {
  const auto found = by_group_.find(group);
  return found == by_group_.end() ? nullptr : &found->second;
}

void PendingOffsets::erase_repeated(ProducerId producer, const OffsetPlace& place) {
  auto next = by_producer_.lower_bound({producer, kNoProducerEpoch});
  while (next != by_producer_.end() && next->first.id == producer) {
    const Producer current = (next++)->first;
    const PendingOffset* offset = find(current, place);
    if (offset != nullptr && offset->repeats_key) erase(current, place);
  }
}

const PendingOffset* PendingOffsets::find(const Producer& producer, const OffsetPlace& place) const {
  const auto offsets = by_producer_.find(producer);
  if (offsets == by_producer_.end()) return nullptr;
  const auto found = offsets->second.find(place);
  return found == offsets->second.end() ? nullptr : &found->second;
}

const PendingOffset& PendingOffsets::at(const Producer& producer, const OffsetPlace& place) const {
  const PendingOffset* found = find(producer, place);
  ENSURE(found != nullptr);
  return *found;
}

size_t PendingOffsets::size() const {
  size_t count = 0;
  for (const auto& [producer, offsets] : by_producer_) count += offsets.size();
  return count;
}

}  // namespace millrace::coordinator
