#include "broker/queues/epoch_history.h"

#include <algorithm>

#include "broker/protocol/varint.h"

namespace millrace::queues {

Result<EpochHistory> EpochHistory::decode(BytesView bytes) {
  EpochHistory history;
  for (size_t at = 0; at < bytes.size();) {
    int32_t epoch = 0;
    int64_t from = 0;
    if (!protocol::read_varint(bytes, at, epoch) || !protocol::read_varlong(bytes, at, from) || from < 0)
      return Errc::malformed;
    history.note(LeaderEpoch(epoch), Offset(from));
  }
  return history;
}

Bytes EpochHistory::encode() const {
  std::vector<std::byte> out;
  for (const Entry& entry : entries_) {
    protocol::append_varlong(out, entry.epoch.value());
    protocol::append_varlong(out, entry.from.value());
  }
  return Bytes::copy_of(out);
}

void EpochHistory::note(LeaderEpoch epoch, Offset from) {
  if (epoch <= (entries_.empty() ? kNoLeaderEpoch : entries_.back().epoch)) return;
  if (entries_.size() == kEpochsMax) entries_.erase(entries_.begin());
  entries_.push_back({epoch, from});
}

Result<Offset> EpochHistory::truncate_to(RecordSource& log, Offset end) {
  for (; !entries_.empty(); entries_.pop_back()) {
    TRY_ASSIGN(const storage::EpochEndOffset found, log.end_of(entries_.back().epoch));
    if (found.epoch != kNoLeaderEpoch) end = std::min(end, found.end_offset);
    if (found.epoch == entries_.back().epoch) break;
    end = std::min(end, entries_.back().from);
  }
  // A reset notes the epoch of its own time, which may be later than that of the records to be read next.
  std::erase_if(entries_, [&](const Entry& entry) { return entry.from >= end; });
  if (end > Offset(0)) note(log.epoch_at(end.previous()), end);
  return end;
}

}  // namespace millrace::queues
