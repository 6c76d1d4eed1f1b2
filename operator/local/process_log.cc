#include "operator/local/process_log.h"

#include <algorithm>
#include <array>
#include <span>
#include <vector>

namespace millrace::local {

namespace {

constexpr size_t kCopyBytes = 256u << 10;

// Also copies what the process writes meanwhile. `bytes_max` limits the total, because the process may write faster.
Status keep_end(io::FileSystem& fs, const io::File& log, uint64_t from, uint64_t bytes_max, const std::string& path) {
  TRY_ASSIGN(const auto former, fs.open(path, io::OpenMode::create));
  TRY(former->truncate(0));
  std::vector<std::byte> piece(kCopyBytes);
  for (uint64_t copied = 0; copied < bytes_max;) {
    TRY_ASSIGN(const size_t read, log.read_at(from + copied, piece));
    if (read == 0) break;
    const std::array<BytesView, 1> pieces{BytesView(piece).first(read)};
    TRY(former->write_at(copied, pieces));
    copied += read;
  }
  return ok();
}

std::string last_bytes(io::FileSystem& fs, const std::string& path, size_t bytes_max) {
  const Result<std::unique_ptr<io::File>> file = fs.open(path, io::OpenMode::read);
  if (!file) return {};
  const Result<uint64_t> size = (*file)->size();
  if (!size) return {};
  std::string text(std::min<uint64_t>(*size, bytes_max), '\0');
  const Result<size_t> read = (*file)->read_at(*size - text.size(), std::as_writable_bytes(std::span(text)));
  text.resize(read ? *read : 0);
  return text;
}

}  // namespace

std::string former_log(const std::string& path) { return path + ".1"; }

Status bound_process_log(io::FileSystem& fs, const std::string& path, uint64_t bytes_max) {
  const Result<std::unique_ptr<io::File>> log = fs.open(path, io::OpenMode::read_write);
  if (!log) return log.error().code == Errc::not_found ? ok() : Status(log.error());
  TRY_ASSIGN(const uint64_t size, (*log)->size());
  if (size <= bytes_max) return ok();
  Status kept = keep_end(fs, **log, size - bytes_max, 2 * bytes_max, former_log(path));
  TRY((*log)->truncate(0));
  return kept;
}

std::string end_of_process_log(io::FileSystem& fs, const std::string& path, size_t bytes_max) {
  std::string end = last_bytes(fs, path, bytes_max);
  if (end.size() < bytes_max) end.insert(0, last_bytes(fs, former_log(path), bytes_max - end.size()));
  const size_t line = end.size() < bytes_max ? 0 : end.find('\n') + 1;
  return line < end.size() ? end.substr(line) : end;
}

}  // namespace millrace::local
