#include "broker/groups/streams/topology.h"

#include <gtest/gtest.h>

#include "broker/groups/coordinator/cluster_test_support.h"

namespace millrace::coordinator::streams {
namespace {

// a (3) ──► subtopology 0 ──► r ──► subtopology 1, which also reads b (2) and has the changelog "log"
struct TopologyTest : testing::Test {
  TestCluster cluster;
  Topology topology{0,
                    {{.subtopology_id = "0", .source_topics = {"a"}, .repartition_sink_topics = {"r"}},
                     {.subtopology_id = "1",
                      .source_topics = {"b"},
                      .state_changelog_topics = {{"log"}},
                      .repartition_source_topics = {{"r"}}}}};
  Topology::Subtopology& first = topology.subtopologies[0];
  Topology::Subtopology& second = topology.subtopologies[1];

  TopologyTest() {
    cluster.set("a", 3);
    cluster.set("b", 2);
  }
  // The status, and the topics to create.
  std::string outcome() const {
    if (find_topology_fault(topology)) return "invalid";
    const Layout layout = lay_out(topology, cluster);
    if (!layout.fault) return "ready";
    EXPECT_TRUE(layout.subtopologies.empty());
    std::string text = std::to_string(static_cast<int>(layout.fault->code));
    for (const auto& topic : layout.missing)
      text.append(" " + topic.name).append(":" + std::to_string(topic.partitions));
    return text;
  }
};

TEST_F(TopologyTest, internal_topics_and_tasks_follow_the_largest_input) {
  EXPECT_EQ(outcome(), "3 log:3 r:3");
  cluster.set("r", 3);
  EXPECT_EQ(outcome(), "3 log:3");
  cluster.set("log", 3);
  const Layout layout = lay_out(topology, cluster);
  EXPECT_TRUE(layout.has({"1", 2}) && !layout.has({"1", 3}) && !layout.has({"1", -1}) && !layout.has({"2", 0}));
  EXPECT_TRUE(layout.subtopologies.at("1").is_stateful && !layout.subtopologies.at("0").is_stateful);
  cluster.set("a", 4);
  EXPECT_EQ(outcome(), "2");
  cluster.erase("b");
  EXPECT_EQ(outcome(), "1");
}

TEST_F(TopologyTest, a_given_count_holds) {
  second.repartition_source_topics[0].partitions = 1;
  EXPECT_EQ(outcome(), "3 log:2 r:1");
}

TEST_F(TopologyTest, copartitioned_topics_take_the_count_of_their_source_topics) {
  second.copartition_groups = {{{0}, {}, {0}}};
  EXPECT_EQ(outcome(), "3 log:2 r:2");
  second.repartition_source_topics[0].partitions = 3;
  EXPECT_EQ(outcome(), "2");
  cluster.set("c", 5);
  second.source_topics.emplace_back("c");
  second.copartition_groups = {{{0, 1}, {}, {}}};
  EXPECT_EQ(outcome(), "2");
}

TEST_F(TopologyTest, among_copartitioned_repartition_topics_a_given_count_wins_and_otherwise_the_largest) {
  cluster.set("c", 5);
  second.repartition_source_topics.push_back({"s"});
  second.copartition_groups = {{{}, {}, {0, 1}}};
  topology.subtopologies.push_back({.subtopology_id = "2", .source_topics = {"c"}, .repartition_sink_topics = {"s"}});
  EXPECT_EQ(outcome(), "3 log:5 r:5 s:5");
  topology.subtopologies[1].repartition_source_topics[0].partitions = 4;
  EXPECT_EQ(outcome(), "3 log:4 r:4 s:4");
}

TEST_F(TopologyTest, a_loop_is_valid_if_a_source_topic_feeds_it) {
  first.repartition_source_topics = {{"back"}};
  second.repartition_sink_topics = {"back"};
  EXPECT_EQ(outcome(), "3 back:3 log:3 r:3");
  first.source_topics.clear();
  EXPECT_EQ(outcome(), "3 back:2 log:2 r:2");
  second.source_topics.clear();
  EXPECT_EQ(outcome(), "invalid");
}

TEST_F(TopologyTest, a_source_topic_can_be_its_own_changelog) {
  second.state_changelog_topics = {{"b"}};
  EXPECT_EQ(outcome(), "3 r:3");
}

TEST_F(TopologyTest, malformed_subtopologies_are_invalid) {
  using Damage = void (*)(Topology::Subtopology&);
  const Topology::Subtopology valid = second;
  for (const Damage damage : std::initializer_list<Damage>{
           [](auto& of) { of.subtopology_id = "0"; },
           [](auto& of) { of.subtopology_id.resize(kSubtopologyIdBytesMax + 1); }, [](auto& of) { of = {"1"}; },
           [](auto& of) { of.source_topics = {"a"}; }, [](auto& of) { of.state_changelog_topics[0].partitions = 3; },
           [](auto& of) { of.repartition_source_topics[0].partitions = -1; },
           [](auto& of) { of.repartition_source_topics[0].name = "unwritten"; },
           [](auto& of) { of.copartition_groups.emplace_back().source_topics = {1}; },
           [](auto& of) { of.copartition_groups.emplace_back().repartition_source_topics = {-1}; }}) {
    damage(second = valid);
    EXPECT_EQ(outcome(), "invalid");
  }
}

TEST_F(TopologyTest, tasks_and_subtopologies_are_limited) {
  second.repartition_source_topics[0].partitions = INT32_MAX;
  EXPECT_EQ(outcome(), "2");
  while (topology.subtopologies.size() < kSubtopologiesMax) {
    const std::string id = std::to_string(topology.subtopologies.size());
    topology.subtopologies.push_back({id, {id}});
  }
  EXPECT_EQ(outcome(), "1");
  EXPECT_EQ(lay_out(topology, cluster).fault->detail, "Source topics are missing: 2, 3, 4, 5, 6 and 993 more.");
  topology.subtopologies.push_back({"last", {"last"}});
  EXPECT_EQ(outcome(), "invalid");
}

}  // namespace
}  // namespace millrace::coordinator::streams
