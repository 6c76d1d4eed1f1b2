#include "operator/desired/live_properties.h"

#include <gtest/gtest.h>

#include "broker/properties/properties.h"
#include "operator/desired/desired.h"

namespace millrace::desired {
namespace {

TEST(LiveProperties, brokers_change_each_of_them_while_they_run) {
  int live = 0;
  for (const ConfigKey& key : properties::all_keys()) {
    if (!is_live_property(key.name)) continue;
    ++live;
    EXPECT_TRUE(key.dynamic) << key.name;
    EXPECT_FALSE(is_reserved_property(key.name)) << key.name;
  }
  EXPECT_EQ(live, 29) << "another set changes the brokers' files, so an upgrade of the operator would restart them";
}

TEST(LiveProperties, those_that_older_brokers_read_from_files_stay_there) {
  for (const char* name : {"max.connections", "log.roll.jitter.ms", "transaction.partition.verification.enable"}) {
    EXPECT_TRUE(find_config_key(properties::all_keys(), name)->dynamic) << name;
    EXPECT_FALSE(is_live_property(name)) << name;
  }
}

}  // namespace
}  // namespace millrace::desired
