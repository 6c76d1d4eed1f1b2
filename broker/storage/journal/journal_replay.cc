#include "broker/storage/journal/journal_replay.h"

#include <algorithm>
#include <array>

#include "broker/storage/segment/segment_file.h"

namespace millrace::storage {

JournalReplay::JournalReplay(io::FileSystem& fs, std::string data_directory) : directory_(std::move(data_directory)) {
  if (const Status loaded = load(fs); !loaded) failure_ = loaded.error();
}

Status JournalReplay::load(io::FileSystem& fs) {
  for (size_t i = 0; i < kJournalFiles; ++i) {
    const std::string path = journal_path(directory_, i);
    TRY_ASSIGN(const bool exists, fs.exists(path));
    if (!exists) continue;
    TRY_ASSIGN(const std::unique_ptr<io::File> file, fs.open(path, io::OpenMode::read));
    TRY_ASSIGN(const uint64_t size, file->size());
    if (size > kJournalFileBytesMax) return Error{Errc::malformed, path + " is too large to be a journal"};
    Bytes& content = files_.emplace_back(Bytes::uninitialized(size));
    TRY_ASSIGN(const size_t got, file->read_at(0, {content.mutable_data(), content.size()}));
    const Result<std::vector<JournalEntry>> entries = decode_journal(content.view().first(got));
    if (!entries) return Error{entries.error().code, path + ": " + entries.error().context};
    for (const JournalEntry& entry : *entries) logs_[entry.log][{entry.segment, entry.marker}].push_back(entry);
  }
  if (logs_.empty()) return ok();
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> present, fs.list(directory_));
  for (const io::DirectoryEntry& entry : present) {
    if (!entry.is_directory && logs_.contains(entry.name)) unreachable_.insert(io::join_path(directory_, entry.name));
  }
  return ok();
}

std::vector<std::string> JournalReplay::logs() const {
  std::vector<std::string> names;
  names.reserve(logs_.size());
  for (const auto& [name, segments] : logs_) names.emplace_back(name);
  return names;
}

Status JournalReplay::restore(io::FileSystem& fs, std::string_view log) const {
  const std::string directory = io::join_path(directory_, log);
  if (failure_) {
    const auto files = fs.list(directory);
    if (!files) return files.error().code == Errc::not_found ? ok() : files.error();
    const auto is_marker = [](const io::DirectoryEntry& file) { return file.name.ends_with(kJournalMarkerEnd); };
    return std::any_of(files->begin(), files->end(), is_marker) ? Error{Errc::io, failure_->context} : ok();
  }
  const auto found = logs_.find(log);
  if (found == logs_.end()) return ok();
  if (unreachable_.contains(directory)) {  // fails until its file system is mounted, or the link is removed
    TRY_ASSIGN(const std::vector<io::DirectoryEntry> present, fs.list(directory_));
    if (std::ranges::count(present, log, &io::DirectoryEntry::name) != 0) TRY(fs.list(directory));
  }
  for (const auto& [key, entries] : found->second) {
    TRY_ASSIGN(const bool is_marked, fs.exists(segment_path(directory, key.first, journal_marker_suffix(key.second))));
    if (!is_marked) continue;
    const auto file = fs.open(segment_path(directory, key.first, kLogSuffix), io::OpenMode::read_write);
    if (!file && file.error().code == Errc::not_found) continue;  // retention has removed it
    if (!file) return file.error();
    // Also writes what the file seems to have: after a failed flush, that may be only in the page cache.
    for (const JournalEntry& entry : entries) TRY((*file)->write_at(entry.position, std::array{entry.bytes}));
    TRY((*file)->flush());
  }
  return ok();
}

Status remove_journal(io::FileSystem& fs, const std::string& data_directory) {
  for (size_t i = 0; i < kJournalFiles; ++i) {
    TRY_ASSIGN(const bool exists, fs.exists(journal_path(data_directory, i)));
    if (exists) TRY(fs.remove(journal_path(data_directory, i)));
  }
  return ok();
}

}  // namespace millrace::storage
