#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/shared_map.h"
#include "broker/groups/state/consumer_group.h"
#include "broker/groups/state/streams_member.h"

namespace millrace::protocol {
struct StreamsGroupTopologyValue;
}

namespace millrace::coordinator::streams {

inline constexpr std::string_view kGroupType = "streams";  // also the protocol type

using Topology = protocol::StreamsGroupTopologyValue;  // its subtopologies are in the numeric order of their IDs

// Defined in broker/groups/streams/.
struct Description;
struct Endpoints;
struct Heartbeat;
struct HeartbeatReply;
struct Layout;
class TopicCreation;

// The logged state of a streams group. Like that of a ConsumerGroup, it depends only on the newest record of each key,
// and copies share most of their data: drop a copy before the original changes.
class Group {
 public:
  static constexpr int32_t kNotReady = -1;
  // The epoch rises when the members or one of the other fields change.
  struct Version {
    Epoch epoch{0};  // 0: no record
    int64_t topics_hash = 0;
    int32_t ready_topology_epoch = kNotReady;
    int32_t standby_replicas = 0;
    friend bool operator==(const Version&, const Version&) = default;
  };
  using Assigned = ConsumerGroup::Assigned;
  using Members = SharedMap<std::string, std::shared_ptr<const Member>>;

  Version version;
  Assigned assigned;
  std::shared_ptr<const Topology> topology;  // null: no record

  // Replaces the member with the same id, or removes it if `member` has no parts. Invalidates pointers to it.
  void put(Member member);
  Member copy_of(const std::string& id) const;  // an unknown member has no parts

  const Members& members() const { return members_; }
  const Member* find(std::string_view id) const;
  const Member* find_instance(const std::optional<std::string>& instance_id) const;
  // Whether the member must wait for the task. A task has one active owner, and one owner in each process.
  bool is_taken(const Task& task, const Member& member) const;
  bool has_records() const;
  TopicNames subscribed_topics() const;  // the inputs of the topology, while the group has members
  std::string_view state() const;        // Empty, NotReady, Assigning, Reconciling or Stable

 private:
  void index(const Member& member, bool owns);

  Members members_;
  SharedMap<std::string, std::string> instances_;     // instance id -> member id
  SharedMap<Task, std::vector<std::string>> owners_;  // an active task may have two in the middle of a replay
};

// The state of a streams group that exists in memory only.
struct Memory {
  ConsumerTimers timers;  // `confirmed` has the members that have reported exactly their assigned tasks
  SharedMap<std::string, Progress> progress;
  std::optional<TimePoint> delayed_until;      // the end of the initial delay
  std::optional<std::string> shutdown_by;      // the member that has asked all members to stop
  std::shared_ptr<const Layout> layout;        // a cache that is valid for timers.hashed_version; may be null
  std::shared_ptr<const Endpoints> endpoints;  // a cache; may be null
  std::shared_ptr<TopicCreation> creation;     // set while internal topics are missing; used by the handler

  // Starts the member's session again. Its rebalance timeout runs as long as it has tasks to revoke.
  void hear(const Member& member, const ConsumerTimes& times, TimePoint now);
};

}  // namespace millrace::coordinator::streams
