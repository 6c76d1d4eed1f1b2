#include "operator/connect/kafka/sink_lags.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <re2/re2.h>

#include "broker/kafka_client/groups/groups.h"
#include "broker/kafka_client/records/record_requests.h"
#include "broker/kafka_client/requests.h"
#include "broker/protocol/messages/find_coordinator.h"
#include "broker/protocol/messages/offset_fetch.h"
#include "broker/protocol/record_batch.h"

namespace millrace::kafka_connect {
namespace {

using kafka_client::Positions;
using kafka_client::TopicPartition;
using CommitsByGroup = std::map<std::string, Positions>;

constexpr int32_t kMarkersMax = 50;  // in a row
constexpr int32_t kMarkerBytes = 78;
constexpr int32_t kTailsBytesMax = 1 << 20;

template <class Request>
Result<typename Request::Response> ask_broker(kafka_client::Cluster& cluster, BrokerId broker, const Request& request,
                                              int16_t version_max) {
  TRY_ASSIGN(kafka_client::Connection* const connection, cluster.at(broker));
  return connection->call(request, version_max);
}

std::optional<Positions> commits_in(const protocol::OffsetFetchResponse::OffsetFetchResponseGroup& group) {
  if (group.error_code != 0) return std::nullopt;
  Positions positions;
  for (const auto& topic : group.topics) {
    for (const auto& one : topic.partitions) {
      if (one.error_code != 0) return std::nullopt;
      if (one.committed_offset < 0) continue;
      positions[{topic.name, PartitionIndex(one.partition_index)}] = Offset(one.committed_offset);
    }
  }
  return positions;
}

// Omits the groups whose coordinators do not answer.
Result<CommitsByGroup> read_commits(kafka_client::Cluster& cluster, const std::vector<SinkInput>& sinks) {
  std::set<std::string> groups;
  for (const SinkInput& sink : sinks) groups.insert(sink.group);
  protocol::FindCoordinatorRequest search;
  search.coordinator_keys.assign(groups.begin(), groups.end());
  TRY_ASSIGN(const protocol::FindCoordinatorResponse found, kafka_client::ask_any(cluster, search));
  CommitsByGroup commits;
  for (const admin::BrokerDescription& broker : cluster.brokers()) {
    protocol::OffsetFetchRequest request;
    for (const auto& coordinator : found.coordinators) {
      if (coordinator.error_code != 0 || coordinator.node_id != broker.id.value()) continue;
      request.groups.emplace_back().group_id = coordinator.key;
      request.groups.back().topics.reset();  // all
    }
    if (request.groups.empty()) continue;
    constexpr int16_t kLastWithTopicNames = 9;
    const auto response = ask_broker(cluster, broker.id, request, kLastWithTopicNames);
    if (!response) continue;
    for (const auto& group : response->groups) {
      if (std::optional<Positions> positions = commits_in(group)) commits[group.group_id] = *std::move(positions);
    }
  }
  return commits;
}

std::set<std::string> topics_read_by(const SinkInput& sink, const Positions& commits) {
  std::set<std::string> topics(sink.topics.begin(), sink.topics.end());
  if (!sink.adds_committed_topics) return topics;
  for (const auto& [partition, offset] : commits) topics.insert(partition.topic);
  if (sink.may_see) std::erase_if(topics, [&](const std::string& one) { return !sink.may_see(one); });
  if (sink.pattern.empty()) return topics;
  // A group keeps the offsets of topics that only an earlier pattern has matched.
  const re2::RE2 pattern(sink.pattern, re2::RE2::Quiet);
  if (pattern.ok()) std::erase_if(topics, [&](const std::string& one) { return !re2::RE2::FullMatch(one, pattern); });
  return topics;
}

struct LogBounds {
  kafka_client::Offsets begins;
  kafka_client::Offsets ends;
};

Result<LogBounds> read_log_bounds(kafka_client::Cluster& cluster, const std::set<std::string>& topics) {
  TRY_ASSIGN(const auto view, cluster.view(std::vector<std::string>(topics.begin(), topics.end())));
  std::vector<TopicPartition> partitions;
  for (const admin::TopicDescription& topic : view.topics) {
    for (const auto& one : topic.partitions) partitions.push_back({topic.name, one.index});
  }
  if (partitions.size() > SinkLags::kPartitionsMax)
    return Error{Errc::overloaded, "the sinks have too many partitions"};
  return LogBounds{list_offsets(cluster, partitions, kafka_client::kEarliest),
                   list_offsets(cluster, partitions, kafka_client::kLatest)};
}

// Nothing if a partition is unknown, or if none of the topics exists.
std::optional<std::vector<SinkLags::Tail>> tails_of(const SinkInput& sink, const Positions& commits,
                                                    const LogBounds& bounds) {
  std::optional<std::vector<SinkLags::Tail>> tails;
  for (const std::string& topic : topics_read_by(sink, commits)) {
    for (auto one = bounds.ends.lower_bound({topic, PartitionIndex(0)});
         one != bounds.ends.end() && one->first.topic == topic; ++one) {
      const auto& [partition, end] = *one;
      const auto first = bounds.begins.find(partition);
      if (!end || first == bounds.begins.end() || !first->second) return std::nullopt;
      Offset begin = sink.starts_at_end ? *end : *first->second;
      if (commits.contains(partition)) begin = std::max(commits.at(partition), *first->second);
      if (!tails) tails.emplace();
      if (begin < *end) tails->push_back({partition, begin, *end});
    }
  }
  return tails;
}

// Nothing if the batches end too early to tell.
std::optional<bool> are_markers_up_to(const Bytes& batches, Offset end) {
  for (size_t at = 0; at + protocol::kBatchHeaderBytes <= batches.size();) {
    const auto header = protocol::BatchHeader::decode(batches.data() + at);
    if (header.length <= 0 || !header.has(protocol::kControlBit)) return false;
    if (header.next_offset() >= end) return true;
    at += header.total_bytes();
  }
  return std::nullopt;
}

}  // namespace

Result<std::map<std::string, int64_t>> SinkLags::measure(kafka_client::Cluster& cluster,
                                                         const std::vector<SinkInput>& sinks) {
  std::map<std::string, int64_t> lags;
  if (sinks.empty()) return lags;
  TRY_ASSIGN(const CommitsByGroup commits, read_commits(cluster, sinks));
  std::set<std::string> topics;
  for (const SinkInput& sink : sinks) {
    if (commits.contains(sink.group)) topics.merge(topics_read_by(sink, commits.at(sink.group)));
  }
  TRY_ASSIGN(const LogBounds bounds, read_log_bounds(cluster, topics));
  TailsBySink tails;
  size_t count = 0;
  for (const SinkInput& sink : sinks) {
    if (!commits.contains(sink.group)) continue;
    std::optional<std::vector<Tail>> own = tails_of(sink, commits.at(sink.group), bounds);
    if (!own || count + own->size() > kPartitionsMax) continue;
    count += own->size();
    tails[sink.connector] = *std::move(own);
  }
  inspect_short_tails(cluster, tails);
  for (const auto& [connector, own] : tails) {
    int64_t& lag = lags[connector];
    for (const Tail& tail : own) {
      const auto inspected = has_only_markers_.find(tail);
      if (inspected == has_only_markers_.end() || !inspected->second) lag += tail.end.value() - tail.begin.value();
    }
  }
  return lags;
}

void SinkLags::inspect_short_tails(kafka_client::Cluster& cluster, const TailsBySink& tails) {
  const std::map<Tail, bool> known = std::exchange(has_only_markers_, {});
  // A request can name a partition only once, so its longer tails wait for a later call.
  std::map<TopicPartition, const Tail*> asked;
  for (const auto& [connector, own] : tails) {
    for (const Tail& tail : own) {
      if (const auto found = known.find(tail); found != known.end()) {
        has_only_markers_.insert(*found);
      } else if (tail.end.value() - tail.begin.value() <= kMarkersMax) {
        const Tail*& shortest = asked[tail.partition];
        if (shortest == nullptr || tail.begin > shortest->begin) shortest = &tail;
      }
    }
  }
  for (const admin::BrokerDescription& broker : cluster.brokers()) {
    protocol::FetchRequest request = fetch_request(kafka_client::Isolation::read_uncommitted, kTailsBytesMax);
    for (const auto& [partition, tail] : asked) {
      if (cluster.leader_of(partition) != broker.id) continue;
      add_partition(request, partition, cluster.leader_epoch_of(partition), tail->begin, kMarkersMax * kMarkerBytes);
    }
    if (request.topics.empty()) continue;
    const auto response = ask_broker(cluster, broker.id, request, kafka_client::kLastWithNames);
    if (!response) continue;
    for (const auto& topic : response->responses) {
      for (const auto& answer : topic.partitions) {
        const auto tail = asked.find({topic.topic, PartitionIndex(answer.partition_index)});
        if (tail == asked.end() || !answer.records.is_bytes()) continue;
        const std::optional<bool> verdict = are_markers_up_to(answer.records.bytes(), tail->second->end);
        if (verdict) has_only_markers_[*tail->second] = *verdict;
      }
    }
  }
}

}  // namespace millrace::kafka_connect
