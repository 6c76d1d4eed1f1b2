#include "broker/raft/node/tail_rewrite.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "broker/storage/batch/batch_scanner.h"
#include "broker/storage/segment/segment_file.h"

namespace millrace::raft {
namespace {

using storage::BatchScanner;

Status rewrite_segment(io::FileSystem& fs, const std::string& path, Offset base, Offset proven) {
  TRY_ASSIGN(const std::unique_ptr<io::File> file, fs.open(path, io::OpenMode::read_write));
  TRY_ASSIGN(const uint64_t size, file->size());
  BatchScanner scanner(*file, 0, size, base, BatchScanner::kLargeChunkBytes);
  for (;;) {
    TRY_ASSIGN(const BatchScanner::Found found, scanner.next(storage::Verify::header));
    if (found != BatchScanner::Found::batch) return ok();  // the log will be cut at the damage
    if (scanner.header().base_offset >= proven) TRY(storage::rewrite_batch(*file, scanner));
  }
}

}  // namespace

Status rewrite_tail(io::FileSystem& fs, const std::string& directory, Offset proven) {
  TRY_ASSIGN(const std::vector<io::DirectoryEntry> entries, fs.list(directory));
  std::vector<std::pair<Offset, std::string>> segments;
  for (const io::DirectoryEntry& entry : entries) {
    const auto base = storage::parse_segment_name(entry.name, storage::kLogSuffix);
    if (base) segments.emplace_back(*base, io::join_path(directory, entry.name));
  }
  std::sort(segments.begin(), segments.end());
  for (size_t i = 0; i < segments.size(); ++i) {
    const bool is_proven = i + 1 < segments.size() && segments[i + 1].first <= proven;
    if (!is_proven) TRY(rewrite_segment(fs, segments[i].second, segments[i].first, proven));
  }
  return ok();
}

}  // namespace millrace::raft
