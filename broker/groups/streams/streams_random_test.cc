// Random histories of threads that start, stop and crash, with lost answers, slow revocations, changing topics and new
// coordinators. The checks look at what the clients run, not at what the coordinator believes.

#include <set>

#include "broker/groups/state/partition_lists.h"
#include "broker/groups/streams/streams_test_support.h"
#include "broker/io/sim/sim_random.h"

namespace millrace::coordinator::streams {
namespace {

struct RandomStreamsTest : StreamsTest {
  struct Runner : Thread {
    Tasks told{};                     // its last assignment
    std::optional<Tasks> reported{};  // like Kafka Streams, it reports its tasks only after a change or a failure
    std::optional<Tasks> applying{};  // the assignment that a slow runner must finish before it looks at `told`
    void begin_applying() {
      if (!applying && told != owned) applying = told;
    }
  };
  std::optional<io::sim::SimRandom> random;
  std::vector<Runner> runners;
  bool is_calm = false;
  // Whether members take time to start their tasks. If so, the test drops no responses, because a slow start after a
  // lost response can briefly run a task on two members. docs/internals/groups.md describes this limitation.
  bool starts_slowly = false;
  int started = 0, revocations = 0;

  bool happens(uint64_t one_in) { return !is_calm && random->chance(one_in); }
  void replace(Runner& runner) {
    runner = {{std::to_string(++started), std::to_string(random->below(3)), runner.instance}};
  }
  void resize() {
    const auto partitions = static_cast<int32_t>(2 + random->below(5));
    cluster->set("t", partitions);
    cluster->set("log", partitions);
  }

  void send_from(Runner& runner) {
    Heartbeat command = full(runner);
    if (std::exchange(runner.reported, runner.owned) == runner.owned) command.owned.reset();
    send(std::move(command));
    if (starts_slowly) runner.begin_applying();
    if ((!starts_slowly && happens(8)) || last.error == E::unreleased_instance_id) return runner.reported.reset();
    ASSERT_EQ(last.error, E::none) << last.message;
    runner.epoch = last.epoch;
    if (!last.assignment) return;
    runner.told = *last.assignment;
    if (starts_slowly) return runner.begin_applying();
    runner.owned.insert(runner.owned.end(), runner.told.begin(), runner.told.end());
    runner.owned = sorted_set(std::move(runner.owned));
  }

  void step(Runner& runner) {
    if (happens(40)) {
      if (!happens(3)) quit(runner, runner.instance ? kAwayEpoch : kLeaveEpoch);
      return replace(runner);
    }
    if (happens(60)) runner = {{runner.id, runner.process, runner.instance}};  // it drops its tasks and joins again
    if (!happens(4)) send_from(runner);
    if (runner.applying && !happens(2)) runner.owned = *std::exchange(runner.applying, std::nullopt);
    if (starts_slowly || runner.owned == runner.told || happens(2)) return;
    runner.owned = runner.told;
    ++revocations;
  }

  // Returns the numbers of active tasks and of all copies.
  std::pair<size_t, size_t> check_owners() const {
    std::set<Task> active;
    std::set<std::pair<std::string, Task>> copies;
    for (const Runner& runner : runners) {
      for (const Task& task : runner.owned) {
        EXPECT_TRUE(task.role != Role::active || active.insert(task).second) << "two owners of " << to_text({task});
        EXPECT_TRUE(copies.emplace(runner.process, task.as(Role::active)).second)
            << "twice in a process: " << to_text({task});
      }
    }
    return {active.size(), copies.size()};
  }

  void run(int rounds) {
    for (int round = 0; round < rounds && !HasFailure(); ++round) {
      if (happens(25)) resize();
      if (happens(80)) cluster->erase("log");
      if (happens(30)) settings.standby_replicas = static_cast<int32_t>(random->below(3));
      if (happens(40)) load_from(happens(2) ? log->replay(config) : log->replay_compacted(config));
      for (Runner& runner : runners) {
        step(runner);
        check_owners();
      }
      advance(Millis(1'000));
    }
  }
};

TEST_F(RandomStreamsTest, a_task_never_has_two_active_owners_or_two_in_a_process_and_all_get_one) {
  topology.subtopologies.push_back({"1", {"stateless"}});
  cluster->set("stateless", 2);
  for (uint64_t seed = 1; seed <= 60 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random.emplace(seed);
    started = 0;
    starts_slowly = seed > 40;
    settings = {.times = {Millis(15'000), Millis(1'000), Millis(seed % 2 * 2'000)}, .standby_replicas = 1};
    log = std::make_shared<MemoryLog>();
    restart();
    resize();
    runners.assign(2 + seed % 5, Runner{});
    runners[0].instance = "static";
    for (Runner& runner : runners) replace(runner);
    is_calm = false;
    run(100);
    is_calm = true;
    resize();
    run(30);
    std::set<std::string> processes;
    for (const Runner& runner : runners) processes.insert(runner.process);
    const auto stateful = static_cast<size_t>(cluster->find_topic("t")->partitions);
    const size_t copies = std::min(processes.size(), 1 + static_cast<size_t>(settings.standby_replicas));
    EXPECT_EQ(check_owners(), std::pair(stateful + 2, stateful * copies + 2));
    EXPECT_EQ(described().state, "Stable");
    EXPECT_TRUE(same_logged_state(log->replay(config), log->replay_compacted(config)));
  }
  EXPECT_GT(revocations, 500);
}

}  // namespace
}  // namespace millrace::coordinator::streams
