#include "operator/plan/rollout/cluster_rollout.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "operator/desired/made.h"
#include "operator/desired/names.h"
#include "operator/plan/bucket/cluster_restore.h"
#include "operator/plan/cluster/cluster_restart.h"
#include "operator/plan/cluster_objects.h"
#include "operator/plan/rollout/rollout_change.h"
#include "operator/plan/rollout/rollout_progress.h"

namespace millrace::plan {

namespace {

using kube::Json;

// desired::objects_of() makes exactly one ConfigMap.
template <class Objects>
auto* config_map_in(Objects& objects) {
  const auto found = std::ranges::find(objects, "ConfigMap", &kube::Object::kind);
  return found == objects.end() ? nullptr : &*found;
}

// The object that has the annotations kMadeAs and kRollout: the ConfigMap, or after its deletion the StatefulSet.
const kube::Object* memory_in(const ClusterObserved& observed, const api::KafkaCluster& cluster) {
  const kube::Object* const map = find_config_map(cluster, observed);
  return map != nullptr ? map : find_stateful_set(cluster, observed);
}

// `previous` for the present number of brokers and source of the data, with the image of `imaged`.
std::optional<Revision> made_again(const Revision& previous, const Revision& imaged, const api::KafkaCluster& now,
                                   const ClusterObserved& observed, desired::Defaults defaults, const std::string& id,
                                   const desired::Present& present) {
  const Result<api::KafkaCluster> then = with_fields_of(previous, now, observed, imaged.image() != previous.image());
  if (!then) return std::nullopt;
  if (imaged.made.has({"knowsData"})) defaults.image = imaged.image();  // that of the operator that made it
  const std::vector<kube::Object> objects = desired::objects_of(*then, defaults, id, present);
  const std::optional<Revision> made = Revision::of(config_map_in(objects));
  return made && made->image() == imaged.image() ? made : std::nullopt;
}

// Whether a recovery or a restore would give all brokers a change that has failed, or whose rollout has not finished.
bool would_spread(const RolloutRecord& record, const Revision& before, const Revision& next) {
  return record.previous && (record.is_paused() || record.is_under_way()) &&
         differ_in(before, next, {"log", "restore"});
}

// Rolls the change back for a recovery, except for the parts that cannot be undone.
void roll_back_for_recovery(const Revision& changed, const ClusterObserved& observed, RolloutRecord& record) {
  record.change = change_between(*record.previous, changed);
  if (!record.has_failed()) return record.postpone();
  const std::string why = why_no_rollback(record, changed, observed);
  record.fail(record.failure +
                  (why.empty() ? "" : ". A recovery has given a part of the change to all brokers, because " + why),
              "");
}

bool has_recovered(const Revision& revision, const api::KafkaCluster& now, const ClusterObserved& observed) {
  const std::string hash = revision.hash();
  const auto ready = std::ranges::count_if(observed.pods, [&](const PodFacts& pod) { return pod.serves_with(hash); });
  return ready >= now.replicas && observed.kafka.is_certain() && !unavailable_for_restore(observed.kafka);
}

// Whether nobody asks for the failed change any more although the specification is the same, as after `helm rollback`.
bool is_withdrawn(const RolloutRecord& record, const api::KafkaCluster& now, const ClusterObserved& observed,
                  const desired::Defaults& defaults, const std::string& id, desired::Present present) {
  if (record.previous->image() != defaults.image || !has_recovered(*record.previous, now, observed)) return false;
  present.config_map = nullptr;
  const std::vector<kube::Object> objects = desired::objects_of(now, defaults, id, present);
  const std::optional<Revision> fresh = Revision::of(config_map_in(objects));
  return fresh && fresh->hash() != record.revision && is_same_but_for_restart(*record.previous, *fresh);
}

// `present.config_map` is the result of memory_in().
std::vector<kube::Object> next_objects(const api::KafkaCluster& now, const ClusterObserved& observed,
                                       const desired::Defaults& defaults, desired::Present present) {
  const std::string id = cluster_id_of(now, observed);
  std::optional<RolloutRecord> record = RolloutRecord::of(present.config_map);
  std::optional<RolloutRecord> interrupted;
  kube::Object resumed;
  if (record && record->phase == RolloutPhase::postponed && record->previous &&
      has_recovered(*record->previous, now, observed)) {
    // The brokers' revision counts as made from another specification, so the change begins anew. That includes one
    // that only brings the operator's new image.
    Json made = record->previous->made.json();
    made["from"]["restart"] = made["from"].value("restart", "") + " postponed";
    resumed = annotated(*present.config_map, desired::kMadeAs, made.dump());
    present.config_map = &resumed;
    interrupted = std::exchange(record, std::nullopt);
  }
  std::vector<kube::Object> objects = desired::objects_of(now, defaults, id, present);
  const std::optional<Revision> next = Revision::of(config_map_in(objects));
  if (!next || !present.has_served) return objects;
  const std::optional<Revision> before = Revision::of(present.config_map);
  const bool is_renewed = record && record->is_rolled_back() && before->from() != next->from();
  // Growth and recoveries need new pods too, but only the user asks for another try.
  const bool is_same_try = record && !differ_in(*before, *next, {"spec", "restart", "brokerTls"});
  std::optional<Revision> kept;
  if (is_renewed && (is_same_try || differ_in(*before, *next, {"log", "restore"}))) {
    kept = made_again(*record->previous, *record->previous, now, observed, defaults, id, present);
  } else if (record && would_spread(*record, *before, *next)) {
    const Revision& imaged = why_image_stays(*record, *before).empty() ? *record->previous : *before;
    kept = made_again(*record->previous, imaged, now, observed, defaults, id, present);
    if (kept && kept->hash() == next->hash()) kept.reset();  // no part can be undone
    if (kept) roll_back_for_recovery(*before, observed, *record);
  }
  if (kept && !is_same_try) {  // The new specification may still contain the failed change.
    if (kept->hash() == next->hash()) kept.reset();
    record->postpone();
    record->change = change_between(*record->previous, *next);
  }
  if (kept) {
    record->previous = kept;
  } else if (!before || before->hash() != next->hash() || is_renewed) {
    record = begin_rollout(*next, before, record ? record : interrupted, observed);
  }
  if (!record) return objects;
  const bool was_rolled_back = record->is_rolled_back();
  if (was_rolled_back && !kept && is_withdrawn(*record, now, observed, defaults, id, present)) return objects;
  if (record->phase == RolloutPhase::rolled_back && !kept) {
    // No pod can start with the previous template any more, so new pods get the change again.
    if (std::string why = missing_dependency(record->previous->user_template(), observed); !why.empty()) {
      resumed = annotated(*present.config_map, desired::kMadeAs, "");
      present.config_map = &resumed;
      objects = desired::objects_of(now, defaults, id, present);
      record->revision = desired::template_hash_of(objects.back());
      record->fail(record->failure, std::move(why));
    }
  }
  if (!was_rolled_back) advance_rollout(*next, now, observed, defaults, *record);
  if (record->is_rolled_back() && (kept || !was_rolled_back)) {
    // The previous revision now counts as made from this specification, so it stays until that changes.
    Json made = record->previous->made.json();
    made["from"] = next->from();
    const kube::Object map =
        annotated(present.config_map == nullptr ? kube::Object() : *present.config_map, desired::kMadeAs, made.dump());
    desired::Present returned = present;
    returned.config_map = &map;
    objects = desired::objects_of(now, defaults, id, returned);
  }
  kube::Object& map = *config_map_in(objects);
  map = annotated(map, desired::kRollout, record->to_text());
  return objects;
}

// Whether the StatefulSet is about to create the pods of new brokers while the change is not known to work.
bool adds_brokers(const RolloutRecord& record, const api::KafkaCluster& now, const ClusterObserved& observed,
                  const desired::Present& present) {
  if (!record.previous || !(record.is_under_way() || record.is_paused()) || present.set == nullptr) return false;
  // Brokers that waited for room return when the others have the change. A refused pod may need the change.
  const bool has_waited = present.config_map != nullptr && !present.config_map->annotation(desired::kHeldAt).empty();
  if ((has_waited && !record.is_paused()) || !observed.why_no_pod.empty()) return false;
  const bool has_grown = present.set->number_at({"spec", "replicas"}) >= now.replicas;
  if (has_grown && desired::template_hash_of(*present.set) == record.revision) return false;
  for (int32_t id = record.first_new; id < now.replicas; ++id) {
    if (record.is_new(id) && observed.find_pod(id) == nullptr) return true;
  }
  return false;
}

// A StatefulSet has one template. Until the new pods exist, that is the previous one, as far as a rollback is safe.
void give_new_brokers_previous(const RolloutRecord& record, const api::KafkaCluster& now,
                               const ClusterObserved& observed, const desired::Defaults& defaults,
                               const desired::Present& present, std::vector<kube::Object>& objects) {
  kube::Object& map = *config_map_in(objects);
  const Revision changed = *Revision::of(&map);
  if (is_same_but_for_restart(*record.previous, changed)) return;
  const Revision& imaged = why_image_stays(record, changed).empty() ? *record.previous : changed;
  const std::optional<Revision> safe =
      why_no_rollback(record, changed, observed).empty()
          ? record.previous
          : made_again(*record.previous, imaged, now, observed, defaults, cluster_id_of(now, observed), present);
  if (!safe) return;
  Json files = map.json(), set = objects.back().json();
  desired::set_config_files(safe->made, desired::config_prefix(safe->hash()), now, defaults, present, files["data"]);
  set["spec"]["template"] = desired::pod_template_of(safe->made, now, defaults);
  map = kube::Object(std::move(files));
  objects.back() = kube::Object(std::move(set));
}

int64_t load_seconds(const api::KafkaCluster& now) { return std::min<int64_t>(now.rollout.canary_seconds, 30); }

// Whether the pod must not get the change now, although its template is outdated.
bool is_held_back(const PodFacts& pod, const RolloutRecord& record, const ClusterObserved& observed) {
  if (record.is_paused()) {
    // If no other revision can start, a broker that is down loses nothing by the change.
    return pod.is_ready || (record.previous && missing_dependency(record.previous->user_template(), observed).empty());
  }
  if (!record.is_under_way() || !record.previous || pod.template_hash == record.revision) return false;
  if (pod.is_ready) return record.is_new(pod.ordinal);
  // The change may be the repair of a broker that was down before it, or that fails without it.
  if (pod.since_ms / 1000 < record.started_ms / 1000 || has_crashed_since(pod, record.started_ms)) return false;
  if (record.is_new(pod.ordinal))
    return startup_failure(pod, pod.since_ms, observed.now_ms, /*is_local=*/false).empty();
  // It may only lack the quorum that the updated brokers have left.
  const auto is_down = [&](const PodFacts& other) { return other.template_hash == record.revision && !other.is_ready; };
  return record.healthy.contains(pod.ordinal) && pod.obstacle == Obstacle::not_ready &&
         std::ranges::any_of(observed.pods, is_down);
}

// Adds the configuration files of other revisions than the present one, for as long as pods can read them.
void keep_config_files(const api::KafkaCluster& now, const ClusterObserved& observed, const desired::Defaults& defaults,
                       const desired::Present& present, const std::optional<Revision>& previous,
                       std::vector<kube::Object>& objects) {
  const kube::Object& set = objects.back();
  const std::string wanted = desired::template_hash_of(set);
  std::map<std::string, std::string> hashes;  // by prefix
  if (present.set != nullptr) {
    const std::string hash = desired::template_hash_of(*present.set);
    hashes[desired::config_prefix(hash)] = hash;
  }
  for (const PodFacts& pod : observed.pods) {
    std::string& hash = hashes[pod.reads_shared_config ? "" : desired::config_prefix(pod.template_hash)];
    if (hash != wanted) hash = pod.template_hash;
  }
  if (!set.has({"spec", "template", "metadata", "annotations", desired::kConfigPrefix})) hashes.erase("");
  std::erase_if(hashes, [&](const auto& one) { return one.second == wanted; });
  if (hashes.empty()) return;
  Json map = config_map_in(objects)->json();
  for (const auto& [prefix, hash] : hashes) {
    if (previous && previous->hash() == hash) {
      desired::set_config_files(previous->made, prefix, now, defaults, present, map["data"]);
      continue;
    }
    for (const std::string_view file : {desired::kConfigFile, desired::kOptionalFile}) {
      const std::string key = prefix + std::string(file);
      if (present.config_map != nullptr && present.config_map->has({"data", key}))
        map["data"][key] = present.config_map->text_at({"data", key});
    }
  }
  *config_map_in(objects) = kube::Object(std::move(map));
}

}  // namespace

std::vector<kube::Object> objects_with_rollout(const api::KafkaCluster& now, const ClusterObserved& observed,
                                               const desired::Defaults& defaults, const desired::Present& present) {
  desired::Present remembered = present;
  remembered.config_map = memory_in(observed, now);
  std::vector<kube::Object> objects = next_objects(now, observed, defaults, remembered);
  const std::optional<RolloutRecord> record = RolloutRecord::of(config_map_in(objects));
  keep_config_files(now, observed, defaults, present, record ? record->previous : std::nullopt, objects);
  if (record && adds_brokers(*record, now, observed, present))
    give_new_brokers_previous(*record, now, observed, defaults, remembered, objects);
  // The StatefulSet of an earlier release gets its copy with the first rollout. A copy is never left outdated.
  const kube::Object& map = *config_map_in(objects);
  const auto has = [](const kube::Object* object, std::string_view name) {
    return object != nullptr && object->has({"metadata", "annotations", name});
  };
  if (present.set != nullptr && !has(present.set, desired::kMadeAs) && !has(&map, desired::kRollout)) return objects;
  for (const std::string_view name : {desired::kMadeAs, desired::kRollout, desired::kRestart}) {
    if (has(&map, name) || has(present.set, name))
      objects.back() = annotated(objects.back(), name, map.annotation(name));
  }
  return objects;
}

std::set<PodDependency> rollback_dependencies(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const kube::Object* const map = memory_in(observed, cluster);
  const std::optional<RolloutRecord> record = RolloutRecord::of(map);
  Json earlier = Json::array();
  for (const auto& one : {Revision::of(map), record ? record->previous : std::nullopt}) {
    if (one) earlier.push_back(one->user_template());
  }
  return dropped_dependencies(earlier, cluster.object.json().value("/spec/template"_json_pointer, Json()));
}

bool needs_feature_level(const api::KafkaCluster& cluster, const ClusterObserved& observed) {
  const kube::Object* const map = memory_in(observed, cluster);
  if (map == nullptr || !observed.kafka.is_certain()) return false;
  const std::string restart = cluster.object.annotation(desired::kRestart);
  if (cluster.object.number_at({"status", "observedGeneration"}) != cluster.generation ||
      (!restart.empty() && restart != map->annotation(desired::kRestart))) {
    return true;
  }
  const std::optional<RolloutRecord> record = RolloutRecord::of(map);
  return record && record->previous &&
         (record->phase == RolloutPhase::postponed || record->previous->image() != Revision::of(map)->image());
}

Rollout::Rollout(const api::KafkaCluster& now, const std::vector<kube::Object>& wanted, const ClusterObserved& observed)
    : now_(now),
      observed_(observed),
      stored_(RolloutRecord::of(memory_in(observed, now))),
      record_(RolloutRecord::of(config_map_in(wanted))) {
  if (!record_ || record_->is_rolled_back()) return;
  adds_brokers_ = desired::template_hash_of(stateful_set_of(wanted)) != record_->revision;
  is_plain_restart_ =
      record_->previous && is_same_but_for_restart(*record_->previous, *Revision::of(config_map_in(wanted)));
}

void Rollout::hold_back(ClusterObserved& seen) const {
  if (!record_) return;
  for (PodFacts& pod : seen.pods) pod.waits_for_window = adds_brokers_ || is_held_back(pod, *record_, observed_);
  // If no updated pod was up while the last one was away, as after an eviction, that one stops again.
  std::multimap<int64_t, int32_t> updated;  // by creation
  int64_t up_since = INT64_MAX;
  for (const PodFacts& pod : observed_.pods) {
    if (!pod.serves_with(record_->revision)) continue;
    updated.emplace(kube::time_of(pod.created).value_or(-1), pod.ordinal);
    up_since = std::min(up_since, pod.since_ms);
  }
  if (record_->phase == RolloutPhase::updating && !is_plain_restart_ && !adds_brokers_ && updated.size() >= 2 &&
      std::ssize(updated) < now_.replicas && ready_count(observed_.pods) >= now_.replicas &&
      updated.begin()->first >= 0 && load_seconds(now_) > 0 &&
      updated.rbegin()->first - up_since < 1000 * load_seconds(now_)) {
    for (PodFacts& pod : seen.pods) {
      pod.waits_for_window = pod.ordinal != updated.rbegin()->second;
      if (!pod.waits_for_window) pod.template_hash.clear();
    }
  }
  // A restart for a volume would give the broker the change too.
  for (ClaimFacts& claim : seen.claims) {
    const PodFacts* const pod = seen.find_pod(claim.ordinal);
    if (pod != nullptr && pod->waits_for_window && pod->template_hash != record_->revision) claim.waits = Waits::no;
  }
}

std::optional<Block> Rollout::wait() const {
  if (!record_ || record_->has_failed() || now_.rollout.canary_seconds == 0) return std::nullopt;
  const std::string time = std::to_string(now_.rollout.canary_seconds) + " s (spec.rollout.canarySeconds)";
  for (const PodFacts& pod : observed_.pods) {
    if (pod.template_hash != record_->revision || !pod.is_ready) continue;
    // A leaving broker keeps its permit for its removal, which waits for the restarts. So it is never the canary.
    const metadata::BrokerReport* const broker = observed_.kafka.find(pod.ordinal);
    const bool leaves = broker != nullptr && broker->decommission && broker->is_permitted_to(permit_holder(now_));
    if (record_->phase == RolloutPhase::canary && (record_->is_new(pod.ordinal) || leaves)) {
      // The canary may restart, but RestartGroup must not let others join it because this broker serves.
      if (ready_count(observed_.pods) >= now_.replicas) continue;
      return Block{"Canary", "KafkaCluster " + now_.name,
                   "the next restart waits until a broker with data has served with the change for " + time};
    }
    if (record_->phase == RolloutPhase::canary) {
      return Block{"Canary", "pod " + pod.name,
                   "the next restart waits until pod " + pod.name + " has served with the change for " + time};
    }
    if (has_crashed_with_change(pod, *record_) &&
        observed_.now_ms - std::max(pod.since_ms, pod.crash->at_ms) < int64_t{1000} * now_.rollout.canary_seconds) {
      return Block{"Canary", "pod " + pod.name,
                   crash_words(pod) + "; the next restart waits until it has served for " + time};
    }
  }
  // New brokers get the change after the rollout has finished.
  const auto lacks_change = [&](const PodFacts& pod) { return pod.template_hash != record_->revision; };
  const bool is_updating =
      record_->phase == RolloutPhase::updating ||
      (record_->phase == RolloutPhase::finished && std::ranges::any_of(observed_.pods, lacks_change));
  return is_updating && !is_plain_restart_ ? wait_for_load() : std::nullopt;
}

// While a broker is away, the others lead its partitions, and then they fill its replicas, as they do for a new one.
// A crash from that load can come late, and Kubernetes needs time to report it.
std::optional<Block> Rollout::wait_for_load() const {
  const int64_t seconds = load_seconds(now_);
  const PodFacts* last = nullptr;
  int32_t updated = 0;
  for (const PodFacts& pod : observed_.pods) {
    if (pod.serves_with(record_->revision)) ++updated;
    if (pod.is_ready && (last == nullptr || pod.since_ms > last->since_ms)) last = &pod;
  }
  // RestartGroup must not let more brokers go during the first stop whose load the canary carries.
  const bool is_first_load = updated == 1 && ready_count(observed_.pods) < now_.replicas;
  if (updated == 0 || (!is_first_load && observed_.now_ms - last->since_ms >= 1000 * seconds)) return std::nullopt;
  return Block{"Canary", "KafkaCluster " + now_.name,
               "the next restart waits until all updated brokers have stayed up for " + std::to_string(seconds) +
                   " s after the last one"};
}

void Rollout::tell(Plan& plan) const {
  if (!record_) return;
  const bool is_stored = stored_ && stored_->revision == record_->revision;
  if (!record_->has_failed()) {
    const auto automatic = now_.config.find("auto.leader.rebalance.enable");
    const bool may_elect = now_.replicas > 1 && (automatic == now_.config.end() || automatic->second != "false");
    const bool begins = record_->serving_ms >= 0 && (!is_stored || stored_->serving_ms != record_->serving_ms);
    const PodFacts* const canary = may_elect && begins ? canary_of(*record_, now_, observed_) : nullptr;
    if (canary != nullptr) plan.steps.emplace_back(ReturnLeaderships{canary->ordinal});
    return;
  }
  if (record_->phase == RolloutPhase::postponed) {
    const std::string words = "the brokers recover without the change of " + record_->change +
                              ", whose rollout has not finished. It begins again when all brokers are ready. "
                              "If they cannot start without it, set annotation " +
                              std::string(desired::kRestart) + " to a new value";
    if (!is_stored || stored_->phase != RolloutPhase::postponed)
      plan.notes.push_back({false, "RolloutPostponed", words});
    plan.blocked_by.push_back({"RolloutPostponed", "KafkaCluster " + now_.name, words});
    return;
  }
  const Condition failed = record_->condition(record_->change, "The brokers are");
  const std::string &reason = failed.reason, &words = failed.message;
  if (!is_stored || !stored_->has_failed() || stored_->is_paused() != record_->is_paused()) {
    plan.notes.push_back({.is_warning = true, .reason = reason, .message = words, .precedes_steps = true});
  }
  plan.blocked_by.insert(plan.blocked_by.begin(), {reason, "KafkaCluster " + now_.name, words});
  // Tools that wait for Ready must not take the change for a success. A reason that needs the user more stays.
  if (Condition& ready = plan.conditions.front(); !ready.needs_user) {
    const bool is_returning = record_->is_rolled_back() && ready.status != ConditionStatus::yes;
    if (!is_returning) ready = stalled(reason, words);
  }
  for (Condition& one : plan.conditions) {
    if (one.type == kProgressing && one.status == ConditionStatus::no) one.reason = reason;  // and not UpToDate
  }
  plan.conditions.push_back(failed);
}

}  // namespace millrace::plan
