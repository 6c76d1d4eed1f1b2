// Promotion: a forced one, which reports what is missing.
#include <algorithm>

#include "broker/mirror/control/promotion.h"

namespace millrace::mirror {

std::vector<std::string> losses_of(const Watch& watch, const MirroredTopic& entry, PartitionIndex index,
                                   const PartitionReport* report, const Ends& ends) {
  const std::string name = name_of(entry.name, index);
  if (report == nullptr) return {"Partition " + name + " has no leader that reports."};
  std::vector<std::string> losses;
  const Offset end = std::max(offset_in(ends, entry.id, index), report->source_end);
  if (end > report->log_end)
    losses.push_back("Partition " + name + " lacks offsets " + text_of(report->log_end) + " to " +
                     text_of(end.previous()) + ".");
  if (report->halt == Halt::lost_tombstone || entry.gaps_to(index) > Offset{0})
    losses.push_back("Partition " + name + " may have keys that the source has deleted.");
  if (report->open_producer != kNoProducerId)
    losses.push_back("The open transaction of " + name_of(watch, report->open_producer) + " in " + name +
                     " is aborted.");
  return losses;
}

Task<Result<Ends>> Promotion::ask_once_more() {
  CO_TRY(co_await look_at_source(false));
  Ends ends = co_await source_.offsets(view_, topics_, Bound::end);
  const std::set<Uuid> none;
  const Status copied = co_await follow_groups(watch_, source_, view_, none);
  watch_.note(kCopyingOffsets, copied);
  co_return ends;
}

Task<Status> Promotion::force() {
  CO_TRY(co_await select());
  if (is_blocked()) co_return ok();
  for (const TopicStep& step : read_only_)
    add_bounded(
        response_.warnings,
        "Topic " + step.expected.value_or(MirroredTopic()).name +
            " accepts writes again. If the standby has taken over, they are saved and truncated when it returns.");
  CO_TRY(co_await context_.step_topics(read_only_));
  if (topics_.empty() && read_only_.empty() && may_be_millrace()) {
    response_.warnings.emplace_back(
        "No topic is a copy here, so nothing has changed. If the other cluster was promoted later than this one, it "
        "takes over when it returns, and the records that only this cluster has are saved and truncated.");
  }
  co_await try_to_bring_schemas();
  if (topics_.empty()) co_return ok();
  const std::optional<Result<Ends>> asked = co_await within(*context_.loop, std::chrono::seconds(3), ask_once_more());
  const bool is_reachable = asked && asked->has_value();
  ++watch_.final_group_copies;
  survey_ = co_await watch_.survey();
  co_await name_misplaced_groups();
  // In a disaster, a team that deletes its copies must not hold up the others.
  std::erase_if(topics_, [&](const MirroredTopic* entry) {
    const bool is_deleted = context_.image()->find_topic(entry->id) == nullptr;
    if (is_deleted)
      add_bounded(response_.warnings, "Topic " + entry->name + " is left out, because its copy was deleted.");
    return is_deleted;
  });
  if (topics_.empty()) co_return ok();
  CO_TRY(refresh());
  if (!is_reachable)
    response_.warnings.emplace_back("The source cannot be reached, so more may be missing than is known here.");
  const Ends& ends = is_reachable ? **asked : watch_.source_ends;
  for_each_partition([&](const MirroredTopic& entry, PartitionIndex index, const PartitionReport* report) {
    for (std::string& line : losses_of(watch_, entry, index, report, ends))
      add_bounded(response_.warnings, std::move(line));
  });
  const bool may_follow = !request_.keeps_source && may_be_millrace();
  std::vector<TopicStep> steps;
  for (const MirroredTopic* const entry : topics_)
    steps.push_back(promoting(*entry, context_.clock->wall_ms(), true, may_follow ? Message::follow : Message::none));
  co_return co_await commit(std::move(steps));
}

}  // namespace millrace::mirror
