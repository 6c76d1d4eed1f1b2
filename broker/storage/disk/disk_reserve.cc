#include "broker/storage/disk/disk_reserve.h"

#include <algorithm>
#include <utility>

#include "broker/storage/disk/spare_descriptors.h"
#include "broker/storage/logger.h"

namespace millrace::storage {
namespace {

// Limits for the space released at once. A few blocks are the minimum, because other users of this disk may take some
// of it. A large request gets only a part of the reserve and must ask again.
constexpr uint64_t kPieceBytes = 16 << 10, kPiecesMin = 8;

}  // namespace

// Repeats a failed write from the same position, so that it overwrites what the failed one has written.
class DiskReserve::ReservedFile final : public io::File {
 public:
  ReservedFile(DiskReserve& reserve, std::unique_ptr<io::File> file) : reserve_(reserve), file_(std::move(file)) {}

  Result<size_t> read_at(uint64_t position, std::span<std::byte> into) const override {
    return file_->read_at(position, into);
  }
  Status expect_cached(uint64_t position, uint64_t size) const override { return file_->expect_cached(position, size); }
  int native_fd() const override { return file_->native_fd(); }
  Status write_at(uint64_t position, std::span<const BytesView> pieces) override {
    uint64_t bytes = 0;
    for (const BytesView piece : pieces) bytes += piece.size();
    return reserve_.with_space(Part::all, bytes, [&] { return file_->write_at(position, pieces); });
  }
  Status flush() override { return file_->flush(); }
  Status truncate(uint64_t size) override {
    return reserve_.with_space(Part::all, 0, [&] { return file_->truncate(size); });
  }
  Status extend(uint64_t size) override {
    return reserve_.with_space(Part::all, 0, [&] { return file_->extend(size); });
  }
  Result<uint64_t> size() const override { return file_->size(); }

 private:
  DiskReserve& reserve_;
  const std::unique_ptr<io::File> file_;
};

class DiskReserve::Files final : public io::FileSystem {
 public:
  Files(io::FileSystem& fs, DiskReserve& reserve, const std::string& path)
      : fs_(fs), reserve_(reserve), descriptors_(fs, path + ".open") {}

  Result<std::unique_ptr<io::File>> open(const std::string& path, io::OpenMode mode) override {
    TRY_ASSIGN(auto file, descriptors_.with_descriptor(
                              [&] { return reserve_.with_space(Part::all, 0, [&] { return fs_.open(path, mode); }); }));
    return std::unique_ptr<io::File>(std::make_unique<ReservedFile>(reserve_, std::move(file)));
  }
  Status create_directories(const std::string& path) override {
    return reserve_.with_space(Part::all, 0, [&] { return fs_.create_directories(path); });
  }
  Status rename(const std::string& from, const std::string& to) override {
    return reserve_.with_space(Part::all, 0, [&] { return fs_.rename(from, to); });
  }
  Result<std::vector<io::DirectoryEntry>> list(const std::string& directory) override {
    return descriptors_.with_descriptor([&] { return fs_.list(directory); });
  }
  Result<bool> exists(const std::string& path) override { return fs_.exists(path); }
  Status remove(const std::string& path) override { return fs_.remove(path); }
  Status remove_all(const std::string& path) override { return fs_.remove_all(path); }
  Status flush_directory(const std::string& directory) override {
    return descriptors_.with_descriptor([&] { return fs_.flush_directory(directory); });
  }
  Result<std::unique_ptr<io::FileLock>> lock(const std::string& path) override { return fs_.lock(path); }
  Result<io::DiskSpace> disk_space(const std::string& path) override { return fs_.disk_space(path); }

 private:
  io::FileSystem& fs_;
  DiskReserve& reserve_;
  SpareDescriptors descriptors_;
};

DiskReserve::DiskReserve(io::FileSystem& fs, std::string path, uint64_t bytes)
    : fs_(fs), path_(std::move(path)), files_(std::make_unique<Files>(fs, *this, path_)) {
  MutexLock lock(mutex_);
  const Status opened = open(bytes);
  if (opened) return;
  file_.reset();
  bytes_ = missing_ = 0;
  kLog.warn("could not reserve disk space for the metadata log; the broker may stop when the disk is full",
            {{"path", path_}, {"error", opened.error().to_string()}});
}

DiskReserve::~DiskReserve() = default;

Status DiskReserve::open(uint64_t bytes) {
  if (bytes == 0) {
    TRY_ASSIGN(const bool present, fs_.exists(path_));
    return present ? fs_.remove(path_) : ok();
  }
  TRY_ASSIGN(const io::DiskSpace disk, fs_.disk_space(io::parent_path(path_)));
  bytes_ = std::min(bytes, disk.total_bytes / kShareMax);
  TRY_ASSIGN(file_, fs_.open(path_, io::OpenMode::create));
  TRY_ASSIGN(const uint64_t size, file_->size());
  if (size > bytes_) TRY(file_->truncate(bytes_));
  missing_ = bytes_ - std::min(size, bytes_);
  if (is_whole()) return ok();
  Status filled = fill();
  if (filled || filled.error().code != Errc::disk_full) return filled;
  kLog.warn("the disk is full: partitions accept no records until disk space is free",
            {{"path", io::parent_path(path_)}, {"needed_bytes", needed_bytes()}});
  return ok();
}

Status DiskReserve::fill() {
  TRY(file_->extend(bytes_ + bytes_ / 4));
  TRY(file_->truncate(bytes_));
  TRY(file_->flush());  // after a power loss, a start may need this space
  missing_ = 0;
  return ok();
}

bool DiskReserve::give_back(uint64_t bytes) {
  MutexLock lock(mutex_);
  const uint64_t left = bytes_ - missing_;
  if (left == 0) return false;
  const bool was_whole = is_whole(), was_low = is_low();
  const uint64_t given = std::min(left, (std::min(bytes, bytes_ / kPiecesMin) / kPieceBytes + 1) * kPieceBytes);
  missing_ += given;  // set first, because others can use the space at once
  if (const Status cut = file_->truncate(bytes_ - missing_); !cut) {
    kLog.error("could not release the disk space that is reserved for the metadata log",
               {{"path", path_}, {"error", cut.error().to_string()}});
    missing_ -= given;
    return false;
  }
  if (was_whole) {
    kLog.warn("the disk is full: partitions accept no records until disk space is free",
              {{"path", io::parent_path(path_)}, {"needed_bytes", needed_bytes()}});
  }
  if (!was_low && is_low()) {
    kLog.error(
        "the disk is still full, and half of the space reserved for the metadata log is used: the broker refuses new "
        "topics and producers, and stops when the rest is used",
        {{"path", io::parent_path(path_)}, {"needed_bytes", needed_bytes()}});
  }
  return true;
}

bool DiskReserve::take_again() {
  if (is_whole()) return false;
  // Check first: an attempt that fails would briefly take the last space from others.
  const Result<io::DiskSpace> disk = fs_.disk_space(io::parent_path(path_));
  if (!disk || disk->usable_bytes < needed_bytes()) return false;
  MutexLock lock(mutex_);
  if (!fill()) return false;
  kLog.info("disk space is free again: partitions accept records", {{"path", io::parent_path(path_)}});
  return true;
}

}  // namespace millrace::storage
