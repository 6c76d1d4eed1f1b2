#pragma once

#include <algorithm>
#include <vector>

#include "broker/groups/state/consumer_member.h"

namespace millrace::coordinator {

template <class Item>
std::vector<Item> sorted_set(std::vector<Item> items) {
  std::sort(items.begin(), items.end());
  items.erase(std::unique(items.begin(), items.end()), items.end());
  return items;
}

// Convert between Partitions and the lists of messages and records. `Topic` has `topic_id` and `partitions`.
template <class Topic>
Partitions flatten(const std::vector<Topic>& topics) {
  Partitions partitions;
  for (const Topic& topic : topics) {
    for (const int32_t index : topic.partitions) partitions.push_back({topic.topic_id, index});
  }
  return sorted_set(std::move(partitions));
}

template <class Topic>
std::vector<Topic> by_topic(const Partitions& partitions) {
  std::vector<Topic> topics;
  for (const PartitionId& partition : partitions) {
    if (topics.empty() || topics.back().topic_id != partition.topic) topics.emplace_back().topic_id = partition.topic;
    topics.back().partitions.push_back(partition.index);
  }
  return topics;
}

}  // namespace millrace::coordinator
