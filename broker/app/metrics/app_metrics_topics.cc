// Metrics of throughput and size by topic.

#include "broker/app/metrics/app_metrics_topics.h"

#include <algorithm>
#include <utility>

#include "broker/app/metrics/metrics_page.h"

namespace millrace::app {
namespace {

using replication::ClientTraffic;

// The counters of a replica begin at 0 again when it is reopened.
TopicRow traffic_between(ClientTraffic before, const ClientTraffic& now) {
  if (now.written_bytes < before.written_bytes || now.written_records < before.written_records ||
      now.read_bytes < before.read_bytes) {
    before = {};
  }
  return {.received_bytes = now.written_bytes - before.written_bytes,
          .received_records = now.written_records - before.written_records,
          .sent_bytes = now.read_bytes - before.read_bytes};
}

void add_traffic(TopicRow& sum, const TopicRow& more) {
  sum.received_bytes += more.received_bytes;
  sum.received_records += more.received_records;
  sum.sent_bytes += more.sent_bytes;
}

}  // namespace

void TopicTotals::count(std::span<const PartitionRow> replicas) {
  std::map<std::string, Topic> before = std::exchange(topics_, {});
  for (const PartitionRow& replica : replicas) {
    const Topic& old = before[replica.id.topic];
    const auto [at, is_first] = topics_.try_emplace(replica.id.topic);
    Topic& topic = at->second;
    if (is_first) {
      topic.total.topic = replica.id.topic;
      add_traffic(topic.total, old.total);
      topic.has_row = old.has_row;
    }
    topic.total.log_bytes += replica.summary.bytes;
    const ClientTraffic& traffic = replica.summary.traffic;
    if (traffic.written_bytes == 0 && traffic.read_bytes == 0) continue;
    const auto counted = old.counted.find(replica.id.partition);
    const TopicRow added = traffic_between(counted == old.counted.end() ? ClientTraffic() : counted->second, traffic);
    add_traffic(topic.total, added);
    add_traffic(topic.added, added);
    topic.counted.emplace(replica.id.partition, traffic);
  }
}

std::vector<TopicRow> TopicTotals::update(std::span<const PartitionRow> replicas, size_t topics_max) {
  const MutexLock lock(mutex_);
  count(replicas);
  std::vector<Topic*> ranked;
  ranked.reserve(topics_.size());
  for (auto& [name, topic] : topics_) ranked.push_back(&topic);
  // A topic that has a row counts double, so that similar topics do not take turns.
  const auto weight = [](const Topic* topic) {
    const TopicRow& total = topic->total;
    return (1 + total.received_bytes + total.sent_bytes + total.log_bytes) * (topic->has_row ? 2 : 1);
  };
  std::stable_sort(ranked.begin(), ranked.end(), [&](const Topic* a, const Topic* b) { return weight(a) > weight(b); });
  std::vector<TopicRow> rows;
  others_.log_bytes = 0;
  for (Topic* const topic : ranked) {
    topic->has_row = rows.size() < topics_max;
    if (topic->has_row) {
      rows.push_back(topic->total);
    } else {
      add_traffic(others_, topic->added);
      others_.log_bytes += topic->total.log_bytes;
    }
  }
  if (ranked.size() > topics_max) rows.push_back(others_);
  return rows;
}

void add_topic_totals(Page& page, const std::vector<TopicRow>& rows) {
  const auto counter = [&](const char* name, const char* help, uint64_t TopicRow::*what) {
    page.start(name, help, prometheus::MetricType::Counter);
    for (const TopicRow& row : rows) page.count(row.*what, {{"topic", row.topic}});
  };
  counter("millrace_topic_received_bytes_total",
          "Size of the records that this broker received from producers, in bytes, by topic.",
          &TopicRow::received_bytes);
  counter("millrace_topic_received_records_total", "Records that this broker received from producers, by topic.",
          &TopicRow::received_records);
  counter("millrace_topic_sent_bytes_total",
          "Size of the records that this broker sent to consumers, in bytes, by topic.", &TopicRow::sent_bytes);
  page.start("millrace_topic_log_bytes", "Size of a topic's replicas on this broker, in bytes.",
             prometheus::MetricType::Gauge);
  for (const TopicRow& row : rows) page.row(static_cast<double>(row.log_bytes), {{"topic", row.topic}});
}

}  // namespace millrace::app
