#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/groups/cluster_view.h"
#include "broker/groups/state/consumer_member.h"

namespace millrace::coordinator {

// The commands of KIP-848 and their replies.

// A field without a value has not changed since the member's last heartbeat.
struct ConsumerHeartbeat {
  std::string group;
  std::string member_id;
  Epoch epoch = kJoinEpoch;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack;
  std::optional<int32_t> rebalance_timeout_ms;
  std::optional<TopicNames> topics;
  std::optional<std::string> pattern;  // "": none
  std::optional<std::string> assignor;
  std::optional<Partitions> owned;
  std::string client_id;
  std::string client_host;
  bool may_lack_id = false;    // version 0: the coordinator chooses the id of a new member
  TopicFilter may_describe{};  // empty: the member may know of all topics
};
struct ConsumerHeartbeatReply {
  GroupErrc error = GroupErrc::none;
  std::string message;  // explains the error; may be empty
  std::string member_id;
  Epoch epoch{0};
  std::chrono::milliseconds heartbeat_interval{0};
  std::optional<Partitions> assignment;  // none: unchanged
};

struct ConsumerGroupDescription {
  GroupErrc error = GroupErrc::none;  // group_id_not_found, invalid_group_id, or a coordinator error
  std::string id;
  bool is_classic = false;    // the reason for group_id_not_found
  std::string_view state;     // static text
  std::string_view assignor;  // static text
  Epoch epoch{0};
  Epoch assignment_epoch{0};
  std::vector<ConsumerMember> members;
};

}  // namespace millrace::coordinator
