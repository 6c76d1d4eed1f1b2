#include "broker/storage/segment/offset_index.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "broker/io/sim/sim_file_system.h"

namespace millrace::storage {
namespace {

// Entry N has offset N and position 10 * N.
class OffsetIndexTest : public ::testing::Test {
 protected:
  void resize(int64_t entries) {
    ASSERT_TRUE(index_.truncate_to(static_cast<uint64_t>(entries) * 10));
    for (auto i = static_cast<int64_t>(*index_.count()); i < entries; ++i) {
      ASSERT_TRUE(index_.append(Offset(i), static_cast<uint64_t>(i) * 10));
    }
  }
  int64_t find(int64_t offset) {
    const Result<std::optional<OffsetIndex::Entry>> found = index_.find(Offset(offset));
    EXPECT_TRUE(found);
    return found && *found ? (*found)->last_offset.value() : -1;
  }

  io::sim::SimFileSystem fs_;
  FileCache files_{fs_, 10};
  const std::string directory_ = "/";
  const SegmentPlace place_{fs_, files_, directory_};
  OffsetIndex index_{place_, Offset(0)};
};

TEST_F(OffsetIndexTest, a_result_does_not_depend_on_the_search_before_it) {
  for (const int64_t entries : {3'000, 600, 0, 512, 576, 2'048}) {
    resize(entries);
    for (const int64_t earlier : {int64_t{-1}, entries / 2, entries - 100, entries}) {
      for (int64_t offset = -1; offset <= entries; ++offset) {
        find(earlier);
        ASSERT_EQ(find(offset), std::min(offset, entries - 1)) << entries << " " << earlier;
      }
    }
  }
}

TEST_F(OffsetIndexTest, a_search_near_the_last_one_takes_two_reads) {
  resize(20'000);
  for (int64_t offset = 0; offset < 20'000; offset += 300) {
    fs_.fail_read(2);
    ASSERT_EQ(find(offset), offset);
  }
}

}  // namespace
}  // namespace millrace::storage
