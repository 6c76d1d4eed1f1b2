// Copies the configurations of the source's groups.
#include <algorithm>

#include "broker/base/strings.h"
#include "broker/metadata/config/group_config.h"
#include "broker/metadata/config/group_properties.h"
#include "broker/metadata/config/refused_letters.h"
#include "broker/metadata/config/topic_config.h"
#include "broker/mirror/control/tasks.h"
#include "broker/protocol/messages/describe_configs.h"
#include "broker/protocol/messages/list_config_resources.h"

namespace millrace::mirror {
namespace {

using metadata::AlterConfigs;

constexpr auto kGroup = static_cast<int8_t>(metadata::ConfigResourceType::group);
constexpr size_t kConfigsAtOnce = 100;
constexpr std::string_view kLettersKey = "errors.deadletterqueue.topic.name";

// The list needs a permission that the mirror may lack, and sources before Kafka 4.1 have none.
Task<std::vector<std::string>> configured_groups(const Watch& watch, Source& source) {
  std::set<std::string> names;
  for (const auto& each : watch.group_configs) names.insert(each.first);
  protocol::ListConfigResourcesRequest request;
  request.resource_types = {kGroup};
  const Result<kafka_client::AsyncConnection*> connection = co_await source.connect(Source::kAnyBroker);
  Result<protocol::ListConfigResourcesResponse> listed = Errc::unsupported_version;
  if (connection && (*connection)->codec().version_for(protocol::ApiKey::list_config_resources, {1, 1}))
    listed = co_await source.call(Source::kAnyBroker, request);
  const bool is_listed = listed && listed->error_code == 0;
  for (size_t i = 0; is_listed && i < listed->config_resources.size(); ++i)
    names.insert(listed->config_resources[i].resource_name);
  for (const auto& each : watch.groups) {
    if (!is_listed && each.second.is_share) names.insert(each.first);
  }
  std::vector<std::string_view> all(names.begin(), names.end());
  const std::set<std::string_view> selected =
      co_await selected_groups(watch.context, source.access().spec, std::move(all));
  std::vector<std::string> result(selected.begin(), selected.end());
  result.resize(std::min(result.size(), metadata::kConfiguredGroupsMax));
  co_return result;
}

bool is_copied(const Watch& watch, std::string_view name) {
  const metadata::ImagePointer image = watch.context.image();
  const metadata::TopicImage* const topic = image->find_topic(trim(name));
  const MirroredTopic* const entry = topic == nullptr ? nullptr : find_mirrored(*image, topic->id);
  return entry != nullptr && entry->mirror == watch.name;
}

Result<ConfigValues> config_in(const protocol::DescribeConfigsResponse::DescribeConfigsResult& told) {
  TRY(check_code(told.error_code, "reading it at the source needs DescribeConfigs on the group"));
  ConfigValues config;
  for (const auto& one : told.configs) {
    if (one.value && static_cast<metadata::ConfigSource>(one.config_source) == metadata::ConfigSource::group &&
        metadata::find_group_config(one.name) != nullptr)
      config[one.name] = *one.value;
  }
  return config;
}

// Brokers write dead letters without checking ACLs, so the source may name only a topic that this mirror copies.
// Without any topic a group would drop its failed records, so it holds them, unless it may be running here or has a
// topic that was set here. Then the key leaves both `config` and `seen`, so that nothing changes it.
Status limit_dead_letters(const Watch& watch, const ConfigValues& here, bool is_partly_promoted, ConfigValues& seen,
                          ConfigValues& config) {
  const auto is_held = [](std::string_view name) { return name.ends_with(metadata::kRefusedLettersSuffix); };
  const std::string key(kLettersKey);
  const auto topic_in = [&](const ConfigValues& one) {
    return std::string(one.contains(key) ? trim(one.at(key)) : "");
  };
  const std::string wanted = topic_in(config), own = topic_in(here);
  if (wanted.empty() || is_copied(watch, wanted)) return ok();
  const bool is_own_held = !own.empty() && wanted == metadata::refused_letters_topic(own) && is_copied(watch, own);
  const bool was_set_here = !own.empty() && !is_held(own) && !is_copied(watch, own) && own != topic_in(seen);
  if (!is_own_held && (is_partly_promoted || was_set_here)) {
    seen.erase(key);
    config.erase(key);
  } else {
    const std::string prefix =
        effective_broker_config(*watch.context.image(), metadata::kDeadLetterPrefix, watch.context.config);
    const std::string name = wanted.starts_with(prefix) ? wanted : prefix + wanted;
    config[key] = is_held(name) ? name : metadata::refused_letters_topic(name);
  }
  return is_held(wanted) ? ok() : Error{Errc::io, "the mirror does not copy its dead-letter topic " + wanted};
}

}  // namespace

std::vector<metadata::ConfigChange> group_config_changes(const ConfigValues& here, const ConfigValues& seen,
                                                         const ConfigValues& source, bool is_partly_promoted) {
  const auto has = [](const ConfigValues& config, const auto& entry) {
    const auto found = config.find(entry.first);
    return found != config.end() && found->second == entry.second;
  };
  std::vector<metadata::ConfigChange> changes;
  for (const auto& entry : source) {
    const bool is_news = !has(seen, entry) && (seen.contains(entry.first) || !here.contains(entry.first));
    if (!has(here, entry) && (!is_partly_promoted || is_news))
      changes.push_back({entry.first, static_cast<int8_t>(metadata::ConfigOperation::set), entry.second});
  }
  for (const auto& entry : seen) {
    if (!source.contains(entry.first) && has(here, entry))
      changes.push_back({entry.first, static_cast<int8_t>(metadata::ConfigOperation::remove), std::nullopt});
  }
  return changes;
}

Task<Status> follow_group_configs(Watch& watch, Source& source) {
  const Context& context = watch.context;
  const auto has_role = [&](metadata::MirrorRole role) {
    const metadata::ImagePointer image = context.image();
    return std::ranges::any_of(topics_of(*image, watch.name), [&](const MirroredTopic* entry) {
      return entry->role() == role && image->find_topic(entry->id) != nullptr;
    });
  };
  if (source.access().spec.groups.is_empty() || !has_role(metadata::MirrorRole::copy)) co_return ok();
  const std::vector<std::string> names = co_await configured_groups(watch, source);
  Status result = ok();
  const auto fail = [&](const std::string& group, const Error& why) {
    result =
        Error{Errc::io, "The configuration of group " + group + " is not copied completely: " + message_of(why) + "."};
  };
  for (size_t at = 0; at < names.size();) {
    protocol::DescribeConfigsRequest request;
    while (at < names.size() && request.resources.size() < kConfigsAtOnce)
      request.resources.push_back({kGroup, names[at++], std::nullopt});
    const uint64_t final_readings = watch.final_config_readings;
    CO_TRY_ASSIGN(const protocol::DescribeConfigsResponse response, co_await source.call(Source::kAnyBroker, request));
    if (watch.final_config_readings != final_readings) continue;
    if (!has_role(metadata::MirrorRole::copy)) break;
    const metadata::ImagePointer image = context.image();
    const bool is_partly_promoted = has_role(metadata::MirrorRole::none) || watch.is_copied_by_source;
    AlterConfigs command;
    std::map<std::string, ConfigValues> read;
    for (const auto& told : response.results) {
      const std::string& group = told.resource_name;
      const ConfigValues* const stored = image->group_configs ? image->group_configs->find(group) : nullptr;
      const ConfigValues here = stored == nullptr ? ConfigValues() : *stored;
      const auto last = watch.group_configs.find(group);
      ConfigValues seen = last == watch.group_configs.end() ? ConfigValues() : last->second;
      Result<ConfigValues> config = config_in(told);
      const Status whole = config ? limit_dead_letters(watch, here, is_partly_promoted, seen, *config) : config.error();
      if (!whole) fail(group, whole.error());
      if (!config || !std::ranges::binary_search(names, group) || !read.emplace(group, *config).second) continue;
      auto changes = group_config_changes(here, seen, *config, is_partly_promoted);
      if (!changes.empty()) command.resources.push_back({{kGroup, group}, std::move(changes)});
    }
    if (!command.resources.empty()) {
      Completion<Result<metadata::AlterConfigsReply>> answer;
      context.alter_configs(std::move(command), answer.callback(*context.loop));
      CO_TRY_ASSIGN(const metadata::AlterConfigsReply reply, co_await answer);
      for (const auto& each : reply.resources) {
        if (each.second) continue;
        fail(each.first.name, each.second.error());
        read.erase(each.first.name);
      }
    }
    for (auto& each : read) watch.group_configs[each.first] = std::move(each.second);
    std::erase_if(watch.group_configs, [](const auto& each) { return each.second.empty(); });
  }
  co_return result;
}

}  // namespace millrace::mirror
