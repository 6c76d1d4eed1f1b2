#include "broker/metadata/state/partition_rules.h"

#include <algorithm>

#include "broker/metadata/state/accepted_loss.h"

namespace millrace::metadata {
namespace {

using Ids = std::vector<BrokerId>;

template <class Keep>
Ids filtered(const Ids& ids, Keep keep) {
  Ids kept;
  std::copy_if(ids.begin(), ids.end(), std::back_inserter(kept), keep);
  return kept;
}

bool same_members(const Ids& a, const Ids& b) {
  return a.size() == b.size() && std::all_of(a.begin(), a.end(), [&](BrokerId id) { return holds(b, id); });
}

// Returns the first of `candidates`, in the order of `replicas`, for which `may` is true.
template <class May>
BrokerId first_of(const Ids& replicas, const Ids& candidates, May may) {
  const auto found =
      std::find_if(replicas.begin(), replicas.end(), [&](BrokerId id) { return holds(candidates, id) && may(id); });
  return found == replicas.end() ? kNoBroker : *found;
}

// Returns a replica without a stop permit, preferably one that is not demoted.
BrokerId first_remaining(const Ids& replicas, const Ids& candidates, const Standing& brokers) {
  const BrokerId best =
      first_of(replicas, candidates, [&](BrokerId id) { return brokers.remains(id) && !brokers.is_demoted(id); });
  return best != kNoBroker ? best : first_of(replicas, candidates, [&](BrokerId id) { return brokers.remains(id); });
}

// Returns a replica that can lead, preferably one without a stop permit.
BrokerId first_leader(const Ids& replicas, const Ids& candidates, const Standing& brokers) {
  const BrokerId remains = first_remaining(replicas, candidates, brokers);
  if (remains != kNoBroker) return remains;
  return first_of(replicas, candidates, [&](BrokerId id) { return brokers.leads(id); });
}

// Returns the in-sync replicas that can lead, in replica order. If there are none, returns those that are still up.
Ids live_in_sync(const PartitionImage& state, const Standing& brokers) {
  const auto in_order = [&](auto may) {
    return filtered(state.replicas, [&](BrokerId id) { return holds(state.isr, id) && may(id); });
  };
  Ids live = in_order([&](BrokerId id) { return brokers.leads(id); });
  return live.empty() ? in_order([&](BrokerId id) { return brokers.serves(id); }) : live;
}

Ids old_replicas(const PartitionImage& state) {
  return filtered(state.replicas, [&](BrokerId id) { return !holds(state.adding, id); });
}

bool in_sync_is_lost(const PartitionImage& state) {
  return std::all_of(state.isr.begin(), state.isr.end(), [&](BrokerId id) { return holds(state.last_known_elr, id); });
}

void complete_reassignment(PartitionImage& state, const PartitionRules& rules) {
  if (!state.reassigning() || (rules.keeps_replicas && !state.removing.empty())) return;
  const Ids target = filtered(state.replicas, [&](BrokerId id) { return !holds(state.removing, id); });
  Ids in_sync = filtered(state.isr, [&](BrokerId id) { return holds(target, id) && rules.brokers->leads(id); });
  const auto has_come = [&](BrokerId id) { return holds(in_sync, id) || holds(state.removing, id); };
  if (!std::all_of(state.adding.begin(), state.adding.end(), has_come)) return;
  if (in_sync.empty()) return;
  // Replicas with a stop permit will stop soon. Without them, too few in-sync replicas could remain.
  const auto remaining = static_cast<size_t>(
      std::count_if(in_sync.begin(), in_sync.end(), [&](BrokerId id) { return rules.brokers->remains(id); }));
  const bool holds_more = std::any_of(state.removing.begin(), state.removing.end(),
                                      [&](BrokerId id) { return holds(state.isr, id) || holds(state.elr, id); });
  const PartitionImage moved{.replicas = target, .isr = {}};
  if (remaining < moved.in_sync_needed(rules.min_insync) && holds_more) return;
  state.replicas = target;
  state.isr = std::move(in_sync);
  state.elr = filtered(state.elr.get(), [&](BrokerId id) { return holds(target, id); });
  state.adding = {};
  state.removing = {};
}

// Returns whether the election was unclean.
bool elect(PartitionImage& state, const PartitionRules& rules, bool in_sync_is_live, const SettleOptions& options) {
  const Standing& brokers = *rules.brokers;
  if (in_sync_is_live) {
    const BrokerId preferred = state.replicas.front();
    if (options.prefer_first && holds(state.isr, preferred) && brokers.leads(preferred) &&
        !brokers.is_avoided(preferred) && !brokers.is_demoted(preferred)) {
      state.leader = preferred;
    } else if (!holds(state.isr, state.leader)) {
      const BrokerId next = first_leader(state.replicas, state.isr, brokers);
      state.leader = next != kNoBroker ? next : state.isr.front();  // all of them are shutting down
    } else if (options.leaves != kNoBroker && state.leader == options.leaves) {
      const BrokerId next = first_remaining(state.replicas, without(state.isr, state.leader), brokers);
      // Demoted brokers would otherwise pass the leadership back and forth.
      const bool is_no_better =
          brokers.is_demoted(next) && brokers.is_demoted(state.leader) && brokers.remains(state.leader);
      if (next != kNoBroker && !is_no_better) state.leader = next;
    }
    return false;
  }
  state.leader = first_leader(state.replicas, state.elr.get(), brokers);
  const bool takes_any = options.unclean || (rules.unclean_election && !in_sync_is_lost(state));
  const bool unclean = state.leader == kNoBroker && (takes_any || options.longest != kNoBroker);
  if (unclean) state.leader = options.longest;
  if (unclean && state.leader == kNoBroker) {  // prefers old replicas, because one that is being added may have nothing
    state.leader = first_leader(state.replicas, old_replicas(state), brokers);
    if (state.leader == kNoBroker) state.leader = first_leader(state.replicas, state.adding.get(), brokers);
  }
  if (state.leader != kNoBroker) state.isr = {state.leader};
  return unclean && state.leader != kNoBroker;
}

void find_eligible(const PartitionImage& before, PartitionImage& state, const PartitionRules& rules, const Ids& lost) {
  const bool commits = state.isr.size() >= state.in_sync_needed(rules.min_insync);
  const bool seeks = state.leader == kNoBroker && in_sync_is_lost(state);
  const auto held_before = [&](BrokerId id) { return holds(before.isr, id) || holds(before.elr, id); };
  const auto is_lost = [&](BrokerId id) {
    return holds(state.last_known_elr, id) || (held_before(id) && holds(lost, id));
  };
  const Ids outside = filtered(state.replicas, [&](BrokerId id) { return seeks || !holds(state.isr, id); });
  Ids lost_ones = filtered(outside, is_lost);
  state.elr = commits ? Ids() : filtered(outside, [&](BrokerId id) { return held_before(id) && !is_lost(id); });
  state.last_known_elr = std::move(lost_ones);
}

}  // namespace

Standing::Standing(const ClusterImage& image, Timestamp now_ms) {
  const AcceptedLoss loss = accepted_loss(image);
  for (const auto& [id, broker] : image.brokers) {
    if (loss.is_older(broker)) {
      (loss.has_lost(broker) ? lost_ : awaited_).insert(id);
      continue;
    }
    const auto permit = image.permits.find(id);
    const bool may_stop = permit != image.permits.end() && permit->second.expires_ms > now_ms;
    brokers_[id] = {.serves = !broker.fenced,
                    .leads = broker.takes_leadership(),
                    .remains = broker.takes_leadership() && !may_stop};
  }
}

bool holds(const Ids& ids, BrokerId id) { return std::find(ids.begin(), ids.end(), id) != ids.end(); }

Ids without(const Ids& ids, BrokerId id) {
  return filtered(ids, [&](BrokerId each) { return each != id; });
}

bool is_last_copy(const PartitionImage& state, BrokerId id) {
  const bool is_alone = state.isr.size() == 1 || in_sync_is_lost(state);
  return holds(state.isr, id) && is_alone && without(state.elr.get(), id).empty();
}

void give_up_lost(PartitionImage& state, const Standing& brokers) {
  const auto remains = [&](BrokerId id) { return !brokers.is_lost(id); };
  if (std::all_of(state.isr.begin(), state.isr.end(), remains) &&
      std::all_of(state.elr.begin(), state.elr.end(), remains)) {
    return;
  }
  Ids isr = filtered(state.isr, remains);
  Ids elr = filtered(state.elr.get(), remains);
  if (isr.empty()) isr = std::exchange(elr, {});
  if (isr.empty()) {
    isr = filtered(state.replicas, remains);
    if (isr.empty()) return;
    state.last_known_elr = state.replicas;
  }
  state.isr = std::move(isr);
  state.elr = std::move(elr);
}

void remove_lost(PartitionImage& state, BrokerId id) {
  const bool is_last = is_last_copy(state, id);
  state.elr = without(state.elr.get(), id);
  if (is_last && !holds(state.last_known_elr, id) && state.replicas.size() > 1) {
    Ids lost = state.last_known_elr.get();
    lost.push_back(id);
    state.last_known_elr = std::move(lost);
  }
  if (is_last || !holds(state.isr, id)) return;
  Ids others = without(state.isr, id);
  // Eligible replicas have the same records. An empty in-sync set would say that no replica has them.
  if (others.empty()) others = std::exchange(state.elr, {}).get();
  state.isr = std::move(others);
}

std::optional<PartitionImage> settle(const PartitionImage& before, PartitionImage wanted, const PartitionRules& rules,
                                     SettleOptions options) {
  PartitionImage state = std::move(wanted);
  give_up_lost(state, *rules.brokers);
  Ids live = in_sync_is_lost(state) ? Ids() : live_in_sync(state, *rules.brokers);
  const bool in_sync_is_live = !live.empty();
  if (in_sync_is_live) {
    if (!same_members(live, state.isr)) state.isr = std::move(live);
    complete_reassignment(state, rules);
  }
  const bool unclean = elect(state, rules, in_sync_is_live, options);
  find_eligible(before, state, rules, options.lost);
  if (unclean) {  // the new leader's log is authoritative, and no other replica is known to hold all of it
    state.elr = {};
    state.last_known_elr = without(state.replicas, state.leader);
  }
  if (before.leader_epoch < rules.first_epoch) {  // any replica can download the records, but none can join the ISR
    state.elr =
        filtered(state.replicas, [&](BrokerId id) { return !holds(state.isr, id) && !rules.brokers->is_lost(id); });
    state.last_known_elr = {};
  }
  if (same_members(state.isr, before.isr)) {
    state.isr = before.isr;
  } else {
    state.isr_since_ms = rules.now_ms;
  }
  if (state == before) return std::nullopt;
  ++state.partition_epoch;
  const bool removed = !std::all_of(before.replicas.begin(), before.replicas.end(),
                                    [&](BrokerId id) { return holds(state.replicas, id); });
  if (state.leader != before.leader || removed) state.leader_epoch = before.leader_epoch.next();
  return state;
}

}  // namespace millrace::metadata
