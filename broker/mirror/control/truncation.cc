// Removes records that only this cluster has. The invariant: a log is truncated only after the records from the cut to
// its end are committed in the saved topic, at the same offsets. A cut at kNoOffset copies a partition again, and saves
// nothing, because the source has all its live records.
#include "broker/mirror/control/truncation.h"

#include <algorithm>

#include "broker/base/ensure.h"
#include "broker/base/strings.h"
#include "broker/metadata/image/tiers.h"
#include "broker/mirror/control/tasks.h"
#include "broker/protocol/batch_header.h"

namespace millrace::mirror {
namespace {

Task<Status> take_step(const Context& context, TopicStep step) {
  std::vector<TopicStep> steps;
  steps.push_back(std::move(step));
  co_return co_await context.step_topics(std::move(steps));
}

// Returns whether the saved partition has committed all records.
Task<Result<bool>> save_partition(const Context& context, const metadata::ClusterImage& image,
                                  const MirroredTopic& entry, PartitionIndex index, const Survey& survey,
                                  TimePoint until) {
  if (is_saved(entry, index, survey)) co_return true;
  const PartitionReport& own = *survey.find(entry.id, index);
  const PartitionReport* const saved = survey.find(entry.saved_in, index);
  if (saved == nullptr) co_return false;
  const Offset start = std::max(entry.cuts.at(index), own.log_start);
  const auto leader_of = [&](const Uuid& id) {
    return image.find_partition(image.find_topic(id)->name, index)->leader;
  };
  Offset from = std::max(start, saved->log_end);
  do {
    const ReadRequest read{entry.id, index, from, false};
    CO_TRY_ASSIGN(ReadResponse found,
                  co_await context.call<ReadResponse>(leader_of(entry.id), Step::read, metadata::encode_value(read)));
    // The ID may have passed to another topic meanwhile. No broker learns that before the controller.
    const metadata::ImagePointer now = context.image();
    const metadata::TopicImage* const topic = now->find_topic(entry.id);
    if (topic == nullptr || topic->name != entry.name) co_return Errc::conflict;
    const SaveRequest save{entry.saved_in, index, start, std::move(found.batches)};
    CO_TRY_ASSIGN(const Offset end,
                  co_await context.call<Offset>(leader_of(entry.saved_in), Step::save, metadata::encode_value(save)));
    if (end <= from) break;
    from = end;
  } while (from < own.log_end && context.clock->now() < until);
  co_return false;
}

// Otherwise the groups would skip the source's records at these offsets.
Task<Status> rewind_to_cuts(const Context& context, const metadata::ClusterImage& image, const Cuts& cuts,
                            MirroredTopic& entry) {
  if (cuts.empty()) co_return ok();
  CO_TRY_ASSIGN(const auto coordinators, coordinators_of(image));
  std::set<std::string> refusing;
  for (const auto& each : coordinators) {
    const RewindRequest request{entry.id, cuts, each.second};
    CO_TRY_ASSIGN(const auto groups, co_await context.call<std::vector<std::string>>(each.first, Step::rewind,
                                                                                     metadata::encode_value(request)));
    refusing.insert(groups.begin(), groups.end());
  }
  if (!refusing.empty()) {
    add_note(entry,
             message_of({Errc::io,
                         "These groups had read truncated records. Stop their members here, and check their offsets: " +
                             join(refusing, ", ") + "."}));
  }
  co_return ok();
}

// A truncation removes whole batches, so the records of a batch before its cut must be saved, too. Returns the entry
// with each such cut at the beginning of its batch.
Task<Result<MirroredTopic>> with_whole_batches(const Context& context, const metadata::ClusterImage& image,
                                               MirroredTopic entry, const Cuts& cuts) {
  for (const auto& cut : cuts) {
    const ReadRequest read{entry.id, cut.first, cut.second, true};
    const BrokerId leader = image.find_partition(entry.name, cut.first)->leader;
    CO_TRY_ASSIGN(const ReadResponse found,
                  co_await context.call<ReadResponse>(leader, Step::read, metadata::encode_value(read)));
    if (found.high_watermark <= cut.second) co_return Errc::conflict;  // a new leader
    if (found.batches.size() < protocol::kBatchHeaderBytes) continue;
    const auto header = protocol::BatchHeader::decode(as_bytes(found.batches).data());
    if (header.record_count == 0 || header.base_offset >= cut.second) continue;
    entry.cuts[cut.first] = header.base_offset;
    entry.cuts_by_epoch = false;
  }
  co_return entry;
}

Task<Status> continue_saving(const Watch& watch, const metadata::ClusterImage& image, const MirroredTopic& entry,
                             const Survey& survey) {
  const Context& context = watch.context;
  CO_TRY_ASSIGN(TruncationPlan plan, plan_truncation(entry, survey));
  TopicStep& step = plan.step;
  MirroredTopic& next = plan.next;
  const Cuts& to_save = plan.to_save;
  if (!to_save.empty()) {
    const metadata::TopicImage* const saved = image.find_topic(entry.saved_in);
    if (saved == nullptr) {
      CO_TRY_ASSIGN(step.next, co_await with_whole_batches(context, image, entry, to_save));
      if (step.next != entry) co_return co_await take_step(context, std::move(step));
      const auto is_applied = [id = entry.id, before = entry.saved_in](const metadata::ClusterImage& now) {
        return find_mirrored(now, id) == nullptr || find_mirrored(now, id)->saved_in != before;
      };
      Task<Status> created = context.change({metadata::CreateSavedTopic{entry.id}}, is_applied);
      co_return co_await created;
    }
    bool are_saved = true;
    const TimePoint until = context.clock->now() + std::chrono::seconds(5);
    for (const auto& cut : to_save) {
      CO_TRY_ASSIGN(const bool is_done, co_await save_partition(context, image, entry, cut.first, survey, until));
      are_saved = are_saved && is_done;
    }
    if (!are_saved) co_return ok();
    add_note(next, "Only this cluster had " + std::to_string(plan.offsets) +
                       " offsets. Their records are saved in topic " + saved->name + ".");
  }
  if (std::any_of(entry.cuts.begin(), entry.cuts.end(), [](const auto& cut) { return cut.second == kNoOffset; }))
    add_note(next, "Partitions were copied again, because tombstones may have been missing.");
  const bool can_copy = watch.has_reached_source && !watch.source_failure && !find_mirror(image, watch.name)->is_paused;
  CO_TRY(check_truncation(image, plan, can_copy));
  for (const auto& cut : next.cuts) ENSURE(is_saved(entry, cut.first, survey));
  CO_TRY(co_await rewind_to_cuts(context, image, plan.diverged, next));
  if (!to_save.empty()) {
    kLog.warn("saved the records that only this cluster has, and truncating them",
              {{"topic", entry.name}, {"saved_in", image.find_topic(entry.saved_in)->name}, {"offsets", plan.offsets}});
  }
  step.next = std::move(next);
  co_return co_await take_step(context, std::move(step));
}

// Leaves out the partitions that are about to be copied again. Those need no tombstone from before that moment, which a
// later leader cannot tell from their old records.
int64_t longest_lag_ms(const std::map<PartitionIndex, PartitionReport>& reports, int64_t if_unknown) {
  int64_t longest = 0;
  for (const auto& [index, report] : reports) {
    if (report.halt != Halt::lost_tombstone)
      longest = std::max(longest, report.incomplete_ms < 0 ? if_unknown : report.incomplete_ms);
  }
  return longest;
}

}  // namespace

Result<std::optional<TopicStep>> start_of_truncation(const metadata::ClusterImage& image, const MirroredTopic& entry,
                                                     const Survey& survey, Timestamp surveyed_ms) {
  const std::optional<TopicStep> nothing;
  const auto reports = survey.topics.find(entry.id);
  if (entry.stage != Stage::copying || reports == survey.topics.end()) return nothing;
  MirroredTopic next = entry;
  for (const auto& report : reports->second) {
    if (report.second.halt == Halt::diverged) next.cuts[report.first] = report.second.diverged_at;
    if (report.second.halt == Halt::lost_tombstone) next.cuts[report.first] = kNoOffset;
  }
  if (next.cuts.empty()) return nothing;
  // All partitions are copied again if a cut reaches the bucket, so none may have diverged unnoticed.
  const metadata::TopicImage* const topic = image.find_topic(entry.id);
  const auto is_known = [&](const auto& each) { return each.second.is_checked || next.cuts.contains(each.first); };
  if (topic != nullptr && topic->config.contains(metadata::kTierId) &&
      static_cast<size_t>(std::ranges::count_if(reports->second, is_known)) < topic->partitions.size())
    return Error{Errc::timed_out,
                 "some partitions of topic " + entry.name + " have not been compared with the source yet; try again"};
  if (topic != nullptr && reports->second.size() == topic->partitions.size())
    next.complete_ms = std::max(next.complete_ms, surveyed_ms - longest_lag_ms(reports->second, surveyed_ms));
  next.stage = Stage::saving;
  next.cuts_by_epoch = false;
  return std::optional(TopicStep{entry, std::move(next)});
}

Result<TruncationPlan> plan_truncation(const MirroredTopic& entry, const Survey& survey) {
  TruncationPlan plan{.step = {entry, std::nullopt}, .next = entry};
  MirroredTopic& next = plan.next;
  next.cuts.clear();
  for (const auto& cut : entry.cuts) {
    const PartitionReport* const report = survey.find(entry.id, cut.first);
    if (report == nullptr || report->role != metadata::MirrorRole::copy)
      return Error{Errc::would_block, name_of(entry.name, cut.first) + " waits for its leader"};
    plan.step.expected_epochs[cut.first] = report->leader_epoch;
    if (report->log_end <= cut.second) continue;
    // Any replica may have dropped the value of a key in favour of one that is truncated now.
    const bool copies_again = cut.second == kNoOffset || report->may_be_compacted;
    next.cuts[cut.first] = copies_again ? Offset{0} : cut.second;
    plan.copies_again = plan.copies_again || copies_again;
    next.cuts_by_epoch = next.cuts_by_epoch && !copies_again;
    if (cut.second != kNoOffset) plan.diverged.insert(cut);
    if (cut.second == kNoOffset || report->log_start == report->log_end) continue;
    if (report->high_watermark < report->log_end)
      return Error{Errc::would_block, name_of(entry.name, cut.first) + " waits for enough in-sync replicas"};
    plan.to_save.insert(cut);
    plan.offsets += report->log_end.value() - std::max(cut.second, report->log_start).value();
  }
  next.stage = next.cuts.empty() ? Stage::copying : Stage::truncating;
  next.saved_in = {};
  return plan;
}

bool is_saved(const MirroredTopic& entry, PartitionIndex index, const Survey& survey) {
  const PartitionReport& own = *survey.find(entry.id, index);
  const Offset cut = entry.cuts.at(index), start = std::max(cut, own.log_start);
  if (cut == kNoOffset || start >= own.log_end) return true;
  const PartitionReport* const saved = survey.find(entry.saved_in, index);
  return saved != nullptr && saved->high_watermark >= own.log_end && saved->log_start >= start;
}

Status check_truncation(const metadata::ClusterImage& image, const TruncationPlan& plan, bool can_copy) {
  const MirroredTopic& next = plan.next;
  const metadata::TopicImage& topic = *image.find_topic(next.id);
  for (const auto& cut : next.cuts) {
    const metadata::PartitionImage& partition = topic.partitions[static_cast<size_t>(cut.first.value())];
    const metadata::RemoteLogPointer remote = find_remote_log(image, {metadata::tier_id_of(topic.config), cut.first});
    const bool reaches_bucket = remote != nullptr && remote->end() > cut.second;
    if ((plan.copies_again || reaches_bucket) && !can_copy)
      return Error{Errc::would_block, "topic " + next.name + " must be copied again, and waits until that is possible"};
    // A discarded copy never returns: a replica that misses such a cut could not recognize its old records later.
    if ((!next.cuts_by_epoch || reaches_bucket) && partition.isr.size() < partition.replicas.size())
      return Error{Errc::would_block, name_of(next.name, cut.first) + " waits until all its replicas are in sync"};
  }
  return ok();
}

std::optional<TopicStep> end_of_truncation(const MirroredTopic& entry, const Survey& survey) {
  TopicStep step{entry, entry};
  for (const auto& cut : entry.cuts) {
    const PartitionReport* const report = survey.find(entry.id, cut.first);
    if (report == nullptr || !report->is_cut) return std::nullopt;
    step.expected_epochs[cut.first] = report->leader_epoch;
  }
  step.next->stage = Stage::copying;
  step.next->cuts.clear();
  return step;
}

Task<Status> begin_truncation(Watch& watch, const Selection& topics, Response& response) {
  const Timestamp surveyed_ms = watch.context.clock->wall_ms();
  const SurveyPointer survey = co_await watch.survey();
  const metadata::ImagePointer image = watch.context.image();
  std::vector<TopicStep> steps;
  for (const MirroredTopic* const entry : topics_of(*image, watch.name)) {
    if (!topics.has(entry->name)) continue;
    CO_TRY_ASSIGN(std::optional<TopicStep> step, start_of_truncation(*image, *entry, *survey, surveyed_ms));
    if (step) steps.push_back(*std::move(step));
  }
  if (steps.empty())
    response.warnings.emplace_back("No partition has halted for a cause that a truncation would remove.");
  co_return co_await watch.context.step_topics(std::move(steps));
}

Task<Status> continue_truncation(Watch& watch, const Survey& survey) {
  const metadata::ImagePointer image = watch.context.image();
  const std::vector<const MirroredTopic*> entries = topics_of(*image, watch.name);
  std::vector<TopicStep> steps;
  std::set<Uuid> receiving;
  Status result = ok();
  for (const MirroredTopic* const entry : entries) {
    if (image->find_topic(entry->id) == nullptr) continue;
    if (entry->stage == Stage::saving) {
      receiving.insert(entry->saved_in);
      const Status saved = co_await continue_saving(watch, *image, *entry, survey);
      if (!saved && (result || saved.error().code != Errc::conflict)) result = saved;
    }
    std::optional<TopicStep> step =
        entry->stage == Stage::truncating ? end_of_truncation(*entry, survey) : std::nullopt;
    if (step) steps.push_back(*std::move(step));
  }
  // A saved topic becomes an ordinary one when it is no longer needed.
  for (const MirroredTopic* const entry : entries) {
    if (entry->stage == Stage::receiving && !receiving.contains(entry->id)) steps.push_back({*entry, std::nullopt});
  }
  CO_TRY(co_await watch.context.step_topics(std::move(steps)));
  co_return result;
}

}  // namespace millrace::mirror
