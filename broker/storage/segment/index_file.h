#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/storage/segment/segment_file.h"

namespace millrace::storage {

// A file of fixed-size entries in ascending order, the base class of both indexes. Collects new entries in memory and
// writes them together. A search reads only the few blocks that it needs. An idle index holds no descriptor and no
// entries.
class IndexFile {
 public:
  static constexpr size_t kPendingEntriesMax = 64;

  IndexFile(const SegmentPlace& place, Offset base, std::string_view suffix, size_t entry_bytes)
      : file_(place, base, suffix), entry_bytes_(static_cast<uint32_t>(entry_bytes)) {}

  // Number of entries, including pending ones. The first call reads the file's size. A missing file has no entries; a
  // partial entry at the end does not count.
  Result<uint64_t> count();
  // Returns the number of leading entries for which `before` is true. `before` must hold for a prefix of the entries.
  Result<uint64_t> partition_point(const std::function<bool(const std::byte*)>& before);
  Status read(uint64_t index, std::byte* into);

  // Fails only if kPendingEntriesMax entries are pending and cannot be written. They stay pending, and the next call
  // tries again.
  Status append(BytesView entry);
  Status write_pending();
  Status truncate(uint64_t count);

  // The file, if it exists, for a flush.
  Result<std::shared_ptr<io::File>> open() const { return file_.open(); }
  void close() const { file_.close(); }
  std::string path() const { return file_.path(); }
  bool has_pending() const { return !pending_.empty(); }

 private:
  SegmentFile file_;
  const uint32_t entry_bytes_;
  bool counted_ = false;
  uint64_t written_ = 0;  // entries in the file
  uint64_t found_ = 0;    // by the last search
  std::vector<std::byte> pending_;
};

}  // namespace millrace::storage
