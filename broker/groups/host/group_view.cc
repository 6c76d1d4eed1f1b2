#include "broker/groups/host/group_view.h"

#include <algorithm>
#include <utility>

#include "broker/base/strings.h"
#include "broker/groups/coordinator_config.h"
#include "broker/metadata/config/group_config.h"
#include "broker/metadata/config/group_properties.h"
#include "broker/metadata/image/recovery.h"
#include "broker/security/security_config.h"
#include "broker/server/server_config.h"

namespace millrace::coordinator {

GroupView::GroupView(const GroupView& before, metadata::ImagePointer image, const metadata::BrokerConfigView* broker)
    : image_(std::move(image)), broker_(broker), topics_version_(before.topics_version_), racks_(before.racks_) {
  // Most images only change leaders or in-sync sets, which do not concern groups.
  const auto changes = metadata::TopicChanges::between(*before.image_, *image_);
  const auto changes_shape = [](const metadata::TopicChange& change) {
    return !change.before || !change.now || change.before->partitions.size() != change.now->partitions.size();
  };
  if (std::any_of(changes.begin(), changes.end(), changes_shape) || before.image_->acls != image_->acls) {
    ++topics_version_;
  }
  if (broker == nullptr) return;
  const bool uses_racks = broker->static_values != nullptr && server::has_rack_aware_selector(*broker->static_values);
  if (uses_racks && racks_.apply(*image_, changes)) ++topics_version_;
  hides_topics_ = broker->static_values != nullptr && security::has_authorizer(*broker->static_values);
  const ConfigKey* key = find_config_key(kCoordinatorConfig, "group.consumer.assignment.interval.ms");
  assignment_interval_ = std::chrono::milliseconds(metadata::effective_broker_int(*image_, *key, *broker));
}

std::optional<TopicShape> GroupView::find_topic(std::string_view name) const {
  const metadata::TopicImage* topic = image_->find_topic(name);
  if (topic == nullptr) return std::nullopt;
  return TopicShape{topic->id, static_cast<int32_t>(topic->partitions.size())};
}

const std::string* GroupView::name_of(const Uuid& topic) const {
  const metadata::TopicImage* found = image_->find_topic(topic);
  return found == nullptr ? nullptr : &found->name;
}

void GroupView::for_each_topic(const std::function<void(const std::string&)>& visit) const {
  for (const auto& [name, topic] : image_->topics()) visit(name);
}

ConsumerTimes GroupView::times_of(std::string_view group, const ConsumerConfig& config) const {
  ConsumerTimes times = config.times;
  if (assignment_interval_) times.assignment_interval = *assignment_interval_;
  const auto take = [&](std::chrono::milliseconds ConsumerTimes::*field, std::optional<int32_t> own) {
    if (!own) return;
    times.*field =
        std::min(std::max(std::chrono::milliseconds(*own), config.times_min.*field), config.times_max.*field);
  };
  const metadata::ConsumerGroupOverrides overrides = metadata::consumer_group_overrides(*image_, group);
  take(&ConsumerTimes::session_timeout, overrides.session_timeout_ms);
  take(&ConsumerTimes::heartbeat_interval, overrides.heartbeat_interval_ms);
  take(&ConsumerTimes::assignment_interval, overrides.assignment_interval_ms);
  // The two values may come from different places. Members must not expire between two heartbeats.
  if (times.heartbeat_interval >= times.session_timeout) times.heartbeat_interval = times.session_timeout / 3;
  return times;
}

ShareSettings GroupView::share_settings(std::string_view group) const {
  if (broker_ == nullptr) return {};
  const auto time_of = [&](std::string_view name) {
    return std::chrono::milliseconds(metadata::group_config_int(*image_, group, name, *broker_));
  };
  const std::chrono::milliseconds session = time_of("share.session.timeout.ms");
  const std::chrono::milliseconds interval = time_of("share.heartbeat.interval.ms");
  return {
      .session_timeout = session,
      .heartbeat_interval = interval < session ? interval : session / 3,
      .size_max = static_cast<size_t>(metadata::effective_broker_int(*image_, metadata::kShareMaxSize, *broker_)),
      .begins_at_end = metadata::group_config_text(*image_, group, "share.auto.offset.reset", *broker_) == "latest"};
}

streams::Settings GroupView::streams_settings(std::string_view group) const {
  if (broker_ == nullptr) return {};
  const auto number = [&](std::string_view name) { return metadata::group_config_int(*image_, group, name, *broker_); };
  const std::chrono::milliseconds session(number("streams.session.timeout.ms"));
  const std::chrono::milliseconds interval(number("streams.heartbeat.interval.ms"));
  streams::Settings settings{
      .times = {session, interval < session ? interval : session / 3,
                std::chrono::milliseconds(number("streams.assignment.interval.ms"))},
      .initial_delay = std::chrono::milliseconds(number("streams.initial.rebalance.delay.ms")),
      .standby_replicas = static_cast<int32_t>(number("streams.num.standby.replicas")),
      .size_max = static_cast<int32_t>(metadata::effective_broker_int(*image_, metadata::kStreamsMaxSize, *broker_)),
      .task_offset_interval_ms = static_cast<int32_t>(number("streams.task.offset.interval.ms")),
      .acceptable_recovery_lag = number("streams.acceptable.recovery.lag")};
  const std::string tags = metadata::group_config_text(*image_, group, "streams.rack.aware.assignment.tags", *broker_);
  for (const std::string_view tag : split(tags, ',')) {
    if (!trim(tag).empty()) settings.required_tags.emplace_back(trim(tag));
  }
  return settings;
}

Uuid GroupView::current_id(const Uuid& topic) const {
  const metadata::TrashedTopic* const trashed = find_trashed(*image_, topic);
  return trashed == nullptr || trashed->successor.is_zero() ? topic : trashed->successor;
}

}  // namespace millrace::coordinator
