// The controller: the topics of mirrors.
#include <algorithm>

#include "broker/metadata/config/metadata_config.h"
#include "broker/metadata/config/mirrored_config.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/metadata/controller/mirror_decisions.h"
#include "broker/metadata/controller/recovery_decisions.h"
#include "broker/metadata/controller/tier_decisions.h"
#include "broker/metadata/image/features.h"
#include "broker/metadata/image/topic_name.h"
#include "broker/metadata/placement/partition_limits.h"
#include "broker/metadata/placement/placement.h"
#include "broker/metadata/placement/reassignment.h"
#include "broker/metadata/state/controller_state.h"
#include "broker/metadata/state/partition_rules.h"

namespace millrace::metadata {

namespace {

using Stage = MirroredTopic::Stage;
using Records = std::vector<machine::Record>;

LeaderEpoch epoch_ahead_of(LeaderEpoch of_source) {
  constexpr int32_t kStep = 20;
  return std::clamp(of_source, LeaderEpoch{0}, kSourceEpochMax).next(kStep);
}

LeaderEpoch last_epoch_of(const TopicImage& topic) {
  LeaderEpoch last{0};
  for (const PartitionImage& partition : topic.partitions) last = std::max(last, partition.leader_epoch);
  return last;
}

void add_entry(Records& records, MirroredTopic entry) {
  const Uuid id = entry.id;
  add(records, MirroredTopicRecord{id, std::make_shared<const MirroredTopic>(std::move(entry))});
}

void add_with_epoch(Records& records, const TopicImage& topic, size_t index, PartitionImage next, LeaderEpoch epoch) {
  next.leader_epoch = epoch;
  ++next.partition_epoch;
  add(records, PartitionChangeRecord{topic.id, PartitionIndex{static_cast<int32_t>(index)}, std::move(next)});
}

void add_topic_setting(Records& records, const TopicImage& topic, std::string_view name,
                       std::optional<std::string> value) {
  add(records,
      ConfigRecord{static_cast<int8_t>(ConfigResourceType::topic), topic.name, std::string(name), std::move(value)});
}

// Returns the partitions that follow those of `topic`, one for each further epoch of the source. Only new copies and
// those of tenants are limited: a standby must follow its primary, and a failback must be able to save its records.
Result<std::vector<PartitionImage>> further_partitions(const ClusterImage& image, const TopicImage& topic,
                                                       const std::vector<LeaderEpoch>& epochs, int32_t factor,
                                                       bool is_limited, const DecisionContext& context) {
  const size_t count = epochs.size() - topic.partitions.size();
  if (count > static_cast<size_t>(kPartitionsPerCommandMax)) {
    return Error{Errc::invalid_partitions,
                 "a mirror creates at most " + std::to_string(kPartitionsPerCommandMax) + " partitions at once"};
  }
  TRY_ASSIGN(const std::vector<Replicas> placed,
             place_partitions(image, topic.partitions, static_cast<int32_t>(count), factor, std::hash<Uuid>{}(topic.id),
                              pressures_for(image, context, static_cast<int64_t>(count), factor)));
  if (is_limited) TRY(PartitionLimits(image, context).admit(placed));
  std::vector<PartitionImage> partitions;
  for (size_t i = 0; i < count; ++i) {
    partitions.push_back(new_partition(image, placed[i], context.now.wall_ms));
    partitions.back().leader_epoch =
        std::max(epoch_ahead_of(epochs[topic.partitions.size() + i]), first_epoch_of(topic));
  }
  return partitions;
}

Status add_copy(Records& records, const ControllerState& state, TopicImage topic,
                const std::vector<LeaderEpoch>& epochs, int32_t factor, bool is_limited,
                const DecisionContext& context) {
  const ClusterImage& image = state.image();
  TRY(check_new_topic_name(image, topic.name));
  CreateTopics creation;
  creation.topics.emplace_back().name = topic.name;
  if (waits_for_deletion(state, creation, context))
    return Error{Errc::would_block, "a broker has not learned of the deletion of an earlier topic yet"};
  if (const TopicImage* const other = image.find_topic(topic.id))
    return Error{Errc::policy_violation, "topic " + other->name + " has the same ID"};
  if (find_trashed(image, topic.id) != nullptr) {
    return Error{Errc::policy_violation,
                 "a deleted topic with the same ID is in the trash; remove it with `millrace topic purge`"};
  }
  const auto& trash = recovery_of(image).trash;
  if (std::any_of(trash.begin(), trash.end(), [&](const auto& each) { return each.second->successor == topic.id; }))
    return Error{Errc::would_block, "the trash still refers to a purged topic with the same ID"};
  TRY(check_topic_config(topic.config));
  TRY(plan_tiering(image, nullptr, topic.config, context));
  TRY_ASSIGN(topic.partitions, further_partitions(image, topic, epochs, factor, is_limited, context));
  add_tiering_change(records, image, nullptr, topic.config);
  add_whole_topic(records, topic);
  return ok();
}

// A tenant could otherwise give its topic the ID that another team's has had or will have, and get its records from
// whatever still refers to that ID.
bool keeps_id(const FollowTopic& command) { return !command.source_id.is_zero() && !command.is_of_tenant; }

Status add_new_copy(Records& records, const ControllerState& state, const FollowTopic& command,
                    const DecisionContext& context) {
  if (!command.config || command.epochs.empty()) return Errc::invalid_argument;
  const Uuid id = keeps_id(command) ? command.source_id : context.new_uuid();
  const auto factor =
      command.replication_factor != kDefaultCount
          ? command.replication_factor
          : static_cast<int32_t>(effective_broker_int(state.image(), kDefaultReplicationFactor, context.config));
  TopicImage topic{.id = id, .name = command.name, .partitions = {}, .config = *command.config};
  if (has_copy_id(state.image(), command))
    topic.config[std::string(kCopyId)] = id.to_string() + "/" + context.new_uuid().to_string();
  const bool is_limited = !is_registry_topic(command.name, context.config);
  TRY(add_copy(records, state, std::move(topic), command.epochs, factor, is_limited, context));
  if (command.is_of_tenant) {
    // As with equal IDs, the entry replaces that of a deleted copy, whose mirror would go on telling the source about
    // it.
    for (const auto& [former, entry] : mirrors_of(state.image()).topics) {
      if (entry->name == command.name && entry->source_id == command.source_id)
        add(records, MirroredTopicRecord{former, nullptr});
    }
  }
  add_entry(records, {.id = id,
                      .name = command.name,
                      .mirror = command.mirror,
                      .source_id = command.source_id,
                      .since_ms = context.now.wall_ms,
                      .complete_ms = context.now.wall_ms});
  return ok();
}

Status add_followed_config(Records& records, const ClusterImage& image, const TopicImage& topic,
                           const ConfigValues& followed, const DecisionContext& context) {
  ConfigValues after = topic.config;
  std::erase_if(after, [](const auto& each) { return is_mirrored_config(each.first); });
  for (const auto& [name, value] : followed) {
    if (is_mirrored_config(name)) after[name] = value;
  }
  if (after == topic.config) return ok();
  TRY(check_topic_config(after));
  TRY(plan_tiering(image, &topic, after, context));
  for (const auto& each : topic.config) {
    if (!after.contains(each.first)) add_topic_setting(records, topic, each.first, std::nullopt);
  }
  for (const auto& [name, value] : after) {
    const auto before = topic.config.find(name);
    if (before == topic.config.end() || before->second != value) add_topic_setting(records, topic, name, value);
  }
  add_tiering_change(records, image, &topic, after);
  return ok();
}

Status add_promotion(Records& records, const TopicImage& topic) {
  const LeaderEpoch last = last_epoch_of(topic);
  if (last.value() > INT32_MAX - 2 * kPromotionEpochStep)
    return Error{Errc::invalid_topic, "the leader epochs of " + topic.name + " are exhausted"};
  const LeaderEpoch first = last.next(kPromotionEpochStep);
  add_topic_setting(records, topic, kFirstEpoch, std::to_string(first.value()));
  for (size_t i = 0; i < topic.partitions.size(); ++i) add_with_epoch(records, topic, i, topic.partitions[i], first);
  return ok();
}

// The offsets of a remote log cannot decrease. If the bucket has records that must go, the topic gets a new tier ID,
// and all its partitions are copied again.
void give_up_bucket_if_cut(Records& records, const ClusterImage& image, const TopicImage& topic, MirroredTopic& next,
                           const DecisionContext& context) {
  const Uuid tier = tier_id_of(topic.config);
  const bool reaches_bucket = std::any_of(next.cuts.begin(), next.cuts.end(), [&](const auto& cut) {
    const RemoteLogPointer log = find_remote_log(image, {tier, cut.first});
    return log != nullptr && log->end() > cut.second;
  });
  if (!reaches_bucket) return;
  add_topic_setting(records, topic, kTierId, context.new_uuid().to_string());
  add(records, RetiredTierRecord{tier, static_cast<int32_t>(topic.partitions.size())});
  for (size_t i = 0; i < topic.partitions.size(); ++i) next.cuts[PartitionIndex{static_cast<int32_t>(i)}] = Offset{0};
  next.cuts_by_epoch = false;
  next.complete_ms = context.now.wall_ms;
  next.notes.emplace_back("The topic is copied again, because records that had to be truncated were in the bucket.");
}

// `is_done`: all in-sync replicas have truncated their logs. The others do so once they follow the leader again.
void add_cut_epochs(Records& records, const TopicImage& topic, const MirroredTopic& entry, bool is_done) {
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    if (!entry.cuts.contains(PartitionIndex{static_cast<int32_t>(i)})) continue;
    PartitionImage next = topic.partitions[i];
    if (is_done) {
      std::vector<BrokerId> outside = next.replicas;
      std::erase_if(outside, [&](BrokerId id) { return holds(next.isr, id); });
      next.last_known_elr = std::move(outside);
      next.elr = RareBrokers();
    }
    add_with_epoch(records, topic, i, std::move(next), topic.partitions[i].leader_epoch.next());
  }
}

Status add_partition_changes(Records& records, const ClusterImage& image, const TopicImage& topic,
                             StepTopics::Step& step, const DecisionContext& context) {
  for (const auto& [index, epoch] : step.expected_epochs) {
    const PartitionImage* const partition = image.find_partition(topic.name, index);
    if (partition == nullptr || partition->leader_epoch != epoch) return Errc::conflict;
  }
  const bool was_copy = step.expected && step.expected->role() == MirrorRole::copy;
  const bool is_copy = step.next && step.next->role() == MirrorRole::copy;
  const bool truncated = was_copy && step.expected->stage == Stage::truncating;
  const bool truncates = is_copy && step.next->stage == Stage::truncating;
  if (was_copy && !is_copy) {
    if (truncated) return Error{Errc::policy_violation, "the replicas of " + topic.name + " are being truncated"};
    return add_promotion(records, topic);
  }
  if (is_copy && !was_copy) {
    if (is_being_restored(topic) || truncates) return Errc::conflict;
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const PartitionImage& partition = topic.partitions[i];
      add_with_epoch(records, topic, i, partition,
                     std::max(partition.leader_epoch.next(), epoch_ahead_of(step.epoch_min)));
    }
  } else if (truncates && !truncated) {
    give_up_bucket_if_cut(records, image, topic, *step.next, context);
    add_cut_epochs(records, topic, *step.next, false);
  } else if (truncated && !truncates) {
    add_cut_epochs(records, topic, *step.expected, true);
    if (!step.expected->cuts_by_epoch) {
      const int64_t count =
          config_int(topic.config, {.name = kCopyTruncations, .type = ConfigType::int64, .fallback = "0"});
      add_topic_setting(records, topic, kCopyTruncations, std::to_string(count + 1));
    }
  }
  return ok();
}

}  // namespace

bool has_copy_id(const ClusterImage& image, const FollowTopic& command) {
  return command.id.is_zero() && keeps_id(command) && version_level(image) >= kCheckedCopiesLevel;
}

Status add_change(Records& records, const ControllerState& state, const FollowTopic& command,
                  const DecisionContext& context) {
  const ClusterImage& image = state.image();
  const Mirror* const mirror = find_mirror(image, command.mirror);
  if (mirror == nullptr) return Errc::conflict;
  if (command.id.is_zero())
    return mirror->is_finished ? Errc::conflict : add_new_copy(records, state, command, context);
  const TopicImage* const topic = image.find_topic(command.id);
  const MirroredTopic* const entry = find_mirrored(image, command.id);
  if (topic == nullptr || entry == nullptr || entry->stage != Stage::copying || entry->mirror != command.mirror)
    return Errc::conflict;
  if (command.config) TRY(add_followed_config(records, image, *topic, *command.config, context));
  for (size_t i = 0; i < std::min(topic->partitions.size(), command.epochs.size()); ++i) {
    if (needs_higher_epoch(topic->partitions[i].leader_epoch, command.epochs[i]))
      add_with_epoch(records, *topic, i, topic->partitions[i], epoch_ahead_of(command.epochs[i]));
  }
  if (command.epochs.size() <= topic->partitions.size()) return ok();
  const auto factor = static_cast<int32_t>(replicas_before(topic->partitions.front()).size());
  TRY_ASSIGN(std::vector<PartitionImage> added,
             further_partitions(image, *topic, command.epochs, factor, /*is_limited=*/command.is_of_tenant, context));
  auto index = static_cast<int32_t>(topic->partitions.size());
  for (PartitionImage& partition : added)
    add(records, PartitionRecord{topic->id, PartitionIndex{index++}, std::move(partition)});
  return ok();
}

Status add_change(Records& records, const ControllerState& state, const StepTopics& command,
                  const DecisionContext& context) {
  const ClusterImage& image = state.image();
  std::set<Uuid> seen;
  for (StepTopics::Step step : command.steps) {
    ENSURE(step.expected || step.next);
    const Uuid id = step.expected ? step.expected->id : step.next->id;
    const MirroredTopic* const current = find_mirrored(image, id);
    if ((current == nullptr ? std::nullopt : std::optional(*current)) != step.expected) return Errc::conflict;
    if (!seen.insert(id).second || (step.next && find_mirror(image, step.next->mirror) == nullptr))
      return Errc::conflict;
    if (const TopicImage* const topic = image.find_topic(id))
      TRY(add_partition_changes(records, image, *topic, step, context));
    add(records, MirroredTopicRecord{id, step.next ? std::make_shared<const MirroredTopic>(*step.next) : nullptr});
  }
  return ok();
}

Status add_change(Records& records, const ControllerState& state, const CreateSavedTopic& command,
                  const DecisionContext& context) {
  const ClusterImage& image = state.image();
  const TopicImage* const topic = image.find_topic(command.topic);
  const MirroredTopic* const entry = find_mirrored(image, command.topic);
  if (topic == nullptr || entry == nullptr || entry->stage != Stage::saving ||
      image.find_topic(entry->saved_in) != nullptr) {
    return Errc::conflict;
  }
  const std::string suffix = std::string(acl::kSavedInfix) + std::to_string(context.now.wall_ms / 1000);
  const TopicImage saved{.id = context.new_uuid(),
                         .name = topic->name.substr(0, kTopicNameBytesMax - suffix.size()) + suffix,
                         .partitions = {},
                         .config = {{std::string(topic_config::kCleanupPolicy), "delete"},
                                    {std::string(topic_config::kFlushMessages), "1"},  // committed means flushed
                                    {std::string(topic_config::kRetentionMs), "-1"},
                                    {std::string(topic_config::kRetentionBytes), "-1"}}};
  TRY(add_copy(records, state, saved, std::vector(topic->partitions.size(), last_epoch_of(*topic)),
               static_cast<int32_t>(replicas_before(topic->partitions.front()).size()), /*is_limited=*/false, context));
  add_entry(records, {.id = saved.id, .name = saved.name, .mirror = entry->mirror, .stage = Stage::receiving});
  MirroredTopic next = *entry;
  next.saved_in = saved.id;
  add_entry(records, std::move(next));
  return ok();
}

}  // namespace millrace::metadata
