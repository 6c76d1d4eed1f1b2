#include "broker/groups/host/group_view.h"

#include <gtest/gtest.h>

#include "broker/groups/coordinator_config.h"

namespace millrace::coordinator {
namespace {

using namespace std::chrono_literals;

TEST(GroupView, the_values_of_a_group_override_those_of_the_broker_within_its_limits) {
  auto configs = std::make_shared<metadata::GroupConfigs>();
  configs->put("own", {{"consumer.session.timeout.ms", "50000"}, {"consumer.assignment.interval.ms", "0"}});
  configs->put("beyond", {{"consumer.session.timeout.ms", "1"}, {"consumer.heartbeat.interval.ms", "99000"}});
  auto image = std::make_shared<metadata::ClusterImage>();
  image->group_configs = configs;
  image->cluster_config["group.consumer.assignment.interval.ms"] = "200";
  const ConfigValues file;
  const metadata::BrokerConfigView broker{kCoordinatorConfig, &file, BrokerId{1}};
  const GroupView view(GroupView(), image, &broker);
  EXPECT_EQ(view.times_of("other", {}), (ConsumerTimes{45s, 5s, 200ms}));
  EXPECT_EQ(view.times_of("own", {}), (ConsumerTimes{50s, 5s, 0s}));
  EXPECT_EQ(view.times_of("beyond", {}), (ConsumerTimes{45s, 15s, 200ms}));
  EXPECT_EQ(view.times_of("other", {.times = {3s, 5s}}).heartbeat_interval, 1s) << "shorter than the session";
  EXPECT_EQ(view.topics_version(), GroupView().topics_version());
}

}  // namespace
}  // namespace millrace::coordinator
