#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/mutex.h"
#include "broker/replication/partition_types.h"

namespace millrace::app {

// A replica on this broker.
struct PartitionRow {
  replication::TopicPartition id;
  replication::PartitionSummary summary;
};

// The traffic of clients with a topic on this broker, and the size of the topic's replicas here.
struct TopicRow {
  std::string topic;
  uint64_t received_bytes = 0;
  uint64_t received_records = 0;
  uint64_t sent_bytes = 0;
  uint64_t log_bytes = 0;
};

// The name of the row that sums up all topics beyond the limit. It is not a valid name of a topic.
inline constexpr std::string_view kOtherTopics = "(other)";

// Sums up the counters of replicas by topic. The sums do not fall when a replica moves to another broker, because
// Prometheus would take that for a restart and show a burst of traffic. Thread-safe.
class TopicTotals {
 public:
  // `replicas` are all replicas on this broker. Returns a row for each of the `topics_max` topics with the most traffic
  // and data, and a row for kOtherTopics if there are more.
  std::vector<TopicRow> update(std::span<const PartitionRow> replicas, size_t topics_max);

 private:
  struct Topic {
    TopicRow total;
    TopicRow added;                                                // by the last update
    std::map<PartitionIndex, replication::ClientTraffic> counted;  // only replicas that have had traffic
    bool has_row = false;
  };
  void count(std::span<const PartitionRow> replicas) REQUIRES(mutex_);

  Mutex mutex_;  // a leaf
  std::map<std::string, Topic> topics_ GUARDED_BY(mutex_);
  TopicRow others_ GUARDED_BY(mutex_){.topic = std::string(kOtherTopics)};
};

class Page;
void add_topic_totals(Page& page, const std::vector<TopicRow>& rows);

}  // namespace millrace::app
