#include "broker/backup/group_offsets.h"

#include "broker/groups/state/records.h"
#include "broker/groups/state/share_records.h"
#include "broker/metadata/image/recovery.h"
#include "broker/protocol/record_batch.h"

namespace millrace::backup {
namespace {

// Returns the topic that has the id or has inherited from it. Returns null if the point does not restore it.
const metadata::TopicImage* restored_topic(const Point& point, const Uuid& id) {
  const metadata::TrashedTopic* const former = find_trashed(*point.image, id);
  const metadata::TopicImage* const topic = point.image->find_topic(former != nullptr ? former->successor : id);
  return topic != nullptr && is_backed_up(*topic) ? topic : nullptr;
}

// Leaves out members, the ownership of share partitions, and orphans.
void write_share_groups(const coordinator::ShareGroups& groups, const Point& point,
                        const std::function<void(const machine::Record&)>& write) {
  for (const auto& [name, group] : groups.all()) {
    write(coordinator::share_epoch_record(name, group.epoch.next()));
    for (const auto& [id, topic] : group.topics) {
      const metadata::TopicImage* const restored = restored_topic(point, id);
      if (restored == nullptr || (restored->id != id && group.topics.contains(restored->id))) continue;
      write(coordinator::share_topic_record(name, restored->id, &topic));
      for (const auto& [partition, stored] : groups.heads().rows(topic.heads)) {
        // A partition that was added just after the point will be a new one in the restored cluster.
        if (point.image->find_partition(restored->name, partition) == nullptr) continue;
        const coordinator::StoredShareHead unowned{stored.head, stored.pages};
        write(coordinator::share_head_record(topic.heads, partition, &unowned));
        for (const auto& [index, data] : groups.pages().rows(stored.pages)) {
          if (!data.empty()) write(coordinator::share_page_record(stored.pages, {index, data}));
        }
      }
    }
  }
}

}  // namespace

Status GroupOffsets::add(const Bytes& batches) {
  TRY_ASSIGN(const std::vector<protocol::Record> records, protocol::read_batches(batches));
  for (const protocol::Record& record : records) {
    // A coordinator skips unreadable records, too.
    const machine::Record logged{.key = record.key, .value = record.value};
    if (coordinator::is_share_record(logged) && coordinator::apply_share_record(shares_, logged)) continue;
    const Result<coordinator::GroupLogRecord> read = coordinator::read_record(logged);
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
  const auto write = [&](const machine::Record& record) {
    builder.add(now, record.key->view(), record.value->view());
    if (builder.size_bytes() >= kBatchBytes) close_batch();
  };
  for (const auto& [place, stored] : offsets_) {
    const metadata::TrashedTopic* const former = find_trashed(*point.image, stored.topic_id);
    const metadata::TopicImage* const topic =
        stored.topic_id.is_zero() ? point.image->find_topic(place.topic) : restored_topic(point, stored.topic_id);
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
    write(coordinator::offset_record(place.group, topic->name, place.partition, offset));
  }
  write_share_groups(shares_, point, write);
  if (builder.count() > 0) close_batch();
  return log;
}

}  // namespace millrace::backup
