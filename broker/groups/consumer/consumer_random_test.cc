// Random histories of members of both protocols, lost answers, failed appends and reloads. At no time may two clients
// consume one partition, and in the end each subscribed partition must have a consumer.

#include "broker/groups/consumer/consumer_test_support.h"
#include "broker/io/sim/sim_random.h"

namespace millrace::coordinator {
namespace {

using namespace std::chrono_literals;
using E = GroupErrc;

struct RandomConsumersTest : ConsumersTest {
  enum class Kind : uint8_t { consumer, eager, cooperative };
  struct Process : Client {
    Kind kind = Kind::consumer;
    TimePoint sleeps_until{};
    TimePoint heard{};                  // its partitions are safe for one session from here
    std::optional<Partitions> revokes;  // the assignment that it takes once it has given up the other partitions
    bool sends_all = true;              // classic members: must join
    bool has_resubscribed = false;      // since the last answer
    Pending<JoinReply> joining;
    Pending<SyncReply> syncing;
  };
  static constexpr auto kSession = 10s;

  std::optional<io::sim::SimRandom> random;
  std::vector<Process> processes;
  bool is_calm = false;
  int started = 0, moves = 0, zombies = 0;

  bool happens(uint64_t one_in) { return !is_calm && random->chance(one_in); }
  static bool has(const Process& process, const PartitionId& partition) {
    return std::binary_search(process.owned.begin(), process.owned.end(), partition);
  }
  bool may_have_expired(const Process& process) {
    return process.kind == Kind::consumer && clock.now() >= process.heard + kSession;
  }

  void take(Process& process, const Partitions& partitions) {
    for (const PartitionId& partition : partitions) {
      if (has(process, partition)) continue;
      ++moves;
      for (const Process& other : processes) {
        if (!has(other, partition)) continue;
        ASSERT_TRUE(may_have_expired(other)) << process.id << " gets " << text({partition}) << " of " << other.id;
        ASSERT_EQ(commit(commit_by(other, partition))[0], E::unknown_member_id);
        ++zombies;
      }
    }
    process.owned = partitions;
  }

  void subscribe(Process& process) {
    process.topics = random->chance(3) ? TopicNames{"t"} : TopicNames{"t", "u"};
    process.pattern = process.kind == Kind::consumer && random->chance(4) ? "[uv]" : "";
    process.assignor = random->chance(3) ? "range" : "uniform";
    process.sends_all = process.has_resubscribed = true;
  }

  void replace(Process& process) {
    Process next;
    next.instance = process.instance;
    next.kind = random->chance(2) ? Kind::consumer : random->chance(2) ? Kind::eager : Kind::cooperative;
    if (next.kind == Kind::consumer) next.id = "m" + std::to_string(++started);
    next.sleeps_until = clock.now() + Millis(random->below(5'000));
    subscribe(next);
    process = next;
  }

  void handle(Process& process, E error) {
    process.sends_all = true;
    if (error == E::not_coordinator || error == E::rebalance_in_progress || error == E::unreleased_instance_id) return;
    if (process.kind == Kind::consumer) {
      ASSERT_TRUE((error == E::unknown_member_id && may_have_expired(process)) ||
                  (error == E::fenced_member_epoch && process.has_resubscribed))
          << static_cast<int>(error);
    } else {
      // A new coordinator does not know the joins of an unfinished classic rebalance.
      ASSERT_TRUE(error == E::unknown_member_id || error == E::illegal_generation || error == E::fenced_instance_id);
      if (error != E::illegal_generation) process.id.clear();
    }
    process.epoch = kJoinEpoch;
    process.owned.clear();
    process.revokes.reset();
  }

  void step_consumer(Process& process) {
    ConsumerHeartbeat command = brief(process);
    if (process.revokes && random->chance(3)) {
      take(process, *std::exchange(process.revokes, std::nullopt));
      command.owned = process.owned;
    }
    if (std::exchange(process.sends_all, false)) command = full(process);
    if (happens(40)) log->fails_with = Errc::not_leader;
    const ConsumerHeartbeatReply reply = send(command);
    if (std::exchange(log->fails_with, std::nullopt)) restart();
    if (reply.error != E::none) return handle(process, reply.error);
    process.heard = clock.now();
    if (happens(8)) return handle(process, E::not_coordinator);  // the answer is lost
    process.has_resubscribed = false;
    process.epoch = reply.epoch;
    if (!reply.assignment) return;
    const Partitions& given = *reply.assignment;
    process.revokes.reset();
    if (std::includes(given.begin(), given.end(), process.owned.begin(), process.owned.end()))
      return take(process, given);
    process.revokes = given;
  }

  // A cooperative leader: a partition that another member still has goes to no member in this round.
  Assignments lead(const JoinReply& joined) {
    std::vector<ClassicSubscription> members;
    for (const JoinedMember& member : joined.members) members.push_back(*read_subscription(member.metadata, *cluster));
    std::vector<Partitions> parts(members.size());
    for (const std::string topic : {"t", "u"}) {
      std::vector<size_t> readers;
      for (size_t i = 0; i < members.size(); ++i) {
        if (std::count(members[i].topics.begin(), members[i].topics.end(), topic) != 0) readers.push_back(i);
      }
      for (int32_t index = 0; !readers.empty() && index < cluster->find_topic(topic)->partitions; ++index) {
        const size_t to = readers[static_cast<size_t>(index) % readers.size()];
        const auto blocks = [&](const ClassicSubscription& other) {
          return &other != &members[to] && std::binary_search(other.owned.begin(), other.owned.end(), at(topic, index));
        };
        if (std::none_of(members.begin(), members.end(), blocks)) parts[to].push_back(at(topic, index));
      }
    }
    Assignments assignments;
    for (size_t i = 0; i < parts.size(); ++i)
      assignments.emplace_back(joined.members[i].id, classic_assignment(parts[i]));
    return assignments;
  }

  void step_classic(Process& process) {
    if (process.joining) {
      if (waits(process.joining)) return;
      const JoinReply joined = now(std::exchange(process.joining, nullptr));
      if (joined.error != E::none) return handle(process, joined.error);
      process.id = joined.member_id;
      process.epoch = joined.generation;
      process.syncing = sync(joined, lead(joined), process.instance);
    } else if (process.syncing) {
      if (waits(process.syncing)) return;
      const SyncReply synced = now(std::exchange(process.syncing, nullptr));
      if (synced.error != E::none) return handle(process, synced.error);
      const Partitions given = partitions_in(synced.assignment);
      if (!std::includes(given.begin(), given.end(), process.owned.begin(), process.owned.end()))
        process.sends_all = true;
      take(process, given);
    } else if (std::exchange(process.sends_all, false)) {
      if (process.kind == Kind::eager) process.owned.clear();
      process.joining = join(classic(process));
    } else if (const E error = heartbeat(process.id, process.epoch.value(), process.instance); error != E::none) {
      handle(process, error);
    }
  }

  void step(Process& process) {
    if (clock.now() < process.sleeps_until || random->chance(3)) return;
    const bool is_classic = process.kind != Kind::consumer;
    if (happens(100)) return replace(process);  // killed
    if (happens(25)) {
      if (!is_classic) quit(process, process.instance ? kAwayEpoch : kLeaveEpoch);
      if (is_classic && !process.instance) leave(process.id);
      return replace(process);
    }
    if (happens(30)) subscribe(process);
    if (is_classic) return step_classic(process);
    step_consumer(process);
    if (happens(60)) process.sleeps_until = clock.now() + Millis(random->below(25'000));
  }

  void run(int rounds) {
    for (; rounds > 0 && !HasFailure(); --rounds) {
      for (Process& process : processes) step(process);
      if (happens(60)) restart_compacted();
      if (happens(60)) cluster->set("t", cluster->find_topic("t")->partitions + 1);
      if (happens(60)) cluster->erase("v");
      if (happens(30)) cluster->set("v", 2);
      advance(400ms);
    }
  }

  void expect_all_consumed() {
    Partitions wanted, consumed;
    for (const Process& process : processes) {
      consumed.insert(consumed.end(), process.owned.begin(), process.owned.end());
      TopicNames topics = process.topics;
      if (!process.pattern.empty()) topics.insert(topics.end(), {"u", "v"});
      for (const std::string& topic : topics) {
        const TopicShape shape = cluster->find_topic(topic).value_or(TopicShape());
        for (int32_t index = 0; index < shape.partitions; ++index) wanted.push_back({shape.id, index});
      }
    }
    EXPECT_EQ(text(consumed), text(wanted));
    EXPECT_EQ(consumed.size(), sorted_set(wanted).size());
    EXPECT_EQ(list({{"Stable"}, {}}).size(), 1u);
  }
};

TEST_F(RandomConsumersTest, a_partition_has_one_consumer_at_a_time_and_every_partition_gets_one) {
  // --gtest_random_seed=N selects other seeds.
  const uint64_t first = static_cast<uint64_t>(GTEST_FLAG_GET(random_seed)) * 100;
  for (uint64_t seed = first; seed < first + 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random.emplace(seed);
    uuids = 0;
    started = 0;
    config.consumer.times = {kSession, 1s, seed % 2 == 0 ? 0s : 1s};
    log = std::make_shared<MemoryLog>();
    cluster = std::make_shared<TestCluster>();
    cluster->set("t", 4);
    cluster->set("u", 3);
    restart();
    processes.assign(2 + seed % 4, {});
    processes[0].instance = "static";
    for (Process& process : processes) replace(process);
    is_calm = false;
    run(200);
    is_calm = true;
    run(70);
    // The leader of a classic group would notice new partitions, and join again.
    for (Process& process : processes) process.sends_all |= consumers().is_classic;
    run(70);
    if (!HasFailure()) expect_all_consumed();
    EXPECT_TRUE(same_logged_state(log->replay(config), log->replay_compacted(config)));
  }
  EXPECT_GT(moves, 2'000);
  EXPECT_GT(zombies, 10);
  EXPECT_GT(metrics.groups_converted.value(), 100u);
}

}  // namespace
}  // namespace millrace::coordinator
