#include "cli/mirrors/record_samples.h"

#include <algorithm>

#include "broker/kafka_client/records/record_requests.h"
#include "broker/kafka_client/retries.h"
#include "broker/protocol/batch_header.h"
#include "broker/protocol/error_code.h"

namespace millrace::cli {
namespace {

// Sends one Fetch request for the first ranges that the broker leads. A partition is missing from the result if the
// response had no room for its first batch. Room is certain only for the first partition with records.
Result<RecordSamples> fetch_samples(kafka_client::Cluster& cluster, BrokerId leader, const PartitionRanges& ranges,
                                    int32_t partition_bytes) {
  constexpr int32_t kResponseBytes = 16 << 20;
  protocol::FetchRequest request = fetch_request(kafka_client::Isolation::read_uncommitted, kResponseBytes);
  request.max_wait_ms = 0;
  int32_t room = 1000;
  for (auto at = ranges.begin(); at != ranges.end() && room > 0; ++at) {
    if (cluster.leader_of(at->first) != leader) continue;
    add_partition(request, at->first, cluster.leader_epoch_of(at->first), at->second.begin, partition_bytes);
    --room;
  }
  TRY_ASSIGN(kafka_client::Connection* const broker, cluster.at(leader, kafka_client::Purpose::records));
  TRY_ASSIGN(const protocol::FetchResponse response, broker->call(request, kafka_client::kLastWithNames));
  RecordSamples samples;
  for (const auto& topic : response.responses) {
    for (const auto& answer : topic.partitions) {
      const auto range = ranges.find({topic.topic, PartitionIndex(answer.partition_index)});
      if (range == ranges.end()) continue;
      RecordSample sample = answer.records.is_bytes() ? sample_batches(answer.records.bytes().view()) : RecordSample{};
      sample.is_denied = answer.error_code == static_cast<int16_t>(protocol::ErrorCode::topic_authorization_failed);
      if (sample.batches > 0 || answer.error_code != 0 || range->second.begin >= range->second.end)
        samples[range->first] = sample;
    }
  }
  return samples;
}

}  // namespace

RecordSample sample_batches(BytesView records) {
  RecordSample sample;
  // All formats begin with an offset and a length, and have their version at the same place.
  while (records.size() > protocol::kMagicAt) {
    const size_t size = protocol::kLengthExcludes + load_big_endian<uint32_t>(records.data() + protocol::kLengthAt);
    int64_t last = load_big_endian<int64_t>(records.data());
    const int64_t first = sample.end < 0 ? last : sample.end;
    if (size <= protocol::kMagicAt || size > records.size() || last < std::max<int64_t>(first, 0) || last == INT64_MAX)
      break;
    if (load_big_endian<int8_t>(records.data() + protocol::kMagicAt) < protocol::kMagic) {
      sample.has_old_format = true;
    } else {
      if (size < protocol::kBatchHeaderBytes) break;
      const auto header = protocol::BatchHeader::decode(records.data());
      if (!header.is_plausible()) break;
      last = header.last_offset().value();
    }
    sample.end = last + 1;
    sample.offsets += sample.end - first;
    sample.bytes += static_cast<int64_t>(size);
    ++sample.batches;
    records = records.subspan(size);
  }
  return sample;
}

Result<RecordSamples> sample_records(kafka_client::Cluster& cluster, PartitionRanges ranges) {
  constexpr int32_t kSmallBytes = 64 << 10, kLargeBytes = 2 << 20;
  const Clock& clock = cluster.transport().waiter->clock();
  const TimePoint end = clock.now() + std::chrono::seconds(10);
  RecordSamples all;
  // Most batches fit the first round, which keeps the traffic low.
  for (const int32_t partition_bytes : {kSmallBytes, kLargeBytes}) {
    for (const admin::BrokerDescription& broker : cluster.brokers()) {
      const auto is_led = [&](const auto& range) { return cluster.leader_of(range.first) == broker.id; };
      while (clock.now() < end && std::any_of(ranges.begin(), ranges.end(), is_led)) {
        TRY_ASSIGN(RecordSamples samples, fetch_samples(cluster, broker.id, ranges, partition_bytes));
        const size_t answered = samples.size();
        for (const auto& [partition, sample] : samples) ranges.erase(partition);
        all.merge(samples);
        if (answered <= (partition_bytes == kSmallBytes ? 1U : 0U)) break;
      }
    }
  }
  return all;
}

Result<double> measure_reading(kafka_client::Cluster& cluster, PartitionRanges ranges) {
  constexpr int64_t kTotalBytesMax = 256 << 20;
  constexpr int32_t kPartitionBytes = 8 << 20;
  std::erase_if(ranges, [](const auto& range) { return range.second.begin >= range.second.end; });
  if (ranges.empty()) return 0.0;
  std::map<BrokerId, double> records;
  for (const auto& [partition, range] : ranges)
    records[cluster.leader_of(partition)] +=
        static_cast<double>(range.end.value()) - static_cast<double>(range.begin.value());
  const BrokerId leader = std::max_element(records.begin(), records.end(), [](const auto& a, const auto& b) {
                            return a.second < b.second;
                          })->first;
  std::erase_if(ranges, [&](const auto& range) { return cluster.leader_of(range.first) != leader; });
  const Clock& clock = cluster.transport().waiter->clock();
  const TimePoint begin = clock.now();
  int64_t bytes = 0;
  while (!ranges.empty() && bytes < kTotalBytesMax && clock.now() < begin + std::chrono::seconds(2)) {
    TRY_ASSIGN(const RecordSamples samples, fetch_samples(cluster, leader, ranges, kPartitionBytes));
    if (samples.empty()) break;
    for (const auto& [partition, sample] : samples) {
      Bounds& range = ranges.at(partition);
      bytes += sample.bytes;
      const bool is_done = sample.end <= range.begin.value() || sample.end >= range.end.value();
      range.begin = Offset(sample.end);
      if (is_done) ranges.erase(partition);
    }
  }
  return static_cast<double>(bytes) / std::max(std::chrono::duration<double>(clock.now() - begin).count(), 1e-6);
}

}  // namespace millrace::cli
