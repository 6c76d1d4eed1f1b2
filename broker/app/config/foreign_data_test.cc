#include "broker/app/config/foreign_data.h"

#include <gtest/gtest.h>

#include "broker/io/sim/sim_clock.h"
#include "broker/io/sim/sim_file_system.h"
#include "broker/io/sim/sim_random.h"
#include "broker/storage/disk/log_dir.h"

namespace millrace::app {
namespace {

TEST(ForeignData, a_directory_of_apache_kafka_is_named_and_left_as_it_is) {
  const std::pair<const char*, const char*> signs[] = {
      {"meta.properties", "#\n#Thu Dec 24 03:52:40 UTC 2026\ncluster.id=x\nversion=0\nbroker.id=1\n"},
      {"bootstrap.checkpoint", "\x01"},
      {"__cluster_metadata-0/quorum-state", R"({"leaderId":1,"leaderEpoch":2,"votedId":-1,"data_version":1})"},
  };
  for (const auto& [name, content] : signs) {
    io::sim::SimFileSystem fs(1);
    ASSERT_TRUE(fs.create_directories("/data/__cluster_metadata-0"));
    ASSERT_TRUE(io::write_file_atomically(fs, io::join_path("/data", name), content));
    const auto before = fs.files();
    const Status refused = refuse_data_of_kafka(fs, "/data");
    ASSERT_FALSE(refused) << name;
    EXPECT_NE(refused.error().context.find("Apache Kafka"), std::string::npos) << refused.error().context;
    EXPECT_EQ(fs.files(), before);
  }
}

TEST(ForeignData, one_of_this_broker_and_none_at_all_are_taken) {
  io::sim::SimFileSystem fs(1);
  io::sim::SimRandom random(1);
  EXPECT_TRUE(refuse_data_of_kafka(fs, "/data"));
  ASSERT_TRUE(storage::LogDir::open(fs, random, {.path = "/data", .cluster_id = "c", .node = BrokerId{1}}));
  EXPECT_TRUE(refuse_data_of_kafka(fs, "/data"));
}

}  // namespace
}  // namespace millrace::app
