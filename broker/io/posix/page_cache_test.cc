#include "broker/io/posix/page_cache.h"

#include <array>
#include <cstdlib>
#include <vector>

#include <fcntl.h>
#include <gtest/gtest.h>

#include "broker/io/cached_reads.h"
#include "broker/io/posix/posix_file_system.h"
#include "broker/io/posix/process_usage.h"

namespace millrace::io::posix {
namespace {

class PageCacheTest : public testing::Test {
 protected:
  static constexpr uint64_t kMiB = 1 << 20, kFileBytes = 24 * kMiB, kReplayBytes = 8 * kMiB;

  void SetUp() override {
    std::string pattern = testing::TempDir() + "millrace-io-XXXXXX";
    directory_ = ::mkdtemp(pattern.data());
    file_ = fs_.open(join_path(directory_, "log"), OpenMode::create).value();
    const std::array<BytesView, 1> pieces{buffer_};
    for (uint64_t at = 0; at < kFileBytes; at += kMiB) ASSERT_TRUE(file_->write_at(at, pieces));
    ASSERT_TRUE(file_->flush());
    ASSERT_TRUE(is_cached(0, kFileBytes));
    evict(kFileBytes - 4 * kMiB, 4 * kMiB);
    if (is_cached(0, kFileBytes)) GTEST_SKIP() << "the temporary directory is not on a disk with a page cache";
  }
  void TearDown() override { EXPECT_TRUE(fs_.remove_all(directory_)); }

  void evict(uint64_t position, uint64_t size) const {
    ASSERT_EQ(0, ::posix_fadvise(file_->native_fd(), static_cast<off_t>(position), static_cast<off_t>(size),
                                 POSIX_FADV_DONTNEED));
  }
  bool is_cached(uint64_t position, uint64_t size) const {
    return if_cached([&] { return file_->expect_cached(position, size); }).has_value();
  }

  ReplayCache replays_{[] { return kReplayBytes; }};
  PosixFileSystem fs_{replays_};
  std::string directory_;
  std::unique_ptr<File> file_;
  std::vector<std::byte> buffer_ = std::vector(kMiB, std::byte{7});
};

TEST_F(PageCacheTest, a_hole_in_the_middle_of_a_range_is_a_miss) {
  evict(4 * kMiB, 4 * kMiB);
  EXPECT_TRUE(is_cached(0, 4 * kMiB));
  EXPECT_TRUE(is_cached(8 * kMiB, kMiB));
  EXPECT_FALSE(is_cached(0, 12 * kMiB));
}

TEST_F(PageCacheTest, a_read_that_has_missed_succeeds_after_its_load) {
  evict(0, kFileBytes);
  std::fill(buffer_.begin(), buffer_.end(), std::byte{0});
  const uint64_t read_before = process_usage().disk_read_bytes;
  CachedReads reads;
  // A fast disk can deliver what the attempt itself has asked for, so the check of the range comes first.
  const auto read = [this]() -> Result<size_t> {
    TRY(file_->expect_cached(kMiB, kMiB));
    return file_->read_at(kMiB, buffer_);
  };
  ASSERT_FALSE(reads.attempt(read));
  reads.take_load()();
  EXPECT_EQ(if_cached(read).value_or(0), kMiB);
  EXPECT_EQ(buffer_, std::vector(kMiB, std::byte{7}));
  EXPECT_GE(process_usage().disk_read_bytes - read_before, kMiB);
}

TEST_F(PageCacheTest, the_end_of_a_file_is_no_miss) {
  ASSERT_TRUE(file_->read_at(kFileBytes - kMiB, buffer_));
  EXPECT_EQ(if_cached([this] { return file_->read_at(kFileBytes - 10, buffer_); }).value_or(0), 10U);
}

TEST_F(PageCacheTest, a_replay_keeps_only_its_share_of_the_cache_and_the_end_of_the_file) {
  evict(0, kFileBytes);
  for (uint64_t at = 0; at < kFileBytes; at += kMiB) ASSERT_EQ(file_->read_at(at, buffer_).value_or(0), kMiB);
  EXPECT_TRUE(is_cached(kFileBytes - 4 * kMiB, 4 * kMiB));
  for (uint64_t at = 0; at < kFileBytes - kReplayBytes; at += kMiB) EXPECT_FALSE(is_cached(at, kMiB)) << at;
}

TEST_F(PageCacheTest, the_pages_of_files_that_have_been_closed_are_dropped_too) {
  evict(0, kFileBytes);
  for (uint64_t at = 0; at < kFileBytes; at += kMiB)
    ASSERT_TRUE(fs_.open(join_path(directory_, "log"), OpenMode::read).value()->read_at(at, buffer_));
  for (uint64_t at = 0; at < kFileBytes - 2 * kReplayBytes; at += kMiB) EXPECT_FALSE(is_cached(at, kMiB)) << at;
}

}  // namespace
}  // namespace millrace::io::posix
