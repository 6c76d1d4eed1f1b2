#include "operator/plan/cluster/cluster_live.h"

#include "operator/plan/cluster_plan_test_support.h"

namespace millrace::plan {
namespace {

TEST_F(ClusterPlanTest, a_live_property_that_brokers_store_in_another_spelling_is_not_sent_again) {
  spec()["config"] = {{"log.cleanup.policy", "compact, delete"}, {"unclean.leader.election.enable", "False"}};
  seen_.live = {{"log.cleanup.policy", "compact,delete"}, {"unclean.leader.election.enable", "false"}};
  settle();
  EXPECT_EQ(steps(), Words{});
}

}  // namespace
}  // namespace millrace::plan
