#pragma once

#include <map>
#include <optional>
#include <set>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/machine/record.h"
#include "broker/metadata/image/broker_load.h"
#include "broker/metadata/image/recent_deletions.h"
#include "broker/metadata/records/image_builder.h"
#include "broker/metadata/state/automatic_moves.h"
#include "broker/metadata/state/balancer_state.h"
#include "broker/metadata/state/decisions.h"
#include "broker/metadata/state/load_table.h"
#include "broker/metadata/state/log_search.h"
#include "broker/metadata/state/replica_index.h"

namespace millrace::metadata {

// When this controller last heard from each broker. Kept in memory only: a new controller has heard from none and gives
// each a full session from its start. The exception is its predecessor, whose silence caused the change of controller.
class Liveness {
 public:
  struct Contact {
    TimePoint heard{};
    Offset metadata_offset{-1};         // applied by the broker
    std::optional<Offset> handed_over;  // end of the metadata log when a stopping broker had nothing left to hand over
    bool wants_shutdown = false;        // from its last heartbeat
    BrokerLoad load;                    // from its last heartbeat
    bool is_gone = false;               // BrokerGone, or a successor, came after its last heartbeat
    std::optional<TimePoint> was_not_gone{};  // when a heartbeat last disproved such a report
    TimePoint let_in{};                       // when this controller unfenced it
    bool tells_log_ends = false;              // BrokerHeartbeat::tells_log_ends
    // The partitions that it led when BrokerGone came. It gets them back if a heartbeat disproves the report.
    std::vector<ReplicaIndex::Partition> led{};
  };

  explicit Liveness(TimePoint began = {}, FormerController former = {}) : began_(began), former_(former) {}
  Contact& of(BrokerId id) { return contacts_[id]; }
  bool is_gone(BrokerId id) const {
    const Contact* contact = find(id);
    return contact != nullptr && contact->is_gone;
  }
  const Contact* find(BrokerId id) const {
    const auto found = contacts_.find(id);
    return found == contacts_.end() ? nullptr : &found->second;
  }
  void forget(BrokerId id) { contacts_.erase(id); }
  void begin(TimePoint now) {  // gives every broker a full session again
    began_ = now;
    former_ = {};
  }
  TimePoint last_heard(BrokerId id) const {
    const Contact* contact = find(id);
    const TimePoint began = id == former_.id ? std::min(began_, former_.until) : began_;
    return contact == nullptr ? began : std::max(began, contact->heard);
  }

 private:
  TimePoint began_;
  FormerController former_;
  std::map<BrokerId, Contact> contacts_;
};

// The pace at which replicas leave a decommissioned broker, measured by this controller. In memory only.
struct DrainPace {
  TimePoint since{};
  int32_t left = 0;  // partitions with a replica on it at `since`
};

// The pace at which all moves complete, measured by this controller since they began. In memory only.
struct MovePace {
  TimePoint since{};
  uint64_t ended = 0;  // ReplicaIndex::moves_ended() at `since`
  TimePoint moved{};   // when a move was last in progress
};

// The state machine of a controller: the image and data derived from it. Decisions read it. Records of the log change
// it, and so does a decision's `also`, for data that exist in memory only. Has one owner at a time.
struct ControllerState {
  ControllerState() = default;
  ControllerState(ImageBuilder recovered, TimePoint began, FormerController former = {})
      : builder(std::move(recovered)),
        index(builder.current()),
        liveness(began, former),
        deletions({builder.current().applied, began}),
        balanced_at(began),
        balancer(inherited_balancer(builder.current(), index, began)) {}

  const ClusterImage& image() const { return builder.current(); }
  void apply(Offset offset, const machine::Record& record);
  void apply(Offset offset, const MetadataRecord& record);

  ImageBuilder builder;
  ReplicaIndex index;
  Liveness liveness;
  RecentDeletions deletions;
  LogSearches searches;
  uint64_t causes_seen = 0;  // ReplicaIndex::causes() at the last check of waiting partitions
  TimePoint balanced_at{};   // last check of preferred leaders
  std::optional<TimePoint> ticked_at;
  std::set<BrokerId> failing_over;     // failed brokers that need further commands before they are fenced
  std::optional<TimePoint> purged_at;  // when topics have last left the trash to free a disk
  std::map<BrokerId, DrainPace> pace;  // of brokers being decommissioned
  std::optional<MovePace> move_pace;   // none: no recent moves
  LoadTable loads;
  BalancerState balancer;
};

// Whether a topic of the command has the name of a deleted one that some broker may still have. See RecentDeletions.
bool waits_for_deletion(const ControllerState& state, const CreateTopics& command, const DecisionContext& context);

}  // namespace millrace::metadata
