// Promotion: a planned one, which waits until the copy is complete.
#include <algorithm>

#include "broker/base/printable.h"
#include "broker/base/strings.h"
#include "broker/metadata/image/features.h"
#include "broker/mirror/control/promotion.h"

namespace millrace::mirror {
namespace {

constexpr Duration kQuietPeriod =
    std::chrono::seconds(2);  // in which a source that cannot be made read-only must not grow
constexpr Duration kPatience = std::chrono::seconds(6);  // for each condition that is about to be met
constexpr int64_t kLagMaxMs = 5'000;                     // With more, the producers would pause for too long.
constexpr int64_t kSwitchLeaseMs = 30'000;

Error offsets_not_copied(const Error& why) {
  return {Errc::io, "The offsets of groups cannot be copied: " + message_of(why) + "."};
}

bool is_at_source(const metadata::ClusterImage& image, const SourceView& view, const PartitionId& id) {
  const MirroredTopic* const entry = find_mirrored(image, id.first);
  const SourceTopic* const topic = view.find(entry->name, entry->source_id);
  return topic == nullptr || static_cast<size_t>(id.second.value()) < topic->partitions.size();
}

}  // namespace

Task<Status> Promotion::plan() {
  const metadata::ImagePointer image = context_.image();
  const Mirror* const mirror = find_mirror(*image, watch_.name);
  if (mirror == nullptr) co_return Errc::conflict;
  CO_TRY(co_await select());
  if (topics_.empty() && (mirror->is_finished || !is_for_all(request_)) && !is_blocked()) co_return ok();
  response_ = {};
  if (mirror->is_paused) co_return Error{Errc::policy_violation, "The mirror is paused."};
  const Status seen = co_await look_at_source(true);
  if (!seen)
    co_return Error{Errc::io, "The source cannot be asked, so only --force can promote: " + message_of(seen.error())};
  CO_TRY(co_await select());
  if (topics_of(*image_, watch_.name).empty() && !watch_.is_copied_by_source && !imports_schemas(mirror))
    obstacle(kNoTopicSelected);
  if (is_blocked()) co_return ok();
  // The producers must not pause for a switch that is known to fail, or for the first import.
  if (topics_.empty() || watch_.schema_passes.ended == 0 || !watch_.schema_passes.outcome) {
    const Ends unknown;
    CO_TRY(co_await import_last_schemas(unknown, kPatience));
  }
  if (topics_.empty()) co_return ok();
  CO_TRY(co_await wait_for_copies(nullptr));
  if (!is_blocked() && watch_.source_has_mirrors && !request_.keeps_source) {
    CO_TRY(co_await make_source_read_only());
  }
  if (is_blocked()) co_return ok();
  CO_TRY(co_await reach_final_ends());
  if (is_blocked()) co_return ok();

  CO_TRY(refresh());
  std::vector<TopicStep> steps;
  for (const MirroredTopic* const entry : topics_) {
    CO_TRY_ASSIGN(TopicStep step,
                  promoting_as_planned(*image_, *entry, *survey_, switch_until_ms_, context_.clock->wall_ms()));
    steps.push_back(std::move(step));
  }
  co_return co_await commit(std::move(steps));
}

Result<TopicStep> promoting_as_planned(const metadata::ClusterImage& image, const MirroredTopic& entry,
                                       const Survey& survey, Timestamp switch_until_ms, Timestamp now_ms) {
  using Message = MirroredTopic::Message;
  const bool is_switch = switch_until_ms != 0;
  if (is_switch && (entry.message != Message::refuse_writes || entry.switch_until_ms != switch_until_ms))
    return Errc::conflict;
  TopicStep step = promoting(entry, now_ms, false, is_switch ? Message::follow : Message::none);
  // A leader that was elected since has the committed records, but may be about to check them again.
  const auto count = static_cast<int32_t>(image.find_topic(entry.id)->partitions.size());
  for (PartitionIndex index{0}; index.value() < count; index = index.next()) {
    const PartitionReport* const report = survey.find(entry.id, index);
    step.expected_epochs[index] = report == nullptr ? kNoLeaderEpoch : report->leader_epoch;
  }
  return step;
}

std::string why_behind(const metadata::ClusterImage& image, const Watch& watch, const SourceView& view,
                       const PartitionId& id, const PartitionReport* report, const Ends* ends) {
  if (report == nullptr) return "its leader has not reported";
  if (!report->problem.empty() &&
      (report->halt != Halt::none || report->log_end > Offset{0} || is_at_source(image, view, id)))
    return report->problem;
  if (!is_at_source(image, view, id)) return "";  // it was added here while this cluster was the primary
  if (!report->is_checked) return "it has not been compared with the source yet";
  if (version_level(image) >= metadata::kCheckedCopiesLevel &&
      find_mirrored(image, id.first)->gaps_to(id.second) > Offset{0})
    return kKeysUnchecked;
  const Lag lag = lag_of(watch, id, *report);
  if (ends == nullptr)
    return lag.ms <= kLagMaxMs || lag.offsets == 0 ? "" : "it lags by " + std::to_string(lag.ms / 1000) + " s";
  const Offset end = offset_in(*ends, id.first, id.second);
  if (report->high_watermark != end || report->log_end != end)
    return "its replicas have the records up to offset " + text_of(report->high_watermark) +
           ", and the source ends at " + text_of(end);
  return report->log_start < report->source_start ? "it has records that the source has deleted" : "";
}

Task<Status> Promotion::wait_for_copies(const Ends* ends) {
  for (const TimePoint end = context_.clock->now() + kPatience;;) {
    survey_ = co_await watch_.survey();
    CO_TRY(refresh());
    response_.obstacles.clear();
    bool is_hopeless = false;
    for_each_partition([&](const MirroredTopic& entry, PartitionIndex index, const PartitionReport* report) {
      const std::string why = why_behind(*image_, watch_, view_, {entry.id, index}, report, ends);
      if (!why.empty()) obstacle("Partition " + name_of(entry.name, index) + " is not ready: " + why + ".");
      is_hopeless = is_hopeless || (report != nullptr && report->halt != Halt::none);
    });
    if (!is_blocked() || is_hopeless || context_.clock->now() >= end) co_return ok();
    co_await context_.sleep(kPoll);
  }
}

Task<Status> Promotion::set_message(Message from, Message to) {
  CO_TRY(refresh());
  std::vector<TopicStep> steps;
  for (const MirroredTopic* const entry : topics_) {
    if (entry->message != from && to != Message::refuse_writes) continue;
    MirroredTopic next = *entry;
    next.message = to;
    next.switch_until_ms = switch_until_ms_;
    steps.push_back({*entry, std::move(next)});
  }
  co_return co_await context_.step_topics(std::move(steps));
}

// A promoted topic gets no new ACLs, so a later purge would not help.
void Promotion::name_closed_copies() {
  for (const MirroredTopic* const entry : topics_) {
    if (watch_.exposed_copies.contains(entry->name)) {
      obstacle("Topic " + entry->name +
               " would lack a deny rule of the source, because the mirror has no room for it. Create that rule here.");
    }
    if (!watch_.closed_copies.contains(entry->name)) continue;
    obstacle("Applications would lose their access to topic " + entry->name +
             ", because its ACLs would also open a deleted topic with that name. Remove that with `millrace topic "
             "purge`, or create the same ACLs here.");
  }
}

Task<Status> Promotion::make_source_read_only() {
  // The producers must not pause for a switch that is known to fail.
  if (is_for_all(request_) && watch_.problems.contains(kCopyingOffsets)) {
    const std::set<Uuid> none;
    const Status copied = co_await follow_groups(watch_, source_, view_, none);
    if (!copied) co_return offsets_not_copied(copied.error());
  }
  // Afterwards the source's mirror lists all these topics, so their new ACLs would look like narrowed patterns.
  // copy_last_settings() reports a failure.
  const Status access = co_await follow_access(watch_, source_);
  if (access) name_closed_copies();
  if (is_blocked()) co_return ok();
  switch_until_ms_ = context_.clock->wall_ms() + kSwitchLeaseMs;
  CO_TRY(co_await set_message(Message::none, Message::refuse_writes));
  for (const TimePoint end = context_.clock->now() + kPatience;;) {
    const Result<Response> told = co_await tell_source(watch_, source_, Message::refuse_writes, &view_);
    if (!told && told.error().code == Errc::policy_violation) {
      obstacle("The source cannot become the standby: " + message_of(told.error()) +
               ". To promote an independent clone, use --keep-source.");
      co_return ok();
    }
    if (!told && told.error().code == Errc::permission_denied) {
      response_.warnings.push_back(
          "The source stays writable, and does not become the standby: " + message_of(told.error()) + ".");
      switch_until_ms_ = 0;
      co_return co_await set_message(Message::refuse_writes, Message::accept_writes);
    }
    CO_TRY(told);
    for (const std::string& warning : told->warnings) add_bounded(response_.warnings, message_of({Errc::io, warning}));
    if (told->obstacles.empty()) co_return ok();
    co_await context_.sleep(kPoll);
    if (context_.clock->now() < end) continue;
    survey_ = co_await watch_.survey();
    co_await name_open_transactions(nullptr, nullptr);
    if (!is_blocked()) obstacle(message_of({Errc::io, told->obstacles.front()}));
    co_return ok();
  }
}

Task<Done> Promotion::name_open_transactions(const Ends* stable, const Ends* ends) {
  co_await name_applications(watch_, source_, view_);
  for_each_partition([&](const MirroredTopic& entry, PartitionIndex index, const PartitionReport* report) {
    const bool is_open = stable != nullptr ? offset_in(*stable, entry.id, index) < offset_in(*ends, entry.id, index)
                                           : report != nullptr && report->open_producer != kNoProducerId;
    if (!is_open) return;
    const bool is_known = report != nullptr && report->open_producer != kNoProducerId;
    obstacle("A transaction is open in " + name_of(entry.name, index) +
             (is_known ? ", of " + name_of(watch_, report->open_producer) : "") + ".");
  });
  co_return {};
}

Task<Result<Ends>> Promotion::read_ends(Bound bound) {
  Ends ends = co_await source_.offsets(view_, topics_, bound);
  for (const MirroredTopic* const entry : topics_) {
    const std::vector<Offset>& of_topic = ends[entry->id];
    if (of_topic.size() > image_->find_topic(entry->id)->partitions.size()) co_return Errc::conflict;
    if (of_topic.empty() || std::count(of_topic.begin(), of_topic.end(), kNoOffset) != 0)
      co_return Error{Errc::io, "The source does not tell where topic " + entry->name + " ends."};
  }
  co_return ends;
}

// Returns whether the source still ends at `ends`.
Task<Result<bool>> Promotion::stands_still(const Ends& ends) {
  CO_TRY_ASSIGN(view_, co_await source_.view(std::nullopt));
  CO_TRY_ASSIGN(const Ends later, co_await read_ends(Bound::end));
  if (later == ends) co_return true;
  co_await context_.sleep(kPoll);  // until the copy has the new batches, which name their producers
  survey_ = co_await watch_.survey();
  co_await name_applications(watch_, source_, view_);
  for_each_partition([&](const MirroredTopic& entry, PartitionIndex index, const PartitionReport* report) {
    if (offset_in(later, entry.id, index) == offset_in(ends, entry.id, index)) return;
    const auto name = [this](ProducerId id) { return name_of(watch_, id); };
    const bool is_known = report != nullptr && !report->producers.empty();
    obstacle("Partition " + name_of(entry.name, index) + " still grows at the source" +
             (is_known ? ", written by " + join(report->producers, " and ", name) : "") + ".");
  });
  co_return !is_blocked();  // The only difference may be an empty partition that the copy already has.
}

Task<Status> Promotion::copy_last_offsets() {
  std::set<Uuid> ids;
  for (const MirroredTopic* const entry : topics_) ids.insert(entry->id);
  for (const TimePoint end = context_.clock->now() + kPatience;;) {
    const Status copied = co_await follow_groups(watch_, source_, view_, ids);
    if (copied) break;
    co_await context_.sleep(kPoll);
    if (context_.clock->now() >= end) co_return offsets_not_copied(copied.error());
  }
  const auto is_left_out = [](const auto& each) { return !each.second.is_selected; };
  if (!watch_.groups.empty() && std::ranges::all_of(watch_.groups, is_left_out))
    add_bounded(response_.warnings, "The mirror selects none of the groups that read these topics.");
  for (auto& [name, group] : watch_.groups) {
    if (std::exchange(group.differs, false)) {
      add_bounded(response_.warnings,
                  "Group " + printable(name) +
                      " has committed different offsets in the two clusters, and keeps those of this one.");
    }
    const bool uses_one = std::any_of(group.positions.begin(), group.positions.end(),
                                      [&](const auto& each) { return ids.contains(each.first.first); });
    const auto repeats = [&](const auto& each) {
      return ids.contains(each.first.first) && each.second.has_finished_later;
    };
    if (std::ranges::any_of(group.positions, repeats)) {
      add_bounded(response_.warnings, "Share group " + printable(name) +
                                          " continues at its first unfinished records, and gets the later ones again.");
    }
    if (uses_one && group.has_members)
      add_bounded(response_.warnings, "Group " + printable(name) + " still has members at the source.");
  }
  co_return ok();
}

Task<Status> Promotion::copy_last_settings() {
  const Status access = co_await follow_access(watch_, source_);
  const metadata::ImagePointer image = context_.image();
  const Mirror* const mirror = find_mirror(*image, watch_.name);
  if (mirror == nullptr) co_return Errc::conflict;
  if (may_lack_acls(*mirror, access)) {
    co_return Error{Errc::io,
                    "The ACLs cannot be copied, so a revoked permission could stay: " + message_of(access.error()) +
                        ". To promote anyway, replace the mirror with one without --acls."};
  }
  if (access) name_closed_copies();
  ++watch_.final_config_readings;
  const Status configs = co_await follow_group_configs(watch_, source_);
  for (const Status& outcome : {access, configs}) {
    if (!outcome) add_bounded(response_.warnings, message_of(outcome.error()));
  }
  for (const char* const task : {kChoosingAcls, kCopyingQuotas}) {
    if (watch_.problems.contains(task)) add_bounded(response_.warnings, watch_.problems.at(task));
  }
  co_return ok();
}

Task<Status> Promotion::reach_final_ends() {
  CO_TRY_ASSIGN(view_, co_await source_.view(std::nullopt));
  CO_TRY_ASSIGN(const Ends ends, co_await read_ends(Bound::end));
  if (switch_until_ms_ == 0) {
    co_await context_.sleep(kQuietPeriod);
    CO_TRY_ASSIGN(const bool is_quiet, co_await stands_still(ends));
    if (!is_quiet) co_return ok();
  }
  CO_TRY(co_await wait_for_copies(&ends));
  if (is_blocked()) co_return ok();
  CO_TRY_ASSIGN(const Ends stable, co_await read_ends(Bound::stable_end));
  if (stable != ends) {
    co_await name_open_transactions(&stable, &ends);
    co_return is_blocked() ? ok() : Errc::conflict;
  }
  CO_TRY(co_await bring_schemas(ends));
  CO_TRY(co_await copy_last_offsets());
  CO_TRY(co_await copy_last_settings());
  co_await name_misplaced_groups();
  CO_TRY(co_await stands_still(ends));
  CO_TRY(co_await follow_topics(watch_, source_, view_, false));
  CO_TRY(co_await select());
  for (const MirroredTopic* const entry : topics_) {
    if (!ends.contains(entry->id)) obstacle("Topic " + entry->name + " has just been created at the source.");
  }
  co_return ok();
}

Task<Done> Promotion::take_back() {
  if (switch_until_ms_ == 0) co_return {};
  Status done = co_await set_message(Message::refuse_writes, Message::accept_writes);
  if (done) done = co_await settle_with_source(watch_, source_);
  if (!done) response_.warnings.emplace_back("The source may refuse writes until the mirror reaches it again.");
  co_return {};
}

}  // namespace millrace::mirror
