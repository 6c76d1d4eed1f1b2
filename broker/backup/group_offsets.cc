#include "broker/backup/group_offsets.h"

#include "broker/groups/state/records.h"
#include "broker/metadata/image/recovery.h"
#include "broker/protocol/record_batch.h"

namespace millrace::backup {

Status GroupOffsets::add(const Bytes& batches) {
  TRY_ASSIGN(const std::vector<protocol::Record> records, protocol::read_batches(batches));
  for (const protocol::Record& record : records) {
    // A coordinator skips unreadable records, too.
    const Result<coordinator::GroupLogRecord> read =
        coordinator::read_record({.key = record.key, .value = record.value});
    const auto* const commit = read ? std::get_if<coordinator::OffsetRecord>(&*read) : nullptr;
    if (commit == nullptr) continue;
    const coordinator::OffsetPlace place{commit->group, commit->topic, commit->partition};
    if (commit->value) {
      offsets_[place] = *commit->value;
    } else {
      offsets_.erase(place);
    }
  }
  return ok();
}

std::vector<Bytes> GroupOffsets::batches(const Point& point, Timestamp now) const {
  constexpr size_t kBatchBytes = 64 << 10;
  std::vector<Bytes> log;
  protocol::RecordBatchBuilder builder;
  Offset end{0};
  const auto close_batch = [&] {
    const Offset base = std::exchange(end, end.next(builder.count()));
    std::byte* const batch = log.emplace_back(builder.build()).mutable_data();
    protocol::set_base_offset(batch, base);
    protocol::set_leader_epoch(batch, LeaderEpoch{0});
  };
  for (const auto& [place, stored] : offsets_) {
    const metadata::TrashedTopic* const former = find_trashed(*point.image, stored.topic_id);
    const metadata::TopicImage* const topic =
        stored.topic_id.is_zero() ? point.image->find_topic(place.topic)
                                  : point.image->find_topic(former != nullptr ? former->successor : stored.topic_id);
    if (topic == nullptr || !is_backed_up(*topic)) continue;
    const auto newer = offsets_.find({place.group, topic->name, place.partition});
    if (former != nullptr && newer != offsets_.end() && newer->second.topic_id == topic->id) continue;
    const Offset log_end = point.find({topic->id, place.partition}).packed.end;
    const coordinator::CommittedOffset offset{
        .offset = std::min(stored.offset, log_end),
        .leader_epoch = stored.offset > log_end ? kNoLeaderEpoch : stored.leader_epoch,
        .metadata = stored.metadata,
        .committed_at = now,
        .expires_at = stored.expires_at > now ? stored.expires_at : std::nullopt,
        .topic_id = topic->id};
    const machine::Record record = coordinator::offset_record(place.group, topic->name, place.partition, offset);
    builder.add(now, record.key->view(), record.value->view());
    if (builder.size_bytes() >= kBatchBytes) close_batch();
  }
  if (builder.count() > 0) close_batch();
  return log;
}

}  // namespace millrace::backup
