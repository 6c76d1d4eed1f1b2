#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/state/group.h"
#include "broker/groups/state/offsets.h"
#include "broker/groups/state/pending_offsets.h"

namespace millrace::coordinator {

// Commands to a group coordinator and their replies, as values. The handlers deal with wire versions and nulls.

struct JoinCommand {
  std::string group;
  std::string member_id;  // "": a new member
  std::optional<std::string> instance_id;
  std::string protocol_type;
  std::vector<JoinProtocol> protocols;
  int32_t rebalance_timeout_ms = 0;
  int32_t session_timeout_ms = 0;
  std::string client_id;
  std::string client_host;
  bool needs_known_id = false;       // JoinGroup 4+: a new dynamic member first gets an id (error 79)
  bool can_skip_assignment = false;  // JoinGroup 9+: a returning static leader may be told to keep the assignment
  std::string new_member_id;         // a unique id for a new member
  ReplyToken token = 0;
};
struct JoinedMember {
  std::string id;
  std::optional<std::string> instance_id;
  Bytes metadata;  // for the chosen protocol
};
struct JoinReply {
  GroupErrc error = GroupErrc::none;
  Generation generation = kNoGeneration;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::string leader;
  bool skip_assignment = false;
  std::string member_id;
  std::vector<JoinedMember> members;  // for the leader only
};

struct SyncCommand {
  std::string group;
  std::string member_id;
  std::optional<std::string> instance_id;
  Generation generation;
  std::optional<std::string> protocol_type;  // SyncGroup 5+; checked if present
  std::optional<std::string> protocol;
  std::vector<std::pair<std::string, Bytes>> assignments;  // by member id; only the leader's count
  ReplyToken token = 0;
};
struct SyncReply {
  GroupErrc error = GroupErrc::none;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  Bytes assignment;
};

struct HeartbeatCommand {
  std::string group;
  std::string member_id;
  std::optional<std::string> instance_id;
  Generation generation;
};

struct LeavingMember {
  std::string member_id;  // "" with an instance id: an administrator removes a static member
  std::optional<std::string> instance_id;
};
struct LeaveCommand {
  std::string group;
  std::vector<LeavingMember> members;
};
struct LeaveReply {
  std::vector<GroupErrc> members;  // in the order of the command
};

struct CommitItem {
  std::string topic;
  PartitionIndex partition;
  Offset offset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::string metadata;
  Uuid topic_id{};
  // For the offset of a mirror's source. It replaces what a client has committed here since this time only if it
  // `overtakes`, and is higher.
  std::optional<Timestamp> copied_since{};
  bool overtakes = false;
};
struct CommitCommand {
  std::string group;
  std::string member_id;
  std::optional<std::string> instance_id;
  Generation generation = kNoGeneration;
  bool knows_group_not_found = false;   // and member epochs: OffsetCommit 9+; others get illegal_generation
  std::optional<int64_t> retention_ms;  // OffsetCommit 2 to 4
  std::vector<CommitItem> items;
};
struct CommitReply {
  std::vector<GroupErrc> items;  // in the order of the command
};

// A commit in a transaction. The offsets are pending until the transaction ends.
struct TransactionalCommitCommand : CommitCommand {
  Producer producer;
  bool repeats_keys = false;  // all brokers can read such records; see PendingOffset
  // Asks the transaction's coordinator whether the transaction may write to this partition of __consumer_offsets. Calls
  // `done` once, on any thread, with `none` or the error for the client, and with the coordinator's epoch if it is
  // known.
  using Entered = std::function<void(GroupErrc, LeaderEpoch coordinator_epoch)>;
  std::function<void(PartitionIndex partition, Entered done)> enter;
};

struct FetchOffsetsCommand {
  std::string group;
  // None: all committed offsets of the group.
  std::optional<std::vector<std::pair<std::string, std::vector<PartitionIndex>>>> topics;
  bool require_stable = false;  // partitions with pending offsets are reported as unstable
  std::string member_id{};      // OffsetFetch 9+, from members of groups of KIP-848
  Generation member_epoch = kNoGeneration;
};
struct FetchedOffset : CommittedOffset {
  bool is_unstable = false;  // an open transaction may change the offset, which is therefore left out
};
struct FetchOffsetsReply {
  GroupErrc error = GroupErrc::none;
  // A partition without a committed offset has offset -1.
  std::vector<std::pair<std::string, std::vector<std::pair<PartitionIndex, FetchedOffset>>>> topics;
};

struct DeleteOffsetsCommand {
  std::string group;
  std::vector<std::pair<std::string, PartitionIndex>> items;
};
struct DeleteOffsetsReply {
  GroupErrc error = GroupErrc::none;  // of the whole command; then `items` is empty
  std::vector<GroupErrc> items{};     // in the order of the command; none also for partitions without an offset
};

inline constexpr std::string_view kClassicGroupType = "classic";
inline constexpr std::string_view kConsumerGroupType = "consumer";  // KIP-848
struct ListCommand {
  std::vector<std::string> states;  // empty: any; case-insensitive
  std::vector<std::string> types;
};
struct GroupListing {
  std::string id;
  std::string protocol_type;  // "" for a simple group
  std::string_view state;     // static text
  std::string_view type;      // static text
};
struct ListReply {
  GroupErrc error = GroupErrc::none;
  std::vector<GroupListing> groups;
};

struct DescribedMember {
  std::string id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string client_host;
  Bytes metadata;  // for the chosen protocol, once stable
  Bytes assignment;
};
struct GroupDescription {
  GroupErrc error = GroupErrc::none;  // group_id_not_found, or a coordinator error
  std::string id;
  std::string state;  // "Dead" if the group does not exist
  std::string protocol_type;
  std::string protocol;  // set once stable
  std::vector<DescribedMember> members;
};

// The committed offsets of one group in one topic.
struct TopicCommits {
  struct Commit {
    PartitionIndex partition;
    Offset offset;
    Uuid topic_id;
    // For a share group, these are ShareHead::end and ShareHead::unfinished, and `offset` is ShareHead::start.
    Offset share_end = kNoOffset;
    int64_t share_unfinished = 0;
    bool has_begun = true;  // A share group has no start offset until its first fetch; `offset` is then an estimate.
    bool is_copied = false;
    Timestamp committed_at = kNoTimestamp;
  };
  std::string group;
  std::string topic;
  std::vector<Commit> commits;
};
// Of all groups in one partition of __consumer_offsets.
struct AllCommits {
  GroupErrc error = GroupErrc::none;
  std::vector<TopicCommits> topics;
};

// One step of deleting a group. A group may have more offsets than fit one batch of records.
struct DeleteStep {
  GroupErrc error = GroupErrc::none;
  bool more = false;
};

}  // namespace millrace::coordinator
