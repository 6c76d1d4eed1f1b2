#pragma once

#include <map>
#include <optional>
#include <set>

#include "broker/io/file_system.h"
#include "broker/storage/journal/journal_entry.h"

namespace millrace::storage {

// The journal that the previous process has left, in memory. Thread-safe.
class JournalReplay {
 public:
  JournalReplay(io::FileSystem& fs, std::string data_directory);

  // Set if the journal could not be read. restore() then fails for every log that may need it.
  const std::optional<Error>& failure() const { return failure_; }
  std::vector<std::string> logs() const;  // the names of the directories that have entries

  // Durably writes a log's entries to its segment files. Must succeed before the log is opened, and may be repeated.
  Status restore(io::FileSystem& fs, std::string_view log) const;

 private:
  using Segments = std::map<std::pair<Offset, uint64_t>, std::vector<JournalEntry>>;  // by base offset and marker

  Status load(io::FileSystem& fs);

  std::optional<Error> failure_;
  std::string directory_;
  std::vector<Bytes> files_;
  std::map<std::string_view, Segments> logs_;  // points into files_
  std::set<std::string> unreachable_;          // paths of logs that are no directories, such as dangling symbolic links
};

// Call once no log needs the journal.
Status remove_journal(io::FileSystem& fs, const std::string& data_directory);

}  // namespace millrace::storage
