#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/kafka_client/cluster.h"

namespace millrace::kafka_connect {

// Follows a group's status topic, in which the workers record the topics that each connector has used (KIP-558). The
// REST API would need a request for each connector. For one thread.
class UsedTopics {
 public:
  using ByConnector = std::map<std::string, std::vector<std::string>>;  // The topics are sorted.
  static constexpr size_t kOfConnectorMax = 100;                        // It keeps the first by name.
  static constexpr size_t kTotalMax = 20'000;

  // Reads new records for about a second at most, and returns whether it has reached the end. It keeps its progress,
  // also after an error. The cluster must have viewed the topic.
  Result<bool> catch_up(kafka_client::Cluster& cluster, const admin::TopicDescription& status_topic);
  const ByConnector& by_connector() const { return topics_; }
  // When the state of each task was last written, by CONNECTOR-TASK. The REST API does not tell.
  const std::map<std::string, Timestamp>& task_times() const { return task_times_; }

 private:
  void apply(std::string_view key, bool is_tombstone);
  void note_task(std::string_view key, Timestamp written);

  Uuid topic_id_;
  std::map<kafka_client::TopicPartition, Offset> positions_;
  ByConnector topics_;
  std::map<std::string, Timestamp> task_times_;
  size_t total_ = 0;
};

}  // namespace millrace::kafka_connect
