#include <algorithm>
#include <iterator>
#include <limits>

#include "broker/groups/state/decisions.h"

namespace millrace::coordinator {
namespace {

// Returns whether a later coordinator has admitted one of the offsets.
bool is_outdated(const protocol::TransactionEnd& end, const PendingOffsets::OfProducer& offsets) {
  const LeaderEpoch epoch{end.marker.coordinator_epoch};
  return epoch != kNoLeaderEpoch && std::any_of(offsets.begin(), offsets.end(), [&](const auto& each) {
           return each.second.coordinator_epoch > epoch;
         });
}

protocol::TransactionEnd abort_of(const Producer& producer, const PendingOffsets::OfProducer& offsets) {
  protocol::TransactionEnd end{.producer = producer.id,
                               .epoch = producer.epoch,
                               .marker = {.commits = false, .coordinator_epoch = kNoLeaderEpoch.value()},
                               .only_from = Offset{INT64_MAX}};
  for (const auto& [place, pending] : offsets) end.only_from = std::min(end.only_from, pending.position);
  return end;
}

}  // namespace

bool ends(const protocol::TransactionEnd& end, ProducerEpoch epoch) {
  return epoch < end.epoch || (epoch == end.epoch && !end.has_own_epoch);
}

std::vector<protocol::TransactionEnd> open_transactions(const Groups& groups) {
  std::vector<protocol::TransactionEnd> aborts;
  for (const auto& [producer, offsets] : groups.pending_offsets().by_producer())
    aborts.push_back(abort_of(producer, offsets));
  return aborts;
}

bool is_still_open(const Groups& groups, const protocol::TransactionEnd& end) {
  const auto& producers = groups.pending_offsets().by_producer();
  const auto found = producers.find({end.producer, end.epoch});
  return found != producers.end() && abort_of(found->first, found->second).only_from == end.only_from;
}

GroupDecision<EndStep> decide_end(const Groups& groups, const protocol::TransactionEnd& end, size_t bytes_max) {
  GroupDecision<EndStep> decision;
  size_t bytes = 0;
  const auto& producers = groups.pending_offsets().by_producer();
  auto at = producers.lower_bound({end.producer, ProducerEpoch{std::numeric_limits<int16_t>::min()}});
  for (; at != producers.end() && at->first.id == end.producer && ends(end, at->first.epoch); ++at) {
    if (is_outdated(end, at->second)) {
      decision.reply.reply.error = GroupErrc::transaction_coordinator_fenced;
      return decision;
    }
    // A transaction's end has the epoch of its writes or the next one. Offsets of older epochs belong to a transaction
    // whose end is unknown, and must not count.
    const bool commits = end.marker.commits && at->first.epoch.next() >= end.epoch;
    for (const auto& [place, pending] : at->second) {
      std::vector<machine::Record> records{pending_offset_tombstone(at->first, place, pending)};
      const CommittedOffset* committed = groups.offset(place.group, place.topic, place.partition);
      if (commits && (committed == nullptr || committed->position < pending.position)) {
        records.push_back(offset_record(place.group, place.topic, place.partition, pending));
      }
      for (const machine::Record& record : records) bytes += batch_bytes(record);
      if (bytes > bytes_max && !decision.records.empty()) {
        decision.reply.reply.more = true;
        return decision;
      }
      std::move(records.begin(), records.end(), std::back_inserter(decision.records));
    }
  }
  // An end that finds nothing writes, too: only the commit of a record proves that this broker still coordinates the
  // groups. Its successor may have the offsets.
  if (decision.records.empty()) {
    decision.records.push_back(pending_offset_tombstone({end.producer, kNoProducerEpoch}, OffsetPlace(), {}));
  }
  return decision;
}

}  // namespace millrace::coordinator
