#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/shared_map.h"
#include "broker/groups/consumer_config.h"
#include "broker/groups/state/consumer_member.h"

namespace millrace::coordinator {

inline constexpr std::string_view kConsumerProtocolType = "consumer";

// The topics that match a regular expression of members.
struct PatternMatches {
  std::string pattern;
  TopicNames topics;
  Timestamp found_at = 0;
};

// The logged state of a group of KIP-848, whose coordinator assigns the partitions. The state depends only on the
// newest record of each key, not on the order of keys, so compaction cannot change it. Copies share most of their data
// (SharedMap): drop a copy before the original changes.
class ConsumerGroup {
 public:
  // The epoch rises when members, subscriptions or subscribed topics change.
  struct Version {
    Epoch epoch{0};  // 0: no record
    int64_t topics_hash = 0;
    friend bool operator==(const Version&, const Version&) = default;
  };
  // The epoch for which the members' targets were computed. In an empty group, `at` is when the last member left.
  struct Assigned {
    Epoch epoch{0};  // 0: no record
    Timestamp at = 0;
    friend bool operator==(const Assigned&, const Assigned&) = default;
  };
  using Members = SharedMap<std::string, std::shared_ptr<const ConsumerMember>>;
  using Matches = SharedMap<std::string, std::shared_ptr<const PatternMatches>>;

  Version version;
  Assigned assigned;
  Matches matches;  // by expression

  // Set a part of a member; null removes it. A member exists while it has a part. These invalidate pointers to it.
  void set_profile(const std::string& id, std::shared_ptr<const Profile> profile);
  void set_target(const std::string& id, std::shared_ptr<const Partitions> target);
  void set_holding(const std::string& id, std::shared_ptr<const Holding> holding);

  const Members& members() const { return members_; }
  const ConsumerMember* find(std::string_view id) const;
  const ConsumerMember* find_instance(const std::optional<std::string>& instance_id) const;
  // Returns none, unknown_member_id, or fenced_instance_id if another member uses the instance id.
  GroupErrc check_member(std::string_view id, const std::optional<std::string>& instance_id) const;
  bool is_owned(const PartitionId& partition) const { return owners_.find(partition) != nullptr; }
  bool is_used(std::string_view pattern) const { return pattern_users_.find(pattern) != nullptr; }
  bool has_only_classic_members() const { return classic_members_ == members_.size(); }
  bool has_records() const;

  // Subscriptions by name and by regular expression. They may name topics that do not exist.
  TopicNames subscribed_topics() const;
  TopicNames topics_of(const Profile& profile) const;
  bool subscribes(const Profile& profile, const std::string& topic) const;

  // The offered assignor that most members ask for. The order of the configuration breaks ties.
  Assignor assignor(const ConsumerConfig& config) const;
  std::string_view state() const;  // Empty, Assigning, Reconciling or Stable

 private:
  ConsumerMember copy_of(const std::string& id) const;
  void store(ConsumerMember member);
  void count(const Profile& profile, int by);
  void count(const Holding& holding, int by);

  Members members_;
  SharedMap<std::string, std::string> instances_;  // instance id -> member id
  // Numbers of members. A partition may have two owners in the middle of a replay.
  SharedMap<PartitionId, int> owners_;
  SharedMap<std::string, int> topic_users_;
  SharedMap<std::string, int> pattern_users_;
  SharedMap<std::string, int> assignor_votes_;
  size_t classic_members_ = 0;
};

// The state of a ConsumerGroup that exists in memory only. A new coordinator starts all of its timeouts again.
struct ConsumerTimers {
  struct Deadlines {
    TimePoint session;
    std::optional<TimePoint> step;  // to revoke partitions; for classic members also to join or to sync
    TimePoint first() const { return step && *step < session ? *step : session; }
  };
  SharedMap<std::string, Deadlines> members;
  std::optional<TimePoint> next_look;    // no later than the first deadline
  std::optional<TimePoint> changed_at;   // when the group's epoch last rose
  std::optional<TimePoint> assigned_at;  // when the assignor last ran
  std::optional<TimePoint> matched_at;   // when regular expressions were last matched against all topics
  // ClusterView::topics_version() of the last check of the hash and of the matches.
  std::optional<int64_t> hashed_version;
  std::optional<int64_t> matched_version;
  std::optional<std::string> matched_up_to;  // the last expression of an unfinished round of matching
  SharedMap<std::string, bool> confirmed;    // members that have reported partitions that they got within an epoch
  SharedMap<std::string, TimePoint> given;   // ids that classic members got with error 79, and their expiry
  size_t given_after_pruning = 0;

  void give_id(const std::string& member, TimePoint until, TimePoint now);
  void set(const std::string& member, Deadlines deadlines);
  void hear(const ConsumerMember& member, const ConsumerTimes& times, TimePoint now);  // starts its session again
  // Start and end the member's rebalance timeout. The member must have been heard.
  void begin_step(const ConsumerMember& member, TimePoint now);
  void end_step(const ConsumerMember& member);
  void start(const ConsumerGroup& group, const ConsumerTimes& times, TimePoint now);  // for all members
};

}  // namespace millrace::coordinator
