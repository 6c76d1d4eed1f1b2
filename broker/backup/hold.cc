#include "broker/backup/hold.h"

#include <set>

namespace millrace::backup {
namespace {

// A few records, such as the markers of the transactions that the restore has aborted, cost less than the hold is
// worth.
bool has_new_records_before(replication::Partition& partition, LeaderEpoch first_epoch, Timestamp time,
                            uint64_t bytes_min) {
  const Result<storage::EpochEndOffset> restored =
      partition.end_offset_for_epoch(first_epoch.previous(), kNoLeaderEpoch);
  if (!restored || restored->end_offset == kNoOffset) return false;
  const Result<storage::Backlog> later = partition.backlog(restored->end_offset);
  return later && later->bytes >= bytes_min && later->oldest < time;
}

}  // namespace

Task<std::vector<metadata::DownloadedPartition>> find_overdue(const Context& context,
                                                              const metadata::Restore& restore) {
  const metadata::ImagePointer image = context.images->load();
  const Timestamp now_ms = context.clock->earliest_ms();
  std::vector<metadata::DownloadedPartition> overdue;
  for (const auto& [name, topic] : image->topics()) {
    if (restore_id_of(*topic) != restore.id) continue;
    const int64_t retention_ms = metadata::topic_config_int(
        effective_topic_config(*image, topic->config, context.config), metadata::topic_config::kRetentionMs);
    if (retention_ms < 0 || now_ms - restore.started_ms < retention_ms) continue;
    for (PartitionIndex index{0}; image->find_partition(name, index) != nullptr; index = index.next()) {
      const std::shared_ptr<replication::Partition> partition = context.partitions->find(topic->id, index);
      const auto is_overdue = [&, first_epoch = first_epoch_of(*topic)] {
        return has_new_records_before(*partition, first_epoch, now_ms - retention_ms, context.object_bytes);
      };
      if (partition == nullptr || !co_await context.when_cached(is_overdue)) continue;
      overdue.push_back({topic->id, index, partition->leader_epoch(), context.broker_epoch()});
      break;
    }
  }
  co_return overdue;
}

Task<Done> end_overdue_holds(const Context& context, Uuid restore) {
  const metadata::ImagePointer image = context.images->load();
  std::set<Uuid> topics;
  for (const BrokerId broker : image->alive_brokers()) {
    Completion<Result<Bytes>> answer = context.call(broker, Step::holds, encode_value(restore));
    const Result<Bytes> body = co_await answer;
    const Result<DownloadProgress> progress = body ? decode_value<DownloadProgress>(body->view()) : body.error();
    if (!progress) continue;
    for (const metadata::DownloadedPartition& one : progress->done) topics.insert(one.topic);
  }
  for (const Uuid& id : topics) {
    Task<Status> ending = context.change({metadata::EndHold{id}});
    const Status ended = co_await ending;
    if (const metadata::TopicImage* const topic = image->find_topic(id); ended && topic != nullptr)
      kLog.info("retention applies to a restored topic, because its new records have expired",
                {{"topic", topic->name}});
  }
  co_return {};
}

}  // namespace millrace::backup
