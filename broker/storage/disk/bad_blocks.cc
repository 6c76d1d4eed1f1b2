#include "broker/storage/disk/bad_blocks.h"

#include <algorithm>
#include <array>
#include <vector>

namespace millrace::storage {
namespace {

constexpr size_t kDiskBlockBytes = 4096;  // A write of a whole page does not read it first.
constexpr size_t kBadBlocksMax = 256;

}  // namespace

Result<std::vector<uint64_t>> find_bad_blocks(io::FileSystem& fs, const std::string& path) {
  TRY_ASSIGN(const std::unique_ptr<io::File> file, fs.open(path, io::OpenMode::read));
  TRY_ASSIGN(const uint64_t size, file->size());
  std::array<std::byte, kDiskBlockBytes> block{};
  std::vector<uint64_t> bad;
  for (uint64_t at = 0; at < size; at += kDiskBlockBytes) {
    Result<size_t> read = file->read_at(at, block);
    if (read) continue;
    if (read.error().code != Errc::io || bad.size() == kBadBlocksMax) return std::move(read).error();
    bad.push_back(at);
  }
  return bad;
}

Status clear_blocks(io::FileSystem& fs, const std::string& path, const std::vector<uint64_t>& blocks) {
  TRY_ASSIGN(const std::unique_ptr<io::File> file, fs.open(path, io::OpenMode::read_write));
  TRY_ASSIGN(const uint64_t size, file->size());
  const std::array<std::byte, kDiskBlockBytes> block{};
  for (const uint64_t at : blocks) {
    const std::array<BytesView, 1> zeros{BytesView(block).first(std::min<uint64_t>(kDiskBlockBytes, size - at))};
    TRY(file->write_at(at, zeros));
  }
  return file->flush();
}

}  // namespace millrace::storage
