#include "broker/groups/streams/sticky_assignor.h"

#include <set>

#include "broker/groups/streams/streams_test_support.h"
#include "broker/io/sim/sim_random.h"

namespace millrace::coordinator::streams {
namespace {

struct StickyAssignorTest : testing::Test {
  Layout layout{.subtopologies = {{"0", {2, false}}, {"1", {2, true}}}};
  std::vector<Tasks> targets;

  // Each letter is the process of one member.
  std::string assign(std::string_view processes, int32_t standbys = 0) {
    targets.resize(processes.size());
    std::vector<Assignee> members;
    for (size_t i = 0; i < processes.size(); ++i) members.push_back({processes.substr(i, 1), &targets[i]});
    targets = assign_sticky(layout, members, standbys);
    return join(targets, "|", to_text);
  }
};

TEST_F(StickyAssignorTest, a_new_member_takes_a_share_of_each_subtopology) {
  EXPECT_EQ(assign("p", 1), "0_0 0_1 1_0 1_1");
  EXPECT_EQ(assign("pq", 1), "0_0 1_0 1_1*|0_1 1_0* 1_1");
}

TEST_F(StickyAssignorTest, few_tasks_are_spread_over_the_processes) {
  EXPECT_EQ(assign("ppppqqqq"), "0_0|1_0|||0_1|1_1||");
}

TEST_F(StickyAssignorTest, a_task_goes_to_its_standby_or_else_to_the_standbys_process) {
  layout.subtopologies.erase("0");
  targets = {{}, {}, {}, {{"1", 0, Role::standby}, {"1", 1, Role::standby}}};
  EXPECT_EQ(assign("pqrr"), "||1_1|1_0");
}

// The number of standby tasks is the subject of KAFKA-20899.
TEST_F(StickyAssignorTest, assignments_are_complete_balanced_and_sticky) {
  io::sim::SimRandom random(1);
  for (int round = 0; round < 300 && !HasFailure(); ++round) {
    std::string processes(1 + random.below(7), 'p');
    for (char& process : processes) process = "pppqqrs"[random.below(7)];
    layout.subtopologies["1"].tasks = static_cast<int32_t>(1 + random.below(9));
    const size_t total = 2 + static_cast<size_t>(layout.subtopologies["1"].tasks);
    const size_t standbys = random.below(3);
    std::vector<Tasks> before = targets;
    before.resize(processes.size());
    SCOPED_TRACE(processes + ": " + assign(processes, static_cast<int32_t>(standbys)));
    std::map<Task, std::set<char>> homes;
    std::set<Task> active;
    for (size_t i = 0; i < targets.size(); ++i) {
      std::erase_if(before[i], [&](const Task& task) { return task.role != Role::active || !layout.has(task); });
      size_t count = 0, kept = 0;
      for (const Task& task : targets[i]) {
        EXPECT_TRUE(homes[task.as(Role::active)].insert(processes[i]).second);
        if (task.role != Role::active) continue;
        EXPECT_TRUE(active.insert(task).second);
        ++count;
        if (std::binary_search(before[i].begin(), before[i].end(), task)) ++kept;
      }
      EXPECT_LE(count - total / targets.size(), 1u);
      EXPECT_EQ(kept, std::min(count, before[i].size()));
    }
    EXPECT_EQ(active.size(), total);
    const size_t copies = std::min(1 + standbys, std::set<char>(processes.begin(), processes.end()).size());
    for (const auto& [task, home] : homes) EXPECT_EQ(home.size(), task.subtopology == "1" ? copies : 1);
  }
}

}  // namespace
}  // namespace millrace::coordinator::streams
