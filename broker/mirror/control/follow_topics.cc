// Keeps the topics of a mirror like those of its source.
#include <algorithm>
#include <list>

#include "broker/base/numbers.h"
#include "broker/metadata/config/mirrored_config.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/mirror/control/tasks.h"
#include "broker/protocol/messages/describe_configs.h"

namespace millrace::mirror {
namespace {

using metadata::FollowTopic;

constexpr size_t kTopicsAtOnce = 100;

// The leaders decide by delete.retention.ms whether they may have missed a tombstone. So the setting rises only while
// they are sure to have missed none.
void hold_tombstone_life(Watch& watch, const std::string& name, const ConfigValues& defaults, ConfigValues& next) {
  constexpr int64_t kCaughtUpMs = 2'000;
  const metadata::ImagePointer image = watch.context.image();
  const metadata::TopicImage* const topic = image->find_topic(name);
  const MirroredTopic* const entry = topic == nullptr ? nullptr : find_mirrored(*image, topic->id);
  if (entry == nullptr) return;
  const std::string key(metadata::topic_config::kDeleteRetentionMs);
  const auto life_in = [&](const ConfigValues& config) {
    return parse_number<int64_t>((config.contains(key) ? config : defaults).at(key)).value_or(0);
  };
  const int64_t life_ms = life_in(topic->config), age_ms = watch.context.clock->wall_ms() - entry->complete_ms;
  for (size_t i = 0; i < topic->partitions.size() && life_in(next) > life_ms; ++i) {
    const PartitionReport* const report = watch.last_survey->find(topic->id, PartitionIndex{static_cast<int32_t>(i)});
    if (report != nullptr && (!report->may_be_compacted || report->log_start == report->log_end)) continue;
    const int64_t lag_ms =
        report == nullptr || report->incomplete_ms < 0 ? age_ms : std::min(report->incomplete_ms, age_ms);
    if (lag_ms <= std::max(life_ms, kCaughtUpMs)) continue;
    next[key] = std::to_string(life_ms);
    watch.left_out[name].push_back(key + ": it stays at " + next[key] + " until the copy has caught up");
  }
}

Result<ConfigValues> config_of(Watch& watch, const Spec& spec,
                               const protocol::DescribeConfigsResponse::DescribeConfigsResult& result,
                               const ConfigValues& defaults) {
  TRY(check_code(result.error_code, "reading its settings at the source needs DescribeConfigs"));
  std::vector<metadata::SourceSetting> settings;
  for (const auto& one : result.configs) {
    const auto origin = static_cast<metadata::ConfigSource>(one.config_source);
    if (one.value && !spec.topic_settings.contains(one.name))
      settings.push_back(
          {one.name, *one.value, origin == metadata::ConfigSource::topic, origin == metadata::ConfigSource::fallback});
  }
  // Some services answer without settings. The defaults would let retention delete a compacted topic after its
  // promotion.
  if (result.configs.empty()) return Error{Errc::io, "the source does not tell its settings"};
  metadata::MirroredConfig config = metadata::mirrored_config(settings, defaults);
  constexpr size_t kLeftOutMax = 20, kLeftOutBytesMax = 300;
  std::vector<std::string>& left_out = watch.left_out[result.resource_name] = {};
  for (size_t i = 0; i < std::min(config.left_out.size(), kLeftOutMax); ++i)
    left_out.push_back(message_of({Errc::io, config.left_out[i].substr(0, kLeftOutBytesMax)}));
  for (const auto& [name, value] : spec.topic_settings) config.values[name] = value;
  hold_tombstone_life(watch, result.resource_name, defaults, config.values);
  // A compacted topic can be tiered only with a policy of its own.
  const auto policy = defaults.find(metadata::topic_config::kCleanupPolicy);
  if (config.values.contains(metadata::topic_config::kRemoteStorageEnable) ||
      is_registry_topic(result.resource_name, watch.context.config))
    config.values.insert(*policy);
  fit_to_registry(watch.context, result.resource_name, config.values, left_out);
  return std::move(config.values);
}

Task<Result<std::map<std::string, Result<ConfigValues>>>> read_configs(Watch& watch, Source& source,
                                                                       std::span<const FollowTopic> topics) {
  protocol::DescribeConfigsRequest request;
  for (const FollowTopic& topic : topics) {
    if (topic.config)
      request.resources.push_back({static_cast<int8_t>(metadata::ConfigResourceType::topic), topic.name, std::nullopt});
  }
  std::map<std::string, Result<ConfigValues>> configs;
  if (request.resources.empty()) co_return configs;
  const uint64_t final_readings = watch.final_config_readings;
  CO_TRY_ASSIGN(const protocol::DescribeConfigsResponse response, co_await source.call(Source::kAnyBroker, request));
  if (watch.final_config_readings != final_readings) co_return Errc::conflict;
  const ConfigValues defaults = effective_topic_config(*watch.context.image(), {}, watch.context.config);
  for (const auto& result : response.results) {
    const bool was_asked =
        std::any_of(topics.begin(), topics.end(), [&](const auto& one) { return one.name == result.resource_name; });
    if (was_asked) configs.emplace(result.resource_name, config_of(watch, source.access().spec, result, defaults));
  }
  co_return configs;
}

bool has_shape(const metadata::TopicImage& topic, const std::vector<LeaderEpoch>& epochs) {
  for (size_t i = 0; i < epochs.size(); ++i) {
    if (i == topic.partitions.size() || metadata::needs_higher_epoch(topic.partitions[i].leader_epoch, epochs[i]))
      return false;
  }
  return true;
}

bool has_config(const metadata::TopicImage& topic, const ConfigValues& config) {
  const auto is_in = [](const ConfigValues& part, const ConfigValues& whole) {
    return std::all_of(part.begin(), part.end(), [&](const auto& each) {
      const auto found = whole.find(each.first);
      return !metadata::is_mirrored_config(each.first) || (found != whole.end() && found->second == each.second);
    });
  };
  return is_in(config, topic.config) && is_in(topic.config, config);
}

Task<Status> send_change(const Context& context, FollowTopic command) {
  const auto is_applied = [command](const metadata::ClusterImage& image) {
    const metadata::TopicImage* const topic = image.find_topic(command.name);
    return topic != nullptr && has_shape(*topic, command.epochs) &&
           (!command.config || has_config(*topic, *command.config));
  };
  if (!command.id.is_zero() && is_applied(*context.image())) co_return ok();
  Task<Status> changed = context.change({std::move(command)}, is_applied);
  co_return co_await changed;
}

// If new partitions are refused, the existing ones still need their epochs and settings.
Task<Status> follow_topic(const Context& context, FollowTopic command) {
  const Status whole = co_await send_change(context, command);
  const metadata::ImagePointer image = context.image();
  const metadata::TopicImage* const topic = image->find_topic(command.id);
  if (whole || topic == nullptr || topic->partitions.size() >= command.epochs.size()) co_return whole;
  command.epochs.resize(topic->partitions.size());
  CO_TRY(co_await send_change(context, command));
  co_return whole;
}

struct Plan {
  std::vector<FollowTopic> commands;  // with an empty configuration where it must be read
  std::vector<TopicStep> forgotten;
  bool is_finished = false;
  // The source has these with the same ID or as a tenant's. No mirror here knows them, or only one of a tenant does.
  std::vector<std::string> twins;
  std::map<std::string, std::string> skipped;
};

FollowTopic command_for(const Watch& watch, const Spec& spec, const std::string& name, const SourceTopic& topic) {
  FollowTopic command{watch.name, name, topic.id, Uuid(), {}, ConfigValues(), spec.replication_factor};
  command.is_of_tenant = spec.tenant_prefixes.has_value();
  for (const SourceTopic::Partition& partition : topic.partitions) command.epochs.push_back(partition.epoch);
  return command;
}

Plan plan(const Watch& watch, const Spec& spec, const metadata::ClusterImage& image, const SourceView& view,
          const std::set<std::string_view>& selected, bool with_configs) {
  Plan result;
  std::set<std::string_view> known;
  for (const MirroredTopic* const entry : topics_of(image, watch.name)) {
    const SourceTopic* const at_source = view.find(entry->name, entry->source_id);
    const metadata::TopicImage* const topic = image.find_topic(entry->id);
    const auto listed = view.topics.find(entry->name);
    const bool is_gone =
        at_source == nullptr && (listed == view.topics.end() || listed->second.error == protocol::ErrorCode::none);
    // A copy that is undeleted has a new ID. It lacks the source's later records, so it must count as skipped.
    const bool is_replaced = entry->stage == Stage::copying && image.find_topic(entry->name) != nullptr;
    const bool is_obsolete = topic == nullptr && (is_gone || is_replaced);
    if (is_obsolete && entry->message == MirroredTopic::Message::none)
      result.forgotten.push_back({*entry, std::nullopt});
    if (!is_obsolete) known.insert(entry->name);
    if (topic == nullptr || at_source == nullptr || entry->stage != Stage::copying) continue;
    FollowTopic command = command_for(watch, spec, entry->name, *at_source);
    command.id = entry->id;
    if (!with_configs) command.config.reset();
    if (with_configs || !has_shape(*topic, command.epochs)) result.commands.push_back(std::move(command));
  }
  const Mirror* const mirror = find_mirror(image, watch.name);
  if (mirror == nullptr) return result;
  result.is_finished = mirror->is_finished;
  for (const std::string& name : spec.topics.names) {
    if (result.is_finished || known.contains(name) || image.find_topic(name) != nullptr) continue;
    if (!spec.may_see(name) || (view.topics.contains(name) && !selected.contains(name)))
      result.skipped[name] = "the mirror may not copy it";
    if (!view.topics.contains(name))
      result.skipped.try_emplace(name, "the source has no such topic, or does not let the mirror describe it");
  }
  for (const auto& [name, topic] : view.topics) {
    if (known.contains(name) || topic.error != protocol::ErrorCode::none || !selected.contains(name)) continue;
    const metadata::TopicImage* const here = image.find_topic(name);
    if (here == nullptr) result.commands.push_back(command_for(watch, spec, name, topic));
    if (here == nullptr || result.is_finished) continue;
    // The IDs do not tell whether a tenant's topic is a copy.
    const MirroredTopic* const entry = find_mirrored(image, here->id);
    const bool may_be_same =
        here->id == topic.id || (spec.tenant_prefixes && (entry == nullptr || entry->source_id == topic.id));
    // An old primary does not yield what a tenant's mirror copies from elsewhere, so that must be reported.
    const Mirror* const holder = entry == nullptr ? nullptr : find_mirror(image, entry->mirror);
    const bool is_left_to_tenant = holder != nullptr && !spec.tenant_prefixes &&
                                   holder->properties.contains(protocol::mirror_property::kTenantPrefixes);
    if (may_be_same && (entry == nullptr || is_left_to_tenant)) result.twins.push_back(name);
    if (!may_be_same)
      result.skipped[name] =
          is_registry_topic(name, watch.context.config)
              ? "this cluster's schema registry has its own topic; import the source's schemas with --schemas-url and "
                "--schemas-context, or exclude the topic from the mirror"
              : "this cluster has another topic of that name; delete and purge it, or exclude it from the mirror";
  }
  return result;
}

// The source may copy topics from this cluster. Those are no problem, and must not come back after a deletion here.
Task<Status> consider_mirrors_of_source(Watch& watch, Source& source, Plan& result) {
  std::map<std::string, std::string> told;
  if (!result.twins.empty() ||
      std::any_of(result.commands.begin(), result.commands.end(), [](const auto& one) { return one.id.is_zero(); })) {
    CO_TRY_ASSIGN(told, co_await states_at_source(watch, source));
  }
  const auto is_copy_there = [&](const std::string& name) {
    const auto state = told.find(name);
    return state != told.end() && state->second != protocol::mirror_state::kPromoted &&
           state->second != protocol::mirror_state::kReadOnly;
  };
  watch.is_copied_by_source = std::any_of(result.twins.begin(), result.twins.end(), is_copy_there);
  for (const std::string& name : result.twins) {
    if (!is_copy_there(name))
      result.skipped[name] =
          "both clusters have this topic, and neither copies it; delete the outdated one, or exclude it from the "
          "mirror";
  }
  // With its first copy, a primary would begin to follow the ACLs of its standby, where any team can create a topic.
  const metadata::ImagePointer image = watch.context.image();
  const Spec& spec = source.access().spec;
  const auto is_copy_here = [&](const MirroredTopic* entry) {
    return entry->role() == metadata::MirrorRole::copy && image->find_topic(entry->id) != nullptr;
  };
  const bool stays_primary =
      (spec.copies_acls || spec.copies_quotas) && std::ranges::none_of(topics_of(*image, watch.name), is_copy_here) &&
      std::ranges::any_of(told, [&](const auto& one) { return is_copy_there(one.first) && spec.has_topic(one.first); });
  std::erase_if(result.commands, [&](const FollowTopic& one) {
    if (!one.id.is_zero()) return false;
    const bool has_saved_records = acl::topic_of_saved(one.name).has_value();
    if (result.is_finished && !is_copy_there(one.name) && !has_saved_records)
      result.skipped[one.name] = "only the source has it, because the mirror was promoted before it found this topic";
    if (result.is_finished || is_copy_there(one.name)) return true;
    if (stays_primary && !has_saved_records)
      result.skipped[one.name] =
          "the source is this cluster's standby, because it copies topics from here, and a primary does not copy the "
          "topics of its standby while its mirror has --acls or --quotas";
    return stays_primary;
  });
  co_return ok();
}

// A permission that this cluster already has must not open a new copy before the source's denials for it are here.
Task<Done> copy_denials_first(Watch& watch, Source& source, Plan& result) {
  std::set<std::pair<std::string, Uuid>> coming;
  for (const FollowTopic& command : result.commands) {
    if (command.id.is_zero() && source.access().spec.copies_acls) coming.emplace(command.name, command.source_id);
  }
  // A promotion calls this beside the driver, so a pass that has only begun does not count.
  const bool are_known = std::ranges::includes(watch.guarded_copies, coming);
  if (!watch.is_promoting) watch.coming_copies.clear();  // The other pass may have the newer view.
  watch.coming_copies.insert(coming.begin(), coming.end());
  Status copied = ok();
  if (!are_known) copied = co_await follow_acls(watch, source);
  const metadata::ImagePointer image = watch.context.image();
  const Mirror* const mirror = find_mirror(*image, watch.name);
  if (mirror == nullptr || !may_lack_acls(*mirror, copied)) copied = ok();
  watch.guarded_copies.clear();
  if (copied) watch.guarded_copies = std::move(coming);
  std::erase_if(result.commands, [&](const FollowTopic& one) {
    if (!one.id.is_zero() || !source.access().spec.copies_acls || (copied && !watch.exposed_copies.contains(one.name)))
      return false;
    result.skipped[one.name] = copied ? "the mirror has no room for one of its deny rules; create that here"
                                      : "it waits until the ACLs can be copied: " + message_of(copied.error());
    return true;
  });
  co_return {};
}

Task<Status> run_commands(Watch& watch, Source& source, std::span<FollowTopic> commands, Plan& result) {
  CO_TRY_ASSIGN(const auto configs, co_await read_configs(watch, source, commands));
  const auto note = [&](const FollowTopic& command, const Status& outcome) {
    if (outcome && command.config) watch.topic_problems.erase(command.id);
    if (outcome || outcome.error().code == Errc::conflict || outcome.error().code == Errc::topic_already_exists) return;
    (command.id.is_zero() ? result.skipped[command.name] : watch.topic_problems[command.id]) =
        message_of(outcome.error());
  };
  std::list<std::pair<const FollowTopic*, Task<Status>>> running;
  for (FollowTopic& command : commands) {
    if (command.config) {
      const auto found = configs.find(command.name);
      const Result<ConfigValues> config =
          found != configs.end() ? found->second : Error{Errc::io, "the source does not tell its settings"};
      command.config.reset();
      if (config) command.config = *config;
      if (!config) note(command, config.error());
    }
    if (command.config || !command.id.is_zero()) running.emplace_back(&command, follow_topic(watch.context, command));
  }
  for (auto& each : running) {
    const Status outcome = co_await each.second;
    note(*each.first, outcome);
  }
  co_return ok();
}

}  // namespace

Task<Status> follow_topics(Watch& watch, Source& source, const SourceView& view, bool with_configs) {
  const std::set<std::string_view> selected = co_await selected_topics(watch.context, source.access().spec, view);
  CO_TRY(source.check_rights());
  Plan result = plan(watch, source.access().spec, *watch.context.image(), view, selected, with_configs);
  CO_TRY(co_await watch.context.step_topics(std::move(result.forgotten)));
  CO_TRY(co_await consider_mirrors_of_source(watch, source, result));
  co_await copy_denials_first(watch, source, result);
  CO_TRY(source.check_rights());
  for (size_t at = 0; at < result.commands.size(); at += kTopicsAtOnce) {
    const std::span<FollowTopic> some =
        std::span(result.commands).subspan(at, std::min(kTopicsAtOnce, result.commands.size() - at));
    CO_TRY(co_await run_commands(watch, source, some, result));
  }
  const metadata::ImagePointer image = watch.context.image();
  std::erase_if(watch.left_out, [&](const auto& each) { return image->find_topic(each.first) == nullptr; });
  std::erase_if(watch.topic_problems,
                [&](const auto& each) { return mirror_role(*image, each.first) != metadata::MirrorRole::copy; });
  watch.skipped = std::move(result.skipped);
  watch.knows_topics = true;
  co_return ok();
}

}  // namespace millrace::mirror
