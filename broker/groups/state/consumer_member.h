#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/uuid.h"
#include "broker/groups/state/group.h"

namespace millrace::coordinator {

// Epochs of KIP-848 continue the generations of a classic group, and classic members see them as generations.
using Epoch = Generation;
inline constexpr Epoch kJoinEpoch{0};
inline constexpr Epoch kLeaveEpoch{-1};
inline constexpr Epoch kAwayEpoch{-2};  // a static member has stopped, and keeps its partitions during its session

struct PartitionId {
  Uuid topic;
  int32_t index = 0;
  friend auto operator<=>(const PartitionId&, const PartitionId&) = default;
};
using Partitions = std::vector<PartitionId>;           // sorted, without duplicates
using TopicNames = std::vector<std::string>;           // sorted, without duplicates
inline constexpr size_t kSubscribedNamesMax = 20'000;  // of one member

// The data that a member has sent about itself.
struct Profile {
  struct Classic {
    int32_t session_timeout_ms;
    std::vector<JoinProtocol> protocols;
    friend bool operator==(const Classic&, const Classic&) = default;
  };
  std::optional<std::string> instance_id;
  std::optional<std::string> rack;
  std::string client_id;
  std::string client_host;
  TopicNames topics;
  std::string pattern;  // "": none
  int32_t rebalance_timeout_ms = 0;
  std::optional<std::string> assignor;
  std::optional<Classic> classic;  // set if the member uses JoinGroup, SyncGroup and Heartbeat
  friend bool operator==(const Profile&, const Profile&) = default;
};

// The partitions that a member owns. No other member gets them.
struct Holding {
  using Since = std::map<PartitionId, Epoch>;  // with the epoch in which the member got each
  Epoch epoch = kJoinEpoch;
  Epoch previous_epoch = kLeaveEpoch;  // before the last change; the client still has it if it missed the answer
  Since assigned;
  Since revoking;            // the member was told to give them up, and has not confirmed that yet
  bool waits = false;        // other members still own a part of its target
  Partitions owned() const;  // assigned or being revoked
  friend bool operator==(const Holding&, const Holding&) = default;
};
Partitions partitions_of(const Holding::Since& held);

// A member of a ConsumerGroup. Each part has a record of its own, and is null without one. Copies share the parts.
struct ConsumerMember {
  std::string id;
  std::shared_ptr<const Profile> stored_profile;
  std::shared_ptr<const Partitions> stored_target;
  std::shared_ptr<const Holding> stored_holding;

  // These return an empty value for a missing part.
  const Profile& profile() const;
  const Partitions& target() const;  // the assignor's result for this member
  const Holding& holding() const;
  bool is_classic() const { return profile().classic.has_value(); }
};

}  // namespace millrace::coordinator
