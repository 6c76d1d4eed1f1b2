#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/strings.h"
#include "broker/groups/offsets/group_transactions_test_support.h"
#include "broker/groups/streams/endpoints.h"
#include "broker/groups/streams/streams_commands.h"

namespace millrace::coordinator::streams {

// For example "0_0 0_1* 1_0", where a star marks a standby task.
inline std::string to_text(const Tasks& tasks) {
  return join(tasks, " ", [](const Task& task) {
    return task.subtopology + "_" + std::to_string(task.partition) + (task.role == Role::active ? "" : "*");
  });
}

// Threads of a streams group. The topology reads "t" and has the changelog "log", which both have two partitions. The
// assignor runs without delay.
class StreamsTest : public TransactionsTest {
 protected:
  using E = GroupErrc;
  using Codes = std::vector<int>;
  struct Thread {
    std::string id;
    std::string process = id;
    std::optional<std::string> instance{};
    std::optional<Endpoint> endpoint{};
    Epoch epoch = kJoinEpoch;
    Tasks owned{};
  };
  static constexpr int32_t kRevocationMs = 60'000;

  Topology topology{0, {{.subtopology_id = "0", .source_topics = {"t"}, .state_changelog_topics = {{"log"}}}}};
  Settings& settings = cluster->of_streams;
  HeartbeatReply last;  // the last answer

  StreamsTest() {
    config.initial_rebalance_delay = {};
    settings.initial_delay = settings.times.assignment_interval = {};
    cluster->set("t", 2);
    cluster->set("log", 2);
  }

  static Heartbeat brief(const Thread& thread) { return {kG, thread.id, thread.epoch, thread.instance}; }
  Heartbeat full(const Thread& thread) const {
    Heartbeat command = brief(thread);
    command.owned = thread.owned;
    if (thread.epoch != kJoinEpoch) return command;
    command.rebalance_timeout_ms = kRevocationMs;
    command.topology = std::make_shared<const Topology>(topology);
    command.process = thread.process;
    command.endpoint = thread.endpoint;
    return command;
  }
  const HeartbeatReply& send(Heartbeat command) {
    return last = now(ask<HeartbeatReply>([&](auto done) { groups->streams_heartbeat(std::move(command), done); }));
  }
  // Sends a heartbeat and obeys the answer. Returns the thread's tasks as text.
  std::string beat(Thread& thread, Heartbeat command) {
    if (send(std::move(command)).error != E::none) return "error " + std::to_string(static_cast<int>(last.error));
    thread.epoch = last.epoch;
    if (last.assignment) thread.owned = *last.assignment;
    return to_text(thread.owned);
  }
  std::string beat(Thread& thread) { return beat(thread, full(thread)); }
  void converge(const std::vector<Thread*>& threads) {
    for (int round = 0; round < 4; ++round) {
      for (Thread* thread : threads) beat(*thread);
    }
    EXPECT_EQ(described().state, "Stable");
  }
  E quit(const Thread& thread, Epoch epoch = kLeaveEpoch) {
    return send({kG, thread.id, epoch, thread.instance}).error;
  }
  Codes statuses() const {
    Codes codes;
    for (const Notice& notice : last.notices) codes.push_back(static_cast<int>(notice.code));
    return codes;
  }
  Description described() {
    return now(ask<Description>([&](auto done) { groups->describe_streams(kG, done); }));
  }
  void load_from(Groups replayed) {
    EXPECT_EQ(replayed.unreadable_records(), 0u);
    groups->begin_load(PartitionIndex{0});
    groups->finish_load(PartitionIndex{0}, std::move(replayed), log->end(), log);
  }
  static CommitCommand commit_by(const Thread& thread, int32_t partition = 0, const std::string& topic = "t") {
    CommitCommand command = commit_of(topic, 7, thread.id, thread.epoch.value());
    command.knows_group_not_found = true;
    command.items[0].partition = PartitionIndex{partition};
    return command;
  }
};

}  // namespace millrace::coordinator::streams
