#include "broker/storage/disk/log_dir.h"

#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/base/strings.h"
#include "broker/storage/disk/text_lines.h"
#include "broker/storage/logger.h"

namespace millrace::storage {

namespace {

constexpr std::string_view kMetaName = "meta.properties", kLockName = ".lock", kCleanName = ".kafka_cleanshutdown",
                           kRunningName = ".millrace_running", kReserveName = ".millrace_reserve",
                           kRecoveryPointsName = "recovery-point-offset-checkpoint",
                           kLogStartsName = "log-start-offset-checkpoint",
                           kCleanerOffsetsName = "cleaner-offset-checkpoint",
                           kHighWatermarksName = "replication-offset-checkpoint", kDeletedDirectorySuffix = "-delete",
                           kMetadataLogName = "__cluster_metadata-0";

std::string format_meta(const MetaProperties& meta) {
  return "version=1\ncluster.id=" + meta.cluster_id + "\nnode.id=" + std::to_string(meta.node.value()) +
         "\ndirectory.id=" + meta.directory_id.to_string() + "\n";
}

// Kafka's JSON format. Any other content, such as an empty marker, stands for an unknown epoch.
constexpr std::string_view kCleanBegin = "{\"version\":0,\"brokerEpoch\":", kCleanEnd = "}";

std::string format_clean_marker(int64_t epoch) {
  return std::string(kCleanBegin) + std::to_string(epoch) + std::string(kCleanEnd);
}

int64_t parse_clean_marker(std::string text) {
  std::erase_if(text, [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; });
  std::string_view rest = text;
  if (!rest.starts_with(kCleanBegin) || !rest.ends_with(kCleanEnd)) return -1;
  rest.remove_prefix(kCleanBegin.size());
  rest.remove_suffix(kCleanEnd.size());
  const auto epoch = parse_number<int64_t>(rest);
  return epoch && *epoch >= 0 ? *epoch : -1;
}

// The marker of a running broker: {"version":0,"bootId":"<boot>/<mount>","brokerEpoch":<epoch>}.
std::string running_marker_begin(std::string_view boot_id) {
  return "{\"version\":0,\"bootId\":\"" + std::string(boot_id) + "\",\"brokerEpoch\":";
}

// Returns nothing if the marker was written before the last boot or mount, or cannot be parsed.
std::optional<int64_t> parse_running_marker(std::string_view text, std::string_view boot_id) {
  const std::string begin = running_marker_begin(boot_id);
  if (boot_id.empty() || !text.starts_with(begin) || !text.ends_with(kCleanEnd)) return std::nullopt;
  text.remove_prefix(begin.size());
  text.remove_suffix(kCleanEnd.size());
  const auto epoch = parse_number<int64_t>(text);
  return epoch && *epoch >= 0 ? std::optional(*epoch) : std::nullopt;
}

std::string_view trimmed(std::string_view text) { return trim_end(trim_start(text, " "), " \r"); }

Result<MetaProperties> parse_meta(std::string_view text, const std::string& path) {
  MetaProperties meta;
  bool has_node = false;
  for (const std::string_view line : split_text(text, '\n')) {
    if (line.starts_with('#')) continue;
    const size_t equals = line.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string_view key = trimmed(line.substr(0, equals)), value = trimmed(line.substr(equals + 1));
    if (key == "version" && value != "1") {
      return Error{Errc::malformed, path + " has version " + std::string(value) + ", but only version 1 is supported"};
    }
    if (key == "cluster.id") meta.cluster_id = value;
    if (key == "node.id") {
      const auto node = parse_number<int32_t>(value);
      if (!node) return Error{Errc::malformed, path + ": node.id is " + std::string(value)};
      meta.node = BrokerId(*node);
      has_node = true;
    }
    if (key == "directory.id") {
      const auto id = Uuid::parse(value);
      if (!id) return Error{Errc::malformed, path + ": directory.id is " + std::string(value)};
      meta.directory_id = *id;
    }
  }
  if (meta.cluster_id.empty() || !has_node) {
    return Error{Errc::malformed, path + " lacks cluster.id or node.id; restore the file, or use an empty directory"};
  }
  return meta;
}

Error with_remedy(Error error, const std::string& path, std::string_view remedy) {
  error.context = "data directory " + path + " " + std::string(remedy) + " (" + error.context + ")";
  return error;
}

}  // namespace

Result<std::optional<MetaProperties>> LogDir::read_meta(io::FileSystem& fs, const std::string& path) {
  const std::string file = io::join_path(path, kMetaName);
  auto text = io::read_small_file(fs, file);
  if (!text && text.error().code == Errc::not_found) return std::optional<MetaProperties>();
  TRY(text);
  TRY_ASSIGN(MetaProperties meta, parse_meta(*text, file));
  return std::optional(std::move(meta));
}

Status LogDir::load_or_create_meta(io::Random& random, const LogDirOptions& options) {
  TRY_ASSIGN(auto found, read_meta(fs_, path_));
  if (found) {
    if (!options.cluster_id.empty() && found->cluster_id != options.cluster_id) {
      return Error{Errc::cluster_mismatch, "data directory " + path_ + " holds data of cluster " + found->cluster_id +
                                               ", but this broker belongs to cluster " + options.cluster_id +
                                               "; to keep the data, give the broker the id of that cluster"};
    }
    if (found->node != options.node) {
      return Error{Errc::cluster_mismatch, "data directory " + path_ + " holds data of node " +
                                               std::to_string(found->node.value()) + ", but this broker is node " +
                                               std::to_string(options.node.value()) +
                                               "; set node.id to that id or use another directory"};
    }
  }
  const bool complete = found && !found->directory_id.is_zero();
  meta_ = found ? *std::move(found) : MetaProperties{options.cluster_id, options.node, {}};
  if (complete) return ok();
  if (meta_.cluster_id.empty()) meta_.cluster_id = random.uuid().to_string();
  if (meta_.directory_id.is_zero()) meta_.directory_id = random.uuid();
  return io::write_file_atomically(fs_, io::join_path(path_, kMetaName), format_meta(meta_));
}

Result<std::unique_ptr<LogDir>> LogDir::open(io::FileSystem& fs, io::Random& random, LogDirOptions options) {
  const std::string& path = options.path;
  constexpr std::string_view kMakeWritable = "cannot be written; make it writable for this user or choose another";
  if (auto made = fs.create_directories(path); !made) {
    if (made.error().code == Errc::permission_denied) return with_remedy(std::move(made).error(), path, kMakeWritable);
    return with_remedy(std::move(made).error(), path, "cannot be created");
  }
  auto lock = fs.lock(io::join_path(path, kLockName));
  if (!lock) {
    if (lock.error().code == Errc::permission_denied) return with_remedy(std::move(lock).error(), path, kMakeWritable);
    if (lock.error().code == Errc::in_use) {
      return with_remedy(std::move(lock).error(), path,
                         "is used by another running broker; stop that broker or choose another directory");
    }
    return with_remedy(std::move(lock).error(), path, "cannot be locked");
  }
  auto reserve = std::make_unique<DiskReserve>(fs, io::join_path(path, kReserveName), options.reserve_bytes);
  const std::string mount = fs.mount_id(path);
  std::string cache_id = options.boot_id.empty() || mount.empty() ? "" : options.boot_id + "/" + mount;
  std::unique_ptr<LogDir> dir(new LogDir(std::move(reserve), *std::move(lock), options, std::move(cache_id)));
  if (auto loaded = dir->load_or_create_meta(random, options); !loaded) {
    if (loaded.error().code == Errc::permission_denied) {
      return with_remedy(std::move(loaded).error(), path, kMakeWritable);
    }
    return std::move(loaded).error();
  }
  TRY(dir->look_for_use());
  TRY(dir->take_markers());
  return dir;
}

bool LogDir::is_in_use(io::FileSystem& fs, const std::string& path) {
  const std::string name = io::join_path(path, kLockName);
  const Result<bool> has_been_used = fs.exists(name);
  if (!has_been_used || !*has_been_used) return false;
  const auto lock = fs.lock(name);
  return !lock && lock.error().code == Errc::in_use;
}

// A broker writes recovery points before it serves, so any of these files shows that one has served.
Status LogDir::look_for_use() {
  TRY_ASSIGN(const auto entries, fs_.list(path_));
  has_served_ = std::any_of(entries.begin(), entries.end(), [](const io::DirectoryEntry& entry) {
    if (entry.is_directory) return entry.name != kMetadataLogName && parse_partition_directory(entry.name).has_value();
    return entry.name == kRecoveryPointsName || entry.name == kRunningName || entry.name == kCleanName;
  });
  return ok();
}

Status LogDir::take_markers() {
  const std::string marker = io::join_path(path_, kCleanName);
  const Result<std::string> text = io::read_small_file(fs_, marker);
  if (!text && text.error().code == Errc::not_found) {
    const Result<std::string> running = io::read_small_file(fs_, io::join_path(path_, kRunningName));
    if (!running && running.error().code == Errc::not_found) {
      had_failure_ = has_served_;
      return ok();
    }
    TRY(running);
    const std::optional<int64_t> epoch = parse_running_marker(*running, cache_id_);
    was_kept_ = epoch.has_value();
    last_epoch_ = epoch.value_or(-1);
    return ok();
  }
  TRY(text);
  was_clean_ = true;
  last_epoch_ = parse_clean_marker(*text);
  TRY(fs_.remove(marker));
  // Makes the removal durable before anything is written. Otherwise a start after a power loss could find the marker.
  return fs_.flush_directory(path_);
}

Result<std::vector<PartitionDirectory>> LogDir::list_partitions() const {
  TRY_ASSIGN(const auto entries, fs_.list(path_));
  std::vector<PartitionDirectory> found;
  for (const io::DirectoryEntry& entry : entries) {
    if (!entry.is_directory) continue;
    if (auto partition = parse_partition_directory(entry.name)) found.push_back(*std::move(partition));
  }
  std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  return found;
}

Result<std::vector<std::string>> LogDir::list_deleted() const {
  TRY_ASSIGN(const auto entries, fs_.list(path_));
  std::vector<std::string> paths;
  for (const io::DirectoryEntry& entry : entries) {
    if (entry.is_directory && entry.name.ends_with(kDeletedDirectorySuffix)) {
      paths.push_back(io::join_path(path_, entry.name));
    }
  }
  return paths;
}

Result<OffsetCheckpoint> LogDir::read_checkpoint(std::string_view name) const {
  const std::string path = io::join_path(path_, name);
  auto text = io::read_small_file(fs_, path);
  if (!text && text.error().code == Errc::not_found) return OffsetCheckpoint();
  TRY(text);
  auto parsed = parse_offset_checkpoint(*text);
  if (parsed) return parsed;
  kLog.error("ignoring an invalid checkpoint", {{"path", path}, {"reason", parsed.error().context}});
  return OffsetCheckpoint();
}

Result<OffsetCheckpoint> LogDir::read_recovery_points() const { return read_checkpoint(kRecoveryPointsName); }
Result<OffsetCheckpoint> LogDir::read_log_starts() const { return read_checkpoint(kLogStartsName); }

Status LogDir::write_recovery_points(const OffsetCheckpoint& offsets) const {
  return io::write_file_atomically(fs_, io::join_path(path_, kRecoveryPointsName), format_offset_checkpoint(offsets));
}
Status LogDir::write_log_starts(const OffsetCheckpoint& offsets) const {
  return io::write_file_atomically(fs_, io::join_path(path_, kLogStartsName), format_offset_checkpoint(offsets));
}

Result<OffsetCheckpoint> LogDir::read_high_watermarks() const { return read_checkpoint(kHighWatermarksName); }

Status LogDir::write_high_watermarks(const OffsetCheckpoint& offsets) const {
  return io::write_file_atomically(fs_, io::join_path(path_, kHighWatermarksName), format_offset_checkpoint(offsets));
}

Result<OffsetCheckpoint> LogDir::read_cleaner_offsets() const { return read_checkpoint(kCleanerOffsetsName); }
Status LogDir::write_cleaner_offsets(const OffsetCheckpoint& offsets) const {
  return io::write_file_atomically(fs_, io::join_path(path_, kCleanerOffsetsName), format_offset_checkpoint(offsets));
}

Status LogDir::mark_running(int64_t epoch) const {
  if (has_failure_ || epoch < 0) return ok();
  TRY(io::write_file_atomically(fs_, io::join_path(path_, kRunningName),
                                running_marker_begin(cache_id_) + std::to_string(epoch) + std::string(kCleanEnd)));
  if (has_failure_) distrust();  // A flush has failed meanwhile.
  return ok();
}

void LogDir::distrust() const {
  has_failure_ = true;
  const Status removed = fs_.remove(io::join_path(path_, kRunningName));
  if (removed || removed.error().code == Errc::not_found) return;
  kLog.error(
      "could not record a disk failure: if the broker restarts before the machine does, it treats this directory as "
      "intact",
      {{"path", path_}, {"error", removed.error().to_string()}});
}

Status LogDir::mark_clean(int64_t epoch) const {
  return io::write_file_atomically(fs_, io::join_path(path_, kCleanName), format_clean_marker(epoch));
}

std::string partition_directory_name(std::string_view topic, PartitionIndex partition) {
  return std::string(topic) + "-" + std::to_string(partition.value());
}

std::optional<PartitionDirectory> parse_partition_directory(std::string_view name) {
  const size_t dash = name.rfind('-');
  if (dash == std::string_view::npos || dash == 0) return std::nullopt;
  const auto partition = parse_number<int32_t>(name.substr(dash + 1));
  if (!partition || *partition < 0) return std::nullopt;
  return PartitionDirectory{std::string(name), std::string(name.substr(0, dash)), PartitionIndex(*partition)};
}

}  // namespace millrace::storage
