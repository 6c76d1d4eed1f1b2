#include "broker/control/partition_meter.h"

#include <algorithm>
#include <cmath>

namespace millrace::control {
namespace {

// The share of a request that one read or write of a partition counts as. A client puts all partitions of a broker into
// one request, so a quiet partition has many small batches only while it shares its leader with a busy one. If each
// batch counted fully, moving the quiet partition would promise a relief that does not come.
double share_of_request(uint64_t requests, uint64_t accesses) {
  constexpr double kOwnShare = 0.125;  // for the work in the partition's log
  if (accesses <= requests) return 1;
  return kOwnShare + (1 - kOwnShare) * static_cast<double>(requests) / static_cast<double>(accesses);
}

}  // namespace

// The counters begin again if the replica was removed and created again.
const PartitionMeter::History* PartitionMeter::history_of(const Replica& replica) const {
  const auto found = led_.find({replica.topic, replica.partition});
  if (!replica.leads || found == led_.end()) return nullptr;
  const replication::ClientTraffic &now = replica.traffic, &before = found->second.counters;
  const bool continues = now.written_bytes >= before.written_bytes && now.read_bytes >= before.read_bytes &&
                         now.writes >= before.writes && now.reads >= before.reads;
  return continues ? &found->second : nullptr;
}

void PartitionMeter::measure(TimePoint now, std::span<const Replica> replicas, Requests requests) {
  using Seconds = std::chrono::duration<double>;
  const Seconds passed = now - std::exchange(measured_, now);
  const double kept = std::exp2(-(passed / kHalfLife));
  uint64_t bytes = 0, uploaded = 0, writes = 0, reads = 0;
  for (const Replica& replica : replicas) {
    bytes += replica.size_bytes;
    uploaded += replica.uploaded_bytes;
    if (const History* const old = history_of(replica)) {
      writes += replica.traffic.writes - old->counters.writes;
      reads += replica.traffic.reads - old->counters.reads;
    }
  }
  const double write_share = share_of_request(requests.produces - requests_.produces, writes);
  const double read_share = share_of_request(requests.fetches - requests_.fetches, reads);
  requests_ = requests;

  decltype(led_) led;
  std::vector<metadata::PartitionLoad> loads;
  for (const Replica& replica : replicas) {
    if (!replica.leads) continue;
    History history{.began = now, .counters = replica.traffic};
    if (const History* const old = history_of(replica)) {
      using Traffic = replication::ClientTraffic;
      const auto added = [&](uint64_t Traffic::*counter) {
        return static_cast<double>(replica.traffic.*counter - old->counters.*counter);
      };
      history.began = old->began;
      history.seconds = kept * old->seconds + passed.count();
      history.written_bytes = kept * old->written_bytes + added(&Traffic::written_bytes);
      history.read_bytes = kept * old->read_bytes + added(&Traffic::read_bytes);
      history.writes = kept * old->writes + write_share * added(&Traffic::writes);
      history.reads = kept * old->reads + read_share * added(&Traffic::reads);
    }
    const auto rate = [&](double sum) { return history.seconds > 0 ? sum / history.seconds : 0; };
    const auto per_minute = [&](double sum) {
      return static_cast<uint32_t>(std::min<double>(std::round(60 * rate(sum)), UINT32_MAX));
    };
    const double seconds = std::min<double>(Seconds(now - history.began).count(), metadata::kMeasuredFullySeconds);
    loads.push_back({.topic = replica.topic,
                     .partition = replica.partition,
                     .size_bytes = replica.size_bytes - replica.uploaded_bytes,
                     .written_bytes = static_cast<uint64_t>(std::round(rate(history.written_bytes))),
                     .read_bytes = static_cast<uint64_t>(std::round(rate(history.read_bytes))),
                     .writes = per_minute(history.writes),
                     .reads = per_minute(history.reads),
                     .measured_seconds = static_cast<uint32_t>(seconds)});
    led.emplace(std::pair(replica.topic, replica.partition), history);
  }
  led_ = std::move(led);
  const MutexLock lock(mutex_);
  log_bytes_ = bytes;
  uploaded_bytes_ = uploaded;
  if (untaken_.empty() || loads.size() <= metadata::kPartitionLoadsPerHeartbeatMax) untaken_ = std::move(loads);
}

std::vector<metadata::PartitionLoad> PartitionMeter::take() {
  const MutexLock lock(mutex_);
  if (untaken_.size() <= metadata::kPartitionLoadsPerHeartbeatMax) return std::exchange(untaken_, {});
  const auto begin = untaken_.end() - metadata::kPartitionLoadsPerHeartbeatMax;
  std::vector<metadata::PartitionLoad> portion(begin, untaken_.end());
  untaken_.erase(begin, untaken_.end());
  return portion;
}

std::optional<uint64_t> PartitionMeter::log_bytes() const {
  const MutexLock lock(mutex_);
  return log_bytes_;
}

uint64_t PartitionMeter::uploaded_bytes() const {
  const MutexLock lock(mutex_);
  return uploaded_bytes_;
}

}  // namespace millrace::control
