// PartitionManager: the logs of deleted topics that can be undeleted.
#include <algorithm>
#include <utility>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/metadata/image/mirrors.h"
#include "broker/metadata/image/recovery.h"
#include "broker/replication/logger.h"
#include "broker/replication/manager/partition_manager_state.h"
#include "broker/storage/segment/segment_file.h"

namespace millrace::replication {

namespace {

constexpr std::string_view kTrashSuffix = "-trash";

std::optional<TrashedLog> parse_trashed(std::string_view name) {
  if (!name.ends_with(kTrashSuffix)) return std::nullopt;
  const std::vector<std::string_view> fields = split(name.substr(0, name.size() - kTrashSuffix.size()), '.');
  if (fields.size() != 4) return std::nullopt;
  const TrashedLog log{
      Uuid::parse(fields[0]).value_or(Uuid()), PartitionIndex{parse_number<int32_t>(fields[1]).value_or(0)},
      Offset{parse_number<int64_t>(fields[2]).value_or(0)}, Offset{parse_number<int64_t>(fields[3]).value_or(0)}};
  return log.directory_name() == name ? std::optional(log) : std::nullopt;
}

Result<bool> has_log_of(io::FileSystem& fs, const std::string& directory, const Uuid& topic) {
  TRY_ASSIGN(const bool exists, fs.exists(directory));
  if (!exists) return false;
  TRY_ASSIGN(const std::optional<Uuid> owner, storage::read_topic_id(fs, directory));
  return owner == topic;
}

// Flushes the records of a closed log. Recovery rebuilds its other files.
Status flush_records(io::FileSystem& fs, const std::string& directory) {
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> entries, fs.list(directory));
  bool has_records = false;
  for (const io::DirectoryEntry& entry : entries) {
    if (!entry.name.ends_with(storage::kLogSuffix)) continue;
    TRY_ASSIGN(const std::unique_ptr<io::File> file,
               fs.open(io::join_path(directory, entry.name), io::OpenMode::read_write));
    TRY_ASSIGN(const uint64_t size, file->size());
    if (size == 0) continue;
    has_records = true;
    TRY(file->flush());
  }
  if (!has_records) return ok();
  TRY(fs.flush_directory(directory));
  return fs.flush_directory(io::parent_path(directory));
}

}  // namespace

std::string TrashedLog::directory_name() const {
  return topic.to_string() + "." + std::to_string(partition.value()) + "." + std::to_string(log_start.value()) + "." +
         std::to_string(recovery_point.value()) + std::string(kTrashSuffix);
}

Status PartitionManager::State::load_trash() {
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> entries, options.fs->list(options.dir->path()));
  for (const io::DirectoryEntry& entry : entries) {
    if (const std::optional<TrashedLog> log = parse_trashed(entry.name))
      trashed.insert({{log->topic, log->partition}, *log});
  }
  purge_trash();
  return ok();
}

Status PartitionManager::State::move_to_trash(const TopicPartition& id, const TrashedLog& log) {
  if (const Status replayed = replay_journal(storage::partition_directory_name(id.topic, id.partition)); !replayed) {
    kLog.warn("could not replay the journal for a deleted log; it may lack its last records if it is undeleted",
              {{"topic", id.topic}, {"partition", id.partition}, {"error", replayed.error().to_string()}});
  }
  const std::string path = io::join_path(options.dir->path(), log.directory_name());
  TRY(options.dir->reserve().files().rename(path_of(id), path));
  trashed.insert_or_assign({log.topic, log.partition}, log);
  kLog.info("partition moved to the trash", {{"topic", id.topic}, {"partition", id.partition}});
  // Logs in the trash are not replicated, so nothing would bring back the records that a power loss takes from one.
  options.background->post([this, path] {
    if (stopping) return;
    const Status flushed = flush_records(*options.fs, path);
    if (flushed || flushed.error().code == Errc::not_found) return;  // The log may have left the trash already.
    kLog.warn("could not flush a log in the trash", {{"path", path}, {"error", flushed.error().to_string()}});
  });
  return ok();
}

std::vector<Status> PartitionManager::State::prepare(std::vector<Opening>& openings) {
  for (Opening& opening : openings) {
    if (unremoved.contains(opening.id)) start_over(opening);
  }
  for (const auto& [id, log] : std::exchange(unremoved, {})) is_logged(remove_log(id, log));

  std::vector<Status> taken(openings.size(), ok());
  std::map<size_t, TrashedLog> claimed;
  for (size_t i = 0; i < openings.size(); ++i) {
    Result<std::optional<TrashedLog>> log = claim_from_trash(openings[i]);
    if (!log) taken[i] = log.error();
    if (const std::optional<TrashedLog> found = std::move(log).value_or(std::nullopt)) claimed.emplace(i, *found);
  }
  const auto is_outdated = [this](const Opening& opening) {
    return outdated.contains(opening.id) && !unremoved.contains(opening.id);
  };
  if (std::none_of(openings.begin(), openings.end(), is_outdated)) return taken;
  if (const Status renewed = renew_checkpoints(openings); !renewed) {
    for (size_t i = 0; i < openings.size(); ++i) {
      if (is_outdated(openings[i])) taken[i] = renewed;
    }
  }
  for (const auto& [i, log] : claimed) {
    const std::string from = io::join_path(options.dir->path(), log.directory_name());
    if (taken[i]) taken[i] = options.fs->rename(from, path_of(openings[i].id));
    if (taken[i]) {
      trashed.erase({log.topic, log.partition});
    } else {
      start_over(openings[i]);  // the log may leave the trash before the next attempt
    }
  }
  return taken;
}

// Finds the partition's log in the trash, and prepares everything for its rename.
Result<std::optional<TrashedLog>> PartitionManager::State::claim_from_trash(Opening& opening) {
  TRY(check_removed(opening.id));
  for (auto [each, end] = predecessors.equal_range(opening.topic_id); each != end; ++each) {
    TRY_ASSIGN(const bool is_restored, has_log_of(*options.fs, path_of(opening.id), opening.topic_id));
    if (is_restored) break;
    const auto found = trashed.find({each->second, opening.id.partition});
    if (found == trashed.end()) {
      // After a disk error, the log may still have its old name. Under the same name, opening it moves it to the trash.
      const metadata::TrashedTopic* const deleted = find_trashed(*image, each->second);
      if (deleted == nullptr || deleted->name == opening.id.topic) continue;
      TRY(check_removed({deleted->name, opening.id.partition}));
      const std::string former = path_of({deleted->name, opening.id.partition});
      TRY_ASSIGN(const bool is_left, has_log_of(*options.fs, former, deleted->id));
      if (is_left) return Error{Errc::io, former + " has not moved to the trash yet"};
      continue;
    }
    const std::string from = io::join_path(options.dir->path(), found->second.directory_name());
    // A broker that was down can still have the log of an earlier topic, whose ID a mirror's source has chosen again.
    const metadata::TopicImage* const topic = image->find_topic(opening.topic_id);
    if (const Uuid copy_id = topic == nullptr ? Uuid() : copy_id_of(*topic, each->second); !copy_id.is_zero()) {
      TRY_ASSIGN(const bool is_same_copy, storage::has_copy_id(*options.fs, from, copy_id));
      if (!is_same_copy) continue;
    }
    TRY_ASSIGN(const bool is_taken, options.fs->exists(path_of(opening.id)));
    if (is_taken) TRY(vacate(opening));
    TRY_ASSIGN(const bool exists, options.fs->exists(from));
    if (!exists) continue;  // a user has removed it
    TRY(storage::write_topic_id(*options.fs, from, opening.topic_id));
    start_over(opening);  // the rename drops the offsets from the directory's name, so the checkpoints need them first
    opening.was_left = true;
    opening.clean = false;
    opening.was_trashed = true;
    opening.recovery_point = found->second.recovery_point;
    opening.log_start = found->second.log_start;
    return std::optional(found->second);
  }
  return std::optional<TrashedLog>();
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
