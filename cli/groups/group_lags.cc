#include "cli/groups/group_lags.h"

#include <algorithm>
#include <set>
#include <span>

#include "broker/kafka_client/groups/share_offsets.h"
#include "broker/kafka_client/records/offsets.h"
#include "broker/protocol/messages/offset_fetch.h"

namespace millrace::cli {

namespace {

class LagSurvey {
 public:
  LagSurvey(kafka_client::Cluster& cluster, const std::vector<kafka_client::GroupSummary>& groups, Duration patience,
            const std::string& topic)
      : cluster_(cluster),
        groups_(groups),
        topic_(topic),
        clock_(cluster.transport().waiter->clock()),
        deadline_(clock_.now() + patience),
        lags_(groups.size(), GroupLag{.records = std::nullopt, .is_partial = true}) {}

  std::vector<GroupLag> run() && {
    constexpr size_t kGroupsPerRequest = 100;
    for (const admin::BrokerDescription& broker : std::vector(cluster_.brokers())) {
      std::vector<size_t> own;
      for (size_t i = 0; i < groups_.size(); ++i) {
        if (groups_[i].coordinator == broker.id && groups_[i].type != "share") own.push_back(i);
      }
      for (size_t at = 0; at < own.size() && has_time(); at += kGroupsPerRequest) {
        if (!measure(broker.id, std::span(own).subspan(at, std::min(kGroupsPerRequest, own.size() - at)))) break;
      }
    }
    for (size_t i = 0; i < groups_.size() && has_time(); ++i) {
      if (groups_[i].type == "share") measure_share_group(i);
    }
    return std::move(lags_);
  }

 private:
  struct Commit {
    size_t group;
    kafka_client::TopicPartition partition;
    std::optional<Offset> offset;  // nothing after an error
  };

  bool has_time() const { return clock_.now() < deadline_; }
  bool counts(const std::string& topic) const { return topic_.empty() || topic == topic_; }

  void add(size_t group, std::optional<int64_t> records) {
    GroupLag& lag = lags_[group];
    lag.has_partitions = true;
    lag.is_partial |= !records;
    if (records) lag.records = lag.records.value_or(0) + std::min(*records, INT64_MAX - lag.records.value_or(0));
  }

  void measure_share_group(size_t group) {
    const auto offsets = kafka_client::share_offsets(cluster_, groups_[group].id, kafka_client::Outage::is_an_error);
    if (!offsets) return;
    lags_[group].is_partial = false;
    for (const auto& [partition, progress] : *offsets) {
      if (counts(partition.topic)) add(group, progress ? progress->backlog : std::nullopt);
    }
  }

  // For brokers before Apache Kafka 3.0.
  void fetch_singly(std::span<const size_t> groups, std::vector<Commit>& commits) {
    for (const size_t group : groups) {
      if (!has_time()) return;
      const auto committed = kafka_client::committed_offsets(cluster_, groups_[group].id);
      if (!committed) continue;
      lags_[group].is_partial = false;
      for (const auto& [partition, offset] : *committed) {
        if (counts(partition.topic)) commits.push_back({group, partition, offset});
      }
    }
  }

  Status fetch(BrokerId coordinator, std::span<const size_t> groups, std::vector<Commit>& commits) {
    constexpr int16_t kFirstForManyGroups = 8, kLastWithTopicNames = 9;
    TRY_ASSIGN(kafka_client::Connection* const broker, cluster_.at(coordinator));
    if (!broker->supports(protocol::ApiKey::offset_fetch, {kFirstForManyGroups, kLastWithTopicNames})) {
      fetch_singly(groups, commits);
      return ok();
    }
    protocol::OffsetFetchRequest request;
    for (const size_t group : groups) {
      request.groups.emplace_back().group_id = groups_[group].id;
      request.groups.back().topics.reset();  // all
    }
    TRY_ASSIGN(const auto response, broker->call(request, kLastWithTopicNames));
    for (const auto& answer : response.groups) {
      const auto group =
          std::find_if(groups.begin(), groups.end(), [&](size_t one) { return groups_[one].id == answer.group_id; });
      if (group == groups.end() || answer.error_code != 0) continue;
      lags_[*group].is_partial = false;
      for (const auto& topic : answer.topics) {
        for (const auto& one : topic.partitions) {
          if (!counts(topic.name) || (one.error_code == 0 && one.committed_offset < 0)) continue;
          commits.push_back({*group, {topic.name, PartitionIndex(one.partition_index)}, std::nullopt});
          if (one.error_code == 0) commits.back().offset = Offset(one.committed_offset);
        }
      }
    }
    return ok();
  }

  // The ends are read after the commits, so that a busy group is never ahead of them.
  Status measure(BrokerId coordinator, std::span<const size_t> groups) {
    std::vector<Commit> commits;
    TRY(fetch(coordinator, groups, commits));
    if (commits.empty()) return ok();
    std::set<std::string> topics;
    std::map<kafka_client::TopicPartition, Timestamp> wanted;
    for (const Commit& commit : commits) {
      topics.insert(commit.partition.topic);
      wanted[commit.partition] = kafka_client::kLatest;
    }
    (void)cluster_.view(std::vector(topics.begin(), topics.end()));  // If it fails, the ends are unknown.
    const kafka_client::Offsets ends = kafka_client::list_offsets(cluster_, wanted);
    for (const Commit& commit : commits) {
      const Result<Offset>& end = ends.at(commit.partition);
      std::optional<int64_t> records;
      if (end && commit.offset) records = std::max(*end, *commit.offset).value() - commit.offset->value();
      add(commit.group, records);
    }
    return ok();
  }

  kafka_client::Cluster& cluster_;
  const std::vector<kafka_client::GroupSummary>& groups_;
  const std::string& topic_;
  const Clock& clock_;
  const TimePoint deadline_;
  std::vector<GroupLag> lags_;
};

}  // namespace

std::vector<GroupLag> measure_group_lags(kafka_client::Cluster& cluster,
                                         const std::vector<kafka_client::GroupSummary>& groups, Duration patience,
                                         const std::string& topic) {
  return LagSurvey(cluster, groups, patience, topic).run();
}

}  // namespace millrace::cli
