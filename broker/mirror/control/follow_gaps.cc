// Keeps MirroredTopic::gaps_to() as the leaders need it. The invariant: a copy skips compacted offsets only below that
// offset, and it returns to 0 only after a leader that had the records below it has checked the keys.
#include <list>

#include "broker/base/ensure.h"
#include "broker/metadata/image/features.h"
#include "broker/mirror/control/tasks.h"

namespace millrace::mirror {

MirroredTopic with_gaps(MirroredTopic entry, const std::map<PartitionIndex, GapReport>& reports) {
  ENSURE(entry.stage == Stage::copying);
  for (const auto& [index, report] : reports) {
    if (report.seen != entry.gaps_to(index)) continue;
    entry.ends.resize(std::max(entry.ends.size(), static_cast<size_t>(index.value()) + 1), Offset{0});
    entry.ends[static_cast<size_t>(index.value())] = report.wanted;
  }
  while (!entry.ends.empty() && entry.ends.back() == Offset{0}) entry.ends.pop_back();
  return entry;
}

Task<Status> follow_gaps(Watch& watch) {
  const metadata::ImagePointer image = watch.context.image();
  if (version_level(*image) < metadata::kCheckedCopiesLevel) co_return ok();
  std::list<std::pair<BrokerId, Task<Result<GapReports>>>> calls;
  for (const auto& each : watch.throughputs)
    calls.emplace_back(each.first,
                       watch.context.call<GapReports>(each.first, Step::gaps, metadata::encode_value(watch.name)));
  GapReports all;
  for (auto& call : calls) {
    const Result<GapReports> reports = co_await call.second;
    if (!reports) continue;
    for (const auto& of_topic : *reports) {
      const metadata::TopicImage* const topic = image->find_topic(of_topic.first);
      for (const auto& one : of_topic.second) {
        const metadata::PartitionImage* const partition =
            topic == nullptr ? nullptr : image->find_partition(topic->name, one.first);
        if (partition != nullptr && partition->leader == call.first &&
            partition->leader_epoch == one.second.leader_epoch)
          all[of_topic.first].insert(one);
      }
    }
  }
  std::vector<TopicStep> steps;
  for (const auto& of_topic : all) {
    const MirroredTopic* const entry = find_mirrored(*image, of_topic.first);
    if (entry == nullptr || entry->stage != Stage::copying) continue;
    TopicStep& step = steps.emplace_back(TopicStep{*entry, with_gaps(*entry, of_topic.second)});
    for (const auto& one : of_topic.second) step.expected_epochs[one.first] = one.second.leader_epoch;
  }
  co_return co_await watch.context.step_topics(std::move(steps));
}

}  // namespace millrace::mirror
