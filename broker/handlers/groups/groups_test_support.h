#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

#include "broker/groups/coordinator/group_coordinator.h"
#include "broker/groups/coordinator/offsets_log_test_support.h"
#include "broker/handlers/admin/admin_test_support.h"
#include "broker/protocol/messages/join_group.h"
#include "broker/protocol/messages/offset_commit.h"
#include "broker/protocol/messages/sync_group.h"

namespace millrace::server::handlers {

using Text = std::optional<std::string>;

inline Bytes bytes(std::string_view text) { return Bytes::copy_of(text); }

// Calls the handlers of groups and offsets on a real coordinator with one partition, whose log is in memory.
struct GroupsTest : AdminTest {
  coordinator::TestTimers timers;
  coordinator::CoordinatorMetrics metrics;
  // Without a delay the first join is answered at once.
  coordinator::GroupConfig config{.initial_rebalance_delay = {}};
  std::shared_ptr<coordinator::MemoryLog> offsets_log = std::make_shared<coordinator::MemoryLog>();
  std::shared_ptr<const coordinator::ClusterView> topics_view = std::make_shared<coordinator::ClusterView>();
  coordinator::GroupCoordinator groups{{.clock = &clock,
                                        .timers = &timers,
                                        .metrics = &metrics,
                                        .config = config,
                                        .new_uuid = [this] { return cluster.uuid(); },
                                        .on_failed = {},
                                        .cluster = [this] { return topics_view; }}};
  Uuid topic = create("t", 2);

  GroupsTest() {
    services.groups = &groups;
    groups.set_partitions(1);
    load();
  }
  ~GroupsTest() override { groups.stop(); }
  void load() {
    groups.begin_load(PartitionIndex{0});
    groups.finish_load(PartitionIndex{0}, offsets_log->replay(config), offsets_log->end(), offsets_log);
  }
  void move_away() { groups.unload(PartitionIndex{0}); }
  void advance(std::chrono::milliseconds time) {
    for (const TimePoint until = clock.now() + time; clock.now() < until;) {
      clock.advance(std::min<Duration>(std::chrono::milliseconds(500), until - clock.now()));
      timers.run_due(clock.now());
    }
  }

  // Calls `check` with each version that the handler table serves.
  template <class Check>
  static void in_every_version(protocol::ApiKey api, Check check) {
    for (const Handler& row : table()) {
      if (row.api != api) continue;
      for (int16_t version = row.version_min; version <= row.version_max; ++version) {
        SCOPED_TRACE("version " + std::to_string(version));
        check(version);
      }
      return;
    }
    FAIL() << "not served";
  }

  static protocol::JoinGroupRequest joining(const std::string& group, const std::string& member = "",
                                            Text instance = {}) {
    protocol::JoinGroupRequest request;
    request.group_id = group;
    request.session_timeout_ms = 10'000;
    request.rebalance_timeout_ms = 60'000;
    request.member_id = member;
    request.group_instance_id = std::move(instance);
    request.protocol_type = "consumer";
    request.protocols.emplace_back().name = "range";
    request.protocols.back().metadata = bytes("topics");
    return request;
  }
  // Creates a group with one member in generation 1, whose assignment is "part". `instance` makes it a static member.
  std::string settle(const std::string& group, Text instance = {}) {
    const auto joined = call(&run_join_group, joining(group, "", instance), instance ? 5 : 3);
    EXPECT_EQ(joined.error_code, 0);
    protocol::SyncGroupRequest request = syncing(group, joined.member_id);
    EXPECT_EQ(call(&run_sync_group, request, 3).error_code, 0);
    return joined.member_id;
  }
  static protocol::SyncGroupRequest syncing(const std::string& group, const std::string& member) {
    protocol::SyncGroupRequest request;
    request.group_id = group;
    request.generation_id = 1;
    request.member_id = member;
    request.assignments.emplace_back().member_id = member;
    request.assignments.back().assignment = bytes("part");
    return request;
  }
  // Commits offset 7 for partition 0, and for partition 9, which does not exist.
  protocol::OffsetCommitRequest committing(const std::string& group, int16_t version) const {
    protocol::OffsetCommitRequest request;
    request.group_id = group;
    auto& to = request.topics.emplace_back();
    if (version < 10) to.name = "t";
    if (version >= 10) to.topic_id = topic;
    for (const int32_t index : {0, 9}) {
      auto& partition = to.partitions.emplace_back();
      partition.partition_index = index;
      partition.committed_offset = 7;
      if (version >= 6) partition.committed_leader_epoch = 3;
      partition.committed_metadata = "note";
    }
    return request;
  }
  void commit(const std::string& group) {
    EXPECT_EQ(call(&run_offset_commit, committing(group, 9), 9).topics.at(0).partitions.at(0).error_code, 0);
  }
};

}  // namespace millrace::server::handlers
