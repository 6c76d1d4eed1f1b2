#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/groups/cluster_view.h"
#include "broker/groups/coordinator_config.h"
#include "broker/groups/state/consumer_group.h"
#include "broker/groups/state/group.h"
#include "broker/groups/state/offsets.h"
#include "broker/groups/state/pending_offsets.h"
#include "broker/groups/state/records.h"
#include "broker/groups/state/share_groups.h"
#include "broker/groups/state/streams_group.h"
#include "broker/machine/record.h"

namespace millrace::coordinator {

// The state of all groups whose records are in one partition of __consumer_offsets: logged state and state in memory
// only, such as waiting replies and session times. Decisions (decisions.h) read it. apply() changes the logged state,
// and the other functions the rest. Has value semantics; not thread-safe.
//
//   Groups groups(config);  for (record : log) groups.apply(offset, record);  groups.start(now, cluster);
class Groups {
 public:
  explicit Groups(GroupConfig config = {}) : config_(std::move(config)) {}

  // Cannot fail: counts unreadable or foreign records and ignores them.
  void apply(Offset offset, const machine::Record& record);
  // Call after a replay. Starts new sessions for all members.
  void start(TimePoint now, const ClusterView& cluster);

  // State in memory only.
  void install(Group group);
  void install(const std::string& id, ConsumerTimers timers);
  void install(const std::string& id, streams::Memory memory);
  void hear(std::string_view group, std::string_view member, TimePoint now);  // ignores unknown groups and members
  ShareGroups& shares() { return shares_; }

  const GroupConfig& config() const { return config_; }
  const Group* find(std::string_view id) const;
  // A group of KIP-1071. As with a ConsumerGroup, find() and all() have a simple group in its place.
  const streams::Group* find_streams(std::string_view id) const;
  const streams::Memory* streams_memory(std::string_view id) const;
  // A group of KIP-848. find() and all() have a simple group in its place, so look here first.
  const ConsumerGroup* find_consumers(std::string_view id) const;
  const ConsumerTimers* timers_of(std::string_view id) const;
  bool has_consumers(std::string_view id) const;           // it is a ConsumerGroup with members
  const GroupOffsets* offsets(std::string_view id) const;  // null if it has none
  const CommittedOffset* offset(std::string_view id, std::string_view topic, PartitionIndex partition) const;
  const GroupNames* committed_to(std::string_view topic) const;  // groups with offsets of the topic; null: none
  // Share groups have no offsets and have alarms of their own. find() and all() do not include them.
  const ShareGroups& shares() const { return shares_; }
  bool is_share_group(std::string_view id) const { return shares_.find(id) != nullptr; }
  const PendingOffsets& pending_offsets() const { return pending_; }
  // Returns the topics of offsets and share groups for which `exists` is false. Reads every offset.
  DeletedTopics find_gone(const std::function<bool(const std::string& topic, const Uuid& id)>& exists) const;
  // Includes every group that has committed or pending offsets.
  const std::map<std::string, Group, std::less<>>& all() const { return groups_; }
  // The first group to check, and when: no later than its earliest deadline.
  std::optional<std::pair<TimePoint, std::string>> next_alarm() const;
  std::optional<std::pair<TimePoint, std::string>> alarm_after(const std::pair<TimePoint, std::string>& alarm) const;
  size_t unreadable_records() const { return unreadable_; }
  size_t live_records() const;  // the number of records that a fully compacted log would have

  // Compares only the state that a replay of the log restores.
  friend bool same_logged_state(const Groups& a, const Groups& b);

 private:
  void apply(GroupRecord change);
  void apply(Offset offset, OffsetRecord change);
  void apply(Offset offset, PendingOffsetRecord change);
  void apply_to_consumers(const machine::Record& record);
  void apply_to_streams(const machine::Record& record);
  void add_simple(const std::string& id);     // unless the group exists
  bool is_in_use(std::string_view id) const;  // by offsets, a ConsumerGroup or a streams group
  void set_alarm(const std::string& id, std::optional<TimePoint> next);
  void erase(std::string_view id);

  GroupConfig config_;
  std::map<std::string, Group, std::less<>> groups_;
  struct Consumers {
    ConsumerGroup group;
    ConsumerTimers timers;
  };
  std::map<std::string, Consumers, std::less<>> consumers_;
  struct Streams {
    streams::Group group;
    streams::Memory memory;
  };
  std::map<std::string, Streams, std::less<>> streams_;
  std::map<std::string, GroupOffsets, std::less<>> offsets_;
  std::map<std::string, GroupNames, std::less<>> committed_to_;  // topic -> groups with offsets of it
  PendingOffsets pending_;
  ShareGroups shares_;
  std::map<std::string, TimePoint, std::less<>> alarm_of_;
  std::set<std::pair<TimePoint, std::string>> alarms_;
  size_t unreadable_ = 0;
};

bool same_logged_state(const Groups& a, const Groups& b);

}  // namespace millrace::coordinator
