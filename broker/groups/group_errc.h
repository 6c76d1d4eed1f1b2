#pragma once

#include <cstdint>

namespace millrace::coordinator {

// Errors of group operations. The values are Kafka's error codes on the wire.
enum class GroupErrc : int16_t {
  unknown_server_error = -1,
  none = 0,
  unknown_topic_or_partition = 3,
  offset_metadata_too_large = 12,
  coordinator_load_in_progress = 14,
  coordinator_not_available = 15,
  not_coordinator = 16,
  illegal_generation = 22,
  inconsistent_group_protocol = 23,
  invalid_group_id = 24,
  unknown_member_id = 25,
  invalid_session_timeout = 26,
  rebalance_in_progress = 27,
  invalid_commit_offset_size = 28,
  topic_authorization_failed = 29,
  unsupported_version = 35,
  invalid_request = 42,
  invalid_producer_epoch = 47,
  transaction_coordinator_fenced = 52,
  non_empty_group = 68,
  group_id_not_found = 69,
  fenced_leader_epoch = 74,
  member_id_required = 79,
  group_max_size_reached = 81,
  fenced_instance_id = 82,
  group_subscribed_to_topic = 86,
  fenced_member_epoch = 110,
  unreleased_instance_id = 111,
  unsupported_assignor = 112,
  stale_member_epoch = 113,
  fenced_state_epoch = 124,
  invalid_regular_expression = 128,
  streams_invalid_topology = 130,
};

}  // namespace millrace::coordinator
