#include "operator/connect/kafka/used_topics.h"

#include <algorithm>

#include "broker/kafka_client/records/fetcher.h"
#include "operator/connect/kafka/connector_names.h"

namespace millrace::kafka_connect {

Result<bool> UsedTopics::catch_up(kafka_client::Cluster& cluster, const admin::TopicDescription& status_topic) {
  using kafka_client::Fetcher;
  std::vector<kafka_client::TopicPartition> partitions;
  for (const auto& one : status_topic.partitions) partitions.push_back({status_topic.name, one.index});
  const kafka_client::Offsets ends = list_offsets(cluster, partitions, kafka_client::kLatest);
  bool is_replaced = status_topic.id != topic_id_;
  for (const auto& [partition, end] : ends) {
    if (!end) return end.error();
    // A restore keeps the topic's ID, but may shorten it.
    is_replaced = is_replaced || (positions_.contains(partition) && positions_.at(partition) > *end);
  }
  if (is_replaced) *this = UsedTopics();
  topic_id_ = status_topic.id;

  std::map<kafka_client::TopicPartition, Fetcher::Range> ranges;
  for (const auto& [partition, end] : ends) {
    ranges[partition] = {positions_.contains(partition) ? positions_.at(partition) : Offset(0), *end};
  }
  Fetcher fetcher(cluster, ranges);
  const Clock& clock = cluster.transport().waiter->clock();
  constexpr std::chrono::seconds kTurn{1};
  for (const TimePoint end = clock.now() + kTurn; !fetcher.is_at_end();) {
    bool has_time = true;
    const Result<bool> read = fetcher.read(kTurn, [&](const kafka_client::ReadRecord& record) {
      if (record.key) apply(as_text(*record.key), !record.value);
      if (record.key) note_task(as_text(*record.key), record.value ? record.timestamp : kNoTimestamp);
      has_time = clock.now() < end;
      return has_time;
    });
    positions_ = fetcher.positions();
    if (!read) return read.error();
    if (!has_time || clock.now() >= end) return false;
  }
  return true;
}

void UsedTopics::note_task(std::string_view key, Timestamp written) {
  constexpr std::string_view kOfTask = "status-task-";
  constexpr size_t kKeyBytesMax = 300;
  if (!key.starts_with(kOfTask) || key.size() > kKeyBytesMax) return;
  const std::string task(key.substr(kOfTask.size()));
  task_times_.erase(task);
  if (written != kNoTimestamp && task_times_.size() < kTotalMax) task_times_.emplace(task, written);
}

void UsedTopics::apply(std::string_view key, bool is_tombstone) {
  constexpr std::string_view kBefore = "status-topic-", kBetween = ":connector-";
  constexpr size_t kKeyBytesMax = 1024;
  const size_t between = key.find(kBetween);
  if (!key.starts_with(kBefore) || between == std::string_view::npos || key.size() > kKeyBytesMax) return;
  const std::string topic(key.substr(kBefore.size(), between - kBefore.size()));
  const std::string connector(key.substr(between + kBetween.size()));
  if (!is_valid_topic(topic)) return;

  std::vector<std::string>& topics = topics_[connector];
  const auto place = std::lower_bound(topics.begin(), topics.end(), topic);
  const bool is_known = place != topics.end() && *place == topic;
  const bool has_room = total_ < kTotalMax;
  total_ -= topics.size();
  if (is_known && is_tombstone) {
    topics.erase(place);
  } else if (!is_known && !is_tombstone && has_room) {
    topics.insert(place, topic);
    if (topics.size() > kOfConnectorMax) topics.pop_back();
  }
  total_ += topics.size();
  if (topics.empty()) topics_.erase(connector);
}

}  // namespace millrace::kafka_connect
