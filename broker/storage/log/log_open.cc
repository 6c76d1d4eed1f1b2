#include <algorithm>
#include <utility>

#include "broker/io/cached_reads.h"
#include "broker/storage/disk/text_lines.h"
#include "broker/storage/log/log_state.h"
#include "broker/storage/logger.h"

namespace millrace::storage {

namespace {

// Space taken from the reserve at once for the small files of a log that is being opened on a full disk. Large enough
// that a large log is rarely read twice.
constexpr uint64_t kOpenBytes = 256 << 10;

// An empty file topic_id.<id> names the topic of the log's records. After a power loss, a directory's names survive in
// the order of their creation, but file contents may be lost. So if there are records, this name exists, even if
// partition.metadata is empty.
constexpr std::string_view kMarkerPrefix = "topic_id.";
// The empty file copy_id.<id> is created before that name, so a log that has only the latter is of another copy.
constexpr std::string_view kCopyPrefix = "copy_id.";

// Kafka's format of partition.metadata.
std::string format_metadata(const Uuid& topic_id) { return "version: 0\ntopic_id: " + topic_id.to_string(); }

std::optional<Uuid> parse_metadata(std::string_view text) {
  for (const std::string_view line : split_text(text, '\n')) {
    constexpr std::string_view kKey = "topic_id: ";
    if (!line.starts_with(kKey)) continue;
    const auto id = Uuid::parse(line.substr(kKey.size()));
    if (id) return *id;
  }
  return std::nullopt;
}

Result<std::optional<Uuid>> find_marker(io::FileSystem& fs, const std::string& directory) {
  TRY_ASSIGN(const auto entries, fs.list(directory));
  for (const io::DirectoryEntry& entry : entries) {
    if (!entry.name.starts_with(kMarkerPrefix)) continue;
    if (const auto id = Uuid::parse(std::string_view(entry.name).substr(kMarkerPrefix.size()))) {
      return std::optional<Uuid>(*id);
    }
  }
  return std::optional<Uuid>();
}

Status write_small_file(io::FileSystem& fs, const std::string& path, std::string_view content) {
  TRY_ASSIGN(const auto file, fs.open(path, io::OpenMode::create));
  TRY(file->truncate(0));
  const std::array<BytesView, 1> pieces{as_bytes(content)};
  return file->write_at(0, pieces);
}

std::string copy_marker(const std::string& directory, const Uuid& copy_id) {
  return io::join_path(directory, std::string(kCopyPrefix) + copy_id.to_string());
}

}  // namespace

Result<bool> has_copy_id(io::FileSystem& fs, const std::string& directory, const Uuid& copy_id) {
  return fs.exists(copy_marker(directory, copy_id));
}

Result<std::optional<Uuid>> read_topic_id(io::FileSystem& fs, const std::string& directory) {
  const io::WaitsForDisk waits;
  const auto text = io::read_small_file(fs, io::join_path(directory, kMetadataName));
  if (!text && text.error().code != Errc::not_found) return text.error();
  if (const auto id = text ? parse_metadata(*text) : std::nullopt) return id;
  return find_marker(fs, directory);
}

Status write_topic_id(io::FileSystem& fs, const std::string& directory, const Uuid& id) {
  const auto marker = [&](const Uuid& of) {
    return io::join_path(directory, std::string(kMarkerPrefix) + of.to_string());
  };
  TRY_ASSIGN(const std::optional<Uuid> former, find_marker(fs, directory));
  if (former && *former != id) TRY(fs.rename(marker(*former), marker(id)));
  return io::write_file_atomically(fs, io::join_path(directory, kMetadataName), format_metadata(id));
}

Status Log::State::create_or_check_directory() {
  TRY_ASSIGN(const bool present, fs.exists(options.directory));
  if (!present) {
    TRY(fs.create_directories(options.directory));
    parent_flushed = false;
    ++names;
  }
  if (options.topic_id.is_zero()) return ok();
  const std::string path = metadata_path();
  auto text = io::read_small_file(fs, path);
  if (!text && text.error().code != Errc::not_found) return std::move(text).error();
  auto id = text ? parse_metadata(*text) : std::nullopt;
  const bool is_written = id.has_value();
  if (!id && present) {
    TRY_ASSIGN(id, find_marker(fs, options.directory));
  }
  if (id && *id != options.topic_id) {
    return Error{Errc::cluster_mismatch, path + " names topic id " + id->to_string() + ", not " +
                                             options.topic_id.to_string() + " of topic " + options.topic};
  }
  // A discarded copy never returns, even if this broker was down when it was deleted. Its topic ID is the same.
  if (!options.copy_id.is_zero()) {
    const std::string copy = copy_marker(options.directory, options.copy_id);
    TRY_ASSIGN(const bool is_same_copy, fs.exists(copy));
    if (id && !is_same_copy)
      return Error{Errc::cluster_mismatch, options.directory + " belongs to an earlier copy of topic " + options.topic};
    if (!is_same_copy) TRY(fs.open(copy, io::OpenMode::create));
  }
  if (is_written) return ok();
  ++names;  // absent, or lost in a power cut before its first flush
  TRY(fs.open(io::join_path(options.directory, std::string(kMarkerPrefix) + options.topic_id.to_string()),
              io::OpenMode::create));
  return write_small_file(fs, path, format_metadata(options.topic_id));
}

// Cleans up after an interrupted deletion or compaction: takes over complete files and removes the others.
Status Log::State::remove_leftovers(const std::vector<io::DirectoryEntry>& entries) {
  TRY(finish_swaps(entries));
  for (const io::DirectoryEntry& entry : entries) {
    const std::string_view name = entry.name;
    if (entry.is_directory || parse_segment_name(name, kSwapLogSuffix)) continue;
    if (name.ends_with(kDeletedSuffix) || name.ends_with(kCleanedSuffix) || name.ends_with(kSwapSuffix) ||
        name.ends_with(".tmp")) {
      TRY(fs.remove(io::join_path(options.directory, name)));
      ++names;
    }
  }
  return ok();
}

Status Log::State::load_epochs() {
  auto text = io::read_small_file(fs, epochs_path());
  if (!text && text.error().code != Errc::not_found) return std::move(text).error();
  if (!text) return ok();
  auto parsed = LeaderEpochs::parse(*text);
  if (parsed) {
    epochs = *std::move(parsed);
    has_flushed_epochs = true;
    if (options.clean_shutdown) epochs_file->set_durable(*std::move(text));
    return ok();
  }
  // Rebuilds the checkpoint from the batches, because each batch has its epoch.
  kLog.warn("rebuilding an invalid leader epoch checkpoint from the log",
            {{"path", epochs_path()}, {"reason", parsed.error().context}});
  for (const auto& segment : segments) {
    TRY(segment->for_each_header(segment->base(), [&](const protocol::BatchHeader& header) {
      if (epochs.assign(header.leader_epoch, header.base_offset)) ++epochs_changes;
    }));
  }
  return ok();
}

Result<std::unique_ptr<Log>> Log::open(io::FileSystem& fs, LogOptions options) {
  const io::WaitsForDisk waits;
  return with_space(options.reserve, DiskReserve::Part::half, kOpenBytes, [&] { return State::open(fs, options); });
}

Result<std::unique_ptr<Log>> Log::State::open(io::FileSystem& fs, const LogOptions& options) {
  auto state = std::make_unique<State>(fs, options);
  TRY(state->create_or_check_directory());
  TRY_ASSIGN(std::vector<io::DirectoryEntry> entries, fs.list(state->options.directory));
  const bool has_leftovers = std::any_of(entries.begin(), entries.end(), [](const auto& entry) {
    const std::string_view name = entry.name;
    return name.ends_with(kDeletedSuffix) || name.ends_with(kCleanedSuffix) || name.ends_with(kSwapSuffix) ||
           name.ends_with(".tmp");
  });
  if (has_leftovers) {
    TRY(state->remove_leftovers(entries));
    TRY_ASSIGN(entries, fs.list(state->options.directory));
  }
  std::vector<Offset> bases;
  for (const io::DirectoryEntry& entry : entries) {
    if (const auto base = parse_segment_name(entry.name, kLogSuffix)) bases.push_back(*base);
    if (const auto at = parse_segment_name(entry.name, kSnapshotSuffix)) state->snapshots.push_back({.at = *at});
    if (const auto base = parse_segment_name(entry.name, kDamagedSuffix)) state->marked_damaged.push_back(*base);
  }
  std::sort(bases.begin(), bases.end());
  std::sort(state->snapshots.begin(), state->snapshots.end(),
            [](const State::Snapshot& a, const State::Snapshot& b) { return a.at < b.at; });
  TRY(state->load_tier_marker(entries, bases.empty() ? Offset{0} : bases.front()));
  TRY(state->open_segments(std::move(bases)));
  if (state->end() < options.written_to) TRY(state->report_loss());
  // The creation time of the last segment is unknown, so the time of its first record replaces it. If that record has
  // an old time, a start creates one more segment.
  if (Segment& last = state->active(); last.first_timestamp() >= 0) {
    last.set_created_ms(std::min(last.created_ms(), last.first_timestamp()));
  }
  state->end_at_last_retention = state->end();
  std::sort(state->marked_damaged.begin(), state->marked_damaged.end());
  std::unique_ptr<Log> log(new Log(std::move(state)));
  if (!log->first_marked()) log->note_repaired();
  return log;
}

Status Log::mark_damaged(io::FileSystem& fs, const std::string& directory, Offset base) {
  TRY(fs.open(segment_path(directory, base, kDamagedSuffix), io::OpenMode::create));
  return fs.flush_directory(directory);
}

std::optional<Offset> Log::first_marked() const {
  for (const Offset base : state_->marked_damaged) {
    const Offset at = std::max(base, state_->log_start);
    if (at < state_->end() && segment_start(at) <= base) return at;
  }
  return std::nullopt;
}

// A file that stays, or returns after a power loss, causes only another repair.
void Log::note_repaired() {
  for (const Offset base : std::exchange(state_->marked_damaged, {}))
    static_cast<void>(
        static_cast<bool>(state_->fs.remove(segment_path(state_->options.directory, base, kDamagedSuffix))));
}

}  // namespace millrace::storage
