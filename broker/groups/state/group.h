#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/base/shared_map.h"
#include "broker/base/strong_id.h"
#include "broker/groups/group_errc.h"

namespace millrace::coordinator {

using Generation = StrongId<struct GenerationTag, int32_t>;  // of a group; -1: none
inline constexpr Generation kNoGeneration{-1};

// Identifies a waiting reply of a group; 0: no reply waits.
using ReplyToken = uint64_t;

// empty: no members. preparing: members join or rejoin. completing: the leader computes the assignment. stable: every
// member may fetch its assignment. A missing group is shown as "Dead".
enum class GroupPhase : uint8_t { empty, preparing_rebalance, completing_rebalance, stable };
std::string_view to_string(GroupPhase phase);
inline constexpr std::string_view kDeadPhase = "Dead";

struct JoinProtocol {
  std::string name;
  Bytes metadata;
  friend bool operator==(const JoinProtocol&, const JoinProtocol&) = default;
};

struct Member {
  std::string id;
  std::optional<std::string> instance_id;  // set for static members
  std::string client_id;
  std::string client_host;
  int32_t rebalance_timeout_ms = 0;
  int32_t session_timeout_ms = 0;
  std::vector<JoinProtocol> protocols;  // by preference
  Bytes assignment;

  // In memory only.
  TimePoint heard{};          // last message; the session starts here
  bool is_new = true;         // the first join has not been answered yet
  bool sync_pending = false;  // has joined the generation but not requested its assignment
  ReplyToken join = 0;        // the reply that waits for the end of the join phase
  ReplyToken sync = 0;        // the reply that waits for the assignment

  const Bytes* metadata(std::string_view protocol) const;  // null if the member does not support the protocol
  // When the member's session ends. None while it waits for a reply, because it cannot send heartbeats then.
  std::optional<TimePoint> deadline() const;
};
using MemberPointer = std::shared_ptr<const Member>;

// One classic consumer group. Has value semantics: a Transition works on a copy, which shares members until they are
// edited. So a change of one member does not copy the others.
struct Group {
  std::string id;
  GroupPhase phase = GroupPhase::empty;
  std::optional<std::string> protocol_type;  // none: a "simple" group with committed offsets only
  Generation generation{0};
  std::optional<std::string> protocol;
  std::optional<std::string> leader;
  Timestamp phase_since = kNoTimestamp;           // since when the group has been stable or empty; logged
  SharedMap<std::string, MemberPointer> members;  // changed only by the functions below
  SharedMap<std::string, std::string> instances;  // instance id -> member id

  // In memory only.
  SharedMap<std::string, std::string> logged_instances;  // as the group's last record has them
  SharedMap<std::string, TimePoint> pending;             // ids assigned with error 79, and their expiry
  std::optional<TimePoint> join_deadline;                // in phase preparing_rebalance
  bool is_initial_delay = false;                         // wait for more members even if all known ones have joined
  bool member_added = false;                             // since the last extension of the initial delay
  Duration initial_remaining{};                          // by which the initial delay may still be extended
  std::optional<TimePoint> sync_deadline;  // members that have not requested their assignment by then are removed

  const Member* find(std::string_view member_id) const;
  Member& edit(std::string_view member_id);  // makes a private copy; the member must exist
  Member& add(std::shared_ptr<Member> member);
  void erase(std::string_view member_id);
  void give_id(const std::string& member_id, TimePoint until);  // adds the id to `pending`
  void hear(std::string_view member_id, TimePoint at);          // ignores unknown members
  // Starts the sessions of a group that comes from a record. A group that was converted from a ConsumerGroup, or
  // logged during a rebalance, has no leader, and rebalances to get one.
  void start(TimePoint now);
  // Set the fields of a member on which the group's counters depend. `member` must come from edit() or add().
  void set_protocols(Member& member, std::vector<JoinProtocol> protocols);
  ReplyToken set_join(Member& member, ReplyToken token);  // returns the previous token
  bool is_leader(std::string_view member_id) const { return leader && *leader == member_id; }
  // Returns none, unknown_member_id, or fenced_instance_id if another member uses the instance id.
  GroupErrc check_member(std::string_view member_id, const std::optional<std::string>& instance_id) const;
  bool supports(std::string_view type, const std::vector<JoinProtocol>& protocols) const;
  // Returns the protocol that most members prefer among those that all support. The leader's preference breaks ties.
  std::string vote() const;
  bool all_joined() const;
  size_t joining() const { return joining_; }  // members that wait in the join phase
  Duration rebalance_timeout() const;          // the longest of all members
  // When to check the group: no later than its earliest deadline, and exactly then after look_at_all().
  std::optional<TimePoint> next_look();
  void look_at_all();
  // The topics that members subscribe to, sorted (KIP-211). Returns nothing if the group is not a stable group of
  // consumers or a subscription is unreadable; then no offset may expire.
  std::optional<std::vector<std::string>> subscribed_topics() const;

 private:
  Member& own(std::string_view member_id);
  void count_protocols(const Member& member, int by);
  void consider(std::optional<TimePoint> deadline);

  size_t joining_ = 0;
  std::map<std::string, size_t, std::less<>> supporters_;  // number of members that support each protocol
  std::optional<TimePoint> next_look_;
  std::vector<std::string> edited_;  // members whose deadlines are not included in the next look yet
};

}  // namespace millrace::coordinator
