#include "broker/storage/disk/bad_blocks.h"

#include <algorithm>
#include <array>
#include <vector>

namespace millrace::storage {

Result<uint64_t> clear_bad_blocks(io::FileSystem& fs, const std::string& path) {
  constexpr size_t kBlockBytes = 4096;                  // A write of a whole page does not read it first.
  constexpr uint64_t kBadBytesMax = 256 * kBlockBytes;  // More errors mean that the whole disk fails.
  TRY_ASSIGN(const std::unique_ptr<io::File> file, fs.open(path, io::OpenMode::read_write));
  TRY_ASSIGN(const uint64_t size, file->size());
  std::array<std::byte, kBlockBytes> block{};
  std::vector<uint64_t> bad;
  for (uint64_t at = 0; at < size; at += kBlockBytes) {
    Result<size_t> read = file->read_at(at, block);
    if (read) continue;
    if (read.error().code != Errc::io || bad.size() * kBlockBytes == kBadBytesMax) return std::move(read).error();
    bad.push_back(at);
  }
  block = {};
  uint64_t cleared = 0;
  for (const uint64_t at : bad) {
    const std::array<BytesView, 1> zeros{BytesView(block).first(std::min<uint64_t>(kBlockBytes, size - at))};
    TRY(file->write_at(at, zeros));
    cleared += zeros[0].size();
  }
  if (cleared != 0) TRY(file->flush());
  return cleared;
}

}  // namespace millrace::storage
