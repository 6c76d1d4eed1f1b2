#include "tests/sim/backup/commit_history.h"

#include "tests/sim/cluster.h"
#include "tests/sim/ledger.h"

#include "broker/metadata/image/mirrors.h"

namespace millrace::sim {

void CommitHistory::look() {
  Sample sample{.claimed = *claims_.rbegin(), .time = cluster_.world().clock.wall_ms(), .ahead = INT64_MIN};
  for (const auto& node : cluster_.nodes()) sample.ahead = std::max(sample.ahead, node->clock().wall_off());
  for (const auto& [name, topic] : cluster_.image().topics()) {
    for (int32_t p = 0; p < std::ssize(topic->partitions); ++p) {
      const BrokerId leader = cluster_.state({name, p})->leader;
      const auto replica = leader == kNoBroker ? nullptr : cluster_.node(leader).find(name, p);
      if (replica == nullptr || replica->topic_id() != topic->id) continue;
      if (const auto at = replica->offsets())
        sample.committed.high_watermarks[{topic->id, PartitionIndex{p}}] = at->high_watermark;
    }
  }
  for (const auto& [transaction, fate] : ledger_.fates()) {
    if (fate == Ledger::Fate::committed) sample.committed.transactions[transaction.first] = transaction.second;
  }
  samples_.push_back(std::move(sample));
  forget_truncated();
}

// A mirror gives up committed records when it truncates a copy, so no point needs them afterwards.
void CommitHistory::forget_truncated() {
  for (const auto& [name, topic] : cluster_.image().topics()) {
    const metadata::MirroredTopic* const entry = metadata::find_mirrored(cluster_.image(), topic->id);
    if (entry == nullptr || entry->stage != metadata::MirroredTopic::Stage::truncating) continue;
    for (Sample& sample : samples_) {
      for (const auto& [index, cut] : entry->cuts) {
        const auto known = sample.committed.high_watermarks.find({topic->id, index});
        if (known != sample.committed.high_watermarks.end()) known->second = std::min(known->second, cut);
      }
    }
  }
}

// A round begins after the previous claim. Unless its time merely follows that claim's, some clock has shown that time.
const CommitHistory::Committed& CommitHistory::before(Timestamp point) const {
  const Timestamp previous = *std::prev(claims_.lower_bound(point));
  auto next = std::partition_point(samples_.begin() + 1, samples_.end(),
                                   [previous](const Sample& sample) { return sample.claimed < previous; });
  for (; point > previous + 1 && next != samples_.end(); ++next) {
    if (next->time + next->ahead >= point || next->ahead != std::prev(next)->ahead) break;
  }
  return std::prev(next)->committed;
}

}  // namespace millrace::sim
