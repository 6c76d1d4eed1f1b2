// Tests the group handlers in every served version, including fields that a version lacks.
#include <gtest/gtest.h>

#include "broker/handlers/groups/groups_test_support.h"
#include "broker/protocol/messages/delete_groups.h"
#include "broker/protocol/messages/describe_groups.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/heartbeat.h"
#include "broker/protocol/messages/leave_group.h"
#include "broker/protocol/messages/list_groups.h"

namespace millrace::server::handlers {
namespace {

using protocol::ApiKey;
using protocol::DeleteGroupsRequest;
using protocol::DescribeGroupsRequest;
using protocol::FindCoordinatorRequest;
using protocol::HeartbeatRequest;
using protocol::JoinGroupResponse;
using protocol::LeaveGroupRequest;
using protocol::ListGroupsRequest;
using protocol::SyncGroupRequest;

TEST_F(GroupsTest, join_group_admits_at_once_before_version_4_and_gives_out_an_id_first_from_then_on) {
  in_every_version(ApiKey::join_group, [&](int16_t version) {
    const std::string group = "g" + std::to_string(version);
    JoinGroupResponse joined = call(&run_join_group, joining(group), version);
    if (version >= 4) {
      EXPECT_EQ(joined.error_code, 79);
      EXPECT_EQ(joined.generation_id, -1);
      EXPECT_EQ(joined.protocol_name, version >= 7 ? Text() : Text("")) << "null is known from version 7 on";
      ASSERT_FALSE(joined.member_id.empty());
      joined = call(&run_join_group, joining(group, joined.member_id), version);
    }
    EXPECT_EQ(joined.error_code, 0);
    EXPECT_EQ(joined.generation_id, 1);
    EXPECT_EQ(joined.protocol_name, "range");
    EXPECT_EQ(joined.protocol_type, version >= 7 ? Text("consumer") : Text());
    EXPECT_EQ(joined.leader, joined.member_id);
    ASSERT_EQ(joined.members.size(), 1u);
    EXPECT_EQ(joined.members[0].member_id, joined.member_id);
    EXPECT_EQ(joined.members[0].metadata, bytes("topics"));
  });
}

TEST_F(GroupsTest, join_group_0_waits_for_others_as_long_as_a_session_and_newer_ones_as_long_as_they_say) {
  in_every_version(ApiKey::join_group, [&](int16_t version) {
    const std::string group = "g" + std::to_string(version);
    JoinGroupResponse first = call(&run_join_group, joining(group), version);
    if (version >= 4) first = call(&run_join_group, joining(group, first.member_id), version);
    ASSERT_EQ(first.error_code, 0);
    const auto second = start(&run_join_group, joining(group), 0);
    HeartbeatRequest beat;
    beat.group_id = group;
    beat.member_id = first.member_id;
    beat.generation_id = 1;
    const int seconds = version == 0 ? 10 : 60;
    for (int i = 0; i < seconds - 1; ++i) {
      EXPECT_EQ(call(&run_heartbeat, beat, 0).error_code, 27);
      advance(std::chrono::seconds(1));
    }
    EXPECT_TRUE(second->frames.empty());
    advance(std::chrono::seconds(1));
    EXPECT_EQ(reply<JoinGroupResponse>(*second, 0).value_or(JoinGroupResponse()).members.size(), 1u);
  });
}

TEST_F(GroupsTest, join_group_lets_a_static_leader_skip_its_assignment_from_version_9_on) {
  in_every_version(ApiKey::join_group, [&](int16_t version) {
    if (version < 5) return;  // without static members
    const std::string group = "g" + std::to_string(version);
    const std::string old_id = settle(group, "i");
    const auto again = call(&run_join_group, joining(group, "", "i"), version);
    EXPECT_EQ(again.error_code, 0);
    EXPECT_EQ(again.generation_id, 1);
    EXPECT_NE(again.member_id, old_id);
    EXPECT_EQ(again.skip_assignment, version >= 9);
    EXPECT_EQ(again.leader, version >= 9 ? again.member_id : old_id) << "who is not the leader assigns nothing";
    ASSERT_EQ(again.members.size(), version >= 9 ? 1u : 0u);
    if (version >= 9) {
      EXPECT_EQ(again.members[0].group_instance_id, "i");
    }
  });
}

TEST_F(GroupsTest, sync_group_hands_out_the_assignment_and_from_version_5_on_insists_on_the_protocol) {
  in_every_version(ApiKey::sync_group, [&](int16_t version) {
    const std::string group = "g" + std::to_string(version);
    const auto joined = call(&run_join_group, joining(group), 3);
    SyncGroupRequest request = syncing(group, joined.member_id);
    if (version >= 5) {
      EXPECT_EQ(call(&run_sync_group, request, version).error_code, 23) << "neither type nor name";
      request.protocol_type = "consumer";
      request.protocol_name = "roundrobin";
      EXPECT_EQ(call(&run_sync_group, request, version).error_code, 23);
      request.protocol_name = "range";
    }
    const auto synced = call(&run_sync_group, request, version);
    EXPECT_EQ(synced.error_code, 0);
    EXPECT_EQ(synced.assignment, bytes("part"));
    EXPECT_EQ(synced.protocol_type, version >= 5 ? Text("consumer") : Text());
    EXPECT_EQ(synced.protocol_name, version >= 5 ? Text("range") : Text());
    request.generation_id = 2;
    EXPECT_EQ(call(&run_sync_group, request, version).error_code, 22);
    request.member_id = "nobody";
    EXPECT_EQ(call(&run_sync_group, request, version).error_code, 25);
  });
}

TEST_F(GroupsTest, heartbeat_tells_members_from_strangers_and_fences_replaced_instances) {
  in_every_version(ApiKey::heartbeat, [&](int16_t version) {
    const std::string group = "g" + std::to_string(version);
    HeartbeatRequest request;
    request.group_id = group;
    request.member_id = settle(group, "i");
    request.generation_id = 1;
    EXPECT_EQ(call(&run_heartbeat, request, version).error_code, 0);
    request.generation_id = 2;
    EXPECT_EQ(call(&run_heartbeat, request, version).error_code, 22);
    request.generation_id = 1;
    settle(group, "i");  // another process takes the member's place
    EXPECT_EQ(call(&run_heartbeat, request, version).error_code, 25);
    if (version < 3) return;
    request.group_instance_id = "i";
    EXPECT_EQ(call(&run_heartbeat, request, version).error_code, 82);
  });
}

TEST_F(GroupsTest, leave_group_answers_for_one_member_before_version_3_and_for_each_from_then_on) {
  in_every_version(ApiKey::leave_group, [&](int16_t version) {
    const std::string group = "g" + std::to_string(version);
    LeaveGroupRequest request;
    request.group_id = group;
    if (version < 3) {
      request.member_id = settle(group);
      EXPECT_EQ(call(&run_leave_group, request, version).error_code, 0);
      EXPECT_EQ(call(&run_leave_group, request, version).error_code, 25);
    } else {
      settle(group, "i");
      request.members.emplace_back().member_id = "nobody";
      request.members.emplace_back().group_instance_id = "i";  // from an administrator, who knows no member id
      const auto left = call(&run_leave_group, request, version);
      EXPECT_EQ(left.error_code, 0);
      ASSERT_EQ(left.members.size(), 2u);
      EXPECT_EQ(left.members[0].member_id, "nobody");
      EXPECT_EQ(left.members[0].error_code, 25);
      EXPECT_EQ(left.members[1].group_instance_id, "i");
      EXPECT_EQ(left.members[1].error_code, 0);
    }
    move_away();
    const auto elsewhere = call(&run_leave_group, request, version);
    EXPECT_EQ(elsewhere.error_code, 16) << "at the top in every version";
    EXPECT_TRUE(elsewhere.members.empty());
    load();
  });
}

TEST_F(GroupsTest, find_coordinator_answers_one_key_before_version_4_and_many_from_then_on) {
  in_every_version(ApiKey::find_coordinator, [&](int16_t version) {
    FindCoordinatorRequest request;
    if (version < 4) {
      request.key = "g";
      const auto found = call(&run_find_coordinator, request, version);
      EXPECT_EQ(found.error_code, 0);
      EXPECT_EQ(found.node_id, 0);
      EXPECT_EQ(found.host + ":" + std::to_string(found.port), "host0:9092");
      if (version < 1) return;  // only for groups
      request.key_type = 1;
      const auto none = call(&run_find_coordinator, request, version);
      EXPECT_EQ(none.error_code, 35) << "not 15, at which clients ask for ever";
      EXPECT_NE(none.error_message.value_or(""), "");
      EXPECT_EQ(none.node_id, -1);
      return;
    }
    request.coordinator_keys = {"g", "h"};
    const auto found = call(&run_find_coordinator, request, version);
    ASSERT_EQ(found.coordinators.size(), 2u);
    EXPECT_EQ(found.coordinators[1].key, "h");
    EXPECT_EQ(found.coordinators[1].error_code, 0);
    EXPECT_EQ(found.coordinators[1].host, "host0");
    request.key_type = 2;
    EXPECT_EQ(call(&run_find_coordinator, request, version).coordinators.at(1).error_code, version >= 6 ? 35 : 42)
        << "share groups are known from version 6 on";
  });
}

TEST_F(GroupsTest, describe_groups_shows_members_and_calls_a_missing_group_dead_or_from_version_6_on_not_found) {
  const std::string member = settle("g", "i");
  in_every_version(ApiKey::describe_groups, [&](int16_t version) {
    DescribeGroupsRequest request;
    request.groups = {"g", "nobody"};
    request.include_authorized_operations = version >= 3;
    const auto described = call(&run_describe_groups, request, version);
    ASSERT_EQ(described.groups.size(), 2u);
    const auto& group = described.groups[0];
    EXPECT_EQ(group.error_code, 0);
    EXPECT_EQ(group.group_state + " " + group.protocol_type + " " + group.protocol_data, "Stable consumer range");
    EXPECT_EQ(group.authorized_operations == INT32_MIN, version < 3);
    ASSERT_EQ(group.members.size(), 1u);
    EXPECT_EQ(group.members[0].member_id, member);
    EXPECT_EQ(group.members[0].group_instance_id, version >= 4 ? Text("i") : Text());
    EXPECT_EQ(group.members[0].client_id, "test");
    EXPECT_EQ(group.members[0].member_metadata, bytes("topics"));
    EXPECT_EQ(group.members[0].member_assignment, bytes("part"));
    const auto& missing = described.groups[1];
    EXPECT_EQ(missing.group_state, "Dead");
    EXPECT_EQ(missing.error_code, version >= 6 ? 69 : 0);
    EXPECT_EQ(missing.error_message.has_value(), version >= 6);
    EXPECT_TRUE(missing.members.empty());
  });
}

TEST_F(GroupsTest, list_groups_filters_by_state_from_version_4_on_and_by_type_from_version_5_on) {
  settle("members");
  commit("offsets");
  in_every_version(ApiKey::list_groups, [&](int16_t version) {
    ListGroupsRequest request;
    const auto all = call(&run_list_groups, request, version);
    EXPECT_EQ(all.error_code, 0);
    ASSERT_EQ(all.groups.size(), 2u);
    EXPECT_EQ(all.groups[0].group_id + " " + all.groups[0].protocol_type, "members consumer");
    EXPECT_EQ(all.groups[0].group_state, version >= 4 ? "Stable" : "");
    EXPECT_EQ(all.groups[0].group_type, version >= 5 ? "classic" : "");
    EXPECT_EQ(all.groups[1].protocol_type, "");
    if (version < 4) return;
    request.states_filter = {"Empty"};
    const auto empty = call(&run_list_groups, request, version);
    ASSERT_EQ(empty.groups.size(), 1u);
    EXPECT_EQ(empty.groups[0].group_id, "offsets");
    if (version < 5) return;
    request.types_filter = {"consumer"};
    EXPECT_TRUE(call(&run_list_groups, request, version).groups.empty());
  });
}

TEST_F(GroupsTest, delete_groups_removes_empty_groups_and_says_why_not_from_version_3_on) {
  settle("members");
  in_every_version(ApiKey::delete_groups, [&](int16_t version) {
    commit("g");
    DeleteGroupsRequest request;
    request.groups_names = {"g", "members", "g", "nobody"};
    const auto deleted = call(&run_delete_groups, request, version);
    ASSERT_EQ(deleted.results.size(), 3u);
    EXPECT_EQ(deleted.results[0].error_code, 0);
    EXPECT_EQ(deleted.results[0].error_message, std::nullopt);
    EXPECT_EQ(deleted.results[1].error_code, 68);
    EXPECT_EQ(deleted.results[2].error_code, 69);
    EXPECT_EQ(deleted.results[2].error_message.has_value(), version >= 3);
  });
}

}  // namespace
}  // namespace millrace::server::handlers
