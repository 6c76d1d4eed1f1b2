#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/groups/share_state.h"
#include "broker/groups/state/consumer_commands.h"

// The commands of share groups (KIP-932) and their replies.
namespace millrace::coordinator {

inline constexpr std::string_view kShareGroupType = "share";  // also the protocol type
inline constexpr std::string_view kShareAssignor = "simple";

// A field without a value has not changed since the member's last heartbeat.
struct ShareHeartbeat {
  std::string group;
  std::string member_id;
  Epoch epoch = kJoinEpoch;
  std::optional<TopicNames> topics{};
  std::optional<std::string> rack{};
  std::string client_id{};
  std::string client_host{};
};
using ShareHeartbeatReply = ConsumerHeartbeatReply;

// The data that a member has sent about itself.
struct ShareProfile {
  std::optional<std::string> rack{};
  std::string client_id{};
  std::string client_host{};
  TopicNames topics{};
  friend bool operator==(const ShareProfile&, const ShareProfile&) = default;
};

// What the coordinator has last told a member.
struct ShareAssignment {
  Epoch epoch = kJoinEpoch;
  Epoch previous_epoch = kJoinEpoch;  // the client still has it if it missed the answer
  Partitions partitions{};
  friend bool operator==(const ShareAssignment&, const ShareAssignment&) = default;
};

struct ShareGroupDescription {
  struct Member {
    std::string id;
    ShareProfile profile;
    ShareAssignment assignment;
  };
  GroupErrc error = GroupErrc::none;  // group_id_not_found, invalid_group_id, or a coordinator error
  bool has_other_type = false;        // the reason for group_id_not_found
  std::string_view state{};           // static text
  Epoch epoch{0};
  std::vector<Member> members{};
};

// The progress of a group in all partitions of its topics. A missing group has no topics.
struct ShareOffsets {
  struct Partition {
    ShareHead head;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
  };
  GroupErrc error = GroupErrc::none;
  std::map<Uuid, std::vector<Partition>> topics{};
};

// Resets partitions, or deletes the state of topics, in a group without members. A reset creates a missing group.
struct ShareOffsetsChange {
  enum class Kind : uint8_t { reset, remove };
  struct Item {
    Uuid topic;
    PartitionIndex partition{0};  // only for a reset
    Offset start = kNoOffset;     // only for a reset. kNoOffset: share.auto.offset.reset applies
    Bytes epochs{};               // only for a reset; see ShareHead
  };
  std::string group;
  Kind kind = Kind::reset;
  std::vector<Item> items{};
};
struct ShareOffsetsChanged {
  // An error of the whole command, such as non_empty_group or group_id_not_found. With an error, `items` is empty,
  // although the first steps of a command with thousands of items may have taken effect.
  GroupErrc error = GroupErrc::none;
  std::vector<GroupErrc> items{};  // none, unknown_topic_or_partition or invalid_request, in the order of the command
};

}  // namespace millrace::coordinator
