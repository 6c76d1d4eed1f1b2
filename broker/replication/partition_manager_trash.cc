// PartitionManager: the logs of deleted topics that can be undeleted.
#include <algorithm>

#include "broker/base/strings.h"
#include "broker/metadata/image/recovery.h"
#include "broker/replication/logger.h"
#include "broker/replication/partition_manager_state.h"
#include "broker/storage/disk/text_lines.h"

namespace millrace::replication {

namespace {

constexpr std::string_view kTrashSuffix = "-trash";

std::optional<TrashedLog> parse_trashed(std::string_view name) {
  if (!name.ends_with(kTrashSuffix)) return std::nullopt;
  const std::vector<std::string_view> fields = split(name.substr(0, name.size() - kTrashSuffix.size()), '.');
  if (fields.size() != 4) return std::nullopt;
  const TrashedLog log{Uuid::parse(fields[0]).value_or(Uuid()),
                       PartitionIndex{storage::parse_number<int32_t>(fields[1]).value_or(0)},
                       Offset{storage::parse_number<int64_t>(fields[2]).value_or(0)},
                       Offset{storage::parse_number<int64_t>(fields[3]).value_or(0)}};
  return log.directory_name() == name ? std::optional(log) : std::nullopt;
}

}  // namespace

std::string TrashedLog::directory_name() const {
  return topic.to_string() + "." + std::to_string(partition.value()) + "." + std::to_string(log_start.value()) + "." +
         std::to_string(recovery_point.value()) + std::string(kTrashSuffix);
}

// Also takes the logs of topics that were deleted while the broker was down, and adds them to `vacated`.
Status PartitionManager::State::load_trash(storage::OffsetCheckpoint& log_starts,
                                           storage::OffsetCheckpoint& recovery_points,
                                           std::set<TopicPartition>& vacated) {
  std::set<std::string_view> names;
  for (const auto& each : recovery_of(*image).trash) names.insert(each.second->name);
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> entries, options.fs->list(options.dir->path()));
  for (const io::DirectoryEntry& entry : entries) {
    if (const std::optional<TrashedLog> log = parse_trashed(entry.name))
      trashed.insert({{log->topic, log->partition}, *log});
    const std::optional<storage::PartitionDirectory> live = storage::parse_partition_directory(entry.name);
    if (!entry.is_directory || !live || !names.contains(live->topic)) continue;
    const TopicPartition id{live->topic, live->partition};
    const std::pair key(id.topic, id.partition);
    const std::optional<Uuid> topic = storage::read_topic_id(*options.fs, path_of(id)).value_or(std::nullopt);
    if (topic && keep_in_trash(id, {*topic, id.partition, log_starts[key], recovery_points[key]})) vacated.insert(id);
  }
  purge_trash();
  return ok();
}

bool PartitionManager::State::keep_in_trash(const TopicPartition& id, const TrashedLog& log) {
  if (find_trashed(*image, log.topic) == nullptr) return false;
  const Status renamed =
      options.dir->reserve().files().rename(path_of(id), io::join_path(options.dir->path(), log.directory_name()));
  if (renamed) {
    trashed.insert_or_assign({log.topic, log.partition}, log);
    kLog.info("partition moved to the trash", {{"topic", id.topic}, {"partition", id.partition}});
  } else if (renamed.error().code != Errc::not_found) {
    kLog.error("could not move the log of a deleted partition to the trash",
               {{"topic", id.topic}, {"partition", id.partition}, {"error", renamed.error().to_string()}});
  }
  return renamed.has_value();
}

Status PartitionManager::State::take_from_trash(Opening& opening) {
  for (auto [each, end] = predecessors.equal_range(opening.topic_id); each != end; ++each) {
    const auto found = trashed.find({each->second, opening.id.partition});
    if (found == trashed.end()) continue;
    TRY_ASSIGN(const bool is_taken, options.fs->exists(path_of(opening.id)));
    if (is_taken) {
      TRY_ASSIGN(const std::optional<Uuid> owner, storage::read_topic_id(*options.fs, path_of(opening.id)));
      if (owner == opening.topic_id) return ok();
      TRY(set_aside({storage::partition_directory_name(opening.id.topic, opening.id.partition), opening.id.topic,
                     opening.id.partition}));
    }
    const std::string from = io::join_path(options.dir->path(), found->second.directory_name());
    TRY_ASSIGN(const bool exists, options.fs->exists(from));
    if (!exists) continue;  // a user has removed it
    TRY(storage::write_topic_id(*options.fs, from, opening.topic_id));
    TRY(options.fs->rename(from, path_of(opening.id)));
    opening = {.id = opening.id,
               .topic_id = opening.topic_id,
               .config = opening.config,
               .state = opening.state,
               .was_left = true,
               .recovery_point = found->second.recovery_point,
               .log_start = found->second.log_start};
    trashed.erase(found);
    return ok();
  }
  return ok();
}

void PartitionManager::State::purge_trash() {
  std::multimap<LeaderEpoch, const metadata::TrashedTopic*, std::greater<>> undeleted;
  for (const auto& [id, topic] : recovery_of(*image).trash) {
    if (!topic->successor.is_zero()) undeleted.emplace(topic->last_epoch, topic.get());
  }
  predecessors.clear();
  for (const auto& each : undeleted) predecessors.emplace(each.second->successor, each.second->id);

  std::vector<std::string> paths;
  std::erase_if(trashed, [&](const auto& each) {
    if (find_trashed(*image, each.second.topic) != nullptr) return false;
    paths.push_back(io::join_path(options.dir->path(), each.second.directory_name()));
    return true;
  });
  if (!paths.empty()) remove_later(std::move(paths), 0);
}

}  // namespace millrace::replication
