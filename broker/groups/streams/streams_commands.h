#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/groups/streams/topology.h"

namespace millrace::coordinator::streams {

// The commands of KIP-1071 and their replies.

// A field without a value has not changed since the member's last heartbeat.
struct Heartbeat {
  std::string group;
  std::string member_id;
  Epoch epoch = kJoinEpoch;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack;
  std::optional<int32_t> rebalance_timeout_ms;
  std::shared_ptr<const Topology> topology;
  std::optional<Tasks> owned;  // in all roles
  std::optional<std::string> process;
  std::optional<Endpoint> endpoint;
  std::optional<Tags> tags;
  Progress progress;
  int32_t endpoints_epoch = -1;
  bool asks_for_shutdown = false;
  std::string client_id;
  std::string client_host;
  bool knows_missing_tags = false;  // version 1; older clients fail at that status
  TopicFilter may_describe{};       // empty: the member may know of all topics
};
struct HeartbeatReply {
  GroupErrc error = GroupErrc::none;
  std::string message;  // explains the error; may be empty
  std::string member_id;
  Epoch epoch{0};
  std::chrono::milliseconds heartbeat_interval{0};
  int32_t task_offset_interval_ms = 0;
  int64_t acceptable_recovery_lag = -1;
  std::vector<Notice> notices;
  std::optional<Tasks> assignment;  // none: unchanged
  int32_t endpoints_epoch = 0;
  std::shared_ptr<const Endpoints> endpoints;  // null: unchanged
  // With the notice missing_internal_topics, the caller must try to create Layout::missing.
  std::shared_ptr<const Layout> layout;
  std::shared_ptr<TopicCreation> creation;
};

struct Description {
  GroupErrc error = GroupErrc::none;  // group_id_not_found, invalid_group_id, or a coordinator error
  std::string id;
  bool has_other_type = false;  // the reason for group_id_not_found
  std::string_view state;       // static text
  Epoch epoch{0};
  Epoch assignment_epoch{0};
  std::shared_ptr<const Topology> topology;  // may be null, and then the layout is null too
  std::shared_ptr<const Layout> layout;
  std::vector<std::pair<Member, Progress>> members;
};

}  // namespace millrace::coordinator::streams
