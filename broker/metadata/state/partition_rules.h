#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/strong_id.h"
#include "broker/metadata/image/cluster_image.h"

namespace millrace::metadata {

// The availability of brokers during one decision: as in the image, except for changes that the decision itself makes.
// Brokers that have not registered since an accepted loss are away, and lost ones have no copies (accepted_loss.h).
class Standing {
 public:
  Standing(const ClusterImage& image, Timestamp now_ms);
  void take_away(BrokerId id) { brokers_[id] = {}; }  // treats the broker as fenced
  void bring(BrokerId id) { brokers_[id] = {.serves = true, .leads = true, .remains = true}; }
  // Treats the broker as shutting down.
  void dismiss(BrokerId id) { brokers_[id] = {.serves = true, .leads = false, .remains = false}; }
  // Elects the broker only if no other replica can lead.
  void avoid(BrokerId id) { brokers_[id] = {.serves = serves(id), .leads = leads(id), .is_avoided = true}; }
  // The same, but the broker is healthy and counts as remaining.
  void demote(BrokerId id) { demoted_.insert(id); }

  bool serves(BrokerId id) const { return of(id).serves; }  // not fenced: may keep its leaderships
  bool leads(BrokerId id) const { return of(id).leads; }    // also not shutting down: may be elected and may be in sync
  bool remains(BrokerId id) const { return of(id).remains; }  // also has no stop permit

  bool is_avoided(BrokerId id) const { return of(id).is_avoided; }
  bool is_demoted(BrokerId id) const { return demoted_.contains(id); }
  bool is_lost(BrokerId id) const { return lost_.contains(id); }
  bool is_awaited(BrokerId id) const { return awaited_.contains(id); }  // away since the loss, perhaps with its data

 private:
  struct State {
    bool serves = false;
    bool leads = false;
    bool remains = false;
    bool is_avoided = false;
  };
  State of(BrokerId id) const {
    const auto found = brokers_.find(id);
    return found == brokers_.end() ? State{} : found->second;
  }
  std::map<BrokerId, State> brokers_;
  std::set<BrokerId> demoted_;
  std::set<BrokerId> lost_;
  std::set<BrokerId> awaited_;
};

// The settings and brokers that settle() applies to a topic's partitions.
struct PartitionRules {
  const Standing* brokers = nullptr;
  int32_t min_insync = 1;         // effective min.insync.replicas
  bool unclean_election = false;  // effective unclean.leader.election.enable, or requested
  Timestamp now_ms = kNoTimestamp;
  LeaderEpoch first_epoch{0};   // see kFirstEpoch
  bool keeps_replicas = false;  // the bucket is damaged or unchecked; see tier_damage.h and move_check.h
};

struct SettleOptions {
  bool prefer_first = false;     // elect the preferred leader if possible
  BrokerId longest = kNoBroker;  // the replica with the longest log, for a partition that seeks it
  bool unclean = false;          // an unclean election was requested, whatever the topic's setting
  BrokerId leaves = kNoBroker;   // gives up leadership if another in-sync replica remains
  std::vector<BrokerId> lost{};  // may lack records; not in the wanted sets unless they would be empty
};

bool holds(const std::vector<BrokerId>& ids, BrokerId id);
inline bool holds(const RareBrokers& ids, BrokerId id) { return holds(ids.get(), id); }
std::vector<BrokerId> without(const std::vector<BrokerId>& ids, BrokerId id);

// Applies the partition rules. `wanted` is `before` with the changes of the decision to in-sync set, replicas or
// reassignment; the rules determine the rest. Returns nothing if the result equals `before`.
// - The in-sync set keeps its members that lead or may be elected. If there are none, it keeps those that are shutting
//   down; if there are none of these either, it stays unchanged, because each member has all committed records and may
//   lead when it returns. It is never empty.
// - A reassignment is complete when all added replicas are in sync, and enough replicas stay in sync without the
//   removed ones. It removes no replica while the bucket is damaged, because any of them may have the last copy.
// - The leader stays if it can. Otherwise the first in-sync replica in the order of replicas is elected, preferably one
//   without a stop permit; then the first eligible one, which is then alone in sync; then, if unclean elections are
//   allowed, the first live replica, with replicas being added last. If none can lead, the partition has no leader.
// - If the last in-sync replica may have lost records, the partition has no leader until the longest log is known. Its
//   election is unclean too: every other replica follows the new leader, whatever records it has.
// - Eligible (KIP-966) are the replicas that left the in-sync set since it fell below min.insync.replicas, except lost
//   ones.
// - The partition epoch counts every change. The leader epoch counts changes of the leader and removals of replicas, so
//   that a removed replica cannot follow any more.
std::optional<PartitionImage> settle(const PartitionImage& before, PartitionImage wanted, const PartitionRules& rules,
                                     SettleOptions options = {});

// Removes `id`, which may have lost records, from the in-sync and eligible sets. The last member of both sets stays in
// sync but is marked as lost. The partition then seeks the longest log, unless it has no other replica.
void remove_lost(PartitionImage& state, BrokerId id);
// Removes brokers whose loss was accepted from both sets. If no other member is left, all other replicas become the
// in-sync set, marked as lost: each may have the longest log. Without other replicas, the partition stays as it is.
void give_up_lost(PartitionImage& state, const Standing& brokers);
// Whether `id` is the last member of both sets, or one of several that may have the longest log.
bool is_last_copy(const PartitionImage& state, BrokerId id);

}  // namespace millrace::metadata
