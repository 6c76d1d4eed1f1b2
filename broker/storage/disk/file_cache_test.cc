#include "broker/storage/disk/file_cache.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_file_system.h"

namespace millrace::storage {
namespace {

class FileCacheTest : public ::testing::Test {
 protected:
  // A segment takes three ids, and appends use the first.
  bool open_segments(size_t count) {
    for (size_t i = 0; i < 3 * count; ++i) {
      const FileCache::FileId id = files_.new_id();
      if (i % 3 == 0 && !files_.get(id, "/" + std::to_string(id), io::OpenMode::create)) return false;
    }
    return true;
  }

  static constexpr size_t kFilesMax = 3072;
  io::sim::SimFileSystem fs_;
  FileCache files_{fs_, kFilesMax};
};

TEST_F(FileCacheTest, files_are_spread_over_the_shards_and_stay_within_the_limit) {
  ASSERT_TRUE(open_segments(kFilesMax * 9 / 10));
  EXPECT_EQ(files_.open_files(), kFilesMax * 9 / 10);
  ASSERT_TRUE(open_segments(kFilesMax));
  EXPECT_EQ(fs_.open_handles(), kFilesMax);
}

TEST_F(FileCacheTest, a_lack_of_descriptors_closes_a_file_of_any_shard) {
  fs_.limit_open_files(1);
  EXPECT_TRUE(open_segments(50));
}

}  // namespace
}  // namespace millrace::storage
