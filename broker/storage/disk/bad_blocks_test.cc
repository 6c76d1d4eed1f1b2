#include "broker/storage/disk/bad_blocks.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_file_system.h"

namespace millrace::storage {
namespace {

TEST(BadBlocks, only_the_block_that_cannot_be_read_becomes_zeros) {
  io::sim::SimFileSystem disk;
  ASSERT_TRUE(disk.create_directories("/data"));
  ASSERT_TRUE(io::write_file_atomically(disk, "/data/file", std::string(9000, 'x')));
  EXPECT_TRUE(find_bad_blocks(disk, "/data/file").value().empty());
  disk.fail_reads_at("/data/file", 8500);
  ASSERT_FALSE(io::read_small_file(disk, "/data/file"));
  ASSERT_TRUE(clear_blocks(disk, "/data/file", find_bad_blocks(disk, "/data/file").value()));
  EXPECT_EQ(io::read_small_file(disk, "/data/file").value_or(""), std::string(8192, 'x') + std::string(808, '\0'));
}

}  // namespace
}  // namespace millrace::storage
