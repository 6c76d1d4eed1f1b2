#include "cli/mirrors/source_survey.h"

#include <algorithm>

#include "broker/base/numbers.h"
#include "broker/kafka_client/admin/acls.h"
#include "broker/kafka_client/admin/admin_requests.h"
#include "broker/kafka_client/admin/configs.h"
#include "broker/kafka_client/error_words.h"
#include "broker/kafka_client/features.h"
#include "broker/metadata/config/mirrored_config.h"
#include "broker/metadata/config/schemas_config.h"
#include "broker/protocol/error_code.h"
#include "broker/protocol/messages/describe_groups.h"
#include "broker/protocol/messages/describe_log_dirs.h"
#include "broker/protocol/messages/metadata.h"
#include "cli/mirrors/mirror_client.h"
#include "cli/mirrors/record_samples.h"

namespace millrace::cli {
namespace {

double offsets_between(Offset begin, Offset end) {
  return std::max(0.0, static_cast<double>(end.value()) - static_cast<double>(begin.value()));
}

Status survey_cluster_access(kafka_client::Cluster& source, SourceSurvey& survey) {
  constexpr int16_t kLastWithClusterOperations = 10;
  TRY_ASSIGN(kafka_client::Connection* const broker, source.any());
  TRY_ASSIGN(const protocol::ApiVersionsResponse features, broker->call(kafka_client::features_request()));
  survey.has_mirrors = kafka_client::supports_level(features, kMirrorLevel);
  protocol::MetadataRequest request;
  request.topics.emplace();
  request.include_cluster_authorized_operations = true;
  TRY_ASSIGN(const protocol::MetadataResponse response, broker->call(request, kLastWithClusterOperations));
  const int32_t operations = response.cluster_authorized_operations;
  if (operations == INT32_MIN) return ok();  // The broker does not tell.
  const auto may = [&](kafka_client::AclOperation one) { return (operations & (1 << static_cast<int>(one))) != 0; };
  survey.may_describe = may(kafka_client::AclOperation::describe);
  survey.may_describe_configs = may(kafka_client::AclOperation::describe_configs);
  survey.may_alter = may(kafka_client::AclOperation::alter);
  return ok();
}

Status survey_groups(kafka_client::Cluster& source, const NameFilter& has_group, SourceSurvey& survey) {
  TRY_ASSIGN(const std::vector<kafka_client::GroupSummary> all, kafka_client::list_groups(source));
  protocol::DescribeGroupsRequest request;
  for (const kafka_client::GroupSummary& group : all) {
    if (group.type != "share" && has_group(group.id)) request.groups.push_back(group.id);
  }
  survey.groups = static_cast<int32_t>(request.groups.size());
  if (request.groups.empty()) return ok();
  // A broker checks the permission even if it is not the group's coordinator.
  TRY_ASSIGN(kafka_client::Connection* const broker, source.any());
  TRY_ASSIGN(const protocol::DescribeGroupsResponse response, broker->call(request));
  for (const auto& group : response.groups) {
    if (group.error_code == static_cast<int16_t>(protocol::ErrorCode::group_authorization_failed))
      survey.denied_groups.push_back(group.group_id);
  }
  return ok();
}

Status take_topic_settings(const protocol::DescribeConfigsResponse::DescribeConfigsResult& answer,
                           SurveyedTopic& topic) {
  using kafka_client::ConfigSource;
  topic.may_describe_configs =
      answer.error_code != static_cast<int16_t>(protocol::ErrorCode::topic_authorization_failed);
  if (answer.error_code != 0 && topic.may_describe_configs)
    return Error{Errc::io, "topic " + topic.name + ": " + admin::words_of(answer.error_code, answer.error_message)};
  const std::vector<kafka_client::ConfigEntry> entries = kafka_client::entries_of(answer);
  std::vector<metadata::SourceSetting> settings;
  for (const kafka_client::ConfigEntry& entry : entries) {
    if (!entry.value) continue;
    settings.push_back(
        {entry.key, *entry.value, entry.source == ConfigSource::topic, entry.source == ConfigSource::fallback});
  }
  topic.left_out = metadata::mirrored_config(settings, {}).left_out;
  topic.is_tiered = value_of(entries, "remote.storage.enable") == "true";
  if (value_of(entries, "cleanup.policy") != "compact")
    topic.retention_ms = parse_number<int64_t>(value_of(entries, "retention.ms")).value_or(-1);
  return ok();
}

Status survey_settings(kafka_client::Cluster& source, std::vector<SurveyedTopic>& topics) {
  constexpr size_t kTopicsPerRequest = 200;
  for (auto next = topics.begin(); next != topics.end();) {
    protocol::DescribeConfigsRequest request;
    std::map<std::string, SurveyedTopic*> asked;
    for (; next != topics.end() && asked.size() < kTopicsPerRequest; ++next) {
      kafka_client::add_resource(request, admin::topic_resource(next->name));
      asked[next->name] = &*next;
    }
    TRY_ASSIGN(kafka_client::Connection* const broker, source.any());
    TRY_ASSIGN(const protocol::DescribeConfigsResponse response, broker->call(request));
    for (const auto& answer : response.results) {
      if (const auto found = asked.extract(answer.resource_name)) TRY(take_topic_settings(answer, *found.mapped()));
    }
    if (!asked.empty()) return Error{Errc::malformed, "the source has not described topic " + asked.begin()->first};
  }
  return ok();
}

// What has been measured of all selected partitions.
struct PartitionMeasures {
  PartitionRanges logs;
  PartitionRanges written;  // during the survey
  double seconds = 0;       // for which that was watched
  kafka_client::Offsets hour_ago;
  std::map<kafka_client::TopicPartition, int64_t> sizes;
  RecordSamples oldest, newest;

  void add_to(SurveyedTopic& topic, PartitionIndex index) const;
};

void PartitionMeasures::add_to(SurveyedTopic& topic, PartitionIndex index) const {
  const kafka_client::TopicPartition partition{topic.name, index};
  const auto sample_in = [&](const RecordSamples& all) {
    const auto found = all.find(partition);
    return found == all.end() ? RecordSample{} : found->second;
  };
  const auto per_offset = [](int64_t amount, const RecordSample& sample) {
    return sample.offsets == 0 ? 0 : static_cast<double>(amount) / static_cast<double>(sample.offsets);
  };
  const RecordSample old = sample_in(oldest), fresh = sample_in(newest);
  const Bounds& log = logs.at(partition);
  const double offsets = offsets_between(log.begin, log.end);
  if (old.is_denied) topic.may_read = false;
  if (old.has_old_format || fresh.has_old_format) ++topic.old_partitions;
  if (offsets > 0 && old.batches == 0 && !old.is_denied) ++topic.unsampled_partitions;

  // Brokers report only what is on their disks.
  const auto on_disk = sizes.find(partition);
  double bytes = on_disk == sizes.end() ? 0 : static_cast<double>(on_disk->second);
  if (offsets > 0 && (topic.is_tiered || on_disk == sizes.end())) {
    bytes = std::max(bytes, offsets * per_offset(old.bytes, old));
    topic.is_size_estimated = true;
  }
  topic.bytes += bytes;

  const Bounds& range = written.at(partition);
  const Result<Offset>& recent = hour_ago.at(partition);
  const double rate = std::max(offsets_between(range.begin, range.end) / seconds,
                               recent ? offsets_between(*recent, log.end) / 3600 : 0);
  const RecordSample& typical = fresh.batches > 0 ? fresh : old;
  topic.bytes_per_second +=
      rate * (typical.batches > 0 ? per_offset(typical.bytes, typical) : bytes / std::max(offsets, 1.0));
  topic.batches_per_second += rate * per_offset(typical.batches, typical);
}

Status survey_partitions(kafka_client::Cluster& source, Duration window, SourceSurvey& survey) {
  constexpr Timestamp kHourMs = 3'600'000;
  std::vector<kafka_client::TopicPartition> partitions;
  for (const SurveyedTopic& topic : survey.topics) {
    for (int32_t i = 0; i < topic.partitions; ++i) partitions.push_back({topic.name, PartitionIndex(i)});
  }
  kafka_client::Waiter& waiter = *source.transport().waiter;
  PartitionMeasures measures;
  TRY_ASSIGN(measures.logs, bounds_of(source, partitions));
  const TimePoint begin = waiter.clock().now();
  measures.sizes = sizes_of(source, partitions);
  measures.hour_ago = list_offsets(source, partitions, waiter.clock().wall_ms() - kHourMs);
  TRY_ASSIGN(measures.oldest, sample_records(source, measures.logs));
  TRY_ASSIGN(survey.read_bytes_per_second, measure_reading(source, measures.logs));
  TRY(waiter.wait(std::max<Duration>(begin + window - waiter.clock().now(), {}), [] { return false; }));
  TRY_ASSIGN(measures.written, bounds_of(source, partitions));
  measures.seconds = std::chrono::duration<double>(waiter.clock().now() - begin).count();
  PartitionRanges grown;
  for (auto& [partition, range] : measures.written) {
    range.begin = measures.logs.at(partition).end;
    if (range.begin < range.end) grown[partition] = range;
  }
  TRY_ASSIGN(measures.newest, sample_records(source, std::move(grown)));
  for (SurveyedTopic& topic : survey.topics) {
    for (int32_t i = 0; i < topic.partitions; ++i) measures.add_to(topic, PartitionIndex(i));
  }
  return ok();
}

// -1 unless every broker tells.
double free_bytes_of(kafka_client::Cluster& cluster) {
  protocol::DescribeLogDirsRequest request;
  request.topics.emplace();
  double total = 0;
  for (const admin::BrokerDescription& broker : cluster.brokers()) {
    const Result<kafka_client::Connection*> connection = cluster.at(broker.id);
    if (!connection) return -1;
    const Result<protocol::DescribeLogDirsResponse> response = (*connection)->call(request);
    if (!response || response->results.empty()) return -1;
    for (const auto& directory : response->results) {
      if (directory.usable_bytes < 0) return -1;
      total += static_cast<double>(directory.usable_bytes);
    }
  }
  return total;
}

// Empty if the login may not list the mirrors.
std::map<std::string, TenantsCopy> tenants_copies_of(kafka_client::Cluster& target) {
  namespace states = protocol::mirror_state;
  std::map<std::string, TenantsCopy> copies;
  const Result<MirrorAnswer> listed = manage_mirrors(target, MirrorAction::list, MirrorRequest(), Duration::zero());
  if (!listed) return copies;
  const auto is_prefixes = [](const auto& one) { return one.name == protocol::mirror_property::kTenantPrefixes; };
  for (const auto& mirror : listed->mirrors) {
    if (std::ranges::none_of(mirror.properties, is_prefixes)) continue;
    for (const auto& topic : mirror.topics) {
      if (topic.state != states::kSkipped && topic.state != states::kDeleted)
        copies[topic.name] = {mirror.name, mirror.source_cluster_id};
    }
  }
  return copies;
}

}  // namespace

Result<SourceSurvey> survey_source(kafka_client::Cluster& source, const NameFilter& has_topic,
                                   const NameFilter& has_group, Duration window) {
  TRY_ASSIGN(const kafka_client::ClusterView seen, source.view(std::nullopt));
  SourceSurvey survey{.cluster_id = seen.cluster_id, .brokers = static_cast<int32_t>(seen.brokers.brokers.size())};
  for (const admin::TopicDescription& topic : seen.topics) {
    if (topic.name == metadata::kSchemasTopic) survey.has_schemas_topic = true;
    if (has_topic(topic.name))
      survey.topics.push_back({.name = topic.name, .id = topic.id, .partitions = topic.partition_count()});
  }
  TRY(survey_cluster_access(source, survey));
  if (has_group) TRY(survey_groups(source, has_group, survey));
  TRY(survey_settings(source, survey.topics));
  if (!survey.topics.empty()) TRY(survey_partitions(source, window, survey));
  return survey;
}

Result<TargetSurvey> survey_target(kafka_client::Cluster& target) {
  TRY_ASSIGN(kafka_client::ClusterView seen, target.view(std::nullopt));
  TargetSurvey survey{.cluster_id = seen.cluster_id,
                      .brokers = static_cast<int32_t>(seen.brokers.brokers.size()),
                      .free_bytes = free_bytes_of(target),
                      .topics = std::move(seen.topics)};
  TRY_ASSIGN(kafka_client::Connection* const broker, target.any());
  TRY_ASSIGN(const protocol::ApiVersionsResponse features, broker->call(kafka_client::features_request()));
  if (kafka_client::supports_level(features, 0)) survey.feature_level = 0;
  for (const auto& feature : features.finalized_features) {
    if (feature.name == kafka_client::kMillraceFeature) survey.feature_level = feature.max_version_level;
  }
  if (survey.feature_level >= kMirrorLevel) survey.tenants_copies = tenants_copies_of(target);
  if (target.brokers().empty()) return survey;
  const std::string id = std::to_string(target.brokers().front().id.value());
  if (const auto configs = read_configs(target, {{admin::ConfigResource::Type::broker, id}})) {
    survey.replication_factor =
        parse_number<int32_t>(value_of(configs->front(), "default.replication.factor")).value_or(-1);
  }
  return survey;
}

}  // namespace millrace::cli
