#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/base/strong_id.h"
#include "broker/base/uuid.h"
#include "broker/metadata/commands/admin_types.h"
#include "broker/metadata/commands/partition_commands.h"
#include "broker/metadata/image/broker_load.h"
#include "broker/metadata/image/cluster_image.h"
#include "broker/metadata/image/log_end.h"
#include "broker/metadata/image/partition_load.h"

namespace millrace::metadata {

// Commands about brokers. If a command would change more than kPartitionsPerCommandMax partitions, it changes that many
// and fails with `overloaded`. The caller repeats it to continue; the remaining effects come with the last part.

// Registers a broker. It stays fenced until a heartbeat shows that it has caught up.
struct RegisterBroker {
  BrokerId id;
  Uuid incarnation;  // of this process; duplicate_registration if another process has replaced it
  // Id of the broker's data directory. A known broker id with another directory is refused (cluster_mismatch), unless
  // the new directory is empty and may replace the old one. It may not while a process uses the old one (in_use), nor
  // while the old one has the last copy of a partition (policy_violation; exception: accepted_loss.h). After a
  // replacement the broker counts as one that lost all records.
  Uuid directory_id;
  std::string cluster_id;  // the cluster that the data directory belongs to (cluster_mismatch); "": already checked
  std::vector<ListenerEndpoint> listeners;
  RpcEndpoint rpc;
  std::string rack;
  FeatureRanges features;        // must include the cluster's finalized levels (unsupported_version)
  bool empty_directory = false;  // it never had a partition
  bool clean_start = false;     // its logs were closed cleanly; otherwise newest records may be lost, see remove_lost()
  int64_t previous_epoch = -1;  // at the clean close, -1: unknown; a wrong epoch makes the start unclean
};
struct RegisterBrokerReply {
  int64_t epoch = -1;
  std::string given_up{};  // partitions whose last copy was in the replaced directory; for the controller's log
};
// Reports that no process listens at a broker's address. The broker is fenced as if its session had ended. If it sends
// a heartbeat all the same, for example because a firewall refuses connections, reports are ignored for kGoneDoubted.
struct BrokerGone {
  BrokerId id;
  int64_t epoch = -1;  // of its registration; stale_broker_epoch if a newer one exists
};
inline constexpr std::chrono::minutes kGoneDoubted{1};

// ---- heartbeats
struct BrokerHeartbeat {
  BrokerId id;
  int64_t epoch = -1;
  Offset metadata_offset{-1};  // applied by its image
  bool want_fence = false;     // the broker stays fenced or becomes fenced
  bool want_shutdown = false;  // the broker wants to hand over its leaderships and then stop
  bool may_wait = false;       // with want_shutdown: keep running while others need it
  BrokerLoad load{};
  std::vector<LogEnd> log_ends{};
  bool tells_log_ends = false;  // false for brokers of older releases
  std::vector<PartitionLoad> partition_loads{};
  bool has_lost_records = false;  // takes back RegisterBroker::clean_start; set until the broker is first unfenced
  Timestamp machine_ms = 0;       // the reading of the machine's clock; 0 from older releases
};
struct BrokerHeartbeatReply {
  bool is_caught_up = false;  // the broker's image has its own registration, and so all earlier records
  bool is_fenced = true;
  bool should_shut_down = false;              // nothing is left to hand over
  int32_t left_without_leader = 0;            // with should_shut_down: partitions that no other broker could lead
  std::vector<PartitionName> without_leader;  // examples of them
  std::string needed_for{};  // with may_wait: a sentence that says why others need the broker; empty: none does
  // Time since a majority last confirmed this controller. Another controller may count the broker's session from that
  // moment.
  std::chrono::milliseconds confirmed_ago{};
  Offset metadata_offset{-1};       // the newest record that this controller had decided
  std::optional<TimeRange> time{};  // see control::ClusterClock; none from older releases
};
inline constexpr size_t kNamedPartitionsMax = 10;  // limit for replies that list examples

// ---- passage of time: the controller runs a Tick at least every kTickInterval
inline constexpr std::chrono::milliseconds kTickInterval{200};
struct Tick {};
struct TickReply {
  bool more = false;              // a limit was reached: tick again at once
  std::vector<BrokerId> fenced;   // brokers silent for broker.session.timeout.ms
  Duration pause{kTickInterval};  // until the next tick; shorter if a broker's session ends earlier
  int32_t partitions_changed = 0;
  std::string awaited{};  // awaited_after_loss(), for the controller's log
};

// ---- features
struct UpdateFeatures {
  enum class Kind : int8_t { upgrade = 1, safe_downgrade = 2, unsafe_downgrade = 3 };  // as on the wire
  struct Item {
    std::string name;
    int16_t level = 0;  // 0 removes the feature
    Kind kind = Kind::upgrade;
  };
  std::vector<Item> features;  // all succeed or none
  bool validate_only = false;
};
// One result for each feature, in order. Errors: invalid_update_version; feature_update_failed for a valid item whose
// command failed because of another item.
struct UpdateFeaturesReply {
  std::vector<std::pair<std::string, Status>> features;
};

// ---- records the current members of the quorum; writes nothing if they are known already
struct SetVoters {
  std::vector<VoterImage> voters;
};

}  // namespace millrace::metadata
